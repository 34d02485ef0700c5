/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/source.h"

#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/limits.h"
#include "roles/compose/load/exposed.h"
#include "roles/compose/load/load.h"

#define FOLDER "/project"

/* It is copied, so that reading it again and again meets the limit. */
int compose_source_content(yyjson_val *file, struct arena *a, struct str *out, struct err *e)
{
	yyjson_val *text = yyjson_is_str(file) ? file : yyjson_obj_get(file, "text");
	if (yyjson_is_str(text)) {
		*out = str_n(yyjson_get_str(text), yyjson_get_len(text));
		out->p = arena_str(a, *out);
		return 0;
	}
	const char *encoded = json_str(file, "base64", NULL);
	uint8_t *bytes = encoded ? arena_array(a, uint8_t, base64_room(strlen(encoded)) + 1) : NULL;
	size_t len;
	if (!bytes || !base64_read(str_of(encoded), bytes, &len))
		return err_set(e, E_INVALID, "a file is neither text nor {\"base64\": ...}");
	bytes[len] = '\0';
	*out = str_n((const char *)bytes, len);
	return 0;
}

/* ---- a folder ---- */

/* The rest of `path` if it is `top` or below it, else NULL. Everything is below "". */
static const char *below(const char *path, const char *top)
{
	if (!top[0])
		return path;
	if (!cstr_starts(path, top))
		return NULL;
	path += strlen(top);
	return *path == '/' ? path + 1 : *path ? NULL : path;
}

static const char *note_name(struct dom *asked, const char *path)
{
	const char *name = below(path, FOLDER);
	if (name)
		dom_put_text(asked, NULL, arena_strdup(asked->arena, name));
	return name ? name : path;
}

static int missing(const char *name, struct err *e)
{
	return err_set(e, E_NOTFOUND, "'%s' was not sent; choose the project's folder, with it",
		       name);
}

static int folder_read(void *arg, struct arena *a, const char *path, struct str *out, struct err *e)
{
	const struct compose_source *s = arg;
	const char *name = note_name(s->read, path);
	yyjson_val *file = yyjson_obj_get(json_at(s->json, "files"), name);
	return !file || yyjson_is_null(file) ? missing(name, e)
					     : compose_source_content(file, a, out, e);
}

/* Browsers do not tell modes. */
static int fill_entry(yyjson_val *file, struct arena *a, struct compose_entry *f, struct err *e)
{
	f->mode = S_IFDIR | 0755;
	if (yyjson_is_null(file))
		return 0;
	if (compose_source_content(file, a, &f->content, e) != 0)
		return e->code;
	bool program = str_starts(f->content, STR("#!")) || str_starts(f->content, STR("\177ELF"));
	f->mode = S_IFREG | (json_bool(file, "executable", program) ? 0755 : 0644);
	return 0;
}

static int folder_list(void *arg, struct arena *a, const char *path, struct compose_entry **out,
		       struct err *e)
{
	const struct compose_source *s = arg;
	const char *top = note_name(s->listed, path);
	yyjson_val *files = json_at(s->json, "files"), *name;
	yyjson_val *file = yyjson_obj_get(files, top[0] ? top : ".");
	size_t i, n;
	if (!file)
		return missing(top, e);
	struct compose_entry *last = *out = arena_new(a, struct compose_entry);
	last->path = "";
	if (fill_entry(file, a, last, e) != 0)
		return e->code;
	yyjson_obj_foreach(files, i, n, name, file) {
		const char *rest = below(yyjson_get_str(name), top);
		if (!rest || !rest[0] || cstr_eq(rest, "."))
			continue;
		last = last->next = arena_new(a, struct compose_entry);
		last->path = rest;
		if (fill_entry(file, a, last, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- a client's disk ---- */

/* With other variables, the files may name a path for which the client has never looked. */
static int repeat_failure(yyjson_val *row, const char *path, struct err *e)
{
	if (!row)
		return err_set(
			e, E_INVALID,
			"'%s' was not sent with the project's files; run `dcos compose up` in "
			"the project's directory",
			path);
	if (!json_at(row, "error"))
		return 0;
	int code = json_bool(row, "tooBig", false) ? E_TOOBIG : E_IO;
	return err_set(e, json_bool(row, "missing", false) ? E_NOTFOUND : code, "%s",
		       json_str(row, "error", ""));
}

static int copy_read(void *arg, struct arena *a, const char *path, struct str *out, struct err *e)
{
	const struct compose_source *s = arg;
	yyjson_val *file = yyjson_obj_get(json_at(s->json, "files"), path);
	return repeat_failure(file, path, e) != 0 ? e->code
						  : compose_source_content(file, a, out, e);
}

static int copy_list(void *arg, struct arena *a, const char *path, struct compose_entry **out,
		     struct err *e)
{
	const struct compose_source *s = arg;
	yyjson_val *tree = yyjson_obj_get(json_at(s->json, "trees"), path), *row;
	struct compose_entry *first = NULL, **end = &first;
	size_t i, n;
	if (repeat_failure(tree, path, e) != 0)
		return e->code;
	if (yyjson_arr_size(tree) == 0 || yyjson_arr_size(tree) > LIMIT_APP_FILES)
		return err_set(e, E_TOOBIG, "'%s' must have 1 to %d files", path, LIMIT_APP_FILES);
	yyjson_arr_foreach(tree, i, n, row) {
		struct compose_entry *f = *end = arena_new(a, struct compose_entry);
		end = &f->next;
		f->path = i == 0 ? "" : json_str(row, "path", "");
		f->mode = (unsigned)(json_int(row, "mode", 0) & (S_IFMT | 07777));
		f->uid = (uint32_t)json_int(row, "uid", 0);
		f->gid = (uint32_t)json_int(row, "gid", 0);
		f->mine = json_bool(row, "mine", false);
		if (!S_ISDIR(f->mode) && compose_source_content(row, a, &f->content, e) != 0)
			return e->code;
	}
	*out = first;
	return 0;
}

/* ---- both ---- */

void compose_source_open(struct compose *c, struct compose_source *s, yyjson_val *json)
{
	bool is_copy = json_at(json, "trees");
	const struct compose_disk disk = { is_copy ? copy_read : folder_read,
					   is_copy ? copy_list : folder_list, s };
	compose_init(c, &disk, FOLDER);
	if (is_copy)
		c->directory = c->cwd = compose_path(c, "/", json_str(json, "directory", "/"));
	*s = (struct compose_source){ json, dom_new(&c->arena, DOM_LIST),
				      dom_new(&c->arena, DOM_LIST) };
}

const char *compose_source_lines(struct compose *c, yyjson_val *list)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	yyjson_val *item;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, item)
		buf_printf(&lines, "%s%s", i > 0 ? "\n" : "",
			   yyjson_is_str(item) ? yyjson_get_str(item) : "");
	return lines.len > 0 ? arena_str(&c->arena, buf_view(&lines)) : yyjson_get_str(list);
}

/* A list of services. */
static struct dom *names_at(struct compose *c, yyjson_val *json, const char *key)
{
	struct dom *names = dom_new(&c->arena, DOM_LIST);
	yyjson_val *item;
	size_t i, n;
	yyjson_arr_foreach(json_at(json, key), i, n, item)
		if (i < LIMIT_COMPOSE_SERVICES)
			dom_put_text(names, NULL, yyjson_get_str(item));
	return names;
}

static struct compose_request request_of(struct compose *c, const struct compose_source *s,
					 const char *name)
{
	return (struct compose_request){
		.files = compose_source_lines(c, json_at(s->json, "composeFiles")),
		.env_files = compose_source_lines(c, json_at(s->json, "envFiles")),
		.profiles = compose_source_lines(c, json_at(s->json, "profiles")),
		.name = name,
		.directory = json_str(s->json, "projectDirectory", NULL),
		.services = names_at(c, s->json, "enabled"),
	};
}

struct dom *compose_source_find(struct compose *c, const struct compose_source *s)
{
	const struct compose_request request = request_of(c, s, NULL);
	return compose_find_files(c, &request);
}

int compose_source_load(struct compose *c, const struct compose_source *s, const char *name)
{
	const struct compose_request request = request_of(c, s, name);
	if (yyjson_obj_size(json_at(s->json, "files")) > LIMIT_APP_FILES ||
	    yyjson_obj_size(json_at(s->json, "trees")) > LIMIT_APP_FILES)
		compose_fail(c, NULL,
			     "the project has over %d files; run `dcos compose up` in the "
			     "project's directory",
			     LIMIT_APP_FILES);
	else if (compose_load(c, &request) == E_NOTFOUND)
		compose_fail(c, NULL, "no compose.yaml was sent; add it to the files");
	dom_each(names_at(c, s->json, "withoutBuild"), pulled) {
		struct dom *service = dom_find(dom_find(c->model, "services"), pulled->text);
		dom_remove(service, dom_find(service, "image") ? dom_find(service, "build") : NULL);
	}
	dom_each(dom_find(c->model, "services"), service) {
		yyjson_val *port = yyjson_obj_get(json_at(s->json, "exposed"), service->key);
		if (json_int(port, "", 0) > 0 && json_int(port, "", 0) <= UINT16_MAX)
			dom_put_number(service, EXPOSED_KEY, json_num(port, "", 0));
	}
	return c->failed ? E_INVALID : 0;
}

bool compose_source_is_pasted(const struct compose_source *s)
{
	return !json_at(s->json, "trees") && !yyjson_obj_get(json_at(s->json, "files"), ".");
}
