/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes the state that roles deliberately leave behind so that tasks, DNS names and virtual IPs
 * survive restarts. This is the last step of uninstalling.
 */
#include "roles/install/install.h"

#include "net/linux/netlink.h"
#include "net/linux/nft.h"
#include "roles/discovery/overlay.h"
#include "roles/discovery/port_routes.h"
#include "roles/discovery/vip_leftovers.h"
#include "roles/discovery/visitor_routes.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/rehearsal.h"
#include "roles/runtime/container/cgroup.h"
#include "roles/runtime/host/pool_mounts.h"

#define PIN_DIR "/sys/fs/bpf/dcos"

/* Return the tasks' cgroup from the agent's settings, or the default of all roles. */
static char *tasks_cgroup(void)
{
	AUTO_FREE char *text = NULL;
	struct str found = STR("/dcos");
	struct err ignored;
	if (file_read(CONF_DIR "/agent.conf", &text, &ignored) == 0)
		for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
			struct str value = str_cut(&rest, '\n'), name = str_cut(&value, '=');
			if (str_eq_c(str_trim(name), "cgroup") && str_trim(value).len > 1)
				found = str_trim(value);
		}
	return str_dup(found);
}

bool machine_runs_tasks(void)
{
	AUTO_FREE char *path = tasks_cgroup();
	struct cgroup_host host;
	enum machine_kind k;
	return machine_installed(&k) && has_agent(k) &&
	       cgroup_detect("/proc/self/mountinfo", &host, &(struct err){ 0 }) == 0 &&
	       !cgroup_empty(&host, path);
}

int machine_end_tasks(struct err *e)
{
	AUTO_FREE char *path = tasks_cgroup();
	AUTO_FREE char *cgroup = xasprintf("--cgroup=%s", path);
	const char *const argv[] = { "/proc/self/exe", "agent-cleanup", ("--state-dir=" STATE_DIR), cgroup, "--bridges", NULL };
	int status = program_run(argv, STR(""), NULL, e);
	return status <= 0 ? status : err_set(e, E_IO, "cannot stop some tasks; see above");
}

/* Remove the packet rules of lb and of a rehearsal. This fails harmlessly without nf_tables. */
static void drop_rules(void)
{
	struct err ignored;
	(void)nft_drop(VIP_RULES_TABLE, &ignored);
	(void)nft_drop("dcos-isolation", &ignored);
	port_routes_delete();
	visitor_routes_delete_rule();
	struct nft t;
	nft_begin_family(&t, REHEARSAL_RULES_FAMILY, REHEARSAL_RULES_TABLE, 0);
	nft_table_del(&t);
	(void)nft_commit(&t, "delete the packet rules of a rehearsal", &ignored);
}

int machine_clean(struct err *e)
{
	int rc = resolv_conf_give_back(RESOLV_CONF, e);       /* its service may have been killed */
	(void)unlink(RESOLV_CONF_WATCHER);                    /* most machines have none */
	if (rc == 0)
		rc = machine_end_tasks(e);
	if (rc == 0) {
		pool_mounts_end(WORK_DIR);
		drop_rules();
	}
	if (rc == 0)
		rc = vip_leftovers_drop_addresses(e);
	if (rc == 0)
		rc = file_remove_tree(PIN_DIR, e);            /* removing the links detaches the programs */
	if (rc == 0)
		rc = nl_link_del("spartan", e);
	if (rc == 0)
		rc = nl_link_del(OVERLAY_DEVICE, e);
	if (rc == 0)
		rc = nl_link_del(OVERLAY_WG_DEVICE, e);
	if (rc == 0)
		rc = nl_link_del(OVERLAY_BLOCK_DEVICE, e);
	if (rc == 0)
		rc = nl_addr_del_within("lo", 0xc6336400, 24, e);    /* 198.51.100.0/24, if "spartan" is missing */
	return rc;
}
