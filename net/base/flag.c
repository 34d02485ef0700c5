/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/flag.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "net/base/address.h"
#include "net/base/closest.h"
#include "net/base/parse.h"
#include "net/base/read_whole.h"
#include "net/base/text_file.h"
#include "net/base/time.h"

#define FILE_BYTES_MAX (1 << 20)

/* --state_dir and --state-dir are the same flag. */
static bool name_eq(struct str a, const char *b)
{
	if (a.len != strlen(b))
		return false;
	for (size_t i = 0; i < a.len; i++) {
		char x = a.p[i] == '_' ? '-' : a.p[i];
		char y = b[i] == '_' ? '-' : b[i];
		if (x != y)
			return false;
	}
	return true;
}

static const struct flag *flag_find(const struct flag *const tables[], struct str name)
{
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++)
			if (name_eq(name, f->name))
				return f;
	return NULL;
}

static const char *nearest(const struct flag *const tables[], struct str name)
{
	struct closest c = { .to = name };
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++)
			closest_try(&c, f->name);
	return c.word;
}

static int out_of_range(const struct flag *f, int64_t max, struct str v, struct err *e)
{
	char from[32], to[32];
	if (f->type == FLAG_DURATION) {
		time_duration(f->min, from);
		time_duration(max, to);
	} else {
		(void)snprintf(from, sizeof(from), "%lld", (long long)f->min);
		(void)snprintf(to, sizeof(to), "%lld", (long long)max);
	}
	return err_set(e, E_USAGE, "--%s expects a value from %s to %s%s, not '" STR_FMT "'", f->name,
		       from, to, f->type == FLAG_BYTES ? " bytes" : "", STR_ARG(v));
}

static int parse_int(const struct flag *f, struct str v, int64_t *out, struct err *e)
{
	bool ok = f->type == FLAG_DURATION ? time_parse_duration(v, out)
		: f->type == FLAG_BYTES    ? parse_size(v, out)
					   : str_i64(v, out);
	static const char *const wants[] = {
		[FLAG_INT] = "a whole number", [FLAG_PORT] = "a port number", [FLAG_BYTES] = "a size such as 64MB",
		[FLAG_DURATION] = "a duration such as 10secs",
	};
	if (!ok)
		return err_set(e, E_USAGE, "--%s expects %s, not '" STR_FMT "'", f->name,
			       wants[f->type], STR_ARG(v));
	int64_t min = f->min, max = f->max;
	if (f->type == FLAG_PORT && max == 0)
		max = 65535;
	if ((min != 0 || max != 0) && (*out < min || *out > max))
		return out_of_range(f, max, v, e);
	return 0;
}

/* A repeated FLAG_LIST adds a line; `fresh` replaces the value from a lower-priority source. */
static void set_text(const struct flag *f, char **field, struct str v, bool fresh)
{
	char *old = *field;
	if (f->type == FLAG_LIST && old && !fresh)
		*field = xasprintf("%s\n" STR_FMT, old, STR_ARG(v));
	else
		*field = str_dup(v);
	free(old);
}

/* Return the file's contents on the heap, or NULL with e set. */
static char *read_file(const char *path, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	AUTO_BUF struct buf text = { .max = FILE_BYTES_MAX };
	if (read_whole(fd, &text) == 0)
		return str_dup(buf_view(&text));
	if (errno == EFBIG)
		(void)err_set(e, E_TOOBIG, "'%s' is larger than 1 MiB", path);
	else
		(void)err_sys(e, "read '%s'", path);
	return NULL;
}

static int set_text_or_file(const struct flag *f, char **field, struct str v, struct err *e)
{
	const struct str scheme = STR("file://");
	if (!str_starts(v, scheme)) {
		set_text(f, field, v, true);
		return 0;
	}
	AUTO_FREE char *path = str_dup(str_from(v, scheme.len));
	AUTO_FREE char *text = read_file(path, e);
	if (!text)
		return err_wrap(e, "--%s", f->name);
	size_t len = strlen(text);
	while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		len--;
	set_text(f, field, str_n(text, len), true);
	return 0;
}

/* Set a flag whose values are addresses of the kind in f->min. */
static int set_addresses(const struct flag *f, char **field, struct str v, bool fresh, struct err *e)
{
	struct str rest = v, one = v;
	if (v.len == 0)
		set_text(f, field, v, fresh);
	for (bool more = v.len > 0; more; more = f->type == FLAG_LIST && rest.len > 0) {
		if (f->type == FLAG_LIST && !parse_item(&rest, &one))
			return 0;
		struct str given = one;
		if (!address_is(&one, (enum address_kind)f->min))
			return err_set(e, E_USAGE, "--%s expects %s, not '" STR_FMT "'", f->name,
				       address_kind_text((enum address_kind)f->min), STR_ARG(given));
		set_text(f, field, one, fresh);
		fresh = false;
	}
	return 0;
}

/* Mesos counts mem and disk in MiB, so flags with these names also take sizes such as 1g. */
static int set_double(const struct flag *f, double *field, struct str v, struct err *e)
{
	bool in_mib = cstr_eq(f->name, "mem") || cstr_eq(f->name, "disk");
	int64_t bytes;
	if (str_f64(v, field))
		return 0;
	if (!in_mib || !parse_size(v, &bytes))
		return err_set(e, E_USAGE, "--%s expects a number%s, not '" STR_FMT "'", f->name,
			       in_mib ? " of MiB or a size such as 1g" : "", STR_ARG(v));
	*field = (double)bytes / (1 << 20);
	return 0;
}

static int flag_set(const struct flag *f, void *config, struct str v, bool fresh, struct err *e)
{
	void *field = (char *)config + f->offset;
	int64_t n;
	int rc;
	switch (f->type) {
	case FLAG_BOOL:
		if (!parse_bool(v, field))
			return err_set(e, E_USAGE, "--%s expects true or false, not '" STR_FMT "'",
				       f->name, STR_ARG(v));
		return 0;
	case FLAG_INT:
	case FLAG_DURATION:
	case FLAG_BYTES:
		rc = parse_int(f, v, &n, e);
		if (rc == 0)
			memcpy(field, &n, sizeof(n));
		return rc;
	case FLAG_PORT:
		rc = parse_int(f, v, &n, e);
		if (rc == 0)
			*(uint16_t *)field = (uint16_t)n;
		return rc;
	case FLAG_DOUBLE:
		return set_double(f, field, v, e);
	case FLAG_STRING:
	case FLAG_LIST:
		if (f->min != ADDRESS_ANY)
			return set_addresses(f, field, v, fresh, e);
		set_text(f, field, v, fresh);
		return 0;
	case FLAG_TEXT:
		return set_text_or_file(f, field, v, e);
	}
	return 0;
}

static int set_defaults(const struct flag *const tables[], void *config, struct err *e)
{
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++) {
			int rc = f->def ? flag_set(f, config, str_of(f->def), true, e) : 0;
			if (rc != 0)
				return rc;
		}
	return 0;
}

static int set_environment(const struct flag *const tables[], void *config, struct err *e)
{
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++) {
			const char *v = f->env ? getenv(f->env) : NULL;
			int rc = v ? flag_set(f, config, str_of(v), true, e) : 0;
			if (rc != 0)
				return err_wrap(e, "environment variable %s", f->env);
		}
	return 0;
}

/* Strip matching quotes, which users add out of habit from other formats. */
static struct str without_quotes(struct str value)
{
	bool quoted = value.len >= 2 && (value.p[0] == '"' || value.p[0] == '\'') && value.p[value.len - 1] == value.p[0] &&
		      !memchr(value.p + 1, value.p[0], value.len - 2);
	return quoted ? str_n(value.p + 1, value.len - 2) : value;
}

/* The FLAG_LIST flags that one source has already set. */
struct seen_lists {
	const struct flag *rows[32];
	size_t count;
};

/* Whether this is a list's first occurrence in its source, which replaces the values of lower ones. */
static bool is_first(struct seen_lists *seen, const struct flag *f)
{
	for (size_t i = 0; i < seen->count; i++)
		if (seen->rows[i]->offset == f->offset)      /* -f and --file are one list */
			return false;
	if (seen->count < ARRAY_LEN(seen->rows))
		seen->rows[seen->count++] = f;
	return true;
}

/* One line of a config file: "name = value", "name: value"; empty lines and '#' comments are skipped. */
static int set_line(const struct flag *const tables[], void *config, struct str line, struct seen_lists *seen, struct err *e)
{
	line = str_trim(line);
	if (line.len > 0 && line.p[line.len - 1] == '\r')
		line.len--;
	if (line.len == 0 || line.p[0] == '#')
		return 0;
	ssize_t eq = str_find(line, '='), colon = str_find(line, ':');
	ssize_t at = eq >= 0 && (colon < 0 || eq < colon) ? eq : colon;
	if (at < 0)
		return err_set(e, E_USAGE, "expected 'name = value', not '" STR_FMT "'", STR_ARG(line));
	struct str name = str_trim(str_head(line, (size_t)at));
	struct str value = without_quotes(str_trim(str_from(line, (size_t)at + 1)));
	const struct flag *f = flag_find(tables, name);
	if (!f)
		return err_set(e, E_USAGE, "unknown setting '" STR_FMT "'", STR_ARG(name));
	return flag_set(f, config, value, f->type != FLAG_LIST || (!f->def && is_first(seen, f)), e);
}

static int set_file(const struct flag *const tables[], void *config, const char *path, struct err *e)
{
	AUTO_FREE char *text = read_file(path, e);
	if (!text)
		return err_wrap(e, "config file");
	for (char *c = text; *c; c++)
		if (*c == '\r' && c[1] != '\n')
			*c = '\n';              /* classic Mac OS line endings */
	struct str rest = text_file_without_bom(str_of(text));
	struct seen_lists seen = { .count = 0 };
	for (int line = 1; rest.p && rest.len > 0; line++) {
		int rc = set_line(tables, config, str_cut(&rest, '\n'), &seen, e);
		if (rc != 0)
			return err_wrap(e, "config file '%s' line %d", path, line);
	}
	return 0;
}

struct argv_walk {
	const struct flag *const *tables;
	int argc, at;
	char **argv;
	void *config;        /* NULL: only look for --config */
	const char *config_path;
	struct seen_lists lists;
};

static int unknown_flag(const struct flag *const tables[], struct str name, struct err *e)
{
	const char *near = nearest(tables, name);
	if (near)
		return err_set(e, E_USAGE, "unknown flag --" STR_FMT ", did you mean --%s?", STR_ARG(name), near);
	return err_set(e, E_USAGE, "unknown flag --" STR_FMT "; --help lists the flags", STR_ARG(name));
}

/* Whether each letter is a switch of its own, as in Docker's `rm -fsv`. */
static bool is_cluster(const struct argv_walk *w, struct str letters)
{
	for (size_t i = 0; i < letters.len; i++) {
		const struct flag *f = flag_find(w->tables, str_n(letters.p + i, 1));
		if (!f || f->type != FLAG_BOOL)
			return false;
	}
	return letters.len > 1;
}

static int set_cluster(struct argv_walk *w, struct str letters, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; w->config && rc == 0 && i < letters.len; i++)
		rc = flag_set(flag_find(w->tables, str_n(letters.p + i, 1)), w->config, STR("true"), true, e);
	return rc;
}

/* Parse the flag at argv[at], and advance past it and its value. */
static int walk_flag(struct argv_walk *w, struct err *e)
{
	struct str word = str_of(w->argv[w->at++]);
	struct str rest = str_from(word, word.len > 1 && word.p[1] == '-' ? 2 : 1);
	struct str name = str_cut(&rest, '=');
	struct str value = rest;
	const struct flag *f = flag_find(w->tables, name);
	bool negated = false;
	if (!f && str_starts(name, STR("no-"))) {
		f = flag_find(w->tables, str_from(name, 3));
		negated = f && f->type == FLAG_BOOL;
		if (!negated)
			f = NULL;
	}
	if (!f && is_cluster(w, str_from(word, 1)))
		return set_cluster(w, str_from(word, 1), e);
	if (!f)
		return unknown_flag(w->tables, name, e);
	if (!value.p && f->type == FLAG_BOOL)
		value = negated ? STR("false") : STR("true");
	if (!value.p) {
		if (w->at >= w->argc)
			return err_set(e, E_USAGE, "--%s expects a value", f->name);
		value = str_of(w->argv[w->at++]);
	}
	if (!w->config) {
		if (cstr_eq(f->name, "config") && f->type == FLAG_STRING)
			w->config_path = value.p;
		return 0;
	}
	return flag_set(f, w->config, value, f->type != FLAG_LIST || is_first(&w->lists, f), e);
}

static bool is_flag(const char *word) { return word[0] == '-' && word[1] != '\0'; }

static int walk(struct argv_walk *w, bool permute, int *out_argi, struct err *e)
{
	int words = 0;
	AUTO_FREE char **later = xcalloc((size_t)w->argc + 1, sizeof(*later));
	w->at = 0;
	while (w->at < w->argc) {
		char *word = w->argv[w->at];
		if (strcmp(word, "--") == 0) {
			w->at++;
			break;
		}
		if (is_flag(word)) {
			int rc = walk_flag(w, e);
			if (rc != 0)
				return rc;
			continue;
		}
		if (!permute)
			break;
		later[words++] = w->argv[w->at++];
	}
	while (w->at < w->argc && words > 0)
		later[words++] = w->argv[w->at++];
	if (!w->config)
		return 0;       /* the second walk reorders argv */
	*out_argi = w->at - words;
	for (int i = 0; i < words; i++)
		w->argv[*out_argi + i] = later[i];
	return 0;
}

int flag_parse_over(const char *base, const struct flag *const tables[], void *config, int argc, char **argv, bool permute,
		    int *out_argi, struct err *e)
{
	struct argv_walk look = { .tables = tables, .argc = argc, .argv = argv };
	struct argv_walk set = { .tables = tables, .argc = argc, .argv = argv, .config = config };
	int argi = argc;
	int rc = set_defaults(tables, config, e);
	if (rc == 0 && base)
		rc = set_file(tables, config, base, e);
	if (rc == 0)
		rc = walk(&look, permute, &argi, e);
	if (rc == 0 && look.config_path)
		rc = set_file(tables, config, look.config_path, e);
	if (rc == 0)
		rc = set_environment(tables, config, e);
	if (rc == 0)
		rc = walk(&set, permute, &argi, e);
	if (rc == 0)
		*out_argi = argi;
	return rc;
}

int flag_parse(const struct flag *const tables[], void *config, int argc, char **argv, bool permute, int *out_argi, struct err *e)
{
	return flag_parse_over(NULL, tables, config, argc, argv, permute, out_argi, e);
}

#define HELP_LEFT_MAX 32           /* widest name column; longer names are not aligned */

const char *flag_value_word(const struct flag *f)
{
	static const char *const words[] = {
		[FLAG_BOOL] = "", [FLAG_INT] = "N", [FLAG_PORT] = "PORT", [FLAG_DURATION] = "TIME", [FLAG_BYTES] = "SIZE",
		[FLAG_DOUBLE] = "N", [FLAG_STRING] = "VALUE", [FLAG_TEXT] = "VALUE", [FLAG_LIST] = "VALUE",
	};
	static const struct { const char *suffix, *word; } strings[] = {
		{ "dir", "DIR" }, { "file", "FILE" }, { "config", "FILE" }, { "url", "URL" },
	};
	for (size_t i = 0; f->type == FLAG_STRING && i < ARRAY_LEN(strings); i++)
		if (str_ends(str_of(f->name), str_of(strings[i].suffix)))
			return strings[i].word;
	return words[f->type];
}

const char *flag_text(const struct flag *f, struct str *out_heading)
{
	struct str rest = str_of(f->help);
	*out_heading = str_n(NULL, 0);
	if (!str_starts(rest, STR("\n")))
		return f->help;
	rest = str_from(rest, 1);
	*out_heading = str_cut(&rest, '\n');
	return rest.p;
}

/*
 * Format the name column: "--port PORT", or "--[no-]isolate" for a boolean that defaults to true.
 */
static void help_left(const struct flag *f, char out[128])
{
	const char *word = flag_value_word(f);
	bool on = f->type == FLAG_BOOL && cstr_eq(f->def, "true");
	(void)snprintf(out, 128, "--%s%s%s%s", on ? "[no-]" : "", f->name, word[0] ? " " : "", word);
}

void flag_help(const struct flag *const tables[], struct buf *out)
{
	char left[128];
	size_t width = 0;
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++) {
			help_left(f, left);
			width = MAX(width, strlen(left) <= HELP_LEFT_MAX ? strlen(left) : 0);
		}
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++) {
			struct str heading;
			const char *text = flag_text(f, &heading);
			if (heading.p)
				buf_printf(out, "%s" STR_FMT ":\n", f == tables[0] ? "" : "\n", STR_ARG(heading));
			help_left(f, left);
			buf_printf(out, "  %-*s  %s", (int)width, left, text);
			if (f->def && f->def[0] && !(f->type == FLAG_BOOL && !cstr_eq(f->def, "true")))
				buf_printf(out, " [%s]", f->type == FLAG_BOOL ? "on" : f->def);
			buf_putc(out, '\n');
		}
}

void flag_free(const struct flag *const tables[], void *config)
{
	for (size_t t = 0; tables[t]; t++)
		for (const struct flag *f = tables[t]; f->name; f++) {
			if (f->type != FLAG_STRING && f->type != FLAG_TEXT && f->type != FLAG_LIST)
				continue;
			char **field = (char **)((char *)config + f->offset);
			free(*field);
			*field = NULL;
		}
}

void flag_value_text(const struct flag *f, const void *config, struct buf *out)
{
	const void *field = (const char *)config + f->offset;
	char duration[32];
	int64_t n;
	double d;
	const char *text;
	switch (f->type) {
	case FLAG_BOOL:
		buf_puts(out, *(const bool *)field ? "true" : "false");
		return;
	case FLAG_INT:
	case FLAG_BYTES:
		memcpy(&n, field, sizeof(n));
		buf_printf(out, "%lld", (long long)n);
		return;
	case FLAG_DURATION:
		memcpy(&n, field, sizeof(n));
		time_duration(n, duration);
		buf_puts(out, duration);
		return;
	case FLAG_PORT:
		buf_printf(out, "%u", *(const uint16_t *)field);
		return;
	case FLAG_DOUBLE:
		memcpy(&d, field, sizeof(d));
		buf_json_num(out, d);
		return;
	case FLAG_STRING:
	case FLAG_TEXT:
	case FLAG_LIST:
		memcpy(&text, field, sizeof(text));
		buf_puts(out, text ? text : "");
		return;
	}
}
