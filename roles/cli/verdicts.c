/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/verdicts.h"

#include <stdio.h>

#include "net/dom_json.h"

#define VERDICTS_PATH "/dcos/v1/compose/verdicts"
#define LOOK_US       (250 * MSEC)
#define WAIT_US       (20 * SEC)   /* enough for a probe's timeout, or to confirm a bad answer */
#define HANG_US       (40 * SEC)   /* enough for the two timeouts that confirm a hang */
#define START_US      (6 * MINUTE) /* by then, a site that answers 502 has a verdict */

bool verdicts_row_is(const struct dom *row, const char *verdict)
{
	return cstr_eq(dom_text(row, "verdict", ""), verdict);
}

static int fetch(struct cli *c, const struct verdicts_wait *w, bool probes, struct arena *a,
		 struct dom **out, struct err *e)
{
	AUTO_ANSWER struct answer answer = { 0 };
	AUTO_FREE char *query =
		xasprintf("?steadySeconds=%lld&probe=%s", (long long)(w->steady_us / SEC),
			  probes ? "true" : "false");
	AUTO_FREE char *path = client_path(VERDICTS_PATH, w->project, query);
	if (client_call(c, GET, path, NULL, NULL, &answer, e) != 0)
		return e->code;
	*out = dom_json_read(a, json_at(answer_json(&answer), "services"));
	return 0;
}

/* For how long the row's failure may still end by itself. */
static int64_t patience_with(const struct verdicts_wait *w, const struct dom *rows,
			     const struct dom *row)
{
	if (!verdicts_row_is(row, "failing"))
		return INT64_MAX;
	if (!cstr_eq(dom_text(row, "evidence", ""), "probe"))
		return w->mend_us;
	return rows->count > 1 ? w->support_us : 0;
}

int verdicts_await(struct cli *c, const struct verdicts_wait *w, struct arena *a, struct dom **out,
		   struct err *e)
{
	const int64_t end_us = loop_now_us(c->loop) + w->timeout_us;
	int64_t failed_us = 0;
	for (bool is_first = true; !c->interrupted; is_first = false, client_pause(c, LOOK_US)) {
		bool is_pending = false, fails = false, is_confirmed = false;
		if (fetch(c, w, is_first, a, out, e) != 0)
			return e->code;
		dom_each(*out, row) {
			is_pending |= dom_true(row, "pending");
			fails |= verdicts_row_is(row, "failing");
			is_confirmed |= failed_us >= patience_with(w, *out, row);
		}
		failed_us += fails ? LOOK_US : 0;
		const bool is_settled = fails ? is_confirmed : !is_pending;
		if ((is_settled && !(is_first && fails)) || loop_now_us(c->loop) >= end_us)
			return 0;
	}
	return err_set(e, E_CLOSED, "the command was interrupted");
}

static bool has_evidence(const struct dom *rows, const char *evidence)
{
	dom_each(rows, row)
		if (cstr_eq(dom_text(row, "evidence", ""), evidence))
			return true;
	return false;
}

static bool has_lasting_failure(const struct dom *rows)
{
	return has_evidence(rows, "probe") || has_evidence(rows, "crashes") ||
	       has_evidence(rows, "visitors");
}

void verdicts_warn_after_restore(struct cli *c, const char *name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *slash = strrchr(name, '/');
	struct verdicts_wait w = { .project = name, .mend_us = WAIT_US, .timeout_us = WAIT_US };
	struct dom *rows = NULL;
	struct err ignored = { 0 }; /* the restore has succeeded */
	if (verdicts_await(c, &w, &a, &rows, &ignored) != 0 || !dom_first(rows)) {
		w.project = arena_str(&a, str_n(name, slash ? (size_t)(slash - name) : 0));
		if (!w.project[0] || verdicts_await(c, &w, &a, &rows, &ignored) != 0)
			return;
	}
	const bool is_open = has_evidence(rows, "starting") || has_evidence(rows, "doubtful");
	w.mend_us = w.support_us = HANG_US; /* the site's database may still be recovering */
	w.timeout_us = is_open ? START_US : HANG_US;
	if ((is_open || has_lasting_failure(rows)) &&
	    verdicts_await(c, &w, &a, &rows, &ignored) != 0)
		return;
	c->exit_code |= has_lasting_failure(rows);
	dom_each(rows, row) {
		const bool may_start = dom_true(row, "pending") ||
				       cstr_eq(dom_text(row, "evidence", ""), "missing");
		if (may_start || verdicts_row_is(row, "failing"))
			(void)fprintf(stderr, "%s%s does not work %s: %s; see `dcos explain %s`\n",
				      may_start ? "" : "Warning: ", row->key,
				      may_start ? "yet" : "after the restore",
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
	dom_each(rows, row) {
		table_add(t, (const char *[]){ row->key, dom_text(row, "verdict", ""),
					       dom_text(row, "reason", "") });
		c->exit_code |= !verdicts_row_is(row, "working") &&
				!cstr_eq(dom_text(row, "evidence", ""), "idle");
	}
	table_print(t);
	table_free(t);
	return 0;
}
