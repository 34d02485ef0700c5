/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/verdicts.h"

#include <stdio.h>

#include "net/dom_json.h"

#define VERDICTS_PATH "/dcos/v1/compose/verdicts"
#define LOOK_US       (250 * MSEC)
#define QUIET_US      (10 * SEC)   /* a longer wait is announced */
#define HANG_US       (40 * SEC)   /* enough for the two timeouts that confirm a hang */
#define START_US      (6 * MINUTE) /* by then, a site that answers 502 has a verdict */

bool verdicts_row_is(const struct dom *row, const char *verdict)
{
	return cstr_eq(dom_text(row, "verdict", ""), verdict);
}

static bool has_evidence(const struct dom *row, const char *evidence)
{
	return cstr_eq(dom_text(row, "evidence", ""), evidence);
}

static int fetch(struct cli *c, const struct verdicts_wait *w, bool probes, struct arena *a,
		 struct dom **out, struct err *e)
{
	AUTO_ANSWER struct answer answer = { 0 };
	const int64_t since_us = w->began_us ? loop_now_us(c->loop) - w->began_us + SEC : 0;
	AUTO_FREE char *query = xasprintf(
		"?steadySeconds=%lld&sinceSeconds=%lld&probe=%s", (long long)(w->steady_us / SEC),
		(long long)(MIN(since_us, HOUR) / SEC), probes ? "true" : "false");
	AUTO_FREE char *path = client_path(VERDICTS_PATH, w->project, query);
	if (client_call(c, GET, path, NULL, NULL, &answer, e) != 0)
		return e->code;
	*out = dom_json_read(a, json_at(answer_json(&answer), "services"));
	return 0;
}

static bool has_bad_gateway(const struct dom *row)
{
	dom_each(dom_find(row, "sites"), site)
		if (dom_number(site, "status", 0) >= 502 && dom_number(site, "status", 0) <= 504)
			return true;
	return false;
}

/* For how long the row's failure may still end by itself. */
static int64_t patience_with(const struct verdicts_wait *w, const struct dom *rows,
			     const struct dom *row)
{
	if (!verdicts_row_is(row, "failing"))
		return INT64_MAX;
	if (!has_evidence(row, "probe"))
		return w->mend_us;
	if (rows->count == 1)
		return 0;
	return has_bad_gateway(row) ? MAX(w->support_us, w->gateway_us) : w->support_us;
}

int verdicts_await(struct cli *c, const struct verdicts_wait *w, struct arena *a, struct dom **out,
		   struct err *e)
{
	const int64_t end_us = loop_now_us(c->loop) + w->timeout_us;
	int64_t failed_us = 0;
	for (bool is_first = true; !c->interrupted; is_first = false, client_pause(c, LOOK_US)) {
		bool is_pending = false, fails = false, is_confirmed = false, starts = false;
		if (fetch(c, w, is_first, a, out, e) != 0)
			return e->code;
		dom_each(*out, row) {
			is_pending |= dom_true(row, "pending");
			fails |= verdicts_row_is(row, "failing");
			starts |=
				has_evidence(row, "missing") && dom_number(row, "starting", 0) > 0;
			is_confirmed |= failed_us >= patience_with(w, *out, row);
		}
		failed_us += fails && !(starts && w->awaits_starts) ? LOOK_US : 0;
		const bool is_settled = fails ? is_confirmed : !is_pending;
		if ((is_settled && !(is_first && fails)) || loop_now_us(c->loop) >= end_us)
			return 0;
	}
	return err_set(e, E_CLOSED, "the command was interrupted");
}

/* A service that only lacks some of its replicas works. */
static bool is_down(const struct dom *row)
{
	return verdicts_row_is(row, "failing") &&
	       !(has_evidence(row, "missing") && dom_number(row, "ready", 1) > 0);
}

static const struct dom *find_unsettled(const struct dom *rows)
{
	dom_each(rows, row)
		if (is_down(row) || dom_true(row, "pending"))
			return row;
	return NULL;
}

/* The restore itself has succeeded, so if the leader stops answering, its last answer counts. */
void verdicts_check_restored(struct cli *c, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct verdicts_wait w = { .project = project,
				   .steady_us = c->flags.steady_us,
				   .began_us = loop_now_us(c->loop),
				   .mend_us = MINUTE,
				   .support_us = MINUTE, /* its database may still be recovering */
				   .timeout_us = QUIET_US + c->flags.steady_us,
				   .awaits_starts = true };
	struct dom *rows = NULL;
	struct err e = { 0 };
	if (verdicts_await(c, &w, &a, &rows, &e) != 0 || !find_unsettled(rows))
		return;
	(void)fflush(stdout);
	(void)fprintf(stderr, "Waiting for %s, at most six minutes\n",
		      dom_text(find_unsettled(rows), "app", ""));
	w.timeout_us = START_US;
	if (verdicts_await(c, &w, &a, &rows, &e) != 0)
		(void)fprintf(stderr, "Warning: the wait has ended early: %s\n", e.text);
	dom_each(rows, row) {
		c->exit_code |= is_down(row);
		if (is_down(row) || dom_true(row, "pending"))
			(void)fprintf(stderr, "%s%s does not work %s: %s; see `dcos explain %s`\n",
				      is_down(row) ? "Warning: " : "", row->key,
				      is_down(row) ? "after the restore" : "yet",
				      dom_text(row, "reason", ""), dom_text(row, "app", ""));
	}
}

int verdicts_print(struct cli *c, const char *project, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct verdicts_wait w = { .project = project, .timeout_us = HANG_US };
	struct dom *rows = NULL;
	if (verdicts_await(c, &w, &a, &rows, e) != 0)
		return e->code;
	if (!dom_first(rows))
		return err_set(e, E_NOTFOUND,
			       "%s has no services; `dcos compose ls` lists the projects", project);
	struct table *t = table_new("<SERVICE|<VERDICT|<EVIDENCE");
	bool may_have_site = false; /* only instances that serve list theirs */
	dom_each(rows, row) {
		may_have_site |=
			dom_first(dom_find(row, "sites")) || !verdicts_row_is(row, "working");
		table_add(t, (const char *[]){ row->key, dom_text(row, "verdict", ""),
					       dom_text(row, "reason", "") });
		c->exit_code |= !verdicts_row_is(row, "working") && !has_evidence(row, "idle");
	}
	table_print(t);
	table_free(t);
	if (!may_have_site)
		puts("No service is probed: none has a domain, or a published port that is known "
		     "to answer HTTP. See `dcos-node help verdicts`.");
	return 0;
}
