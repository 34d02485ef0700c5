/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/families.h"

#include <ctype.h>

#include "net/json.h"

struct family {
	const char *type;
	struct buf values;               /* lines */
};

/* Writes "cpu.total" as "cpu_total". Prepends '_' to a name that is empty or starts with a digit. */
static void clean_name(struct buf *out, const char *name)
{
	if (!name[0] || isdigit((unsigned char)name[0]))
		buf_putc(out, '_');
	for (const char *p = name; *p; p++)
		buf_putc(out, isalnum((unsigned char)*p) ? *p : '_');
}

/* Whether `labels` has that label. Quotes in values are escaped, so a value cannot match. */
static bool has_label(struct str labels, struct str name)
{
	for (size_t at = 1; at + name.len + 2 <= labels.len; at++) {
		struct str rest = str_from(labels, at);
		if ((rest.p[-1] == '{' || (at > 1 && rest.p[-1] == ',' && rest.p[-2] == '"')) &&
		    str_starts(rest, name) && str_starts(str_from(rest, name.len), STR("=\"")))
			return true;
	}
	return false;
}

void families_label(struct buf *out, const char *prefix, const char *name, const char *value)
{
	AUTO_BUF struct buf clean = BUF_INIT;
	buf_puts(&clean, prefix);
	clean_name(&clean, name);
	if (str_starts(buf_view(&clean), STR("__")) || has_label(buf_view(out), buf_view(&clean)))
		return;
	buf_puts(out, out->len > 0 ? "," : "{");
	buf_str(out, buf_view(&clean));
	buf_puts(out, "=\"");
	for (const char *p = value; *p; p++) {
		if (*p == '"' || *p == '\\' || *p == '\n')
			buf_putc(out, '\\');
		buf_putc(out, *p == '\n' ? 'n' : *p);
	}
	buf_putc(out, '"');
}

bool families_has(const struct families *fs, const char *name)
{
	AUTO_BUF struct buf clean = BUF_INIT;
	clean_name(&clean, name);
	return map_find(&fs->rows, buf_view(&clean)) != NULL;
}

bool families_first(struct map *seen, const char *name, const char *labels)
{
	AUTO_BUF struct buf series = BUF_INIT;
	clean_name(&series, name);
	buf_puts(&series, labels);
	return map_put(seen, buf_view(&series), seen) == NULL;
}

void families_add(struct families *fs, const char *name, const char *type, const char *labels, double value)
{
	AUTO_BUF struct buf clean = BUF_INIT;
	clean_name(&clean, name);
	struct family *f = map_find(&fs->rows, buf_view(&clean));
	if (!f) {
		f = xcalloc(1, sizeof(*f));
		f->type = type;
		buf_init(&f->values, BUF_MAX_DEFAULT);
		(void)map_put(&fs->rows, buf_view(&clean), f);
	}
	buf_str(&f->values, buf_view(&clean));
	buf_puts(&f->values, labels);
	buf_putc(&f->values, ' ');
	buf_json_num(&f->values, value);
	buf_putc(&f->values, '\n');
}

void families_write(const struct families *fs, const struct families *more, struct buf *out)
{
	map_each(&fs->rows, entry) {
		const struct family *f = entry->value, *same = map_find_c(&more->rows, entry->key);
		buf_printf(out, "# TYPE %s %s\n", entry->key, f->type);
		buf_str(out, buf_view(&f->values));
		buf_str(out, same ? buf_view(&same->values) : STR(""));
	}
	map_each(&more->rows, entry) {
		const struct family *f = entry->value;
		if (map_find_c(&fs->rows, entry->key))
			continue;
		buf_printf(out, "# TYPE %s %s\n", entry->key, f->type);
		buf_str(out, buf_view(&f->values));
	}
}

void families_fini(struct families *fs)
{
	map_each(&fs->rows, entry) {
		struct family *f = entry->value;
		buf_fini(&f->values);
		free(f);
	}
	map_fini(&fs->rows);
}
