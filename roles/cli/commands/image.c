/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos image`: `dcos-node image build --push`, through Admin Router with the login of `dcos`. */
#include <stdio.h>
#include <sys/mman.h>

#include "net/base/file.h"
#include "roles/cli/cli.h"
#include "roles/cli/config.h"
#include "roles/node/own_registry.h"
#include "roles/roles.h"
#include "roles/runtime/image/dockerfile.h"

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
	int rc = trust_read(trust_setting(c->urls[0], &s, toml), toml, pem, e);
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
static int full_name(struct arena *a, const char *tag, const char **out, struct err *e)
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

static int build_and_push(const struct cli *c, struct arena *a, const char *name)
{
	char *dir = c->argc > 0 ? c->args[0] : ".";
	const char *file = c->flags.file ? c->flags.file : dockerfile_in(a, dir);
	const char *const flags[][2] = {
		{ "tag", name },
		{ "file", file ? file : arena_printf(a, "%s/Dockerfile", dir) },
		{ "target", c->flags.stage },
		{ "build-arg", c->flags.build_args },
	};
	char *argv[ARRAY_LEN(flags) + 5] = { "image", "build", "--push" };
	int argc = 3;
	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		if (flags[i][1])
			argv[argc++] = arena_printf(a, "--%s=%s", flags[i][0], flags[i][1]);
	argv[argc++] = dir;
	return image_main(argc, argv);
}

static int cmd_build(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer registry = { 0 };
	AUTO_FD int ca_fd = memfd_create("authorities", MFD_CLOEXEC);
	const char *name = NULL;
	if (!c->flags.name)
		return err_set(e, E_USAGE, "the image has no name; give one, as in -t shop/web:1");
	int rc = full_name(&a, c->flags.name, &name, e);
	if (rc == 0)
		rc = client_get(c, "/v2/", &registry, e); /* a login should fail before the build */
	if (registry.status == 404)
		return err_set(
			e, E_UNSUPPORTED,
			"the cluster is too old for this; use `dcos-node image build --push`");
	if (rc == 0)
		rc = export_cluster(c, &a, ca_fd, e);
	if (rc != 0)
		return rc;
	c->exit_code = build_and_push(c, &a, name) != 0;
	if (c->exit_code == 0)
		printf("Apps and jobs name it %s\n", name);
	return 0;
}

/* clang-format off */
static const struct flag build_flags[] = {
	{ "tag",       FLAG_STRING, FLAG_AT(name),       NULL, 0, 0, NULL, "name of the image, such as shop/web:1" },
	{ "t",         FLAG_STRING, FLAG_AT(name),       NULL, 0, 0, NULL, NULL },
	{ "file",      FLAG_STRING, FLAG_AT(file),       NULL, 0, 0, NULL, "the Dockerfile (default: that of the directory)" },
	{ "f",         FLAG_STRING, FLAG_AT(file),       NULL, 0, 0, NULL, NULL },
	{ "build-arg", FLAG_LIST,   FLAG_AT(build_args), NULL, 0, 0, NULL, "NAME=VALUE for its ARG; repeat" },
	{ "target",    FLAG_STRING, FLAG_AT(stage),      NULL, 0, 0, NULL, "its stage to build" },
	FLAG_END,
};
const struct command image_commands[] = {
	/* words         args             min max flags        fn         help */
	{ "image",       "",              0,  0,  NULL,        NULL,      "Bring your own images into the cluster" },
	{ "image build", "[<directory>]", 0,  1,  build_flags, cmd_build, "Build a Dockerfile with docker, podman or buildah, and push the image" },
	CMD_END,
};
/* clang-format on */
