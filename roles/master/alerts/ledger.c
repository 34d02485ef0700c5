/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/ledger.h"

#include "net/limits.h"
#include "roles/master/alerts/calm_rules.h"
#include "roles/master/problems/news.h"

/* So many fit into the one value that stores them. */
#define ALERTS_MAX (LIMIT_KV_VALUE_BYTES / 512)

/* How often an alert has ended without staying away for ALERT_CALM_US. */
struct alert_ends {
	int count;
	int64_t last_us;
};

static struct alert *alert_add(struct alert_ledger *l, const char *key, const char *object,
			       int64_t since_us)
{
	struct alert *a = xcalloc(1, sizeof(*a));
	*a = (struct alert){ .object = xstrdup(object),
			     .cause = xstrdup("an earlier alert has described this problem"),
			     .remedy = xstrdup(""),
			     .remedies = xstrdup("[]"),
			     .since_us = since_us,
			     .begun_us = since_us };
	(void)map_put_c(&l->alerts, key, a);
	return a;
}

static void alert_free(struct alert *a)
{
	free(a->object);
	free(a->cause);
	free(a->remedy);
	free(a->remedies);
	free(a);
}

static void describe(struct alert *a, const struct problem *p)
{
	AUTO_BUF struct buf remedies = BUF_INIT;
	struct jw w = jw_start(&remedies);
	remedies_write(&w, NULL, p->remedies, WORDS_OF_DCOS);
	free(a->cause);
	free(a->remedy);
	free(a->remedies);
	a->remedies = xstrdup(buf_cstr(&remedies));
	a->cause = xstrdup(p->cause);
	AUTO_ARENA struct arena words = ARENA_INIT;
	a->remedy = xstrdup(words_choose(&words, WORDS_OF_DCOS, p->remedy));
}

void ledger_fini(struct alert_ledger *l)
{
	map_each(&l->alerts, entry) {
		alert_free(entry->value);
	}
	map_fini(&l->alerts);
	map_each(&l->ends, entry) {
		free(entry->value);
	}
	map_fini(&l->ends);
}

/* ---- beginnings ---- */

bool ledger_excuses(const struct problem *p, const struct alert_silence *silences, int64_t now_us)
{
	for (const struct alert_silence *s = silences; s; s = s->next) {
		bool named = !s->object[0] || cstr_eq(s->object, p->object) ||
			     cstr_eq(s->object, p->node) || problem_is_in_group(p, s->object);
		if (named && now_us < s->until_us)
			return true;
	}
	return p->planned_us != 0 && now_us - p->planned_us < ALERT_RECOVERY_US &&
	       now_us - p->since_us < ALERT_PLANNED_MAX_US;
}

/* Since when the problem is worse than the receiver knows; INT64_MAX: it is not. */
static int64_t news_since_us(const struct alert_ledger *l, const struct problem *p)
{
	const struct alert *known = map_find_c(&l->alerts, p->key);
	if (p->listed_us == 0)
		return INT64_MAX;
	if (!known)
		return map_count(&l->alerts) < ALERTS_MAX ? p->listed_us : INT64_MAX;
	if (known->ended)
		return p->listed_us;
	return p->rule->severity > known->rule->severity ? p->rule_since_us : INT64_MAX;
}

static void begin(struct alert_ledger *l, const struct problem *p, int64_t now_us)
{
	struct alert *a = map_find_c(&l->alerts, p->key);
	if (!a)
		a = alert_add(l, p->key, p->object, p->since_us);
	a->milder = a->ended || receiver_is_report(a->rule) ? NULL : a->rule;
	a->rule = p->rule;
	a->ended = false;
	a->begun_us = now_us;
	a->pending = l->changed = true;
}

/* With `along`, a message goes out anyway, and takes all that absent nodes have caused. */
static bool begin_due(struct alert_ledger *l, const struct alert_receiver *r,
		      const struct problem_list *problems, const struct alert_silence *silences,
		      bool along)
{
	bool any = false;
	for (size_t i = 0; i < problems->count; i++) {
		const struct problem *p = problems->listed[i];
		int64_t after_us = along && p->node ? 0 : ALERT_AFTER_US;
		if (news_since_us(l, p) > problems->unix_us - after_us || !receiver_wants(r, p) ||
		    ledger_excuses(p, silences, problems->unix_us))
			continue;
		begin(l, p, problems->unix_us);
		any = true;
	}
	return any;
}

/* ---- ends ---- */

static void follow(struct alert_ledger *l, const struct problem_list *problems)
{
	map_each(&l->alerts, entry) {
		struct alert *a = entry->value;
		const struct problem *p = map_find_c(&problems->by_key, entry->key);
		if (receiver_is_report(a->rule)) {
			if (p && p->rule == a->rule) {
				describe(a, p);
			} else if (!a->pending && problems->unix_us >= l->no_ends_until_us) {
				alert_free(map_remove_c(&l->alerts, entry->key));
				l->changed = true;
			}
		} else if (p && p->rule->severity > SEVERITY_NOTICE && !a->ended) {
			a->absent_us = 0;
			describe(a, p);
			if (!a->pending && p->rule->severity < a->rule->severity &&
			    problems->unix_us - p->rule_since_us >= ALERT_CALM_US) {
				a->rule = p->rule; /* so that the next outage is news */
				l->changed = true;
			}
		} else if (a->absent_us == 0) {
			a->absent_us = problems->unix_us;
		}
	}
}

static void count_end(struct alert_ledger *l, const char *key, int64_t unix_us)
{
	struct alert_ends *ends = map_find_c(&l->ends, key);
	if (!ends) {
		ends = xcalloc(1, sizeof(*ends));
		(void)map_put_c(&l->ends, key, ends);
	}
	*ends = (struct alert_ends){ ends->count + 1, unix_us };
}

static void forget_ends(struct alert_ledger *l, int64_t before_us)
{
	map_each(&l->ends, entry) {
		const struct alert_ends *ends = entry->value;
		if (ends->last_us < before_us && !map_find_c(&l->alerts, entry->key))
			free(map_remove_c(&l->ends, entry->key));
	}
}

static bool end_absent_since(struct alert_ledger *l, int64_t unix_us)
{
	bool any = false;
	map_each(&l->alerts, entry) {
		struct alert *a = entry->value;
		const struct alert_ends *ends = map_find_c(&l->ends, entry->key);
		int64_t doubt_us = ends && ends->count >= ALERT_ENDS_MAX ? ALERT_CALM_US : 0;
		if (a->ended || a->absent_us == 0 || a->absent_us + doubt_us > unix_us)
			continue;
		any = a->ended = a->pending = l->changed = true;
		count_end(l, entry->key, a->absent_us);
	}
	return any;
}

void ledger_update(struct alert_ledger *l, const struct alert_receiver *r,
		   const struct problem_list *problems, const struct alert_silence *silences)
{
	if (begin_due(l, r, problems, silences, false))
		(void)begin_due(l, r, problems, silences, true);
	follow(l, problems);
	forget_ends(l, problems->unix_us - ALERT_CALM_US);
	/* What ended at about the same time shares a message. */
	if (problems->unix_us >= l->no_ends_until_us &&
	    end_absent_since(l, problems->unix_us - ALERT_END_AFTER_US))
		(void)end_absent_since(l, problems->unix_us - ALERT_END_AFTER_US / 2);
}

bool ledger_has_news(const struct alert_ledger *l)
{
	map_each(&l->alerts, entry) {
		if (((const struct alert *)entry->value)->pending)
			return true;
	}
	return false;
}

void ledger_delivered(struct alert_ledger *l)
{
	map_each(&l->alerts, entry) {
		struct alert *a = entry->value;
		l->changed |= a->pending;
		a->pending = false;
		if (a->ended)
			alert_free(map_remove_c(&l->alerts, entry->key));
	}
}

/* ---- storing ---- */

void ledger_write(const struct alert_ledger *l, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_arr(&w, NULL);
	map_each(&l->alerts, entry) {
		const struct alert *a = entry->value;
		jw_obj(&w, NULL);
		jw_str(&w, "code", a->rule->code);
		if (a->milder)
			jw_str(&w, "milder", a->milder->code);
		jw_str(&w, "object", a->object);
		jw_int(&w, "since_us", a->since_us);
		jw_int(&w, "ended_us", a->ended ? a->absent_us : 0);
		jw_bool(&w, "pending", a->pending);
		jw_end(&w);
	}
	jw_end(&w);
}

static const struct problem_rule *find_rule(const char *code)
{
	for (size_t i = 0; i < PROBLEM_NONE; i++)
		if (cstr_eq(problem_rules[i].code, code))
			return &problem_rules[i];
	for (size_t i = 0; i < NEWS_CODES; i++)
		if (cstr_eq(news_rules[i].code, code))
			return &news_rules[i];
	return calm_rule_named(code);
}

void ledger_read(struct alert_ledger *l, struct str json)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	yyjson_val *rows, *row;
	size_t i, n;
	if (json_parse_in(&arena, json, &rows, NULL) != 0)
		return;
	yyjson_arr_foreach(rows, i, n, row) {
		const struct problem_rule *rule = find_rule(json_str(row, "code", ""));
		const char *object = json_str(row, "object", "");
		const char *key = rule ? problem_key(&arena, rule, object) : NULL;
		if (!key || map_find_c(&l->alerts, key))
			continue;
		struct alert *a = alert_add(l, key, object, json_int(row, "since_us", 0));
		a->rule = rule;
		a->milder = find_rule(json_str(row, "milder", ""));
		a->absent_us = json_int(row, "ended_us", 0);
		a->ended = a->absent_us != 0;
		a->pending = json_bool(row, "pending", true);
	}
}
