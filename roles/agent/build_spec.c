/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/build_spec.h"

#include <glob.h>

#include "net/base/file.h"
#include "net/protobuf/pb_util.h"
#include "roles/agent/build_caches.h"
#include "roles/agent/host/gauges.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/capability.h"
#include "roles/node/machine/authorities.h"
#include "roles/runtime/container/limits.h"

#define MEMORY_BYTES_MIN (256 * MIB)
#define OOM_FIRST        1000

static void add_variable(struct arena *a, dcos_ContainerSpec *s, const char *name,
			 const char *value)
{
	const size_t size = s->env_count * sizeof(*s->env);
	if (!value)
		return;
	s->env = memcpy(arena_alloc(a, size + 2 * sizeof(*s->env)), s->env, size);
	s->env[s->env_count++] = arena_printf(a, "%s=%s", name, value);
}

static dcos_ContainerMount *add_mount(struct arena *a, dcos_ContainerSpec *s, const char *target)
{
	const size_t size = s->mounts_count * sizeof(*s->mounts);
	s->mounts = memcpy(arena_alloc(a, size + sizeof(*s->mounts)), s->mounts, size);
	s->mounts[s->mounts_count].target = arena_strdup(a, target);
	return &s->mounts[s->mounts_count++];
}

/* Only certificates: the keys beside them, like the agent's logins, are not the build's. */
static void add_authorities(struct container *c, dcos_ContainerSpec *s)
{
	AUTO_BUF struct buf bundle = BUF_INIT;
	struct arena *a = &c->spec_arena;
	glob_t found = { 0 };
	if (read_authorities(c->agent->config.ca_bundle, &bundle, &(struct err){ 0 }) == 0) {
		add_mount(a, s, BUILD_AUTHORITIES)->secret = pb_bytes_put(a, buf_view(&bundle));
		add_variable(a, s, "SSL_CERT_FILE", BUILD_AUTHORITIES);
	}
	(void)glob("/etc/docker/certs.d/*/*.crt", 0, NULL, &found); /* there may be none */
	for (size_t i = 0; i < found.gl_pathc; i++) {
		AUTO_FREE char *pem = NULL;
		if (file_read(found.gl_pathv[i], &pem, NULL) == 0 && !strstr(pem, "PRIVATE KEY"))
			add_mount(a, s, found.gl_pathv[i])->secret = pb_bytes_put(a, str_of(pem));
	}
	globfree(&found);
}

int build_spec_equip(struct container *c, dcos_ContainerSpec *s, struct err *e)
{
	static const char *const proxies[] = { "http_proxy", "https_proxy", "no_proxy",
					       "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY" };
	struct arena *a = &c->spec_arena;
	if (!s->cgroup || s->layers_count == 0)
		return err_set(e, E_UNSUPPORTED,
			       "a build needs an image, and an agent that runs as root");
	s->program = BUILD_PROGRAM;
	add_authorities(c, s);
	add_variable(a, s, BUILD_ENV_MIRRORS, c->agent->config.registry_mirrors);
	add_variable(a, s, BUILD_ENV_INSECURE, c->agent->config.insecure_registries);
	for (size_t i = 0; i < ARRAY_LEN(proxies); i++)
		add_variable(a, s, proxies[i], getenv(proxies[i]));
	return build_caches_open(c, &add_mount(a, s, BUILD_CACHE)->source, e);
}

/* Two thirds of what is available. The rest keeps the other tasks' files in memory. */
static int64_t spare_memory_bytes(void)
{
	const int64_t available = gauges_available_memory_bytes();
	return MAX(available / 3 * 2, MEMORY_BYTES_MIN);
}

void build_spec_give_way(dcos_ContainerSpec *s)
{
	if (!s->rights || !s->limits)
		return; /* without isolation */
	s->rights->has_oom_score_adj = s->limits->has_cpu_shares = true;
	s->rights->oom_score_adj = OOM_FIRST;
	s->limits->cpu_shares = LIMITS_SHARES_IDLE;
}

void build_spec_limit(struct container *c, dcos_ContainerSpec *s)
{
	const int64_t given = build_caches_amount(c, BUILD_LABEL_MEMORY);
	s->has_mem_soft_bytes = true;
	s->mem_soft_bytes = s->mem_bytes;
	s->mem_bytes = given > 0 ? given : spare_memory_bytes();
	add_variable(&c->spec_arena, s, BUILD_ENV_MEMORY_MB,
		     arena_printf(&c->spec_arena, "%lld", (long long)(s->mem_bytes / MIB)));
	s->cfs = false;
	s->rights->bounding &= ~CAPABILITY(NET_RAW);
	s->limits->has_no_swap = s->limits->no_swap = true;
	s->limits->has_pids_max = true;
	s->limits->pids_max = LIMIT_BUILD_PROCESSES;
	build_spec_give_way(s);
}
