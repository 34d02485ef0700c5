/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/remedies.h"

static bool has_further_command(const char *sentence, yyjson_val *remedy)
{
	yyjson_val *step;
	size_t i, n;
	yyjson_arr_foreach(json_at(remedy, "steps"), i, n, step) {
		const char *command = json_str(step, "run", NULL);
		AUTO_FREE char *quoted = command ? xasprintf("`%s`", command) : NULL;
		if (quoted && !strstr(sentence, quoted))
			return true;
	}
	return false;
}

/* The machine is named in a comment, so that the whole line can be pasted. */
static void print_remedy(struct buf *out, int indent, yyjson_val *remedy)
{
	const char *loses = json_str(remedy, "loses", NULL);
	yyjson_val *step;
	size_t i, n;
	buf_printf(out, "%*s%s%s%s:\n", indent, "", json_str(remedy, "summary", ""),
		   loses ? "; this loses " : "", loses ? loses : "");
	yyjson_arr_foreach(json_at(remedy, "steps"), i, n, step) {
		const char *on = json_str(step, "on", NULL);
		const char *command = json_str(step, "run", NULL);
		if (command)
			buf_printf(out, "%*s  %s", indent, "", command);
		else
			buf_printf(out, "%*s  repair the %s", indent, "",
				   json_str(step, "repair", ""));
		if (on)
			buf_printf(out, "   # on %s", on);
		if (json_bool(step, "piped", false))
			buf_puts(out, ", with the output of the command above as input");
		buf_putc(out, '\n');
	}
}

void remedies_print(struct buf *out, int indent, const char *sentence, yyjson_val *remedies)
{
	yyjson_val *remedy;
	size_t i, n;
	buf_printf(out, "%*s-> %s\n", indent, "", sentence);
	yyjson_arr_foreach(remedies, i, n, remedy)
		if (has_further_command(sentence, remedy))
			print_remedy(out, indent + 3, remedy);
}
