/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"
#include "net/loop/loop.h"
#include "roles/install/aliases.h"
#include "roles/install/supervisor.h"
#include "roles/node/identity/clone.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/node.h"
#include "roles/node/notify.h"

#define WANTS_DIR    UNIT_DIR "/dcos.target.wants"
#define TARGET       UNIT_DIR "/dcos.target"
#define AT_BOOT_LINK UNIT_DIR "/multi-user.target.wants/dcos.target"
#define NAMES_UNIT   "/dcos-restore-resolvconf.service"
#define NAMES_LINK   UNIT_DIR "/multi-user.target.wants" NAMES_UNIT
#define INIT_SCRIPT  "/etc/init.d/dcos-node"
#define TMPFILES     "/etc/tmpfiles.d/dcos-node.conf"
#define OUTDATED     RUN_DIR "/outdated"
#define LOOK_US      (100 * MSEC)
#define TIMED_OUT 124            /* exit status of timeout(1) */

static const char *const start_links[] = {
	"/etc/rc2.d/S99dcos-node", "/etc/rc3.d/S99dcos-node", "/etc/rc5.d/S99dcos-node",
	"/etc/rc0.d/K01dcos-node", "/etc/rc6.d/K01dcos-node",
};

static int systemctl(const char *verb, const char *unit, struct err *e)
{
	const char *const argv[] = { "systemctl", "--no-block", verb, unit, NULL };
	int status = program_run(argv, STR(""), NULL, e);
	if (status < 0)
		return status;
	return status == 0 ? 0 : err_set(e, E_IO, "`systemctl %s %s` failed (%d)", verb, unit ? unit : "", status);
}

bool machine_installed(enum machine_kind *out)
{
	unsigned parts = 0;
	for (unsigned k = MACHINE_MASTER; k <= MACHINE_EDGE; k <<= 1) {
		AUTO_FREE char *marker = xasprintf(ROLES_DIR "/%s", machine_kind_marker((enum machine_kind)k));
		if (access(marker, F_OK) == 0)
			parts |= k;
	}
	*out = (enum machine_kind)parts;
	return parts != 0;
}

bool machine_is_foreground(void) { return access(FOREGROUND_MARK, F_OK) == 0; }
bool machine_uses_systemd(void) { return systemd_runs() && !machine_is_foreground(); }

bool machine_has_original(void)
{
	return access(BIN_DIR "/pkgpanda", F_OK) == 0 && access(ACTIVE_DIR "/dcos-node", F_OK) != 0;
}

/* ---- at boot ---- */

static int write_unit(const struct service *s, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *path = xasprintf(UNIT_DIR "/%s.service", s->unit);
	AUTO_FREE char *link = xasprintf(WANTS_DIR "/%s.service", s->unit);
	AUTO_FREE char *before = NULL;
	service_unit_text(s, &text);
	bool same = file_read(path, &before, NULL) == 0 && strcmp(before, buf_cstr(&text)) == 0;
	if (before && !same && machine_uses_systemd())
		services_mark_outdated(true);    /* a unit takes effect when its service starts */
	int rc = same ? 0 : file_write(path, 0644, buf_view(&text), e);
	return rc == 0 ? link_replace(path, link, e) : rc;
}

static int remove_file(const char *path, struct err *e)
{
	return unlink(path) == 0 || errno == ENOENT ? 0 : err_sys(e, "remove '%s'", path);
}

static bool is_wanted(struct str unit, unsigned kinds)
{
	for (const struct service *s = services; s->unit; s++)
		if (service_runs_on(s, kinds) && str_eq_c(unit, s->unit))
			return true;
	return has_agent(kinds) && str_eq_c(unit, TASKS_UNIT);
}

static int remove_unless_wanted(const char *path, unsigned kinds, struct err *e)
{
	const char *name = strrchr(path, '/') + 1;
	const char *const stop[] = { "systemctl", "stop", name, NULL };
	AUTO_FREE char *link = xasprintf(WANTS_DIR "/%s", name);
	AUTO_FREE char *text = NULL;
	if (is_wanted(str_n(name, strcspn(name, ".")), kinds) ||
	    file_read(path, &text, NULL) != 0 || !cstr_starts(text, UNIT_MARK))
		return 0;
	if (machine_uses_systemd())
		(void)program_run(stop, STR(""), NULL, NULL);    /* it may never have been loaded */
	int rc = remove_file(link, e);
	return rc == 0 ? remove_file(path, e) : rc;
}

/* Remove the units of any version, except this version's for these kinds of machine. */
static int remove_other_units(unsigned kinds, struct err *e)
{
	glob_t found = { 0 };
	int rc = remove_file(NAMES_LINK, e);
	if (glob(UNIT_DIR "/dcos-*.service", 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc && rc == 0; i++)
			rc = remove_unless_wanted(found.gl_pathv[i], kinds, e);
	globfree(&found);
	return rc;
}

static int write_tasks_unit(struct err *e)
{
	static const char path[] = UNIT_DIR "/" TASKS_UNIT ".service";
	AUTO_BUF struct buf text = BUF_INIT;
	service_tasks_text(&text);
	int rc = file_write(path, 0644, buf_view(&text), e);
	return rc == 0 ? link_replace(path, WANTS_DIR "/" TASKS_UNIT ".service", e) : rc;
}

static int write_target(struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	service_target_text(&text);
	int rc = node_mkdirs(UNIT_DIR "/multi-user.target.wants", 0755, e);
	if (rc == 0)
		rc = file_write(TARGET, 0644, buf_view(&text), e);
	return rc == 0 ? link_replace(TARGET, AT_BOOT_LINK, e) : rc;
}

/* Write a script for SysV init. Other init systems can run `dcos-node services start`. */
static int write_init_script(struct err *e)
{
	static const char text[] =
		"#!/bin/sh\n### BEGIN INIT INFO\n# Provides:          dcos-node\n# Required-Start:    $network $remote_fs\n"
		"# Required-Stop:     $network $remote_fs\n# Default-Start:     2 3 4 5\n# Default-Stop:      0 1 6\n"
		"# Short-Description: DC/OS\n### END INIT INFO\n"
		"case $1$RUNLEVEL in stop[06]) set -- shutdown ;; esac\nexec " EXECUTABLE " services \"$1\" </dev/null\n";
	if (access("/etc/init.d", F_OK) != 0)
		return 0;
	int rc = file_write_text(INIT_SCRIPT, 0755, text, e);
	for (size_t i = 0; i < ARRAY_LEN(start_links) && rc == 0; i++) {
		AUTO_FREE char *dir = str_dup(str_head(str_of(start_links[i]), (size_t)str_rfind(str_of(start_links[i]), '/')));
		rc = access(dir, F_OK) == 0 ? link_replace(INIT_SCRIPT, start_links[i], e) : 0;
	}
	return rc;
}

/* The master's unit may write to this directory, but not create it. */
static int provide_edge_dir(struct err *e)
{
	int rc = node_mkdirs(EDGE_DIR, 0755, e);
	if (rc == 0)
		rc = node_mkdirs("/etc/tmpfiles.d", 0755, e);
	return rc == 0 ? file_write_text(TMPFILES, 0644, "d " EDGE_DIR "\n", e) : rc;
}

/* After a power cut, resolv.conf names a server that nothing starts. */
static int write_names_unit(struct err *e)
{
	static const char text[] =
		UNIT_MARK "[Unit]\nDescription=DC/OS: Restore this machine's name servers\nBefore=network.target\n\n"
		"[Service]\nType=oneshot\nRemainAfterExit=yes\n"
		"ExecStart=-/bin/sh -c 'grep -q \"by dcos-node\" " RESOLV_CONF " && mv " RESOLV_CONF RESOLV_CONF_BEFORE " " RESOLV_CONF "'\n";
	int rc = node_mkdirs(UNIT_DIR "/multi-user.target.wants", 0755, e);
	if (rc == 0)
		rc = file_write_text(UNIT_DIR NAMES_UNIT, 0644, text, e);
	return rc == 0 ? link_replace(UNIT_DIR NAMES_UNIT, NAMES_LINK, e) : rc;
}

int machine_write_services(enum machine_kind k, struct err *e)
{
	if (machine_is_foreground())
		return systemd_runs() ? write_names_unit(e) : 0;
	int rc = node_mkdirs(WANTS_DIR, 0755, e);
	if (rc == 0)
		rc = remove_other_units(k, e);
	for (const struct service *s = services; s->unit && rc == 0; s++)
		if (service_runs_on(s, k))
			rc = write_unit(s, e);
	if (rc == 0 && has_agent(k))
		rc = write_tasks_unit(e);
	if (rc == 0)
		rc = write_target(e);
	if (rc == 0 && has_edge(k) && machine_uses_systemd())
		rc = provide_edge_dir(e);
	if (rc != 0)
		return rc;
	if (!machine_uses_systemd())
		return write_init_script(e);
	aliases_write(k);
	return systemctl("daemon-reload", NULL, e);
}

int machine_remove_services(struct err *e)
{
	int rc = file_remove_tree(WANTS_DIR, e);
	for (const struct service *s = services; s->unit && rc == 0; s++) {
		AUTO_FREE char *path = xasprintf(UNIT_DIR "/%s.service", s->unit);
		rc = remove_file(path, e);
	}
	if (rc == 0)
		rc = remove_other_units(0, e);
	if (rc == 0)
		rc = remove_file(AT_BOOT_LINK, e);
	if (rc == 0)
		rc = remove_file(TARGET, e);
	if (rc == 0)
		rc = remove_file(TMPFILES, e);
	for (size_t i = 0; i < ARRAY_LEN(start_links) && rc == 0; i++)
		rc = remove_file(start_links[i], e);
	if (rc == 0)
		rc = remove_file(INIT_SCRIPT, e);
	aliases_write(0);
	(void)rmdir(UNIT_DIR "/multi-user.target.wants");     /* fails harmlessly unless empty */
	(void)rmdir(UNIT_DIR);
	return rc == 0 && machine_uses_systemd() ? systemctl("daemon-reload", NULL, e) : rc;
}

/* ---- start and stop ---- */

static void become_supervisor(const void *arg)
{
	(void)arg;
	int in = open("/dev/null", O_RDONLY);
	int out = open(STATE_DIR "/services.log", O_WRONLY | O_CREAT | O_APPEND, 0644);
	if (in == STDIN_FILENO && out == STDOUT_FILENO && dup(out) == STDERR_FILENO)
		(void)execl(EXECUTABLE, "dcos-node", "services", "run", (char *)NULL);
	_exit(127);                              /* services_start times out */
}

int services_start(struct err *e)
{
	if (machine_uses_systemd())
		return systemctl("start", "dcos.target", e);
	struct err why = { 0 };
	int rc = supervisor_ask(GET, "/services", NULL, &why);
	if (rc == 0)                             /* one without this route has nothing stopped */
		(void)supervisor_ask(POST, "/start", NULL, NULL);
	if (rc == 0 || rc == E_TIMEOUT)          /* never start a second supervisor beside a hung one */
		return rc == 0 ? 0 : err_set(e, rc, "%s", why.text);
	child_leave_behind(become_supervisor, NULL);
	for (int64_t end = time_now_us() + 10 * SEC; time_now_us() < end; (void)usleep((useconds_t)LOOK_US))
		if (supervisor_ask(GET, "/services", NULL, NULL) == 0)
			return 0;
	return err_set(e, E_IO, "the services did not start; see " STATE_DIR "/services.log");
}

static int stop_units(struct err *e)
{
	const char *argv[SERVICES_MAX + 8] = { "systemctl", "stop", "dcos.target" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t n = 3;
	for (const struct service *s = services; s->unit; s++) {
		const char *unit = arena_printf(&a, "%s.service", s->unit);
		if (access(arena_printf(&a, UNIT_DIR "/%s", unit), F_OK) == 0)
			argv[n++] = unit;
	}
	int status = program_run(argv, STR(""), NULL, e);
	return status <= 0 ? status : err_set(e, E_IO, "`systemctl stop dcos.target` failed (%d)", status);
}

int services_stop(struct err *e)
{
	if (machine_uses_systemd())
		return access(TARGET, F_OK) == 0 ? stop_units(e) : 0;
	struct err why = { 0 };
	int rc = supervisor_ask(POST, "/stop", NULL, &why);
	if (rc != 0)
		return rc == E_TIMEOUT ? err_set(e, rc, "%s", why.text) : 0;
	for (int64_t end = time_now_us() + 20 * SEC; time_now_us() < end; (void)usleep((useconds_t)LOOK_US))
		if (access(SUPERVISOR_SOCKET, F_OK) != 0)
			return 0;
	return err_set(e, E_TIMEOUT, "the services did not stop; see " STATE_DIR "/services.log");
}

static bool has_ended(const char *unit)
{
	struct service_state all[SERVICES_MAX];
	size_t count = 0;
	(void)services_states(all, &count, &(struct err){ 0 });
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(all[i].service->unit, unit))
			return all[i].pid <= 0;
	return false;
}

int service_stop(const char *unit, struct err *e)
{
	const char *const argv[] = { "systemctl", "stop", unit, NULL };
	if (machine_uses_systemd())
		return program_run(argv, STR(""), NULL, NULL) == 0 ? 0 : services_stop(e);
	AUTO_FREE char *path = xasprintf("/services/%s/stop", unit);
	if (supervisor_ask(POST, path, NULL, NULL) != 0)
		return services_stop(e);
	for (int64_t end = time_now_us() + 20 * SEC; time_now_us() < end; (void)usleep((useconds_t)LOOK_US))
		if (has_ended(unit))
			return 0;
	return services_stop(e);
}

/* Failures are ignored: the mark only matters after an interruption. */
static void set_mark(const char *path, bool outdated)
{
	struct err ignored = { 0 };
	if (!outdated)
		(void)unlink(path);
	else if (node_mkdirs(RUN_DIR, 0755, &ignored) == 0)
		(void)file_write_text(path, 0644, "", &ignored);
}

void services_mark_outdated(bool outdated) { set_mark(OUTDATED, outdated); }
bool services_outdated(void) { return access(OUTDATED, F_OK) == 0; }

void service_mark_outdated(const struct service *s, bool outdated)
{
	AUTO_FREE char *path = xasprintf(OUTDATED ".%s", s->role);
	set_mark(path, outdated);
}

bool service_outdated(const struct service *s)
{
	AUTO_FREE char *path = xasprintf(OUTDATED ".%s", s->role);
	return services_outdated() || access(path, F_OK) == 0;
}

/* Restart a unit and wait up to a minute. services_wait_ready reports slower ones. */
static int restart_unit(const char *unit, struct err *e)
{
	const char *const join_job[] = { "timeout", "2", "systemctl", "start", unit, NULL };
	const int64_t end_us = time_now_us() + MINUTE;
	int status = TIMED_OUT;
	if (systemctl("restart", unit, e) != 0)
		return e->code;
	/* The roles of a clone stay idle, so there is nothing to wait for. */
	while (status == TIMED_OUT && time_now_us() < end_us && clone_check(STATE_DIR, NULL) == 0)
		status = program_run(join_job, STR(""), NULL, e);
	return status <= 0 || status == TIMED_OUT ? MIN(status, 0) : err_set(e, E_IO, "`systemctl restart %s` failed (%d)", unit, status);
}

int service_restart(const struct service *s, struct err *e)
{
	if (machine_uses_systemd())
		return restart_unit(s->unit, e);
	AUTO_FREE char *path = xasprintf("/services/%s/restart", s->unit);
	return supervisor_ask(POST, path, NULL, e);
}
