/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/json_report.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "net/dom_json.h"

/* One for the process, like the stdout that it replaces. */
static struct json_report {
	struct dom *object; /* NULL: no report is wanted */
	struct buf release; /* as JSON, since each poll replaces it */
} report = { .release = BUF_INIT };

/* Values are left out, because a report tends to end in the log of a CI job. */
void json_report_plan(const struct project *p, yyjson_val *plan)
{
	if (!report.object)
		return;
	struct arena *a = report.object->arena;
	buf_reset(&report.release);
	report.object = dom_new(a, DOM_MAP);
	dom_put_text(report.object, "project", arena_strdup(a, p->to.group));
	dom_put_text(report.object, "missingPermission",
		     arena_strdup(a, json_str(plan, "missingPermission", NULL)));
	struct dom *changes = dom_open(report.object, "changes", DOM_LIST);
	dom_each(dom_json_read(a, json_at(plan, "changes")), change) {
		struct dom *row = dom_open(changes, NULL, DOM_MAP);
		dom_put_text(row, "service", dom_text(change, "service", ""));
		dom_put_text(row, "change", dom_text(change, "change", ""));
		struct dom *keys = dom_open(row, "keys", DOM_LIST);
		dom_each(dom_find(change, "fields"), field)
			if (!dom_lists(keys, dom_text(field, "key", "")))
				dom_put_text(keys, NULL, dom_text(field, "key", ""));
	}
}

void json_report_release(yyjson_val *release)
{
	if (!report.object || !release)
		return;
	buf_reset(&report.release);
	json_write(&report.release, release, false);
}

/* `failure` is NULL after success, and "" if the command has printed its cause itself. */
static void print_report(struct arena *a, const char *failure)
{
	yyjson_val *release = NULL;
	if (report.release.len > 0 &&
	    json_parse_in(a, buf_view(&report.release), &release, NULL) == 0)
		dom_put(report.object, "release", dom_json_read(a, release));
	if (failure)
		dom_put_text(report.object, "error",
			     failure[0]
				     ? failure
				     : json_str(release, "reason",
						"the command has failed; see its standard error"));
	print_json(dom_json_value(a, report.object));
}

int json_report_run(compose_command_fn *command, struct cli *c, struct err *e)
{
	if (!c->flags.json)
		return command(c, e);
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	if (out < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		return err_sys(e, "redirect the standard output");
	c->flags.json = false;
	c->flags.compose.detach = true;
	report.object = dom_new(&a, DOM_MAP);
	int rc = command(c, e);
	(void)fflush(stdout);
	if (dup2(out, STDOUT_FILENO) < 0)
		rc = err_sys(e, "restore the standard output");
	else
		print_report(&a, c->interrupted ? "the command was interrupted"
				 : rc != 0      ? e->text
						: NULL);
	report.object = NULL;
	buf_fini(&report.release);
	return rc;
}
