/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the image's own configuration, so that any image with buildah builds alike. */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/file.h>

#include "net/base/file.h"
#include "roles/builder/builder_int.h"
#include "roles/node/node.h"
#include "roles/runtime/image/registries_conf.h"
#include "roles/runtime/image/registry.h"

#define ETC      "/etc/containers"
#define STORAGE  BUILD_CACHE "/storage"
#define UNSYNCED BUILD_CACHE "/" BUILD_UNSYNCED
#define LOGINS   BUILDER_PRIVATE "/auth.json"

/* clang-format off */
static const struct { const char *path, *text; } files[] = {
	{ ETC "/containers.conf", "[containers]\ndefault_sysctls = []\n[engine]\nhelper_binaries_dir = [\"" ETC "\"]\n" },
	{ ETC "/mounts.conf",     "" },
	{ ETC "/policy.json",     "{\"default\": [{\"type\": \"insecureAcceptAnything\"}]}\n" },
	{ ETC "/storage.conf",    "[storage]\ndriver = \"overlay\"\ngraphroot = \"" STORAGE "\"\nrunroot = \"/run/containers\"\n" },
};

/* A value of NULL removes what the image may have set. */
static const struct { const char *name, *value; } variables[] = {
	{ "BUILDAH_ISOLATION",          "chroot" },
	{ "CONTAINERS_CONF",            ETC "/containers.conf" },
	{ "CONTAINERS_REGISTRIES_CONF", ETC "/registries.conf" },
	{ "CONTAINERS_STORAGE_CONF",    ETC "/storage.conf" },
	{ "HOME",                       "/root" },
	{ "REGISTRY_AUTH_FILE",         LOGINS },
	{ "STORAGE_DRIVER",             NULL },
	{ "STORAGE_OPTS",               NULL },
	{ "TMPDIR",                     BUILDER_TMP },          /* has the mounts of type=cache */
	{ "XDG_DATA_HOME",              BUILD_CACHE "/data" },
};
/* clang-format on */

int builder_write(const char *path, struct str text, struct err *e)
{
	AUTO_FREE char *next = xasprintf("%s.next", path);
	return file_replace(next, path, 0600, text, e);
}

/* spared: the beginning of the paths that stay, or NULL. */
static int remove_matches(const char *pattern, const char *spared, struct err *e)
{
	glob_t found = { 0 };
	int rc = 0;
	(void)glob(pattern, 0, NULL, &found); /* there may be none */
	for (size_t i = 0; i < found.gl_pathc && rc == 0; i++)
		if (!spared || !cstr_starts(found.gl_pathv[i], spared))
			rc = file_remove_tree(found.gl_pathv[i], e);
	globfree(&found);
	return rc;
}

/*
 * buildah does not sync its layers, so after a power failure they may have empty files. The agent
 * removes the note when it has synced the cache.
 */
static int discard_after_crash(struct err *e)
{
	AUTO_FREE char *boot = NULL, *written_in = NULL;
	if (file_read("/proc/sys/kernel/random/boot_id", &boot, e) != 0)
		return e->code;
	if (file_read(UNSYNCED, &written_in, NULL) == 0 && cstr_eq(written_in, boot))
		return 0;
	if (written_in && remove_matches(BUILD_CACHE "/*", UNSYNCED, e) != 0)
		return e->code;
	return file_write_text(UNSYNCED, 0600, boot, e);
}

int builder_setup_cache(struct build_program *b, struct err *e)
{
	const int lock = open(BUILD_CACHE, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0 || flock(lock, LOCK_EX) != 0)
		return err_sys(e, "lock the cache");
	if (discard_after_crash(e) != 0 ||
	    remove_matches(BUILDER_TMP "/*", BUILDER_TMP "/buildah-cache", e) != 0)
		return e->code;
	if (access(STORAGE, F_OK) != 0)
		(void)fputs("The project has no cache on this server, so every step runs\n",
			    stderr);
	if (node_mkdirs(BUILDER_TMP, 0755, e) != 0 || node_mkdirs(BUILDER_CONTEXTS, 0755, e) != 0)
		return e->code;
	return node_mkdirs(b->outbox, 0755, e);
}

static int write_registries(const struct build_program *b, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const char *insecure = getenv(BUILD_ENV_INSECURE);
	yyjson_val *item;
	size_t i, n;
	registries_conf_begin(&text, getenv(BUILD_ENV_MIRRORS), insecure);
	yyjson_arr_foreach(json_at(b->order, "hosts"), i, n, item) {
		const char *host = json_str(item, "", "");
		if (registry_is_own(host))
			registries_conf_add_insecure(&text, host, BUILDER_RELAY);
		else if (registry_listed(insecure, host))
			registries_conf_add_insecure(&text, host, host);
	}
	return builder_write(ETC "/registries.conf", buf_view(&text), e);
}

int builder_setup_buildah(struct build_program *b, struct err *e)
{
	if (remove_matches(ETC "/*", NULL, e) != 0 || node_mkdirs(ETC, 0755, e) != 0)
		return e->code;
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (builder_write(files[i].path, str_of(files[i].text), e) != 0)
			return e->code;
	for (size_t i = 0; i < ARRAY_LEN(variables); i++)
		if (variables[i].value ? setenv(variables[i].name, variables[i].value, 1)
				       : unsetenv(variables[i].name))
			return err_sys(e, "set %s", variables[i].name);
	/* buildah insists on this program, and never runs it under chroot. Images may lack it. */
	if (file_replace(ETC "/next", ETC "/netavark", 0755, STR(""), e) != 0 ||
	    write_registries(b, e) != 0)
		return e->code;
	return builder_write(LOGINS, str_of(json_str(b->order, "logins", "{}")), e);
}
