/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces the services of another version by those of this one. They restart one by one, each once
 * the previous one is ready. Tasks, names, virtual IPs and connections are not affected.
 */
#include "roles/install/install.h"

#include <stdio.h>

#include "roles/install/name_ports.h"
#include "roles/install/scripts.h"
#include "roles/install/settings.h"
#include "roles/install/supervisor.h"
#include "roles/install/upgrade_int.h"
#include "roles/node/notify.h"
#include "store/features.h"

/* Return the process of a service, or 0. */
static pid_t pid_of(const struct service *s)
{
	struct service_state states[SERVICES_MAX];
	struct err ignored = { 0 };
	size_t count = 0;
	if (services_states(states, &count, &ignored) != 0)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (states[i].service == s)
			return (pid_t)states[i].pid;
	return 0;
}

static int restart_one(const struct service *s, struct err *e)
{
	struct name_ports ports = { .count = 0 };
	if (strcmp(s->role, "dns") == 0)
		name_ports_hold(&ports, pid_of(s));
	int rc = service_restart(s, e);
	if (rc == 0)
		rc = services_wait_ready(services_patience(), e);
	name_ports_release(&ports);
	return rc;
}

/*
 * Services that are not ready go first, without waiting: the other version may never become ready,
 * and each later step waits for all services.
 */
static int restart_in_turn(struct err *e)
{
	struct service_state states[SERVICES_MAX];
	size_t count = 0;
	int rc = services_states(states, &count, e);
	for (size_t i = 0; i < count && rc == 0; i++)
		if (!states[i].ready)
			rc = service_restart(states[i].service, e);
	for (size_t i = 0; i < count && rc == 0; i++)
		if (states[i].ready && !service_is_edge(states[i].service))
			rc = restart_one(states[i].service, e);
	return rc == 0 ? services_wait_ready(services_patience(), e) : rc;
}

static bool lacks_config(enum machine_kind k)
{
	for (const struct service *s = services; s->unit; s++) {
		AUTO_FREE char *path = xasprintf(CONF_DIR "/%s.conf", s->role);
		if (service_runs_on(s, k) && access(path, F_OK) != 0)
			return true;
	}
	return false;
}

/* Older versions wrote detect_ip only if the operator gave a script. */
static int add_detect_ip(enum machine_kind k, struct err *e)
{
	char ip[INET_ADDRSTRLEN];
	const char *role = has_master(k) ? "master" : "agent";
	if (access(DETECT_IP, F_OK) == 0 || !installed_address(role, ip))
		return 0;
	return script_write_detect_ip(ip, e);
}

/* Start services that are new. A supervisor cannot learn of them, so it is replaced. */
static int start_new(enum machine_kind k, struct err *e)
{
	int rc = machine_uses_systemd() || supervisor_fits(k) ? 0 : services_stop(e);
	return rc == 0 ? services_start(e) : rc;
}

static bool has_skipped_releases(void)
{
	char before[PACKAGE_ID_MAX];
	return package_previous(before) && version_feature_level(before) < FEATURE_LEVEL_PREVIOUS;
}

int services_update(struct err *e)
{
	enum machine_kind k;
	bool stopped;
	if (!machine_installed(&k))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	/* The `upgrade` of an older release asks this version nothing else. */
	if (version_check_running(FEATURE_LEVEL, &stopped, e) != 0)
		return e->code;
	/* One master alone would not become ready, and no older version could take its state back. */
	const bool starts = !stopped || !has_skipped_releases();
	services_mark_outdated(true);
	/* A role that is new in this version gets its config file from the saved settings. */
	int rc = lacks_config(k) ? program_reinstall(false, e) : machine_write_services(k, e);
	if (rc == 0)
		rc = shell_files_write(e);
	if (rc == 0)
		rc = shell_files_link_log(k, e);
	if (rc == 0)
		rc = add_detect_ip(k, e);
	if (rc == 0 && starts)
		rc = start_new(k, e);
	if (rc == 0 && starts)
		rc = restart_in_turn(e);
	if (rc == 0 && !starts)
		(void)fputs("The services stay stopped. Once all machines have this version, run `dcos-node services start` on each.\n", stderr);
	services_mark_outdated(rc != 0);
	return rc;
}
