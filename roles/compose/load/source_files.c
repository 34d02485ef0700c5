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
	source_file_fn *fn;
	void *arg;
	struct map shown; /* relative paths; a file may have been both read and mounted */
};

static const char *relative(struct compose *c, const char *path)
{
	return compose_relative(c, c->cwd, compose_path(c, c->cwd, path));
}

static void visit(struct source_listing *l, const char *path, yyjson_val *file)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const unsigned usual = S_IFREG | (json_bool(file, "executable", false) ? 0755 : 0644);
	struct source_file f = { .mode = (unsigned)json_int(file, "mode", usual),
				 .uid = (unsigned)json_int(file, "uid", 0),
				 .gid = (unsigned)json_int(file, "gid", 0) };
	if (!compose_fits(l->compose) ||
	    (!S_ISDIR(f.mode) &&
	     compose_source_content(file, &a, &f.content, &(struct err){ 0 }) != 0))
		return; /* it was looked for in vain */
	f.path = relative(l->compose, path);
	if (!map_put_c(&l->shown, f.path, l))
		l->fn(l->arg, &f);
}

static void visit_all(struct compose *c, yyjson_val *source, source_file_fn *fn, void *arg)
{
	struct source_listing l = { .compose = c, .fn = fn, .arg = arg };
	yyjson_val *path, *value, *row;
	size_t i, n, k, m;
	yyjson_obj_foreach(json_at(source, "files"), i, n, path, value)
		visit(&l, yyjson_get_str(path), value);
	yyjson_obj_foreach(json_at(source, "trees"), i, n, path, value)
		yyjson_arr_foreach(value, k, m, row)
			if (compose_fits(c))
				visit(&l,
				      compose_path(c, yyjson_get_str(path),
						   json_str(row, "path", "")),
				      row);
	map_fini(&l.shown);
}

void source_files_each(yyjson_val *source, source_file_fn *fn, void *arg)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source opened;
	compose_source_open(&c, &opened, source);
	visit_all(&c, source, fn, arg);
}

static void write_file(void *w, const struct source_file *f)
{
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	if (!S_ISREG(f->mode))
		return;
	if (f->content.len <= LIMIT_YAML_BYTES && str_is_text(f->content)) {
		jw_strn(w, f->path, f->content);
		return;
	}
	sha256(f->content.p, f->content.len, sum);
	hex_encode(sum, sizeof(sum), hex);
	jw_obj(w, f->path);
	jw_int(w, "bytes", (int64_t)f->content.len);
	jw_str(w, "sha256", hex);
	jw_end(w);
}

void source_files_write(yyjson_val *source, yyjson_val *shell, struct jw *w, const char *key)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source opened;
	compose_source_open(&c, &opened, source);
	c.variables = dom_json_read(&c.arena, shell);
	jw_obj(w, key);
	jw_arr(w, "composeFiles");
	dom_each(compose_source_find(&c, &opened), path)
		jw_str(w, NULL, relative(&c, path->text));
	jw_end(w);
	jw_obj(w, "files");
	visit_all(&c, source, write_file, w);
	jw_end(w);
	jw_end(w);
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
