/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/template.h"

#include <ctype.h>

static bool is_field(const char *fields, struct str name)
{
	for (struct str rest = str_of(fields); rest.p;)
		if (str_eq(str_cut(&rest, ' '), name))
			return true;
	return false;
}

static void write_value(const struct dom *value, bool as_json, struct buf *out)
{
	if (value && (as_json || !value->text))
		dom_write_json(value, out);
	else
		buf_puts(out, value ? value->text : as_json ? "\"\"" : "");
}

static int write_action(struct str action, const char *fields, const struct dom *row,
			struct buf *out, struct err *e)
{
	bool as_json = str_starts(action, STR("json "));
	struct str path = as_json ? str_trim(str_from(action, strlen("json "))) : action;
	bool whole = as_json && str_eq_c(path, ".");
	if (!whole && (!str_starts(path, STR(".")) || !is_field(fields, str_from(path, 1))))
		return err_set(e, E_USAGE,
			       "--format cannot print {{" STR_FMT "}}; it knows {{json .}}, and "
			       "{{.FIELD}} for %s",
			       STR_ARG(str_head(action, MIN(action.len, (size_t)60))), fields);
	AUTO_FREE char *name = str_dup(str_from(path, 1));
	for (size_t i = 0; !row && name[i]; i++)
		buf_putc(out, (char)toupper((unsigned char)name[i]));
	if (row)
		write_value(whole ? row : dom_find(row, name), as_json, out);
	return 0;
}

int template_write(struct str template, const char *fields, const struct dom *row, struct buf *out,
		   struct err *e)
{
	while (template.len > 0) {
		size_t used = 2;
		if (str_starts(template, STR("{{"))) {
			const char *inner = template.p + 2;
			const char *end = memmem(inner, template.len - 2, "}}", 2);
			if (!end)
				return err_set(e, E_USAGE, "--format has {{ without }}");
			struct str action = str_n(inner, (size_t)(end - inner));
			if (write_action(str_trim(action), fields, row, out, e) != 0)
				return e->code;
			used = action.len + strlen("{{}}");
		} else if (str_starts(template, STR("\\t")) || str_starts(template, STR("\\n"))) {
			buf_putc(out, template.p[1] == 't' ? '\t' : '\n');
		} else {
			buf_putc(out, template.p[0]);
			used = 1;
		}
		template = str_from(template, used);
	}
	return 0;
}
