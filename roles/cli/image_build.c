/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/image_build.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "net/base/spawn.h"
#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "roles/cli/config.h"
#include "roles/node/own_registry.h"
#include "roles/runtime/image/dockerfile.h"
#include "roles/runtime/image/registry_open.h"

#define REGISTRY "master.mesos:5000"

static int read_authorities_in_use(const struct cli *c, struct buf *pem, struct err *e)
{
	AUTO_SETTINGS struct cli_settings s = { 0 };
	AUTO_FREE char *toml = NULL;
	if (c->authority) {
		buf_puts(pem, c->authority);
		return 0;
	}
	if (config_path_in_use(&toml, NULL) == 0 && settings_load(&s, toml, e) != 0)
		return e->code;
	int rc = trust_read(trust_setting(c->urls[0], &s), toml, pem, e);
	if (rc == 0 && pem->len == 0)
		return err_set(e, E_DENIED,
			       "images go only to a cluster whose certificate is verified; run "
			       "`dcos cluster setup %s`",
			       c->urls[0]);
	return rc;
}

/* ca_fd is an empty file that stays open until the push has ended. */
static int export_cluster(const struct cli *c, struct arena *a, int ca_fd, struct err *e)
{
	static const char login[] = "Authorization: token=";
	AUTO_BUF struct buf pem = BUF_INIT;
	struct url u;
	if (!url_parse(c->urls[0], &u))
		return err_set(e, E_INVALID, "'%s' is not a valid cluster URL", c->urls[0]);
	bool ip6 = str_find(u.host, ':') >= 0;
	(void)setenv(
		"DCOS_OWN_REGISTRY",
		arena_printf(a, ip6 ? "[" STR_FMT "]:%u" : STR_FMT ":%u", STR_ARG(u.host), u.port),
		1);
	if (c->authorization && cstr_starts(c->authorization, login))
		(void)setenv("DCOS_OWN_REGISTRY_TOKEN", c->authorization + strlen(login), 1);
	if (!u.tls)
		return 0;
	if (read_authorities_in_use(c, &pem, e) != 0)
		return e->code;
	if (file_write_all(ca_fd, buf_view(&pem)) != 0)
		return err_sys(e, "pass on the cluster's authority");
	(void)setenv("DCOS_OWN_REGISTRY_CA", arena_printf(a, "/proc/self/fd/%d", ca_fd), 1);
	return 0;
}

/* A first part with a dot or a colon is a registry, as in Docker. */
int image_full_name(struct arena *a, const char *tag, const char **out, struct err *e)
{
	struct str rest = str_of(tag);
	const char *first = arena_str(a, str_cut(&rest, '/'));
	bool has_registry = rest.p && strpbrk(first, ".:");
	if (has_registry && !registry_is_own(first))
		return err_set(e, E_USAGE,
			       "'%s' is not the cluster's registry; leave it out, or use "
			       "`dcos-node image build --push`",
			       first);
	*out = has_registry ? tag : arena_printf(a, REGISTRY "/%s", tag + (tag[0] == '/'));
	return 0;
}

/* Talking to a registry gives up root, so each image gets a process. out_fd takes its output, or is -1. */
static int run_image_command(char **argv, int out_fd, struct err *e)
{
	const struct spawn_spec spec = {
		.path = "/proc/self/exe",
		.argv = (const char *const *)argv,
		.fds = { STDIN_FILENO, out_fd < 0 ? STDOUT_FILENO : out_fd,
			 out_fd < 0 ? STDERR_FILENO : out_fd },
	};
	(void)fflush(stdout);
	const int status = spawn_run(spec, NULL);
	if (status < 0)
		return err_sys(e, "run `dcos-node image %s`", argv[2]);
	return status == 0 ? 0 : err_set(e, E_IO, "the image was not built and pushed; see above");
}

static int build_file(const struct cli *c, struct arena *a, const struct image_order *o,
		      const char *name, int digest_fd, struct err *e)
{
	const char *file = o->dockerfile ? o->dockerfile : dockerfile_in(a, o->context);
	const char *const flags[][2] = {
		{ "tag", name },
		{ "file", file ? file : arena_printf(a, "%s/Dockerfile", o->context) },
		{ "builder", c->flags.builder },
		{ "target", o->target },
		{ "build-arg", o->build_args },
		{ "builder-flag", o->builder_flags },
		{ "digest-file", arena_printf(a, "/proc/self/fd/%d", digest_fd) },
	};
	char *argv[ARRAY_LEN(flags) + 6] = { "dcos-node", "image", "build", "--push" };
	size_t argc = 4;
	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		if (flags[i][1] && flags[i][1][0])
			argv[argc++] = arena_printf(a, "--%s=%s", flags[i][0], flags[i][1]);
	argv[argc] = (char *)o->context;
	return run_image_command(argv, -1, e);
}

static int build(const struct cli *c, struct arena *a, struct image_order o, const char *name,
		 int digest_fd, struct err *e)
{
	char directory[] = "/tmp/dcos-build-XXXXXX";
	if (!o.text)
		return build_file(c, a, &o, name, digest_fd, e);
	if (!mkdtemp(directory))
		return err_sys(e, "make a directory for the Dockerfile of %s", o.name);
	o.dockerfile = arena_printf(a, "%s/Dockerfile", directory);
	o.context = o.context ? o.context : directory;
	int rc = file_write_text(o.dockerfile, 0600, o.text, e);
	if (rc == 0)
		rc = build_file(c, a, &o, name, digest_fd, e);
	(void)file_remove_tree(directory, NULL);
	return rc;
}

/* A login should fail before the build. */
static int check_registry(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer registry = { 0 };
	return client_get(c, "/v2/", &registry, e);
}

int image_build_and_push(struct cli *c, struct arena *a, const struct image_order *o,
			 const char **out_pinned, struct err *e)
{
	AUTO_FD int ca_fd = memfd_create("authorities", 0), digest_fd = memfd_create("digest", 0);
	char digest[sizeof("sha256:") + 64] = "";
	const char *name = NULL;
	if (image_full_name(a, o->name, &name, e) != 0 || check_registry(c, e) != 0 ||
	    export_cluster(c, a, ca_fd, e) != 0 || build(c, a, *o, name, digest_fd, e) != 0)
		return e->code;
	if (read(digest_fd, digest, sizeof(digest) - 1) <= 0)
		return err_sys(e, "read the digest of '%s'", name);
	const char *last = strrchr(name, '/');
	*out_pinned =
		arena_printf(a, "%.*s@%s", (int)(last + strcspn(last, ":") - name), name, digest);
	return 0;
}

static const char *last_line(struct arena *a, struct str said)
{
	said.len -= str_ends(said, STR("\n"));
	return arena_str(a, str_from(said, (size_t)(str_rfind(said, '\n') + 1)));
}

int image_ask(struct cli *c, const char *verb, const char *name, struct buf *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int ca_fd = memfd_create("authorities", 0),
		    out_fd = memfd_create("output", MFD_CLOEXEC);
	char *argv[] = { "dcos-node", "image", (char *)verb, "--", (char *)name, NULL };
	struct str rest = str_of(name);
	if (registry_is_own(arena_str(&a, str_cut(&rest, '/'))) &&
	    (check_registry(c, e) != 0 || export_cluster(c, &a, ca_fd, e) != 0))
		return e->code;
	const int rc = run_image_command(argv, out_fd, e);
	if (lseek(out_fd, 0, SEEK_SET) != 0 || read_whole(out_fd, out) != 0 ||
	    (rc != 0 && out->len == 0))
		return err_set(e, E_IO, "`dcos-node image %s %s` printed nothing", verb, name);
	return rc != 0 ? err_set(e, rc, "%s", last_line(&a, buf_view(out))) : 0;
}

int image_pin(struct cli *c, struct arena *a, const char *name, const char **out_pinned,
	      struct err *e)
{
	AUTO_BUF struct buf output = BUF_INIT;
	*out_pinned = name;
	if (strchr(name, '@'))
		return 0;
	if (image_ask(c, "digest", name, &output, e) != 0)
		return e->code;
	*out_pinned = arena_printf(a, "%s@%s", name, last_line(a, buf_view(&output)));
	return 0;
}

const char *image_private_login(struct arena *a, const char *name)
{
	AUTO_FD int quiet_fd = memfd_create("output", MFD_CLOEXEC);
	char *anonymous[] = { "dcos-node", "image",      "digest", "--docker-config={}",
			      "--",        (char *)name, NULL };
	char *as_user[] = { "dcos-node", "image", "digest", "--", (char *)name, NULL };
	struct str rest = str_of(name);
	struct err ignored = { 0 }; /* the nodes will say why they cannot pull */
	const char *login = NULL;
	if (registry_is_own(arena_str(a, str_cut(&rest, '/'))) ||
	    registry_export_login(a, name, &login, &ignored) != 0 || !login)
		return NULL;
	bool is_private = run_image_command(anonymous, quiet_fd, &ignored) != 0 &&
			  run_image_command(as_user, quiet_fd, &ignored) == 0;
	return is_private ? login : NULL;
}
