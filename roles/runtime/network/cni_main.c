/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Offers the built-in CNI plugins to other runtimes, as `dcos-node cni bridge` or as this
 * executable under a plugin's name in their plugin directory. The environment, stdin and stdout
 * follow the CNI specification.
 */
#include <stdio.h>

#include "net/limits.h"
#include "roles/runtime/network/plugins.h"
#include "roles/runtime/network/pool.h"
#include "roles/runtime/host/read.h"
#include "roles/roles.h"

/* Error codes of the CNI specification. We do not distinguish its more specific ones. */
enum { CNI_ENVIRONMENT = 4, CNI_CONFIG = 7, CNI_OTHER = 100 };

static int say_error(const char *version, int code, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "cniVersion", version);
	jw_int(&w, "code", code);
	jw_str(&w, "msg", text);
	jw_end(&w);
	(void)puts(buf_cstr(&out));
	return 1;
}

static int say_versions(const char *version)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "cniVersion", version);
	jw_arr(&w, "supportedVersions");
	for (int rank = 1; cni_version_at(rank); rank++)
		jw_str(&w, NULL, cni_version_at(rank));
	jw_end(&w);
	jw_end(&w);
	(void)puts(buf_cstr(&out));
	return 0;
}

/*
 * Handle GC: release the addresses of dead containers. DEL and the removal of their namespaces
 * clean up the rest.
 */
static int collect(yyjson_val *request, const char *version, struct err *e)
{
	yyjson_val *ipam = yyjson_obj_get(request, "ipam");
	if (strcmp(json_str(ipam, "type", ""), "host-local") != 0)
		return 0;
	int rc = pool_sweep(json_str(ipam, "dataDir", POOL_SHARED_DIR), json_str(request, "name", ""), yyjson_obj_get(request, "cni.dev/valid-attachments"), e);
	return rc == 0 ? 0 : say_error(version, CNI_OTHER, e->text);
}

int cni_main(int argc, char **argv)
{
	const char *slash = strrchr(argv[0], '/'), *type = slash ? slash + 1 : argv[0];
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf config = BUF_INIT;
	struct cni_call c = { .command = getenv("CNI_COMMAND"), .container_id = getenv("CNI_CONTAINERID"), .interface = getenv("CNI_IFNAME"),
			      .netns = getenv("CNI_NETNS"), .args = getenv("CNI_ARGS"), .path = getenv("CNI_PATH") };
	struct str out;
	struct err e = { 0 };
	yyjson_val *request = NULL;
	if (!cni_plugin_own(type))
		type = argc > 1 ? argv[1] : "";
	if (!cni_plugin_own(type) || !c.command) {
		(void)fputs("usage: CNI_COMMAND=ADD CNI_…=… dcos-node cni bridge|host-local|loopback|portmap <CONFIGURATION\n", stderr);
		return 2;
	}
	int rc = read_fd(STDIN_FILENO, "the configuration", LIMIT_CNI_BYTES, &config, &e);
	if (rc == 0)
		rc = json_parse_in(&a, buf_view(&config), &request, &e);
	const char *version = json_str(request, "cniVersion", "0.1.0");
	if (rc != 0)
		return say_error(version, CNI_CONFIG, e.text);
	if (cni_is(&c, "VERSION"))
		return say_versions(version);
	if (cni_is(&c, "STATUS"))
		return 0;                /* always ready: they need only the kernel */
	if (cni_is(&c, "GC"))
		return collect(request, version, &e);
	if (!c.container_id || !c.container_id[0] || !c.interface || !c.interface[0])
		return say_error(version, CNI_ENVIRONMENT, "CNI_CONTAINERID and CNI_IFNAME are needed");
	if (c.netns && !c.netns[0])
		c.netns = NULL;
	if (cni_own_run(&a, &c, type, buf_view(&config), &out, &e) != 0)
		return say_error(version, CNI_OTHER, e.text);
	return fwrite(out.p, 1, out.len, stdout) == out.len && fflush(stdout) == 0 ? 0 : 1;
}
