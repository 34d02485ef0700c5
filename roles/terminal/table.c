/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Renders tables. On a terminal they get colours, and free text is truncated so that rows do not
 * wrap. Piped output is never truncated.
 */
#include "roles/terminal/table.h"

#include <stdio.h>

#include "net/base/array.h"

#define COLUMNS_MAX 12
#define TEXT_LEAST 12            /* minimum width of truncated text */

struct table_row {
	char *cells[COLUMNS_MAX];
	size_t order;            /* insertion order; breaks ties in sorting */
};

struct table {
	struct table_row header;
	bool left[COLUMNS_MAX], text[COLUMNS_MAX];
	enum colour (*colour[COLUMNS_MAX])(const char *cell);
	size_t columns;
	struct table_row *rows;
	size_t count, cap;
};

struct table *table_new(const char *columns)
{
	struct table *t = xcalloc(1, sizeof(*t));
	struct str rest = str_of(columns);
	while (rest.p) {
		struct str name = str_cut(&rest, '|');
		assert(t->columns < COLUMNS_MAX);
		bool text = name.len > 0 && name.p[0] == '~', left = text || (name.len > 0 && name.p[0] == '<');
		t->left[t->columns] = left;
		t->text[t->columns] = text;
		t->header.cells[t->columns++] = str_dup(left ? str_from(name, 1) : name);
	}
	return t;
}

void table_add(struct table *t, const char *const *cells)
{
	ARRAY_GROW(t->rows, t->count, t->cap, 16);
	struct table_row *r = &t->rows[t->count];
	r->order = t->count++;
	for (size_t i = 0; i < t->columns; i++)
		r->cells[i] = text_escape_line(str_of(!cells[i] ? "N/A" : cells[i][0] ? cells[i] : "---"));
}

void table_colour(struct table *t, size_t column, enum colour (*fn)(const char *cell)) { t->colour[column] = fn; }

static int by_column(const void *a, const void *b, void *arg)
{
	const struct table_row *x = a, *y = b;
	size_t column = *(const size_t *)arg;
	int c = strcmp(x->cells[column], y->cells[column]);
	return c != 0 ? c : (x->order > y->order) - (x->order < y->order);
}

void table_sort(struct table *t, size_t column)
{
	if (t->count > 1)
		qsort_r(t->rows, t->count, sizeof(*t->rows), by_column, &column);
}

/* Append one padded cell, truncated to `width`. */
static void write_cell(const struct table *t, const struct table_row *r, size_t i, size_t width, bool coloured, struct buf *line)
{
	const char *cell = r->cells[i];
	AUTO_FREE char *cut = text_width(cell) > width ? xasprintf("%.*s…", (int)text_fit(cell, width - 1), cell) : NULL;
	enum colour colour = r == &t->header ? COLOUR_BOLD : t->colour[i] ? t->colour[i](cell) : COLOUR_NONE;
	const char *shown = cut ? cut : cell;
	size_t space = width - text_width(shown), before = t->left[i] ? 0 : space / 2;
	buf_printf(line, "%*s", (int)before, "");
	term_paint(line, coloured, colour, shown);
	if (i + 1 < t->columns)
		buf_printf(line, "%*s", (int)(space - before + 2), "");
}

static void write_row(const struct table *t, const struct table_row *r, const size_t *widths, bool coloured, struct buf *out)
{
	AUTO_BUF struct buf line = BUF_INIT;
	for (size_t i = 0; i < t->columns; i++)
		if (widths[i] > 0)
			write_cell(t, r, i, widths[i], coloured, &line);
	while (line.len > 0 && line.data[line.len - 1] == ' ')
		line.len--;
	buf_str(out, buf_view(&line));
	buf_putc(out, '\n');
}

static size_t total_width(const struct table *t, const size_t *widths)
{
	size_t total = 0;
	for (size_t i = 0; i < t->columns; i++)
		total += widths[i] + (widths[i] > 0 && total > 0 ? 2 : 0);
	return total;
}

static bool says_nothing(const struct table *t, size_t column)
{
	for (size_t j = 0; j < t->count; j++)
		if (strcmp(t->rows[j].cells[column], "N/A") != 0 && strcmp(t->rows[j].cells[column], "---") != 0)
			return false;
	return t->count > 0;
}

/*
 * Shrink the table to `columns`: drop empty columns, last first, then truncate free text, widest
 * first.
 */
static void fit(const struct table *t, size_t *widths, size_t columns)
{
	for (size_t i = t->columns; i-- > 0 && total_width(t, widths) > columns;)
		widths[i] = says_nothing(t, i) ? 0 : widths[i];
	while (total_width(t, widths) > columns) {
		size_t widest = COLUMNS_MAX;
		for (size_t i = 0; i < t->columns; i++)
			if (t->text[i] && (widest == COLUMNS_MAX || widths[i] > widths[widest]))
				widest = i;
		if (widest == COLUMNS_MAX || widths[widest] <= TEXT_LEAST)
			return;
		widths[widest]--;
	}
}

void table_text(const struct table *t, size_t columns, bool coloured, struct buf *out)
{
	size_t widths[COLUMNS_MAX];
	for (size_t i = 0; i < t->columns; i++) {
		widths[i] = text_width(t->header.cells[i]);
		for (size_t j = 0; j < t->count; j++)
			widths[i] = MAX(widths[i], text_width(t->rows[j].cells[i]));
	}
	if (columns > 0)
		fit(t, widths, columns);
	write_row(t, &t->header, widths, coloured, out);
	for (size_t j = 0; j < t->count; j++)
		write_row(t, &t->rows[j], widths, coloured, out);
}

void table_print(const struct table *t)
{
	AUTO_BUF struct buf out = BUF_INIT;
	table_text(t, term_columns(STDOUT_FILENO), term_coloured(STDOUT_FILENO), &out);
	(void)fputs(buf_cstr(&out), stdout);
}

static void row_free(const struct table *t, struct table_row *r)
{
	for (size_t i = 0; i < t->columns; i++)
		free(r->cells[i]);
}

void table_free(struct table *t)
{
	if (!t)
		return;
	row_free(t, &t->header);
	for (size_t j = 0; j < t->count; j++)
		row_free(t, &t->rows[j]);
	free(t->rows);
	free(t);
}
