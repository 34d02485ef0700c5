/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/capture.h"

#include <sys/stat.h>

#include "net/base/base64.h"
#include "net/base/file.h"
#include "roles/compose/translate/translate.h"

#define SAFE_IN_SHELL "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-"

static void put_content(struct dom *row, struct str content)
{
	AUTO_BUF struct buf encoded = BUF_INIT;
	if (str_is_text(content)) {
		dom_put_text(row, "text", arena_str(row->arena, content));
		return;
	}
	base64_write(&encoded, content);
	dom_put_text(row, "base64", arena_str(row->arena, buf_view(&encoded)));
}

static void put_failure(struct dom *row, const struct err *e)
{
	dom_put_text(row, "error", arena_strdup(row->arena, e->text));
	if (e->code == E_NOTFOUND || e->code == E_TOOBIG)
		dom_put_bool(row, e->code == E_NOTFOUND ? "missing" : "tooBig", true);
}

const char *capture_advice(const struct compose_capture *k, const char *path)
{
	struct arena *a = k->files->arena;
	if (!k->store_command || !cstr_starts(path, arena_printf(a, "%s/", k->checkout)) ||
	    path[strspn(path, SAFE_IN_SHELL)])
		return NULL;
	return arena_printf(a, "; if git ignores that file, run `%s --stand-in %s`",
			    k->store_command, path + strlen(k->checkout) + 1);
}

/* The disk keeps what it has read, so that needs the lasting arena. */
static int capture_read(void *arg, struct arena *a UNUSED, const char *path, struct str *out,
			struct err *e)
{
	struct compose_capture *k = arg;
	int rc = k->disk.read(k->disk.arg, k->files->arena, path, out, e);
	const char *advice = rc == E_NOTFOUND ? capture_advice(k, path) : NULL;
	if (advice)
		(void)err_set(e, rc, "%s%s", arena_strdup(k->files->arena, e->text), advice);
	if (dom_find(k->files, path))
		return rc;
	struct dom *row = dom_open(k->files, arena_strdup(k->files->arena, path), DOM_MAP);
	if (rc == 0)
		put_content(row, *out);
	else
		put_failure(row, e);
	return rc;
}

static void put_entry(struct dom *row, const struct compose_entry *f)
{
	dom_put_text(row, "path", arena_strdup(row->arena, f->path));
	dom_put_number(row, "mode", f->mode);
	dom_put_number(row, "uid", f->uid);
	dom_put_number(row, "gid", f->gid);
	dom_put_bool(row, "mine", f->mine);
	if (!S_ISDIR(f->mode))
		put_content(row, f->content);
}

static int capture_list(void *arg, struct arena *a, const char *path, struct compose_entry **out,
			struct err *e)
{
	struct compose_capture *k = arg;
	int rc = k->disk.list(k->disk.arg, a, path, out, e);
	if (dom_find(k->trees, path))
		return rc;
	struct dom *tree = dom_open(k->trees, arena_strdup(k->trees->arena, path),
				    rc == 0 ? DOM_LIST : DOM_MAP);
	if (rc != 0)
		put_failure(tree, e);
	for (const struct compose_entry *f = rc == 0 ? *out : NULL; f; f = f->next)
		put_entry(dom_open(tree, NULL, DOM_MAP), f);
	return rc;
}

struct compose_disk capture_start(struct compose_capture *k, const struct compose_disk *disk,
				  struct arena *a)
{
	*k = (struct compose_capture){ .disk = *disk,
				       .files = dom_new(a, DOM_MAP),
				       .trees = dom_new(a, DOM_MAP) };
	return (struct compose_disk){ capture_read, capture_list, k };
}

/* Each service is translated by itself, in memory of its own, so that no fault hides another's files. */
void capture_mounts(struct compose *c, const char *group, const struct dom *services)
{
	dom_each(dom_find(c->model, "services"), service) {
		if (services && !dom_lists(services, service->key))
			continue;
		struct compose alone = *c;
		arena_init(&alone.arena, c->arena.max);
		alone.notes = dom_new(&alone.arena, DOM_LIST);
		struct dom *images = dom_new(&alone.arena, DOM_MAP),
			   *only = dom_new(&alone.arena, DOM_LIST);
		dom_put_text(images, compose_image_name(&alone, service), "unknown");
		dom_put_text(only, NULL, service->key);
		const struct compose_target lenient = { .group = group,
							.services = only,
							.images = images,
							.is_moving = true,
							.replaces = true };
		(void)compose_translate(&alone, &lenient);
		compose_fini(&alone);
	}
}

void capture_dockerfiles(struct compose *c)
{
	dom_each(dom_find(c->model, "services"), service) {
		const char *file = dom_text(service, "build.dockerfile", NULL);
		if (!file || dom_first(dom_find(service, "ports")) ||
		    dom_first(dom_find(service, "expose")))
			continue;
		const char *path = compose_path(c, dom_text(service, "build.context", ""), file);
		(void)c->disk.read(c->disk.arg, &c->arena, path, &(struct str){ 0 },
				   &(struct err){ 0 }); /* a build reports that */
	}
}

struct dom *capture_environment(struct compose *c)
{
	static const char *const sections[] = { "configs", "secrets" };
	struct dom *used = dom_new(&c->arena, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(sections); i++)
		dom_each(dom_find(c->model, sections[i]), declared)
			compose_ask(c, dom_text(declared, "environment", NULL), false);
	dom_each(c->variables, variable) {
		bool is_of_shell = !variable->file && !(variable->marks & COMPOSE_STORED);
		bool is_used =
			(variable->marks & COMPOSE_ASKED) || cstr_starts(variable->key, "COMPOSE_");
		if (is_of_shell && is_used && !cstr_eq(variable->key, "COMPOSE_PROJECT_NAME"))
			dom_put_text(used, variable->key, variable->text);
	}
	dom_sort(used);
	return used;
}

/* ---- Git's files, which are read so that no program of the checkout runs ---- */

/* The file's first line, without `prefix`; NULL if it has no such line. */
static const char *line_of(struct compose *c, const char *directory, const char *name,
			   const char *prefix)
{
	AUTO_FREE char *text = NULL;
	if (file_read(compose_path(c, directory, name), &text, &(struct err){ 0 }) != 0 ||
	    !cstr_starts(text, prefix))
		return NULL;
	const char *rest = text + strlen(prefix);
	return arena_str(&c->arena, str_n(rest, strcspn(rest, "\r\n")));
}

static const char *packed_commit(struct compose *c, const char *git, const char *ref)
{
	AUTO_FREE char *text = NULL;
	(void)file_read(compose_path(c, git, "packed-refs"), &text,
			&(struct err){ 0 }); /* it may have none */
	for (struct str rest = str_of(text); rest.p;) {
		struct str name = str_cut(&rest, '\n'), commit = str_cut(&name, ' ');
		if (str_eq_c(name, ref))
			return arena_str(&c->arena, commit);
	}
	return NULL;
}

/* In a worktree or submodule, .git is a file that names the directory. */
static const char *git_directory(struct compose *c)
{
	for (const char *at = c->directory;; at = compose_path(c, at, "..")) {
		const char *linked = line_of(c, at, ".git", "gitdir: ");
		if (linked || line_of(c, at, ".git/HEAD", ""))
			return compose_path(c, at, linked ? linked : ".git");
		if (cstr_eq(at, "/"))
			return NULL;
	}
}

const char *capture_subdirectory(struct compose *c)
{
	for (const char *at = c->cwd; !cstr_eq(at, "/"); at = compose_path(c, at, ".."))
		if (access(compose_path(c, at, ".git"), F_OK) == 0)
			return at == c->cwd ? NULL : compose_relative(c, at, c->cwd);
	return NULL;
}

const char *capture_commit(struct compose *c)
{
	const char *git = git_directory(c), *commit = git ? line_of(c, git, "HEAD", "") : NULL;
	if (commit && cstr_starts(commit, "ref: ")) {
		const char *ref = commit + strlen("ref: "),
			   *common = line_of(c, git, "commondir", "");
		git = common ? compose_path(c, git, common) : git;
		commit = line_of(c, git, ref, "");
		commit = commit ? commit : packed_commit(c, git, ref);
	}
	size_t digits = commit ? strspn(commit, "0123456789abcdef") : 0;
	return (digits == 40 || digits == 64) && !commit[digits] ? commit : NULL;
}
