/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/source_files.h"

#include <sys/stat.h>

#include "net/base/map.h"
#include "net/dom_json.h"
#include "net/limits.h"
#include "net/tls/tls.h"
#include "roles/compose/load/source.h"

/* ---- showing ---- */

struct source_listing {
	struct compose *compose;
	struct jw *w;
	struct map shown; /* relative paths; a file may have been both read and mounted */
};

static const char *relative(struct compose *c, const char *path)
{
	return compose_relative(c, c->cwd, compose_path(c, c->cwd, path));
}

static void write_file(struct source_listing *l, const char *path, yyjson_val *file)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str content;
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	if (!compose_fits(l->compose) ||
	    compose_source_content(file, &a, &content, &(struct err){ 0 }) != 0)
		return; /* a directory, or a file that was looked for in vain */
	path = relative(l->compose, path);
	if (map_put_c(&l->shown, path, l))
		return;
	if (content.len <= LIMIT_YAML_BYTES && str_is_text(content)) {
		jw_strn(l->w, path, content);
		return;
	}
	sha256(content.p, content.len, sum);
	hex_encode(sum, sizeof(sum), hex);
	jw_obj(l->w, path);
	jw_int(l->w, "bytes", (int64_t)content.len);
	jw_str(l->w, "sha256", hex);
	jw_end(l->w);
}

static void write_files(struct source_listing *l, yyjson_val *source)
{
	yyjson_val *path, *value, *row;
	size_t i, n, k, m;
	yyjson_obj_foreach(json_at(source, "files"), i, n, path, value)
		write_file(l, yyjson_get_str(path), value);
	yyjson_obj_foreach(json_at(source, "trees"), i, n, path, value)
		yyjson_arr_foreach(value, k, m, row)
			if (S_ISREG(json_int(row, "mode", 0)) && compose_fits(l->compose))
				write_file(l,
					   compose_path(l->compose, yyjson_get_str(path),
							json_str(row, "path", "")),
					   row);
}

void source_files_write(yyjson_val *source, yyjson_val *shell, struct jw *w, const char *key)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source opened;
	struct source_listing l = { .compose = &c, .w = w };
	compose_source_open(&c, &opened, source);
	c.variables = dom_json_read(&c.arena, shell);
	jw_obj(w, key);
	jw_arr(w, "composeFiles");
	dom_each(compose_source_find(&c, &opened), path)
		jw_str(w, NULL, relative(&c, path->text));
	jw_end(w);
	jw_obj(w, "files");
	write_files(&l, source);
	jw_end(w);
	jw_end(w);
	map_fini(&l.shown);
}

/* ---- editing ---- */

/* The file keeps its mode and owner. */
static void put_text(struct dom *file, const char *text)
{
	static const char *const replaced[] = { "base64", "error", "missing", "tooBig" };
	for (size_t i = 0; i < ARRAY_LEN(replaced); i++)
		dom_remove(file, dom_find(file, replaced[i]));
	dom_put_text(file, "text", text);
}

static void edit_tree(struct compose *c, const struct dom *tree, const struct dom *by_path)
{
	dom_each(dom_is(tree, DOM_LIST) && tree->key ? tree : NULL, row) {
		if (!compose_fits(c) || !S_ISREG(strtoul(dom_text(row, "mode", "0"), NULL, 10)))
			continue;
		const struct dom *text =
			dom_find(by_path, compose_path(c, tree->key, dom_text(row, "path", "")));
		if (text)
			put_text(row, text->text);
	}
}

void source_files_edit(struct dom *source, const struct dom *texts)
{
	AUTO_COMPOSE struct compose c;
	const struct dom *trees = dom_find(source, "trees");
	struct dom *files = dom_open(source, "files", DOM_MAP);
	compose_init(&c, &(struct compose_disk){ 0 }, dom_text(source, "directory", "/"));
	struct dom *by_path = dom_new(&c.arena, DOM_MAP);
	dom_each(texts, text) {
		const char *path =
			trees ? compose_path(&c, c.cwd, text->key) : relative(&c, text->key);
		dom_put_text(by_path, path, text->text);
		put_text(dom_open(files, arena_strdup(files->arena, path), DOM_MAP), text->text);
	}
	dom_each(trees, tree)
		edit_tree(&c, tree, by_path);
}
