/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts what a service's visitors got. Not every failure says something about the service: a long
 * poll gets no answer for minutes, and a scanner provokes errors where nothing ever worked. So each
 * worker remembers which targets were answered at once, and which sections of a site were answered
 * well. Any other failure is reported as doubtful, and the leader's probe decides.
 * Pages are also counted apart, since each brings requests for files that work when the page does not.
 */
#include "roles/edge/conn_int.h"

#define PROMPT_US    SEC
#define SLOW_US      (2 * SEC)  /* a visitor who leaves earlier has changed their mind */
#define OVERDUE_US   (30 * SEC) /* a visitor who still waits counts as having left */
#define MEMORY_SLOTS 2048
#define CREDIT_MAX   8
#define SLOW_COST    4
#define HASH_FACTOR  31
#define NOT_MODIFIED 304

/* A slot belongs to one key. Other keys wear its credit down, so a crawler displaces no busy page. */
struct target_slot {
	uint32_t key;
	int32_t credit; /* below 0: the target was slow lately */
};
static struct target_slot prompt_targets[MEMORY_SLOTS], good_sections[MEMORY_SLOTS];

static void remember(struct target_slot *table, uint32_t key)
{
	struct target_slot *m = &table[key % MEMORY_SLOTS];
	if (m->key == key || m->credit < 0)
		m->credit = MIN(m->credit + 1, CREDIT_MAX);
	else if (--m->credit <= 0)
		*m = (struct target_slot){ key, 1 };
}

static void remember_as_slow(uint32_t key)
{
	struct target_slot *m = &prompt_targets[key % MEMORY_SLOTS];
	const int32_t credit = m->key == key ? m->credit : 0;
	*m = (struct target_slot){ key, MAX(credit - SLOW_COST, -CREDIT_MAX) };
}

static bool recalls(const struct target_slot *table, uint32_t key)
{
	return table[key % MEMORY_SLOTS].key == key && table[key % MEMORY_SLOTS].credit > 0;
}

static uint32_t site_key(const struct edge_conn *c)
{
	return map_hash(c->svc->app, strlen(c->svc->app));
}

/* "/orders/7?page=2" is the same as "/orders/a8?page=last", but not as "/orders/7?wait=1". */
static uint32_t target_key(const struct edge_conn *c, uint32_t site)
{
	uint32_t key = site + c->idempotent, before_word = key;
	bool skips_word = false;
	for (size_t i = 0; i < c->target.len; i++) {
		const uint8_t byte = (uint8_t)c->target.p[i];
		if (byte == '/' || byte == '?' || byte == '&' || byte == '=') {
			before_word = key = key * HASH_FACTOR + byte;
			skips_word = byte == '=';
		} else if (byte >= '0' && byte <= '9') {
			key = before_word;
			skips_word = true;
		} else if (!skips_word) {
			key = key * HASH_FACTOR + byte;
		}
	}
	return key;
}

/* "/orders/7?full" lies in "/orders". */
static uint32_t section_key(const struct edge_conn *c, uint32_t site)
{
	size_t len = MIN(c->target.len, (size_t)1);
	while (len < c->target.len && c->target.p[len] != '/' && c->target.p[len] != '?')
		len++;
	return site + map_hash(c->target.p, len);
}

static void learn(const struct edge_conn *c, int status, int64_t wait_us)
{
	const uint32_t site = site_key(c), target = target_key(c, site);
	if (wait_us < PROMPT_US)
		remember(prompt_targets, target);
	else if (wait_us >= SLOW_US)
		remember_as_slow(target);
	if (status < 400) {
		remember(good_sections, site);
		remember(good_sections, section_key(c, site));
	}
}

/* A browser names this type first when it goes to a page, and scripts that poll do not. */
static bool is_page(const struct edge_conn *c)
{
	return str_starts(http_header_get(&c->head.headers, "Accept"), STR("text/html"));
}

/* A worker that has seen nothing of the site work can excuse only its front page. */
static bool is_doubtful_error(const struct edge_conn *c)
{
	static const char *const of_users[] = { "Cookie", "Authorization", "Referer" };
	const uint32_t site = site_key(c);
	if (c->visit.asked_us != 0 && loop_now_us(c->edge->loop) - c->visit.head_us >= OVERDUE_US)
		return !is_page(c) &&
		       !recalls(prompt_targets, target_key(c, site)); /* a long poll */
	if (c->visit.failure || c->visit.asked_us == 0 ||
	    recalls(good_sections, section_key(c, site)))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(of_users); i++)
		if (http_header_get(&c->head.headers, of_users[i]).p)
			return false;
	return recalls(good_sections, site) || str_eq(c->target, STR("/"));
}

static void count(const struct edge_conn *c, bool failed, int64_t wait_us)
{
	struct edge_traffic *traffic = &c->svc->counts->traffic;
	traffic->answers++;
	traffic->errors += failed;
	traffic->wait_us += (uint64_t)wait_us;
}

static void count_page(const struct edge_conn *c, bool failed)
{
	if (!is_page(c))
		return;
	c->svc->counts->traffic.pages++;
	c->svc->counts->traffic.failed_pages += failed;
}

void edge_outcome_answered(const struct edge_conn *c, int status)
{
	const bool failed = status >= 500 && !c->svc->rules.maintenance;
	const int64_t wait_us = loop_now_us(c->edge->loop) - c->visit.head_us;
	if (status < 500 && c->visit.asked_us != 0)
		learn(c, status, wait_us);
	if (!c->visit.is_lost) {
		const bool is_doubtful = failed && is_doubtful_error(c);
		count(c, failed, wait_us);
		if (status / 100 == 2 || status == NOT_MODIFIED || (failed && !is_doubtful))
			count_page(c, failed);
		c->svc->counts->traffic.doubtful += is_doubtful;
		c->svc->counts->traffic.redirects += status / 100 == 3 && status != NOT_MODIFIED;
	}
	edge_app_log_answer(c, failed, wait_us);
}

/* Returns how long the visitor has waited for an answer, or -1 if none is owed. */
static int64_t note_wait(struct edge_conn *c, int64_t patience_us)
{
	struct edge_visit *v = &c->visit;
	if (!c->svc || v->head_us == 0 || v->status != 0 || !c->body_done)
		return -1;
	const int64_t wait_us = loop_now_us(c->edge->loop) - v->head_us;
	if (wait_us < patience_us || v->is_lost)
		return wait_us;
	v->is_lost = is_page(c) || recalls(prompt_targets, target_key(c, site_key(c)));
	if (v->is_lost) {
		count(c, true, wait_us);
		count_page(c, true);
	} else {
		c->svc->counts->traffic.unanswered++;
	}
	return wait_us;
}

void edge_outcome_waiting(struct edge_conn *c)
{
	(void)note_wait(c, OVERDUE_US);
}

void edge_outcome_ended(struct edge_conn *c)
{
	const int64_t wait_us = note_wait(c, SLOW_US);
	if (wait_us >= 0)
		edge_app_log_answer(c, c->visit.is_lost, wait_us);
}
