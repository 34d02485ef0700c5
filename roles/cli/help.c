/* SPDX-License-Identifier: Apache-2.0 */
/* See help.h. */
#include "roles/cli/help.h"

#include "net/base/log.h"
#include "roles/cli/help_sections.h"
#include "roles/cli/plugin.h"
#include "roles/terminal/markdown.h"
#include "roles/terminal/term.h"

#define LEFT_MAX 34              /* after a longer name, help starts on the next line */
#define ROWS_MAX 256             /* of one list: a group's commands, or a command's flags */

const struct global_option global_options[] = {
	{ "-v", LOG_INFO, "Log what the command does; -vv logs more" },
	{ "-vv", LOG_DEBUG, NULL },
	{ "-vvv", LOG_DEBUG, NULL },
	{ "--debug", LOG_DEBUG, NULL },
	{ "--log-level=debug", LOG_DEBUG, NULL },
	{ "--log-level=info", LOG_INFO, NULL },
	{ "--log-level=warning", LOG_WARN, NULL },
	{ "--log-level=error", LOG_ERROR, NULL },
	{ "--log-level=critical", LOG_ERROR, NULL },
	{ "--version", -1, "Print the versions of this command and of the cluster" },
	{ "--help", -1, "Print this help" },
	{ .word = NULL },
};

/* ---- two columns ---- */

struct help_entry {
	const char *name;        /* as a section names it */
	char *left;              /* heap */
	const char *right;
};

struct list_of {
	struct help_entry rows[ROWS_MAX];
	size_t count;
};

static void list_add(struct list_of *l, const char *name, char *left, const char *right)
{
	assert(l->count < ROWS_MAX);
	l->rows[l->count++] = (struct help_entry){ name, left, right };
}

static int by_left(const void *a, const void *b) { return strcmp(((const struct help_entry *)a)->left, ((const struct help_entry *)b)->left); }

/* Writes text starting at column `at`, and indents continuation lines to that column. */
static void wrap(struct buf *out, const char *text, size_t at, size_t columns)
{
	struct str rest = str_of(text);
	size_t used = at;
	for (bool first = true; rest.p; first = false) {
		struct str word = str_cut(&rest, ' ');
		AUTO_FREE char *w = str_dup(word);
		size_t width = text_width(w);
		if (!first && used + 1 + width > columns) {
			buf_printf(out, "\n%*s", (int)at, "");
			used = at;
		} else if (!first) {
			buf_putc(out, ' ');
			used++;
		}
		buf_str(out, word);
		used += width;
	}
	buf_putc(out, '\n');
}

static size_t list_width(const struct list_of *l)
{
	size_t left = 0;
	for (size_t i = 0; i < l->count; i++) {
		size_t width = text_width(l->rows[i].left);
		if (width <= LEFT_MAX)
			left = MAX(left, width);
	}
	return left;
}

/* Writes a list that has entries under its title, and empties it. `left` is the width of the first column. */
static void list_write(struct list_of *l, const char *title, size_t left, struct buf *out, size_t columns)
{
	if (l->count > 0)
		buf_printf(out, "\n%s:\n", title);
	for (size_t i = 0; i < l->count; i++) {
		struct help_entry *row = &l->rows[i];
		size_t width = text_width(row->left);
		if (width <= left)
			buf_printf(out, "  %s%*s  ", row->left, (int)(left - width), "");
		else
			buf_printf(out, "  %s\n%*s", row->left, (int)left + 4, "");
		wrap(out, row->right, left + 4, columns);
		free(row->left);
	}
	l->count = 0;
}

/* ---- sections ---- */

static bool has_sections(const struct help_section *table, const char *of)
{
	while (table->of && !cstr_eq(table->of, of))
		table++;
	return table->of != NULL;
}

/* Moves the entries that the section names from one list to another, in the section's order. */
static void take_section(struct list_of *from, const struct help_section *section, struct list_of *to)
{
	for (struct str rest = str_of(section->names); rest.p;) {
		struct str name = str_cut(&rest, ' ');
		size_t kept = 0;
		for (size_t i = 0; i < from->count; i++) {
			const struct help_entry row = from->rows[i];
			if (str_eq(name, str_of(row.name)))
				list_add(to, row.name, row.left, row.right);
			else
				from->rows[kept++] = row;
		}
		from->count = kept;
	}
}

/* Writes only the names, as a paragraph, and empties the list. */
static void list_write_names(struct list_of *l, const char *title, struct buf *out, size_t columns)
{
	AUTO_BUF struct buf names = BUF_INIT;
	for (size_t i = 0; i < l->count; i++) {
		buf_printf(&names, "%s%s", i > 0 ? ", " : "", l->rows[i].name);
		free(l->rows[i].left);
	}
	l->count = 0;
	buf_printf(out, "\n%s:\n  ", title);
	wrap(out, buf_cstr(&names), 2, columns);
}

/* Writes the sections that the table has for `of`, then the remaining entries under `rest`. Empties the list. */
static void list_write_sections(struct list_of *l, const struct help_section *table, const char *of, const char *rest,
				struct buf *out, size_t columns)
{
	const size_t left = list_width(l);
	AUTO_FREE struct list_of *part = xcalloc(1, sizeof(*part));
	for (const struct help_section *section = table; section->of; section++) {
		if (!cstr_eq(section->of, of))
			continue;
		take_section(l, section, part);
		if (section->is_brief)
			list_write_names(part, section->title, out, columns);
		else
			list_write(part, section->title, left, out, columns);
	}
	list_write(l, rest, left, out, columns);
}

/* ---- flags ---- */

/* Returns all names of a flag: "-q, --quiet". Following rows without help are aliases. */
static char *flag_left(const struct flag *f)
{
	AUTO_BUF struct buf names = BUF_INIT;
	const struct flag *other = f + 1;
	for (; other->name && !other->help; other++)
		if (!other->name[1])
			buf_printf(&names, "-%s, ", other->name);
	buf_printf(&names, "--%s", f->name);
	for (other = f + 1; other->name && !other->help; other++)
		if (other->name[1])
			buf_printf(&names, ", --%s", other->name);
	if (f->type != FLAG_BOOL)
		buf_printf(&names, "=%s", flag_value_word(f));
	return buf_take(&names);
}

/* ---- commands ---- */

/* Adds all commands whose words start with `begin`. */
static void add_commands(struct list_of *l, const char *begin)
{
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		if (!cstr_starts(row->words, begin) || !row->fn || command_hidden(row))
			continue;
		const char *name = row->words + strlen(begin);
		list_add(l, name, xasprintf("%s%s%s", name, row->args[0] ? " " : "", row->args), row->help);
	}
}

/* Adds the commands and groups that have just one word after `begin`. */
static void add_next_words(struct list_of *l, const char *begin)
{
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row)) {
		if (!cstr_starts(row->words, begin) || command_hidden(row))
			continue;
		const char *name = row->words + strlen(begin);
		if (!strchr(name, ' '))
			list_add(l, name, xstrdup(name), row->help);
	}
}

static void usage_line(const struct command *row, struct buf *out)
{
	buf_printf(out, "dcos %s%s%s%s", row->words, row->flags ? " [flags]" : "", row->args[0] ? " " : "", row->args);
}

/* Writes the subcommands of `words`, if any. */
static void write_below(const char *words, struct buf *out, size_t columns)
{
	AUTO_FREE char *begin = xasprintf("%s ", words);
	struct list_of l = { .count = 0 };
	const bool is_by_task = has_sections(help_command_sections, words);
	if (is_by_task)
		add_next_words(&l, begin);
	else
		add_commands(&l, begin);
	if (l.count == 0)
		return;
	qsort(l.rows, l.count, sizeof(l.rows[0]), by_left);
	list_write_sections(&l, help_command_sections, words, is_by_task ? "Other commands" : "Commands", out, columns);
	buf_printf(out, "\nRun `dcos help %s <command>` for details.\n", words);
}

static void write_flags(const struct command *row, struct buf *out, size_t columns)
{
	struct list_of l = { .count = 0 };
	for (const struct flag *f = row->flags; f && f->name; f++)
		if (f->help)
			list_add(&l, f->name, flag_left(f), f->help);
	const char *rest = has_sections(help_flag_sections, row->words) ? "Other flags" : "Flags";
	list_write_sections(&l, help_flag_sections, row->words, rest, out, columns);
}

bool help_words(char *const *words, int count, struct buf *out, size_t columns)
{
	int used;
	const struct command *row = cli_find(words, count, &used);
	if (!row || used != count || command_hidden(row))
		return false;
	buf_puts(out, "Usage: ");
	if (row->fn)
		usage_line(row, out);
	else
		buf_printf(out, "dcos %s <command>", row->words);
	buf_puts(out, "\n\n");
	AUTO_FREE char *sentence = xasprintf("%s.", row->help);
	wrap(out, sentence, 0, columns);
	write_flags(row, out, columns);
	write_below(row->words, out, columns);
	return true;
}

/* Adds the commands of plugins. */
static void add_plugins(struct list_of *l, struct arena *a)
{
	struct plugin *all;
	size_t count;
	plugins_read(a, &all, &count);
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < all[i].count && l->count < ROWS_MAX; k++) {
			const struct plugin_command *c = &all[i].commands[k];
			list_add(l, c->name, xstrdup(c->name), c->description ? c->description : arena_printf(a, "Command of package %s", all[i].name));
		}
}

void help_top(struct buf *out, size_t columns)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct list_of l = { .count = 0 };
	buf_puts(out, "Usage: dcos [options] <command> [<args>]\n\nRun Compose projects and DC/OS services on your cluster.\n");
	add_next_words(&l, "");
	add_plugins(&l, &a);
	qsort(l.rows, l.count, sizeof(l.rows[0]), by_left);
	list_write_sections(&l, help_command_sections, "", "Other commands", out, columns);
	for (const struct global_option *o = global_options; o->word; o++)
		if (o->help)
			list_add(&l, o->word, xstrdup(o->word), o->help);
	list_write(&l, "Options", list_width(&l), out, columns);
	buf_puts(out, "\nRun `dcos help <command>` or `dcos <command> --help` for details.\n"
		 "`dcos help index` lists the pages of the manual.\n");
}

/* ---- all commands, for man and for the manual ---- */

static int by_words(const void *a, const void *b)
{
	return strcmp((*(const struct command *const *)a)->words, (*(const struct command *const *)b)->words);
}

static void man_command(const struct command *row, struct buf *out)
{
	AUTO_BUF struct buf usage = BUF_INIT;
	usage_line(row, &usage);
	buf_puts(out, ".SS ");
	man_text(str_of(buf_cstr(&usage)), out);
	buf_putc(out, '\n');
	man_text(str_of(row->help), out);
	buf_puts(out, ".\n");
	for (const struct flag *f = row->flags; f && f->name; f++) {
		if (!f->help)
			continue;
		AUTO_FREE char *left = flag_left(f);
		buf_puts(out, ".TP\n.B ");
		man_text(str_of(left), out);
		buf_putc(out, '\n');
		man_text(str_of(f->help), out);
		buf_putc(out, '\n');
	}
}

static void write_each_command(void (*write)(const struct command *row, struct buf *out), struct buf *out)
{
	size_t n = 0, count = 0;
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row))
		count++;
	AUTO_FREE const struct command **rows = xcalloc(count + 1, sizeof(rows[0]));
	for (const struct command *row = cli_next(NULL); row; row = cli_next(row))
		if (row->fn && !command_hidden(row))
			rows[n++] = row;
	qsort(rows, n, sizeof(rows[0]), by_words);
	for (size_t i = 0; i < n; i++)
		write(rows[i], out);
}

static void markdown_command(const struct command *row, struct buf *out)
{
	buf_printf(out, "\n## dcos %s\n\n`", row->words);
	usage_line(row, out);
	buf_printf(out, "`\n\n%s.\n\n", row->help);
	for (const struct flag *f = row->flags; f && f->name; f++) {
		AUTO_FREE char *left = f->help ? flag_left(f) : NULL;
		if (left)
			buf_printf(out, "- `%s`: %s\n", left, f->help);
	}
}

void help_markdown(struct buf *out) { write_each_command(markdown_command, out); }

void help_man(struct buf *out)
{
	buf_puts(out, ".TH DCOS 1\n.SH NAME\ndcos \\- command line utility for the datacenter operating system\n.SH SYNOPSIS\n"
		 ".B dcos\n[options] command [args]\n.SH OPTIONS\n");
	for (const struct global_option *o = global_options; o->word; o++) {
		if (!o->help)
			continue;
		buf_puts(out, ".TP\n.B ");
		man_text(str_of(o->word), out);
		buf_putc(out, '\n');
		man_text(str_of(o->help), out);
		buf_putc(out, '\n');
	}
	buf_puts(out, ".SH COMMANDS\n");
	write_each_command(man_command, out);
	buf_puts(out, ".SH EXIT STATUS\n0 on success, 1 on a failure or usage error. Errors are printed to standard error.\n");
}
