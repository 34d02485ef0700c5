/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/markdown.h"

#include "roles/terminal/term.h"

#define CELLS_MAX 8
#define ROWS_MAX 64                /* of a table */
#define TEXT_INDENT 2
#define CODE_INDENT 4
#define CELL_LEAST 36              /* a table's last column is not wrapped to less than this */
#define LIST_INDENT 6              /* of the later cells of a table that is shown as a list */

/* ---- the parts of a page ---- */

enum part_kind { PART_HEADING, PART_PARAGRAPH, PART_ITEM, PART_CODE, PART_TABLE };

struct page_part {
	enum part_kind kind;
	size_t level;              /* of a heading */
	struct str text;           /* its lines, without leading markers or code fences */
};

static bool is_fence(struct str line) { return str_starts(line, STR("```")); }
static bool is_item(struct str line) { return str_starts(line, STR("- ")); }

static bool begins_part(struct str line)
{
	return line.len == 0 || line.p[0] == '#' || line.p[0] == '|' || is_fence(line) || is_item(line);
}

/* The part of `text` before `rest`, without the final newline. */
static struct str up_to(struct str text, struct str rest)
{
	size_t len = rest.p ? (size_t)(rest.p - text.p) : text.len;
	return str_head(text, len > 0 && text.p[len - 1] == '\n' ? len - 1 : len);
}

static struct str peek(struct str rest) { return str_cut(&rest, '\n'); }

/* Consume a fenced code block; *rest starts after the opening fence. */
static struct str take_code(struct str *rest)
{
	struct str begin = *rest, at = *rest;
	while (at.p && !is_fence(peek(at)))
		(void)str_cut(&at, '\n');
	struct str code = up_to(begin, at);
	(void)str_cut(&at, '\n');
	*rest = at;
	return code;
}

static bool next_part(struct str *rest, struct page_part *out)
{
	struct str begin, line;
	do {
		begin = *rest;
		if (!rest->p)
			return false;
		line = str_cut(rest, '\n');
	} while (line.len == 0);
	*out = (struct page_part){ .kind = PART_PARAGRAPH };
	if (is_fence(line)) {
		out->kind = PART_CODE;
		out->text = take_code(rest);
		return true;
	}
	if (line.p[0] == '#') {
		out->kind = PART_HEADING;
		while (out->level < line.len && line.p[out->level] == '#')
			out->level++;
		out->text = str_trim(str_from(line, out->level));
		return true;
	}
	bool table = line.p[0] == '|';
	if (table)
		out->kind = PART_TABLE;
	else if (is_item(line))
		out->kind = PART_ITEM;
	while (rest->p && (table ? str_starts(peek(*rest), STR("|")) : !begins_part(peek(*rest))))
		(void)str_cut(rest, '\n');
	out->text = up_to(begin, *rest);
	if (out->kind == PART_ITEM)
		out->text = str_from(out->text, 2);
	return true;
}

/* ---- inline markup ---- */

enum style { STYLE_PLAIN, STYLE_CODE, STYLE_STRONG };

/*
 * Consume the next span of one style, without its markup; a link yields its text. Returns false at
 * the end.
 */
static bool next_span(struct str *rest, struct str *out, enum style *style)
{
	static const struct { struct str sign; enum style style; } signs[] = { { { "`", 1 }, STYLE_CODE }, { { "**", 2 }, STYLE_STRONG } };
	if (rest->len == 0)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
		struct str inside = *rest;
		if (!str_starts(inside, signs[i].sign))
			continue;
		inside = str_from(inside, signs[i].sign.len);
		const char *end = memmem(inside.p, inside.len, signs[i].sign.p, signs[i].sign.len);
		if (!end)
			break;
		*out = str_head(inside, (size_t)(end - inside.p));
		*style = signs[i].style;
		*rest = str_from(inside, out->len + signs[i].sign.len);
		return true;
	}
	if (rest->p[0] == '[') {
		const char *middle = memmem(rest->p, rest->len, "](", 2), *end = middle ? memchr(middle, ')', (size_t)(rest->p + rest->len - middle)) : NULL;
		if (end) {
			*out = str_n(rest->p + 1, (size_t)(middle - rest->p) - 1);
			*style = STYLE_STRONG;
			*rest = str_from(*rest, (size_t)(end - rest->p) + 1);
			return true;
		}
	}
	size_t n = 1;
	while (n < rest->len && rest->p[n] != '`' && rest->p[n] != '[' && !str_starts(str_from(*rest, n), STR("**")))
		n++;
	*out = str_head(*rest, n);
	*style = STYLE_PLAIN;
	*rest = str_from(*rest, n);
	return true;
}

/* ---- for a terminal ---- */

/* Wraps text word by word. A word may have several styles, as in "`x`,". */
struct wrap {
	struct buf *out;
	struct buf word;
	size_t word_width, used, indent, columns;
	bool coloured, begun;      /* begun: the current line has text */
};

static void end_word(struct wrap *w)
{
	if (w->word.len == 0)
		return;
	if (w->begun && w->used + 1 + w->word_width > w->columns) {
		buf_printf(w->out, "\n%*s", (int)w->indent, "");
		w->used = w->indent;
		w->begun = false;
	}
	if (w->begun) {
		buf_putc(w->out, ' ');
		w->used++;
	}
	buf_str(w->out, buf_view(&w->word));
	w->used += w->word_width;
	w->begun = true;
	buf_reset(&w->word);
	w->word_width = 0;
}

static void add_to_word(struct wrap *w, struct str text, enum style style)
{
	static const enum colour colours[] = { [STYLE_PLAIN] = COLOUR_NONE, [STYLE_CODE] = COLOUR_GREEN, [STYLE_STRONG] = COLOUR_BOLD };
	if (text.len == 0)
		return;
	AUTO_FREE char *s = str_dup(text);
	term_paint(&w->word, w->coloured && style != STYLE_PLAIN, colours[style], s);
	w->word_width += text_width(s);
}

/* Append text from column `at`, indenting further lines by `indent`. Returns the final column. */
static size_t put_wrapped(struct buf *out, struct str text, size_t at, size_t indent, size_t columns, bool coloured)
{
	struct wrap w = { .out = out, .word = BUF_INIT, .used = at, .indent = indent, .columns = columns, .coloured = coloured };
	struct str span;
	enum style style;
	while (next_span(&text, &span, &style)) {
		size_t n = 0;
		if (style == STYLE_CODE && !coloured)
			span = str_n(span.p - 1, span.len + 2);       /* without colours, keep the backticks */
		for (size_t i = 0; i <= span.len; i++) {
			bool space = i < span.len && (span.p[i] == ' ' || span.p[i] == '\n');
			if (i < span.len && !space)
				continue;
			add_to_word(&w, str_n(span.p + n, i - n), style);
			if (space)
				end_word(&w);
			n = i + 1;
		}
	}
	end_word(&w);
	buf_fini(&w.word);
	return w.used;
}

static size_t shown_width(struct str text)
{
	AUTO_BUF struct buf plain = BUF_INIT;
	return put_wrapped(&plain, text, 0, 0, SIZE_MAX, false);
}

struct markdown_row {
	struct str cells[CELLS_MAX];
	size_t count;
};

/* Parse rows of "| a | b |", skipping the dashes below the header. */
static size_t read_table(struct str text, struct markdown_row rows[ROWS_MAX])
{
	size_t n = 0;
	for (size_t line = 0; text.p && n < ROWS_MAX; line++) {
		struct str rest = str_from(str_cut(&text, '\n'), 1);
		struct markdown_row row = { .count = 0 };
		if (line == 1)
			continue;
		while (rest.p && rest.len > 0 && row.count < CELLS_MAX)
			row.cells[row.count++] = str_trim(str_cut(&rest, '|'));
		rows[n++] = row;
	}
	return n;
}

/* Appends cell c of row r. If a row has several values, each gets its column's heading in front. */
static void put_named_cell(const struct markdown_row *rows, size_t r, size_t c, struct buf *out)
{
	if (c > 0 && rows[0].count > 2 && rows[0].cells[c].len > 0)
		buf_printf(out, STR_FMT ": ", STR_ARG(rows[0].cells[c]));
	buf_str(out, rows[r].cells[c]);
}

/* Shows a table that is too wide: each row's first cell, and the others indented below it. */
static void text_list(const struct markdown_row *rows, size_t count, size_t columns, bool coloured,
		      struct buf *out)
{
	for (size_t r = rows[0].count > 2 ? 1 : 0; r < count; r++)
		for (size_t c = 0; c < rows[r].count; c++) {
			AUTO_BUF struct buf cell = BUF_INIT;
			size_t at = c == 0 ? TEXT_INDENT : LIST_INDENT;
			if (rows[r].cells[c].len == 0)
				continue;
			put_named_cell(rows, r, c, &cell);
			buf_printf(out, "%*s", (int)at, "");
			(void)put_wrapped(out, buf_view(&cell), at, at, columns, coloured);
			buf_putc(out, '\n');
		}
}

static bool table_fits(const size_t *widths, size_t count, size_t columns)
{
	size_t needed = TEXT_INDENT;
	for (size_t c = 0; c < count; c++)
		needed += c + 1 < count ? widths[c] + 2 : MIN(widths[c], (size_t)CELL_LEAST);
	return needed <= columns;
}

static void text_table(struct str text, size_t columns, bool coloured, struct buf *out)
{
	struct markdown_row rows[ROWS_MAX];
	size_t count = read_table(text, rows), widths[CELLS_MAX] = { 0 };
	for (size_t r = 0; r < count; r++)
		for (size_t c = 0; c < rows[r].count; c++)
			widths[c] = MAX(widths[c], shown_width(rows[r].cells[c]));
	if (count > 0 && !table_fits(widths, rows[0].count, columns)) {
		text_list(rows, count, columns, coloured, out);
		return;
	}
	for (size_t r = 0; r < count; r++) {
		size_t at = TEXT_INDENT;
		buf_printf(out, "%*s", TEXT_INDENT, "");
		for (size_t c = 0; c < rows[r].count; c++) {
			bool last = c + 1 == rows[r].count;
			size_t used = put_wrapped(out, rows[r].cells[c], at, at,
						  last ? columns : SIZE_MAX, coloured);
			if (!last)
				buf_printf(out, "%*s", (int)(at + widths[c] + 2 - used), "");
			at += widths[c] + 2;
		}
		buf_putc(out, '\n');
	}
}

static void text_code(struct str text, struct buf *out)
{
	while (text.p) {
		struct str line = str_cut(&text, '\n');
		buf_printf(out, "%*s" STR_FMT "\n", line.len > 0 ? CODE_INDENT : 0, "", STR_ARG(line));
	}
}

void markdown_text(struct str page, size_t columns, bool coloured, struct buf *out)
{
	struct page_part p;
	enum part_kind before = PART_HEADING;
	for (bool first = true; next_part(&page, &p); first = false) {
		if (!first && !(p.kind == PART_ITEM && before == PART_ITEM))
			buf_putc(out, '\n');
		before = p.kind;
		AUTO_FREE char *heading = p.kind == PART_HEADING ? str_dup(p.text) : NULL;
		switch (p.kind) {
		case PART_HEADING:
			term_paint(out, coloured, COLOUR_BOLD, heading);
			buf_putc(out, '\n');
			break;
		case PART_PARAGRAPH:
			buf_printf(out, "%*s", TEXT_INDENT, "");
			(void)put_wrapped(out, p.text, TEXT_INDENT, TEXT_INDENT, columns, coloured);
			buf_putc(out, '\n');
			break;
		case PART_ITEM:
			buf_printf(out, "%*s- ", TEXT_INDENT, "");
			(void)put_wrapped(out, p.text, TEXT_INDENT + 2, TEXT_INDENT + 2, columns, coloured);
			buf_putc(out, '\n');
			break;
		case PART_CODE:
			text_code(p.text, out);
			break;
		case PART_TABLE:
			text_table(p.text, columns, coloured, out);
			break;
		}
	}
}

/* ---- for man ---- */

void man_text(struct str s, struct buf *out)
{
	bool line_begins = out->len == 0 || out->data[out->len - 1] == '\n';
	for (size_t i = 0; i < s.len; i++) {
		if (line_begins && (s.p[i] == '.' || s.p[i] == '\''))
			buf_puts(out, "\\&");
		if (s.p[i] == '\\')
			buf_puts(out, "\\e");
		else if (s.p[i] == '-')
			buf_puts(out, "\\-");
		else
			buf_putc(out, s.p[i]);
		line_begins = s.p[i] == '\n';
	}
}

static void man_spans(struct str text, struct buf *out)
{
	struct str span;
	enum style style;
	while (next_span(&text, &span, &style)) {
		if (style != STYLE_PLAIN)
			buf_puts(out, "\\fB");
		man_text(span, out);
		if (style != STYLE_PLAIN)
			buf_puts(out, "\\fR");
	}
	buf_putc(out, '\n');
}

static void man_table(struct str text, struct buf *out)
{
	struct markdown_row rows[ROWS_MAX];
	size_t count = read_table(text, rows);
	for (size_t r = 1; r < count; r++) {
		buf_puts(out, ".TP\n");
		man_spans(rows[r].cells[0], out);
		for (size_t c = 1; c < rows[r].count; c++) {
			AUTO_BUF struct buf cell = BUF_INIT;
			put_named_cell(rows, r, c, &cell);
			buf_puts(out, c > 1 ? ".br\n" : "");
			man_spans(buf_view(&cell), out);
		}
	}
}

void markdown_man(struct str page, struct buf *out)
{
	struct page_part p;
	while (next_part(&page, &p))
		switch (p.kind) {
		case PART_HEADING:
			buf_puts(out, p.level <= 2 ? ".SH " : ".SS ");
			man_spans(p.text, out);
			break;
		case PART_PARAGRAPH:
			buf_puts(out, ".PP\n");
			man_spans(p.text, out);
			break;
		case PART_ITEM:
			buf_puts(out, ".IP \\(bu 2\n");
			man_spans(p.text, out);
			break;
		case PART_CODE:
			buf_puts(out, ".PP\n.RS 4\n.nf\n");
			man_text(p.text, out);
			buf_puts(out, "\n.fi\n.RE\n");
			break;
		case PART_TABLE:
			man_table(p.text, out);
			break;
		}
}
