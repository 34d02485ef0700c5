/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/calm.h"

#include "roles/master/alerts/calm_rules.h"

#define NEWS_US      (2 * CALM_WAIT_US) /* a takeover is told even if its server is back */
#define EPISODES_MAX 4                  /* open messages about one server */
#define CAUSE_BYTES  900                /* with its remedies, it must fit into a chat's message */

/* clang-format off */
/* These say that a server is away. What that breaks has problems of its own. */
static const enum problem_code absences[] = {
	PROBLEM_NODE_LOST, PROBLEM_MAJORITY_AT_RISK, PROBLEM_DISK_FAILED, PROBLEM_NONE,
};
/* These follow the loss of a server, and most of them end by themselves. */
static const enum problem_code sequels[] = {
	PROBLEM_STANDBY_BEHIND,  PROBLEM_LOG_BEHIND,    PROBLEM_LOG_NOT_OFF_SITE,  PROBLEM_FAILOVER_NO_ROOM,
	PROBLEM_FAILOVER_VOTERS, PROBLEM_SITE_ONE_NODE, PROBLEM_BACKUP_STORE_GONE, PROBLEM_IMAGE_AT_RISK,
	PROBLEM_APP_DEGRADED,    PROBLEM_APP_UNPLACED,  PROBLEM_MASTER_LAGGING,    PROBLEM_NONE,
};
/* clang-format on */

static bool is_among(const struct problem *p, const enum problem_code *codes)
{
	while (*codes != PROBLEM_NONE && p->rule != &problem_rules[*codes])
		codes++;
	return *codes != PROBLEM_NONE;
}

/* ---- one problem ---- */

static bool is_urgent(const struct problem *p)
{
	return p->rule == &problem_rules[PROBLEM_SITE_ERRORS] ||
	       (p->rule->severity == SEVERITY_CRITICAL && !is_among(p, absences));
}

/* When the receiver may hear of it. The ledger adds a wait of its own. */
static int64_t due_us(const struct problem *p)
{
	const int64_t wait_us = is_among(p, sequels) ? CALM_REBUILD_US
				: is_urgent(p)       ? CALM_WAIT_US
						     : 0;
	return MAX(p->listed_us, p->rule_since_us + wait_us - ALERT_AFTER_US);
}

static void add_alone(struct problem_list *out, const struct problem *p)
{
	struct problem *copy = arena_new(&out->arena, struct problem);
	*copy = *p;
	if (p->rule == &problem_rules[PROBLEM_SITE_ERRORS])
		copy->rule = &calm_rules[CALM_SITE_DOWN];
	copy->node = NULL; /* or it would go along with the next message */
	copy->rule_since_us = due_us(p);
	copy->listed_us = p->listed_us != 0 ? due_us(p) : 0;
	(void)map_put_c(&out->by_key, copy->key, copy);
	out->listed[out->count++] = copy;
}

/* ---- a server's problems ---- */

/*
 * The ledger repeats no message, so later trouble of a server is a further episode, with a key of its
 * own. Returns the key of the first message that was begun after until_us; else an unused key.
 */
static const char *episode_key(struct problem_list *out, const struct alert_ledger *l,
			       const char *server, int64_t until_us)
{
	const char *key = NULL, *covering = NULL, *unused = NULL;
	int64_t first_us = INT64_MAX;
	for (int i = 0; i < EPISODES_MAX; i++) {
		key = problem_key(&out->arena, &calm_rules[CALM_SERVER_TROUBLE],
				  i > 0 ? arena_printf(&out->arena, "%s#%d", server, i) : server);
		const struct alert *told = map_find_c(&l->alerts, key);
		const int64_t told_us =
			told ? MAX(told->begun_us, told->since_us + CALM_WAIT_US) : 0;
		if (!told || told->ended) {
			unused = unused ? unused : key;
		} else if (told_us >= until_us && told_us < first_us) {
			covering = key;
			first_us = told_us;
		}
	}
	return covering ? covering : unused ? unused : key;
}

/* What follows a loss may join a message that is out already. A further loss may not. */
static const char *episode_of(struct problem_list *out, const struct alert_ledger *l,
			      const struct problem *p)
{
	const bool may_join = p->node && !is_among(p, absences);
	return episode_key(out, l, p->node ? p->node : p->object,
			   p->since_us - (may_join ? CALM_REBUILD_US - CALM_WAIT_US : 0));
}

static struct problem *open_server(struct problem_list *out, const char *key, const char *server,
				   int64_t since_us)
{
	struct problem *s = map_find_c(&out->by_key, key);
	if (!s) {
		s = out->listed[out->count++] = arena_new(&out->arena, struct problem);
		*s = (struct problem){ .rule = &calm_rules[CALM_SERVER_TROUBLE],
				       .key = key,
				       .object = server,
				       .cause = "",
				       .remedy = calm_rules[CALM_SERVER_TROUBLE].remedy,
				       .since_us = since_us };
		(void)map_put_c(&out->by_key, s->key, s);
	}
	s->since_us = MIN(s->since_us, since_us);
	return s;
}

/* The first line also makes the server's problem news. */
static void add_line(struct problem_list *out, struct problem *s, const char *line)
{
	static const char more[] = "\nand more";
	if (s->listed_us == 0)
		s->listed_us = s->rule_since_us = s->since_us + CALM_WAIT_US - ALERT_AFTER_US;
	if (str_ends(str_of(s->cause), STR(more)))
		return;
	s->cause = strlen(s->cause) + strlen(line) > CAUSE_BYTES
			   ? arena_printf(&out->arena, "%s%s", s->cause, more)
			   : arena_printf(&out->arena, "%s%s%s", s->cause, s->cause[0] ? "\n" : "",
					  line);
}

/* The problem of the server whose trouble this is a part of, or NULL. */
static struct problem *server_of(struct problem_list *out, size_t servers, const struct problem *p,
				 const struct alert_ledger *l)
{
	struct problem *s = map_find_c(&out->by_key, episode_of(out, l, p));
	for (size_t i = 0; !s && is_among(p, sequels) && i < servers; i++)
		if (p->since_us >= out->listed[i]->since_us - ALERT_AFTER_US)
			s = out->listed[i];
	return s;
}

/* A part that has grown worse much later would never be told. */
static bool is_too_late(const struct problem *p, const struct problem *s,
			const struct alert_ledger *l)
{
	const struct alert *told = s ? map_find_c(&l->alerts, s->key) : NULL;
	return told && !told->ended && !is_among(p, absences) &&
	       p->rule_since_us > told->since_us + CALM_REBUILD_US;
}

static void add_part(struct problem_list *out, struct problem *s, const struct problem *p)
{
	const bool is_due = is_urgent(p) && due_us(p) <= out->unix_us - ALERT_AFTER_US;
	const bool is_own = cstr_eq(p->object, s->object);
	add_line(out, s,
		 arena_printf(&out->arena, "%s%s%s: %s", is_own ? "" : p->object, is_own ? "" : " ",
			      p->rule->code, p->cause));
	const bool has_best_remedy =
		!s->remedies || is_due || p->rule == &problem_rules[PROBLEM_NODE_LOST];
	if (s->rule == &calm_rules[CALM_SERVER_OUTAGE] || !has_best_remedy)
		return;
	s->remedy = p->remedy;
	s->remedies = p->remedies;
	if (is_due) {
		s->rule = &calm_rules[CALM_SERVER_OUTAGE];
		s->rule_since_us = due_us(p);
	}
}

static void add_takeovers(struct problem_list *out, const struct calm_takeover *all,
			  const struct alert_ledger *l)
{
	for (const struct calm_takeover *t = all; t; t = t->next) {
		const char *key = episode_key(out, l, t->from, t->unix_us);
		struct problem *s = out->unix_us - t->unix_us < NEWS_US
					    ? open_server(out, key, t->from, t->unix_us)
					    : map_find_c(&out->by_key, key);
		if (s && t->unix_us >= s->since_us - CALM_WAIT_US)
			add_line(out, s,
				 arena_printf(&out->arena, "%s was taken over by %s; lost: %s",
					      t->volume, t->to, t->lost));
	}
}

/* ---- the list ---- */

static bool may_merge(const struct problem *p, const struct alert_ledger *l)
{
	return p->rule->severity > SEVERITY_NOTICE && !map_find_c(&l->alerts, p->key);
}

/* Returns how many servers there are; they begin the list. */
static size_t add_servers(struct problem_list *out, const struct calm_facts *f,
			  const struct alert_ledger *l)
{
	map_each(&f->problems->by_key, entry) {
		const struct problem *p = entry->value;
		if (is_among(p, sequels) || !may_merge(p, l))
			continue;
		/* A full disk opens no message, but keeps the message of its takeover open. */
		const char *key = episode_of(out, l, p);
		if (p->node || map_find_c(&l->alerts, key))
			(void)open_server(out, key, p->node ? p->node : p->object, p->since_us);
	}
	add_takeovers(out, f->takeovers, l);
	return out->count;
}

void calm_list(struct problem_list *out, const struct calm_facts *f, const struct alert_receiver *r,
	       const struct alert_ledger *l)
{
	const struct problem_list *all = f->problems;
	size_t most = 2 * map_count(&all->by_key) + 1;
	for (const struct calm_takeover *t = f->takeovers; t; t = t->next)
		most++;
	problems_init(out, all->unix_us);
	out->listed = arena_array(&out->arena, struct problem *, most);
	const size_t servers = r->group ? 0 : add_servers(out, f, l); /* a group has no servers */

	/* Twice, so that a message begins with what is down. */
	for (int round = 0; round < 2; round++)
		for (size_t i = 0; i < all->count; i++) {
			const struct problem *p = all->listed[i];
			struct problem *s = may_merge(p, l) ? server_of(out, servers, p, l) : NULL;
			if (is_urgent(p) != (round == 0))
				continue;
			if (!s || is_too_late(p, s, l))
				add_alone(out, p);
			else if (p->listed_us != 0 && !ledger_excuses(p, f->silences, all->unix_us))
				add_part(out, s, p);
		}
	map_each(&all->by_key, entry) /* so that an alert does not end while its problem changes */
		if (!map_find_c(&out->by_key, entry->key) && map_find_c(&l->alerts, entry->key))
			add_alone(out, entry->value);
	for (size_t i = 0; i < servers; i++)
		if (!out->listed[i]->cause[0])
			out->listed[i]->cause = "the server is away";
}
