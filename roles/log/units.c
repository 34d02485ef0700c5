/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Presents this node's components as DC/OS systemd units, the names that the GUI, `dcos node
 * list-components` and operators use. One of our roles implements each unit, so a unit's health is
 * that of the role's process.
 */
#include "roles/log/log_int.h"
#include "roles/node/identity/removed.h"
#include "roles/node/machine/outside_names.h"
#include "roles/node/presence.h"

#define M true, false, NULL
#define A false, true, NULL
#define ALL true, true, NULL
#define PUBLIC(id) false, false, (id)
const struct unit units[] = {
	/* id                              name                        description                                        role        where */
	{ "dcos-adminrouter.service",      "Admin Router Master",      "entry point: proxy, login and web pages",          "master",   M },
	{ "dcos-cosmos.service",           "DC/OS Package Manager",    "installs packages from the catalogue",              "master",   M },
	{ "dcos-exhibitor.service",        "Exhibitor",                "ZooKeeper's protocol and Exhibitor's API",        "master",   M },
	{ "dcos-history.service",          "DC/OS History",            "cluster usage over time",                "master",   M },
	{ "dcos-marathon.service",         "Marathon",                 "starts services and keeps them running",          "master",   M },
	{ "dcos-mesos-master.service",     "Mesos Master",             "offers the resources of all agents",              "master",   M },
	{ "dcos-metronome.service",        "DC/OS Jobs",               "runs jobs on demand or on a schedule",                 "master",   M },
	{ "dcos-mesos-dns.service",        "Mesos DNS",                "cluster-wide DNS names for tasks",            "dns",      M },
	{ "dcos-mesos-slave.service",      "Mesos Agent",              "runs tasks in containers",                        "agent",    A },
	{ "dcos-mesos-slave-public.service", "Mesos Agent Public", "runs publicly reachable tasks in containers",  "agent",    PUBLIC("dcos-mesos-slave.service") },
	{ "dcos-net.service",              "DC/OS Net",                "virtual IPs and container networks",          "lb",       ALL },
	{ "dcos-spartan.service",          "DC/OS DNS Forwarder",      "resolves cluster names, forwards other queries",   "dns",      ALL },
	{ "dcos-log.service",              "DC/OS Log",                "serves the logs of this node's components",             "log",      ALL },
	{ "dcos-logrotate.service",        "Logrotate",                "keeps logs from filling the disk",                "log",      ALL },
	{ "dcos-diagnostics.service",      "DC/OS Diagnostics",        "reports the health of components",                      "log",      ALL },
	{ "dcos-metrics.service",          "DC/OS Metrics",            "measures this node and its containers",           "log",      ALL },
	{ "dcos-registry.service",         "DC/OS Image Registry",     "container images, shared by all nodes",       "registry", ALL },
	{ .id = NULL },
};

/* The main unit of each role. Some roles implement several units. */
static const struct { const char *role, *unit; } names[] = {
	{ "master", "dcos-mesos-master.service" }, { "agent", "dcos-mesos-slave.service" }, { "dns", "dcos-spartan.service" },
	{ "lb", "dcos-net.service" }, { "log", "dcos-log.service" }, { "registry", "dcos-registry.service" },
};

const char *unit_of_role(const char *role)
{
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (strcmp(names[i].role, role) == 0)
			return names[i].unit;
	return role;
}

struct role_list { struct presence rows[16]; size_t count; };

static void add_role(void *arg, const struct presence *p)
{
	struct role_list *rs = arg;
	if (rs->count < ARRAY_LEN(rs->rows))
		rs->rows[rs->count++] = *p;
}

static const struct presence *find_role(const struct role_list *rs, const char *name)
{
	for (size_t i = 0; i < rs->count; i++)
		if (strcmp(rs->rows[i].role, name) == 0)
			return &rs->rows[i];
	return NULL;
}

void units_where(const struct logs *lg, bool *master, bool *agent)
{
	struct role_list rs = { .count = 0 };
	presence_each(lg->config.common.state_dir, add_role, &rs);
	*master = find_role(&rs, "master");
	*agent = find_role(&rs, "agent");
}

static void say_if_down(void *arg, const struct presence *p)
{
	struct buf *cause = arg;
	if ((!p->alive || p->hangs) && !cstr_eq(p->role, "master") && !cstr_eq(p->role, "agent"))
		buf_printf(cause, "%sits role '%s' %s", cause->len > 0 ? ", " : "", p->role, p->alive ? "hangs" : "has died");
}

void units_find_problems(struct logs *lg)
{
	AUTO_BUF struct buf cause = BUF_INIT;
	if (lg->edge.down)
		buf_puts(&cause, "its edge does not serve, so no site is reached through this machine");
	edge_watch_check(&lg->edge, &lg->node);
	presence_each(lg->config.common.state_dir, say_if_down, &cause);
	if (cause.len > 0)
		problem_report_add(&lg->problems, "component-down", lg->node.hostname, buf_cstr(&cause));
	AUTO_FREE char *trouble = outside_names_trouble(&lg->node);
	if (trouble && trouble[0] && presence_works(lg->config.common.state_dir, "dns"))
		problem_report_add(&lg->problems, "outside-names-fail", lg->node.hostname, trouble);
	if (removed_master_is_idle(&lg->node) && presence_of(lg->config.common.state_dir, "agent").alive)
		problem_report_add(&lg->problems, "master-removed", lg->node.hostname,
				   "this server runs containers, but its master was removed from the cluster");
}

void units_each(const struct logs *lg, void (*fn)(void *arg, const struct unit *u, bool healthy, const char *output), void *arg)
{
	struct role_list rs = { .count = 0 };
	bool master, agent;
	presence_each(lg->config.common.state_dir, add_role, &rs);
	units_where(lg, &master, &agent);
	for (const struct unit *u = units; u->id; u++) {
		const struct presence *p = find_role(&rs, u->role);
		if (!((u->on_masters && master) || (u->on_agents && agent)))
			continue;
		bool healthy = p && p->alive && !p->hangs;
		const char *wrong = !p ? "does not run on this node"
				       : p->hangs ? "hangs" : "ended, and was not started again";
		AUTO_FREE char *output = xasprintf("the role '%s' %s; its log: %s/%s.log", u->role, wrong, lg->config.common.state_dir, u->role);
		fn(arg, u, healthy, healthy ? "" : output);
	}
}
