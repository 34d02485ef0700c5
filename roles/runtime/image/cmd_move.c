/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs of `dcos-node image` that import and export images, see cmd.h. */
#include <ctype.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/sock.h"
#include "roles/node/access/root_token.h"
#include "roles/runtime/image/build.h"
#include "roles/runtime/image/cmd.h"
#include "roles/runtime/image/dockerfile.h"
#include "roles/runtime/image/installed.h"
#include "roles/runtime/image/push.h"
#include "roles/node/access/access.h"
#include "roles/node/own_registry.h"
#include "roles/runtime/image/tag_digest.h"
#include "roles/runtime/image/tag_list.h"

#define PORTS_SECONDS 8 /* `compose up` waits for `image ports`, and can do without it */

static void show_progress(int64_t bytes, int64_t total)
{
	if (isatty(STDERR_FILENO))
		(void)fprintf(stderr, "\r%lld of %lld MB ", (long long)(bytes / MIB), (long long)((total + MIB - 1) / MIB));
}

static void clear_progress(void)
{
	if (isatty(STDERR_FILENO))
		(void)fputs("\r\033[K", stderr);
}

/* ---- registries of clusters configured in the dcos CLI ---- */

#define OWN_PORT ":5000"
#define CLUSTER_CA "dcos_ca.crt"         /* saved by `dcos cluster setup https://…` */

/* Whether the file contains "://HOST". */
static bool file_names(struct arena *a, const char *dir, const char *file, const char *host)
{
	AUTO_FREE char *text = NULL;
	const char *url = arena_printf(a, "://%s", host);
	const char *at = file_read(arena_printf(a, "%s%s", dir, file), &text, NULL) == 0 ? text : "";
	while ((at = strstr(at, url))) {
		at += strlen(url);
		if (!isalnum((unsigned char)*at) && *at != '-' && *at != '.')
			return true;
	}
	return false;
}

/* Returns the directory of a cluster that has a URL with `host`, or NULL. Prefers the attached one. */
static const char *cluster_at(struct arena *a, const glob_t *dirs, const char *host)
{
	const char *found = NULL;
	for (size_t i = 0; i < dirs->gl_pathc; i++) {
		const char *dir = dirs->gl_pathv[i];
		if ((file_names(a, dir, "masters", host) || file_names(a, dir, "dcos.toml", host)) &&
		    (!found || access(arena_printf(a, "%sattached", dir), F_OK) == 0))
			found = arena_strdup(a, dir);
	}
	return found;
}

/* Returns the Authorization header with the token of `dcos auth login`, else root's, or NULL. */
static char *login_in(struct arena *a, const char *dir)
{
	static const char key[] = "dcos_acs_token = \"";
	AUTO_FREE char *text = NULL, *local = NULL;
	struct str id = str_head(str_of(dir), strlen(dir) - 1);
	const char *at = file_read(arena_printf(a, "%sdcos.toml", dir), &text, NULL) == 0 ? strstr(text, key) : NULL;
	id = str_from(id, (size_t)str_rfind(id, '/') + 1);
	if (at)
		at += strlen(key);
	else
		at = local = root_token_await(id);
	return at ? arena_printf(a, "Authorization: token=%.*s", (int)strcspn(at, "\"\n"), at) : NULL;
}

/*
 * Returns the directory of the cluster whose master is `*host`, or NULL. The registry's certificate
 * lacks the cluster's public name, so a master's name is replaced by its address.
 */
static const char *find_cluster(struct arena *a, const glob_t *dirs, bool is_own, const char **host)
{
	const char *named = cluster_at(a, dirs, *host), *addressed = NULL;
	/* On a node, the registry's own name resolves to 127.0.0.1, which tells no cluster. */
	const char *asked = is_own && !str_ends(str_of(*host), STR(".mesos")) ? "leader.mesos" : *host;
	char address[SOCK_ADDR_TEXT];
	struct sock_addr found;
	if (dirs->gl_pathc > 0 && (named || is_own) && sock_lookup_wait(asked, 0, &found, &(struct err){ 0 }) == 0) {
		sock_addr_host(&found, address);
		addressed = cluster_at(a, dirs, address);
	}
	if (addressed)
		*host = arena_strdup(a, address);
	return addressed ? addressed : named;
}

/* If the image's registry is a known cluster's master, sets its address, login and CA. */
static void use_known_registry(struct arena *a, const char *ref, dcos_ImageJob *job)
{
	const char *dir = getenv("DCOS_DIR");
	AUTO_FREE char *home = file_home();
	struct str path = str_of(ref), registry = str_cut(&path, '/');
	bool is_own = registry_is_own(arena_str(a, registry)), has_port = str_ends(registry, STR(OWN_PORT));
	glob_t dirs = { 0 };
	if (!path.p || (!has_port && !is_own) || (!dir && !home))
		return;
	char *name = arena_str(a, str_head(registry, registry.len - (has_port ? strlen(OWN_PORT) : 0)));
	const char *host = name;
	(void)glob(arena_printf(a, "%s%s/clusters/*/", dir ? dir : home, dir ? "" : "/.dcos"), 0, NULL, &dirs);
	const char *cluster = find_cluster(a, &dirs, is_own, &host);
	globfree(&dirs);
	if (!cluster)
		return;
	job->own_registry = arena_printf(a, "%s" OWN_PORT, host);
	job->masters = name;
	job->own_login = login_in(a, cluster);
	char *ca = arena_printf(a, "%s" CLUSTER_CA, cluster);
	if (!job->own_ca && access(ca, R_OK) == 0)
		job->own_ca = ca;
}

static dcos_ImageJob job_for(struct image_cmd *c, char *ref)
{
	const struct image_cmd_config *f = c->config;
	dcos_ImageJob job = { .image = ref, .store = f->store_dir, .dirs = f->image_dir, .pull = true, .keep = true,
				.docker_config = f->docker_config, .insecure = f->insecure, .mirrors = f->mirrors, .ca_bundle = f->ca_bundle,
				.own_registry = f->own_registry, .own_ca = f->own_ca };
	if (!job.own_registry)
		use_known_registry(&c->arena, ref, &job);
	else if (f->own_token)
		job.own_login = arena_printf(&c->arena, "Authorization: token=%s", f->own_token);
	if (!job.own_registry)
		installed_own_registry(&c->arena, &job);
	installed_agent_settings(&c->arena, &job);
	return job;
}

int image_cmd_prepare(struct image_cmd *c, struct arena *a, bool may_pull, bool refresh, struct image *out, struct err *e)
{
	dcos_ImageJob job = job_for(c, c->ref);
	job.pull = may_pull;
	job.refresh = refresh;
	int rc = image_prepare(a, &job, show_progress, out, e);
	clear_progress();
	if (rc == 0)
		image_store_settle_later(job.store);
	return rc;
}

int image_cmd_digest(struct image_cmd *c, struct err *e)
{
	dcos_ImageJob job = job_for(c, c->ref);
	const char *digest;
	if (tag_digest(&c->arena, &job, &digest, e) != 0)
		return err_wrap(e, "image '%s'", c->words[0]);
	(void)puts(digest);
	return 0;
}

int image_cmd_ports(struct image_cmd *c, struct err *e)
{
	dcos_ImageJob job = job_for(c, c->ref);
	struct image_config config;
	(void)alarm(PORTS_SECONDS);
	if (tag_config(&c->arena, &job, &config, e) != 0)
		return err_wrap(e, "image '%s'", c->words[0]);
	for (size_t i = 0; i < config.ports.count; i++)
		(void)puts(config.ports.rows[i]);
	return 0;
}

int image_cmd_tags(struct image_cmd *c, struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	dcos_ImageJob job = job_for(c, c->ref);
	if (tag_list(&c->arena, &job, &lines, e) != 0)
		return err_wrap(e, "image '%s'", c->words[0]);
	(void)fputs(buf_cstr(&lines), stdout);
	return 0;
}

int image_cmd_pull(struct image_cmd *c, struct err *e)
{
	struct image image;
	int rc = image_cmd_prepare(c, &c->arena, true, true, &image, e);
	if (rc != 0)
		return rc;
	printf("Digest: sha256:%s\n%s\n", image.manifest, c->ref);
	return 0;
}

static void say_layer(const char *digest, const char *what)
{
	clear_progress();
	printf("%.12s: %s\n", digest, what);
	(void)fflush(stdout);
}

int image_cmd_push(struct image_cmd *c, struct err *e)
{
	dcos_ImageJob job = job_for(c, c->ref);
	const struct push push = { .job = &job, .told = say_layer, .progress = show_progress };
	struct image_whole image;
	int rc = image_push(&c->arena, &push, &image, e);
	clear_progress();
	if (rc == 0)
		printf("%s: digest: sha256:%s size: %zu\n", c->ref, image.digest, image.text.len);
	return rc;
}

int image_cmd_save(struct image_cmd *c, struct err *e)
{
	const char *path = c->config->output;
	char **refs = arena_array(&c->arena, char *, c->word_count);
	if (!path && isatty(STDOUT_FILENO))
		return err_set(e, E_USAGE,
			       "refusing to write an archive to a terminal; specify a file with "
			       "-o, or redirect the output");
	for (size_t i = 0; i < c->word_count; i++)
		if (image_ref_normalize(&c->arena, str_of(c->words[i]), &refs[i], e) != 0)
			return e->code;
	AUTO_FREE char *part = path ? xasprintf("%s.part", path) : NULL;
	AUTO_FD int fd = path ? open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644) : dup(STDOUT_FILENO);
	if (fd < 0)
		return err_sys(e, "write '%s'", path ? path : "the archive");
	int rc = image_save(&c->arena, c->config->store_dir, refs, c->word_count, fd, path ? path : "the archive", e);
	if (rc == 0 && path && rename(part, path) != 0)
		rc = err_sys(e, "write '%s'", path);
	if (rc != 0 && path)
		(void)unlink(part);
	return rc;
}

static void say_loaded(const char *ref) { printf("Loaded image: %s\n", image_ref_short(ref)); }

int image_cmd_load(struct image_cmd *c, struct err *e)
{
	const char *path = c->config->input ? c->config->input : "/dev/stdin";
	if (!c->config->input && isatty(STDIN_FILENO))
		return err_set(e, E_USAGE, "nothing to load; specify a file with -i, or redirect the input");
	int rc = image_load(&c->arena, c->config->store_dir, path, say_loaded, e);
	image_store_settle_later(c->config->store_dir);
	return rc;
}

/* Finds the base image, including its original manifest and layers. */
static int find_below(struct image_cmd *c, struct image *out, struct err *e)
{
	char *ref;
	int rc = image_ref_normalize(&c->arena, str_of(c->config->from), &ref, e);
	dcos_ImageJob job = job_for(c, ref);
	if (rc == 0)
		rc = image_prepare(&c->arena, &job, show_progress, out, e);
	if (rc == 0 && !out->manifest) {         /* stored only in unpacked form */
		job.refresh = true;
		rc = image_prepare(&c->arena, &job, show_progress, out, e);
	}
	clear_progress();
	return rc;
}

static int pack_directory(struct image_cmd *c, char **out_digest, struct err *e)
{
	const struct image_cmd_config *f = c->config;
	const char *epoch = getenv("SOURCE_DATE_EPOCH");
	struct image below;
	struct build b = { .store = f->store_dir, .ref = c->ref, .dir = c->words[0], .keep_owners = f->keep_owners };
	b.settings = (struct build_settings){ .entrypoint = f->entrypoint, .cmd = f->cmd, .env = f->env, .labels = f->labels, .expose = f->expose,
					      .workdir = f->workdir, .user = f->user };
	if (epoch && (!str_i64(str_of(epoch), &b.settings.unix_s) || b.settings.unix_s < 0))
		return err_set(e, E_USAGE, "SOURCE_DATE_EPOCH must be seconds since 1970, not '%s'", epoch);
	if (f->from && strcmp(f->from, "scratch") != 0) {
		if (find_below(c, &below, e) != 0)
			return e->code;
		b.from = &below;
	}
	return build_image(&c->arena, &b, out_digest, e);
}

/* The flags that stand in for a Dockerfile. */
static bool asks_for_packing(const struct image_cmd_config *f)
{
	return f->from || f->entrypoint || f->cmd || f->env || f->expose || f->workdir || f->user || f->keep_owners;
}

static int build_either(struct image_cmd *c, char **out_digest, struct err *e)
{
	const struct image_cmd_config *f = c->config;
	const char *dockerfile = dockerfile_find(c);
	if (dockerfile && !asks_for_packing(f))
		return dockerfile_build(c, dockerfile, out_digest, e);
	if (!dockerfile && (f->build_args || f->target))
		return err_set(e, E_USAGE, "'%s' has no Dockerfile; name one with -f", c->words[0]);
	if (f->file || f->build_args || f->target)
		return err_set(e, E_USAGE, "flags such as --from and --cmd stand in for a Dockerfile; "
			       "give either those, or -f, --build-arg and --target");
	if (dockerfile)
		(void)fprintf(stderr, "Warning: '%s' is not used; leave out flags such as --from and --cmd "
			      "to follow it\n", dockerfile);
	return pack_directory(c, out_digest, e);
}

static int write_digest(const char *path, const char *digest, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	return fd < 0 || dprintf(fd, "sha256:%s\n", digest) < 0 ? err_sys(e, "write '%s'", path) : 0;
}

int image_cmd_build(struct image_cmd *c, struct err *e)
{
	char *digest = NULL;
	if (!c->config->tag)
		return err_set(e, E_USAGE, "missing image name; specify it with -t");
	int rc = image_ref_normalize(&c->arena, str_of(c->config->tag), &c->ref, e);
	if (rc == 0)
		rc = build_either(c, &digest, e);
	if (rc == 0 && c->config->digest_file)
		rc = write_digest(c->config->digest_file, digest, e);
	if (rc != 0)
		return rc;
	image_store_settle_later(c->config->store_dir);
	if (c->config->push)
		return image_cmd_push(c, e);
	printf("Digest: sha256:%s\n%s\n", digest, c->ref);
	return 0;
}
