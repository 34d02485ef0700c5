/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/status.h"

#include <stdio.h>

#include "roles/cli/wide.h"
#include "roles/terminal/term.h"

static enum colour colour_of(const char *severity)
{
	if (cstr_eq(severity, "critical"))
		return COLOUR_RED;
	return cstr_eq(severity, "warning") ? COLOUR_YELLOW : COLOUR_DIM;
}

static void print_problem(yyjson_val *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf head = BUF_INIT;
	bool coloured = term_coloured(STDOUT_FILENO);
	const char *severity = json_str(p, "severity", "");
	AUTO_FREE char *padded = xasprintf("%-10s", severity);
	term_paint(&head, coloured, colour_of(severity), padded);
	term_paint(&head, coloured, COLOUR_BOLD, json_str(p, "object", ""));
	buf_printf(&head, "  %s", json_str(p, "code", ""));
	buf_printf(&head, " for %s", wide_age_of_iso(&a, json_str(p, "since", "")));
	printf("%s%s\n", buf_cstr(&head), json_bool(p, "planned", false) ? " (planned work)" : "");
	printf("%10s%s\n%10s-> %s\n\n", "", json_str(p, "cause", ""), "",
	       json_str(p, "remedy", ""));
}

static int cmd_status(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, PROBLEMS_PATH, &a, e);
	if (rc != 0 && a.status == 404)
		return err_set(
			e, rc,
			"the cluster is too old to list its problems; run `dcos node doctor`");
	if (rc != 0)
		return rc;

	yyjson_val *problems = json_at(answer_json(&a), "problems"), *p;
	size_t i, n, serious = 0;
	yyjson_arr_foreach(problems, i, n, p) {
		serious += !cstr_eq(json_str(p, "severity", ""), "notice");
		if (!c->flags.json)
			print_problem(p);
	}
	if (c->flags.json)
		print_json(problems);
	else if (serious == 0)
		puts("No problems.");
	else
		printf("%zu problem%s.\n", serious, serious == 1 ? "" : "s");
	c->exit_code = serious > 0 && !c->flags.json;
	return 0;
}

static const struct flag status_flags[] = { FLAG_JSON, FLAG_END };
const struct command status_commands[] = {
	{ "status", "", 0, 0, status_flags, cmd_status, "Show what is wrong, and what to do" },
	CMD_END,
};
