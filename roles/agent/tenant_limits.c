/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/tenant_limits.h"

#include "roles/agent/sandbox.h"
#include "roles/node/access/host_needs.h"

bool tenant_limits_hold(const struct container *c)
{
	return host_has_limits(c->info->labels);
}

static void limit_log(const struct agent *a, dcos_ContainerLog *log)
{
	log->max_bytes = MIN(log->max_bytes, a->config.log_bytes);
	log->files = MIN(log->files, (uint32_t)a->config.log_files);
}

static void limit_processes(dcos_ContainerLimits *l)
{
	if (l->pids_max <= 0 || l->pids_max > TENANT_PROCESSES_MAX)
		l->pids_max = TENANT_PROCESSES_MAX;
	l->has_pids_max = true;
}

int tenant_limits_apply(struct container *c, dcos_ContainerSpec *s, struct err *e)
{
	bool limited = tenant_limits_hold(c);
	if (limited) {
		limit_log(c->agent, s->log_stdout);
		limit_log(c->agent, s->log_stderr);
	}
	if (limited && s->limits)
		limit_processes(s->limits);

	/* With hidden_dir it runs as the one user that all tenants share. */
	if (!s->hidden_dir)
		return 0;
	AUTO_FREE char *writable = sandbox_writable(c->agent, c->id);
	s->writable = arena_strdup(&c->spec_arena, writable);
	return node_mkdirs(writable, 0700, e);
}
