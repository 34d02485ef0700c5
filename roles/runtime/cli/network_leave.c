/* SPDX-License-Identifier: Apache-2.0 */
/* Tears down a local container's network after it exits or its monitor is killed. See network.c. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mount.h>

#include "net/linux/netlink.h"
#include "roles/runtime/cli/container_cli.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/rules.h"

/* Records live below /run, so that they vanish on reboot along with the namespaces. */
char *local_run_dir(void)
{
	const char *given = getenv("DCOS_CONTAINERS_RUN_DIR");
	return given && given[0] ? (char *)given : "/run/dcos/containers";
}

/* Removes the bridge, its rules and the namespace mount once the last container is gone. */
static void tidy_up(void)
{
	AUTO_FREE char *config = xasprintf("%s/config", local_run_dir()), *records = xasprintf("%s/" NETWORK_RECORDS, local_run_dir());
	AUTO_FREE char *namespaces = xasprintf("%s/" NETWORK_NAMESPACES, local_run_dir());
	struct err e = { 0 };
	AUTO_FD int lock = open(config, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0 || flock(lock, LOCK_EX) != 0 || rmdir(records) != 0)        /* other containers remain */
		return;
	(void)umount2(namespaces, MNT_DETACH);
	(void)nl_link_del(LOCAL_BRIDGE, &e);           /* there may be no bridge */
	(void)rules_bridge_gone(LOCAL_BRIDGE, &e);
}

void local_leave(const struct local_container *c)
{
	struct err e = { 0 };
	AUTO_FREE char *record = xasprintf("%s/" NETWORK_RECORDS "/%s", local_run_dir(), c->row.id);
	AUTO_FREE char *draft = xasprintf("%s/" NETWORK_RECORDS "/.%s", local_run_dir(), c->row.id);
	if (access(record, F_OK) != 0 && access(draft, F_OK) != 0)
		return;
	dcos_NetworkJob job = { .has_action = true, .action = dcos_NetworkAction_NETWORK_DETACH, .containers = (char **)&c->row.id,
				.containers_count = 1, .dir = local_run_dir(), .plugins_dir = getenv("MESOS_NETWORK_CNI_PLUGINS_DIR") };
	if (network_do(&job, NULL, &e) != 0)     /* the record stays, so a later command retries */
		(void)fprintf(stderr, "dcos-node container: %s\n", e.text);
	tidy_up();
}
