/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/dockerfile.h"

#include <errno.h>
#include <sys/wait.h>

#include "net/base/array.h"
#include "net/base/spawn.h"
#include "net/base/file.h"
#include "net/base/text_file.h"
#include "net/tls/tls.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/runtime/image/installed.h"
#include "roles/runtime/image/registries_conf.h"

#define REGISTRIES_VARIABLE "CONTAINERS_REGISTRIES_CONF"

/* A builder's command line, in the arena. */
struct builder_call {
	struct arena *arena;
	const char **words;
	size_t count, cap;
};

static void add_word(struct builder_call *call, const char *word)
{
	ARRAY_GROW_IN(call->arena, call->words, call->count, call->cap, 16);
	call->words[call->count++] = word;
}

/* Adds the flag once for each line of `values`, which may be NULL. */
static void add_flag(struct builder_call *call, const char *flag, const char *values)
{
	for (struct str rest = str_of(values); rest.p && rest.len > 0;) {
		add_word(call, flag);
		add_word(call, arena_str(call->arena, str_cut(&rest, '\n')));
	}
}

static int run(const char *const *words, struct err *e)
{
	const struct spawn_spec spec = { .argv = words,
					 .fds = { STDIN_FILENO, STDERR_FILENO, STDERR_FILENO } };
	const int status = spawn_run(spec, NULL);
	if (status > 0)
		return err_set(e, E_IO,
			       "`%s %s` has failed; see its output above, or choose another "
			       "program with DCOS_BUILDER",
			       words[0], words[1]);
	return status < 0 ? err_sys(e, "run '%s'", words[0]) : 0;
}

static bool is_installed(struct arena *a, const char *name)
{
	for (struct str rest = str_of(getenv("PATH")); rest.p;) {
		struct str dir = str_cut(&rest, ':');
		if (access(arena_printf(a, STR_FMT "/%s", STR_ARG(dir), name), X_OK) == 0)
			return true;
	}
	return false;
}

static bool docker_answers(void)
{
	static const char *const ping[] = { "/bin/sh", "-c", "docker version >/dev/null 2>&1",
					    NULL };
	return run(ping, &(struct err){ 0 }) == 0;
}

static const char *find_daemonless(struct arena *a)
{
	return is_installed(a, "podman") ? "podman" : is_installed(a, "buildah") ? "buildah" : NULL;
}

/* Docker comes first, unless this user cannot reach its daemon. */
static const char *find_builder(struct arena *a)
{
	const char *other = find_daemonless(a);
	return is_installed(a, "docker") && (!other || docker_answers()) ? "docker" : other;
}

bool dockerfile_has_builder(struct arena *a)
{
	return find_daemonless(a) || (is_installed(a, "docker") && docker_answers());
}

const char *dockerfile_in(struct arena *a, const char *dir)
{
	static const char *const names[] = { "Dockerfile", "dockerfile", "Containerfile" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *path = arena_printf(a, "%s/%s", dir, names[i]);
		if (access(path, F_OK) == 0)
			return path;
	}
	return NULL;
}

const char *dockerfile_find(struct image_cmd *c)
{
	return c->config->file ? c->config->file : dockerfile_in(&c->arena, c->words[0]);
}

static bool is_buildah(const char *builder)
{
	return str_ends(str_of(builder), STR("buildah"));
}

/* Some builders of Docker succeed without storing the image, and `save` would take an older one. */
static int remove_proof(const char *builder, const char *tag, struct err *e)
{
	if (run((const char *[]){ builder, "rmi", tag, NULL }, &(struct err){ 0 }) == 0)
		return 0;
	return err_set(e, E_NOTFOUND,
		       "%s has built the image but not stored it; set BUILDX_BUILDER=default, or "
		       "choose another program with DCOS_BUILDER",
		       builder);
}

/* The digest of the arguments. One without a value takes it from the environment. */
static void digest_arguments(struct arena *a, const char *arguments, char out[65])
{
	AUTO_BUF struct buf all = BUF_INIT;
	uint8_t sum[32];
	for (struct str rest = str_of(arguments); rest.len > 0;) {
		const char *one = arena_str(a, str_cut(&rest, '\n')), *value = getenv(one);
		buf_printf(&all, "%s %s\n", one, value ? value : "");
	}
	sha256(all.data, all.len, sum);
	hex_encode(sum, sizeof(sum), out);
}

/*
 * buildah 1.28 and its podman take `ENV A=$B` from their cache although the argument B has changed.
 * They get a copy of the Dockerfile, in which a label before each ARG tells the builds apart.
 */
static int write_marked(struct image_cmd *c, const char *dockerfile, char *copy, struct err *e)
{
	AUTO_FREE char *text = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	bool in_stage = false, continued = false;
	char digest[65];
	if (file_read(dockerfile, &text, e) != 0)
		return e->code;
	digest_arguments(&c->arena, c->config->build_args, digest);
	for (struct str rest = str_of(text); rest.p;) {
		struct str line = str_cut(&rest, '\n'), words = str_trim(line);
		struct str verb = str_head(words, MIN(words.len, strcspn(words.p, " \t")));
		if (in_stage && !continued && str_ieq(verb, STR("ARG")))
			buf_printf(&out, "LABEL dcos.build-args=%.16s\n", digest);
		in_stage |= str_ieq(text_file_without_bom(verb), STR("FROM"));
		continued = str_ends(words, STR("\\"));
		buf_printf(&out, STR_FMT "\n", STR_ARG(line));
	}
	AUTO_FD int fd = mkstemp(copy);
	return fd < 0 || file_write_all(fd, buf_view(&out)) != 0 ? err_sys(e, "write '%s'", copy)
								 : 0;
}

/* A builder would look for these beside the copy. */
static void add_ignore_file(struct builder_call *call, const char *dockerfile)
{
	static const char *const endings[] = { ".containerignore", ".dockerignore" };
	for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
		const char *path = arena_printf(call->arena, "%s%s", dockerfile, endings[i]);
		if (access(path, F_OK) == 0)
			add_flag(call, "--ignorefile", path);
	}
}

static bool has_settings(const char *path)
{
	AUTO_FREE char *text = NULL;
	(void)file_read(path, &text, NULL); /* there may be none */
	for (struct str rest = str_of(text); rest.p;) {
		const struct str line = str_trim(str_cut(&rest, '\n'));
		if (line.len > 0 && line.p[0] != '#')
			return true;
	}
	return false;
}

/*
 * Debian's buildah and podman refuse `FROM nginx`. Unless the user has chosen registries, they get
 * Docker's rule, with the mirror of this machine's agent. `path` is a template for mkstemp.
 */
static bool lend_registries(struct image_cmd *c, char *path)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *home = file_home();
	dcos_ImageJob job = { .mirrors = c->config->mirrors, .insecure = c->config->insecure };
	if (getenv(REGISTRIES_VARIABLE) || has_settings("/etc/containers/registries.conf") ||
	    (home &&
	     has_settings(arena_printf(&c->arena, "%s/.config/containers/registries.conf", home))))
		return false;
	installed_agent_settings(&c->arena, &job);
	registries_conf_begin(&text, job.mirrors, job.insecure);
	AUTO_FD int fd = mkstemp(path);
	if (fd >= 0 && file_write_all(fd, buf_view(&text)) == 0)
		(void)setenv(REGISTRIES_VARIABLE, path, 1);
	return fd >= 0;
}

static int build(struct image_cmd *c, const char *builder, const char *dockerfile, struct err *e)
{
	struct builder_call call = { .arena = &c->arena };
	const char *proof = arena_printf(&c->arena, "localhost/dcos-build:%d", (int)getpid());
	bool uses_buildah = is_buildah(builder) || str_ends(str_of(builder), STR("podman"));
	bool marks = uses_buildah && str_of(c->config->build_args).len > 0 &&
		     access(dockerfile, R_OK) == 0;
	char copy[] = "/tmp/Dockerfile-XXXXXX";
	if (marks && write_marked(c, dockerfile, copy, e) != 0)
		return e->code;
	add_word(&call, builder);
	add_word(&call, "build");
	if (is_buildah(builder))
		add_word(&call, "--layers"); /* as the others: unchanged steps need no push */
	if (uses_buildah)
		add_word(&call, "--format=docker"); /* OCI's has no HEALTHCHECK and no SHELL */
	add_flag(&call, "--tag", c->ref);
	add_flag(&call, "--tag", proof);
	add_flag(&call, "--file", marks ? copy : dockerfile);
	if (marks)
		add_ignore_file(&call, dockerfile);
	add_flag(&call, "--target", c->config->target);
	add_flag(&call, "--build-arg", c->config->build_args);
	add_flag(&call, "--label", c->config->labels);
	for (struct str rest = str_of(c->config->builder_flags); rest.len > 0;)
		add_word(&call, arena_str(&c->arena, str_cut(&rest, '\n')));
	add_word(&call, c->words[0]);
	add_word(&call, NULL);
	char registries[] = "/tmp/registries-XXXXXX";
	const bool lends = uses_buildah && lend_registries(c, registries);
	int rc = run(call.words, e);
	if (lends && unsetenv(REGISTRIES_VARIABLE) == 0)
		(void)unlink(registries);
	if (marks)
		(void)unlink(copy);
	return rc != 0 ? rc : remove_proof(builder, proof, e);
}

static int save(struct image_cmd *c, const char *builder, const char *archive, struct err *e)
{
	const char *target = arena_printf(&c->arena, "docker-archive:%s:%s", archive, c->ref);
	if (is_buildah(builder))
		return run((const char *[]){ builder, "push", "--quiet", c->ref, target, NULL }, e);
	return run((const char *[]){ builder, "save", "--output", archive, c->ref, NULL }, e);
}

/* The archive goes into the store's directory: /tmp is often too small for an image. */
static int take(struct image_cmd *c, const char *builder, char **out_digest, struct err *e)
{
	const char *store = c->config->store_dir;
	const char *dir = arena_printf(&c->arena, "%s/staging.built.%d", store, (int)getpid());
	const struct image_place to = { .store = store, .keep = true };
	struct image image;
	char *source;
	AUTO_FD int entered = image_store_enter(store, false, true, e);
	AUTO_FD int lock = entered >= 0 ? image_store_lock(store, c->ref, e) : -1;
	int rc = lock < 0 ? e->code : node_mkdirs(dir, 0700, e);
	if (rc == 0)
		rc = save(c, builder, arena_printf(&c->arena, "%s/image.tar", dir), e);
	if (rc == 0)
		rc = image_find(&c->arena, dir, &to, c->ref, &image, &source, e);
	(void)dir_tree_remove(dir, &(struct err){ 0 }); /* else `prune` does it */
	if (rc != 0)
		return rc;
	image.login = "";
	image_store_memorise(store, c->ref, arena_printf(&c->arena, "sha256:%s", image.manifest),
			     &image);
	*out_digest = image.manifest;
	return 0;
}

int dockerfile_build(struct image_cmd *c, const char *dockerfile, char **out_digest, struct err *e)
{
	const char *builder = c->config->builder;
	if (!builder || cstr_eq(builder, DOCKERFILE_ON_CLUSTER))
		builder = find_builder(&c->arena);
	if (!builder)
		return err_set(e, E_NOTFOUND,
			       "a Dockerfile needs docker, podman or buildah, and none is "
			       "installed; install one, as by `apt install buildah`");
	int rc = build(c, builder, dockerfile, e);
	return rc != 0 ? rc : take(c, builder, out_digest, e);
}
