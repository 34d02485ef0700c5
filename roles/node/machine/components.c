/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/components.h"

#include "net/base/str.h"

const struct component components[] = {
	{ "dcos-adminrouter.service", "master", ON_MASTERS },
	{ "dcos-adminrouter-reload.service", "master", ON_MASTERS },
	{ "dcos-backup-master.service", "master", ON_MASTERS },
	{ "dcos-bouncer.service", "master", ON_MASTERS },
	{ "dcos-bouncer-migrate-users.service", "master", ON_MASTERS },
	{ "dcos-ca.service", "master", ON_MASTERS },
	{ "dcos-cockroach.service", "master", ON_MASTERS },
	{ "dcos-cockroachdb-config-change.service", "master", ON_MASTERS },
	{ "dcos-cosmos.service", "master", ON_MASTERS },
	{ "dcos-exhibitor.service", "master", ON_MASTERS },
	{ "dcos-history.service", "master", ON_MASTERS },
	{ "dcos-history-service.service", "master", ON_MASTERS },
	{ "dcos-marathon.service", "master", ON_MASTERS },
	{ "dcos-mesos-master.service", "master", ON_MASTERS },
	{ "dcos-metronome.service", "master", ON_MASTERS },
	{ "dcos-oauth.service", "master", ON_MASTERS },
	{ "dcos-secrets.service", "master", ON_MASTERS },
	{ "dcos-signal.service", "master", ON_MASTERS },
	{ "dcos-ui-update-service.service", "master", ON_MASTERS },
	{ "dcos-vault.service", "master", ON_MASTERS },
	{ "dcos-adminrouter-agent.service", "agent", ON_AGENTS },
	{ "dcos-adminrouter-agent-reload.service", "agent", ON_AGENTS },
	{ "dcos-docker-gc.service", "agent", ON_AGENTS },
	{ "dcos-mesos-slave.service", "agent", ON_ONE_KIND_OF_AGENT },
	{ "dcos-mesos-slave-public.service", "agent", ON_ONE_KIND_OF_AGENT },
	{ "dcos-rexray.service", "agent", ON_AGENTS },
	{ "dcos-mesos-dns.service", "dns", ON_MASTERS },
	{ "dcos-spartan.service", "dns", ON_ALL },
	{ "dcos-spartan-watchdog.service", "dns", ON_ALL },
	{ "dcos-epmd.service", "lb", ON_ALL },
	{ "dcos-minuteman.service", "lb", ON_ALL },
	{ "dcos-navstar.service", "lb", ON_ALL },
	{ "dcos-net.service", "lb", ON_ALL },
	{ "dcos-net-watchdog.service", "lb", ON_ALL },
	{ "dcos-networking_api.service", "lb", ON_MASTERS },
	{ "dcos-3dt.service", "log", ON_ALL },
	{ "dcos-checks-api.service", "log", ON_ALL },
	{ "dcos-checks-poststart.service", "log", ON_ALL },
	{ "dcos-diagnostics.service", "log", ON_ALL },
	{ "dcos-diagnostics-mesos-state.service", "log", ON_MASTERS },
	{ "dcos-fluent-bit.service", "log", ON_ALL },
	{ "dcos-log.service", "log", ON_ALL },
	{ "dcos-log-agent.service", "log", ON_AGENTS },
	{ "dcos-log-master.service", "log", ON_MASTERS },
	{ "dcos-logrotate.service", "log", ON_ALL },
	{ "dcos-logrotate-agent.service", "log", ON_AGENTS },
	{ "dcos-logrotate-master.service", "log", ON_MASTERS },
	{ "dcos-metrics.service", "log", ON_ALL },
	{ "dcos-metrics-agent.service", "log", ON_AGENTS },
	{ "dcos-metrics-master.service", "log", ON_MASTERS },
	{ "dcos-pkgpanda-api.service", "log", ON_ALL },
	{ "dcos-telegraf.service", "log", ON_ALL },
	{ "dcos-registry.service", "registry", ON_ALL },
	{ .unit = NULL },
};

const char *component_role(const char *unit)
{
	for (const struct component *c = components; c->unit; c++)
		if (cstr_eq(c->unit, unit))
			return c->role;
	return NULL;
}
