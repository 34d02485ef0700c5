/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/rows.h"

#include "roles/cli/compose/template.h"

#define TABLE       "table "
#define COLUMNS_MAX 12 /* of a table */

static bool has_template(const struct cli *c)
{
	return c->flags.format && !c->flags.json && !cstr_eq(c->flags.format, "table");
}

int rows_check_format(struct cli *c, const char *fields, struct err *e)
{
	AUTO_BUF struct buf heading = BUF_INIT;
	size_t columns = 1;
	const char *format = c->flags.format;
	c->flags.json |= cstr_eq(format, "json");
	if (!has_template(c))
		return 0;
	if (!fields || !strstr(format, "{{"))
		return err_set(e, E_USAGE, "--format takes table or json%s, not '%s'",
			       fields ? ", or a template such as {{.Name}}" : "", format);
	if (template_write(str_of(format), fields, NULL, &heading, e) != 0)
		return e->code;
	for (size_t i = 0; i < heading.len; i++)
		columns += heading.data[i] == '\t';
	if (cstr_starts(format, TABLE) && columns > COLUMNS_MAX)
		return err_set(e, E_USAGE, "a table has at most %d columns; use --format json",
			       COLUMNS_MAX);
	return 0;
}

/* The template has passed rows_check_format. */
static char *line_of(struct arena *a, const char *template, const char *fields,
		     const struct dom *row)
{
	AUTO_BUF struct buf line = BUF_INIT;
	(void)template_write(str_of(template), fields, row, &line, &(struct err){ 0 });
	return arena_strdup(a, buf_cstr(&line));
}

static void print_template_table(const char *template, const char *fields, const struct dom *rows)
{
	AUTO_BUF struct buf columns = BUF_INIT;
	struct arena *a = rows->arena;
	size_t count = 0;
	for (struct str rest = str_of(line_of(a, template, fields, NULL));
	     rest.p && count < COLUMNS_MAX; count++) {
		char *name = arena_str(a, str_trim(str_cut(&rest, '\t')));
		name[strcspn(name, "|")] = '\0';
		buf_printf(&columns, "%s<%s", count > 0 ? "|" : "", name);
	}
	struct table *t = table_new(buf_cstr(&columns));
	dom_each(rows, row) {
		struct str rest = str_of(line_of(a, template, fields, row));
		const char *cells[COLUMNS_MAX];
		for (size_t i = 0; i < count; i++)
			cells[i] = rest.p ? arena_str(a, str_trim(str_cut(&rest, '\t'))) : "";
		table_add(t, cells);
	}
	table_print(t);
	table_free(t);
}

bool rows_print_formatted(const struct cli *c, const char *fields, const struct dom *rows)
{
	const char *template = c->flags.json ? "{{json .}}" : c->flags.format;
	if (!c->flags.json && !has_template(c))
		return false;
	if (cstr_starts(template, TABLE))
		print_template_table(template + strlen(TABLE), fields, rows);
	else
		dom_each(rows, row)
			puts(line_of(rows->arena, template, fields, row));
	return true;
}

void rows_print_table(const struct dom *rows, const char *columns, const char *keys)
{
	struct table *t = table_new(columns);
	dom_each(rows, row) {
		const char *cells[COLUMNS_MAX];
		size_t count = 0;
		for (struct str rest = str_of(keys); rest.p; count++) {
			assert(count < COLUMNS_MAX);
			cells[count] =
				dom_text(row, arena_str(rows->arena, str_cut(&rest, '|')), "");
		}
		table_add(t, cells);
	}
	table_print(t);
	table_free(t);
}

void rows_print_column(const struct dom *rows, const char *key)
{
	struct dom *values = dom_new(rows->arena, DOM_LIST);
	dom_each(rows, row)
		dom_put_text(values, NULL, dom_text(row, key, NULL));
	dom_sort(values);
	dom_each(values, value)
		if (!value->next || !cstr_eq(value->text, value->next->text))
			puts(value->text);
}
