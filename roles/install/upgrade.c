/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node upgrade`: switches this machine, or all machines of a cluster, to another version.
 *
 * The new version restarts the services (update.c). If they do not become ready, it is rolled back.
 * A cluster upgrade stops at the first machine that fails; repeating the command resumes it. It
 * uses SSH if there is a config.yaml, and else the masters (upgrade_masters.c).
 */
#include "roles/install/upgrade_int.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>

#include "net/base/flag.h"
#include "net/base/time.h"
#include "roles/install/deploy.h"
#include "roles/install/remote.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "store/features.h"

/* ---- this machine ---- */

/* Have the active version put its services in place. It prints why it has failed. */
static int update_services(struct err *e)
{
	const char *const argv[] = { (EXECUTABLE), "services", "update", NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	int status = program_run(argv, STR(""), &said, e);
	if (status < 0 || (status == 0 && !services_outdated()))
		return MIN(status, 0);
	if (said.len == 0)
		return err_set(e, E_IO, "`dcos-node services update` failed (%d)", status);
	return err_set(e, E_IO, STR_FMT, STR_ARG(str_trim(buf_view(&said))));
}

static int activate(const char *id, struct err *e)
{
	bool before = services_outdated();
	services_mark_outdated(true);
	int rc = package_activate(id, e);
	if (rc != 0)
		services_mark_outdated(before);
	return rc;
}

/* The version is active, but an interrupted command may have left services on the old one. */
static int finish_switch(const char *id, struct err *e)
{
	bool outdated = services_outdated();
	if (outdated && update_services(e) != 0)
		return err_wrap(e, "%s is active, but its services did not restart", id);
	edges_wait();
	printf("%s is active%s.\n", id, outdated ? ", and all services now run it" : " already");
	return 0;
}

/* 0: it is so old that it refuses the flag. */
static uint32_t feature_level_of(const char *file)
{
	const char *const argv[] = { "sh", "-c", "exec \"$0\" upgrade --feature-level 2>/dev/null", file, NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	struct err ignored;
	if (access(file, X_OK) != 0)
		return FEATURE_LEVEL;            /* activating it reports what is wrong */
	return program_run(argv, STR(""), &said, &ignored) == 0 ? (uint32_t)strtoul(buf_cstr(&said), NULL, 10) : 0;
}

uint32_t version_feature_level(const char *id)
{
	AUTO_FREE char *file = xasprintf(PACKAGES_DIR "/%s/bin/dcos-node", id);
	return feature_level_of(file);
}

int version_check_running(uint32_t level, bool *out_stopped, struct err *e)
{
	struct service_state states[SERVICES_MAX];
	size_t count = 0;
	(void)services_states(states, &count, &(struct err){ 0 });      /* without a supervisor, none runs */
	*out_stopped = true;
	for (size_t i = 0; i < count; i++) {
		if (states[i].pid <= 0 || service_is_edge(states[i].service))
			continue;
		AUTO_FREE char *file = xasprintf("/proc/%lld/exe", (long long)states[i].pid);
		*out_stopped = false;
		/* Before a service is ready, its process may still be that of systemd or of a shell. */
		if (states[i].ready && !features_are_neighbours(feature_level_of(file), level))
			return err_set(e, E_UNSUPPORTED, "a running cluster upgrades by one release at a time; " FEATURES_SKIP_ADVICE);
	}
	return 0;
}

static int features_lacking(uint32_t level, struct buf *out, struct err *e)
{
	int rc = features_above(STATE_DIR, level, out, e);
	return rc == 0 ? features_above(STATE_DIR "/master", level, out, e) : rc;
}

/* Refuse a version that would misread what this machine or its cluster has stored. */
static int check_features(const char *id, uint32_t level, struct err *e)
{
	AUTO_BUF struct buf names = BUF_INIT;
	if (level < FEATURE_LEVEL_PREVIOUS)
		return err_set(e, E_UNSUPPORTED, "%s is older than the previous release. Nothing was changed; to return to it, "
			       "install it anew with one of its backups", id);
	const int rc = features_lacking(level, &names, e);
	if (rc != 0 || names.len == 0)
		return rc;
	return err_set(e, E_CONFLICT, "%s lacks features that have been used here: %s. Nothing was changed; to return "
		       "to it, install it anew with a backup from before the upgrade", id, buf_cstr(&names));
}

/* An older version would not start with a flag that it lacks. It names the flag on stderr. */
static int check_flags(const char *id, uint32_t level, struct err *e)
{
	enum { EXIT_MISUSED = 2 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	enum machine_kind k;
	if (!machine_installed(&k) || level >= FEATURE_LEVEL)
		return 0;
	for (const struct service *s = services; s->unit; s++) {
		AUTO_FREE char *arguments = service_arguments(s);
		const char *command = arena_printf(&a, "timeout 10 env " NODE_ONLY_CHECK "=1 " PACKAGES_DIR "/%s/bin/dcos-node %s", id, arguments);
		if (service_runs_on(s, k) && program_run(program_words(&a, command), STR(""), NULL, NULL) == EXIT_MISUSED)
			return err_set(e, E_CONFLICT, "%s refuses a setting, see above. Nothing was changed; remove it "
				       "with `dcos-node install --role-flag %s.NAME=`", id, s->role);
	}
	return 0;
}

int version_check(const char *id, struct err *e)
{
	const uint32_t level = version_feature_level(id);
	bool stopped;
	if (check_features(id, level, e) != 0 || version_check_running(level, &stopped, e) != 0)
		return e->code;
	return check_flags(id, level, e);
}

static int switch_to(const char *id, struct err *e)
{
	char before[PACKAGE_ID_MAX];
	struct err why = { 0 };
	if (!package_active(before))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	if (strcmp(before, id) == 0)
		return finish_switch(id, e);
	bool reverts = package_reverted(id);
	int rc = version_check(id, e);
	if (rc == 0)
		rc = activate(id, e);
	if (rc != 0)
		return rc;
	if (update_services(&why) == 0) {
		edges_wait();
		if (version_feature_level(before) < FEATURE_LEVEL_PREVIOUS)
			printf("%s is active.\n", id);
		else
			printf("%s is active; `dcos-node pkgpanda rollback` returns to %s.\n", id, before);
		return 0;
	}
	rc = activate(before, e);
	if (rc == 0 && !reverts)
		rc = package_mark_reverted(before, e);
	if (rc == 0)
		rc = update_services(e);
	if (rc != 0)
		return err_wrap(e,
				"%s did not become ready (%s), and the rollback to %s also failed",
				id, why.text, before);
	return err_set(e, E_IO, "%s did not become ready and was rolled back; %s runs again. %s",
		       id, before, why.text);
}

int version_switch(const char *id, struct err *e)
{
	AUTO_FD int lock = open(PACKAGES_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0)
		return err_set(e, E_BUSY, "this machine is being upgraded already");
	return switch_to(id, e);
}

int version_revert_to(const char *id, struct err *e)
{
	int rc = package_mark_reverted(id, e);
	return rc == 0 ? version_switch(id, e) : rc;
}

int version_roll_back(struct err *e)
{
	char now[PACKAGE_ID_MAX], before[PACKAGE_ID_MAX];
	if (!package_previous(before))
		return err_set(e, E_NOTFOUND, "no other version has been active on this machine");
	/* a second rollback undoes the first */
	bool forward = package_active(now) && package_reverted(now);
	return forward ? version_switch(before, e) : version_revert_to(before, e);
}

static int revert_here(struct err *e)
{
	char id[PACKAGE_ID_MAX];
	if (!package_active(id) || !package_reverted(id))
		return version_roll_back(e);
	if (services_outdated())
		return version_switch(id, e);
	printf("This machine has already been rolled back to %s.\n", id);
	return 0;
}

static int upgrade_here(const char *file, struct err *e)
{
	char id[PACKAGE_ID_MAX], active[PACKAGE_ID_MAX];
	if (!package_active(active))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	int rc = package_add(file, id, e);
	return rc == 0 ? version_switch(id, e) : rc;
}

/* ---- all machines, over SSH ---- */

static void say_ended(struct remote_watch *w, const struct remote_job *j)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	(void)w;
	printf("  %-15s  %-14s  %s\n", j->host->ip, machine_kind_name(j->host->kind),
	       j->status == 0 ? "done" : arena_printf(&a, "FAILED: %s", remote_reason(&a, j)));
	const char *warning = strstr(arena_str(&a, buf_view(&j->output)), EDGE_WARNING);
	if (warning)
		printf("    %.*s\n", (int)strcspn(warning, "\r\n"), warning);
	(void)fflush(stdout);
}

/*
 * Find the target of --revert: the first machine's previous version, or its current one if it was
 * already rolled back. All machines switch to that version, so the command can be repeated and also
 * undoes a partial upgrade.
 */
static int revert_target(const struct site *s, char out_id[PACKAGE_ID_MAX], struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job j = { .host = &s->hosts[0], .input_fd = -1 };
	bool found = false;
	j.command = remote_as_root(&a, "cd " ACTIVE_DIR " || exit; now=$(readlink dcos-node); "
					"if [ \"$(readlink " REVERTED_LINK ")\" = \"$now\" ]; then echo \"$now\"; else readlink .previous; fi; exit 0");
	int rc = remote_run(s, &j, 1, NULL) == 0 ? 0 : err_set(e, E_IO, "%s: %s", j.host->ip, remote_reason(&a, &j));
	for (struct str rest = buf_view(&j.output); rc == 0 && rest.p && rest.len > 0;) {      /* skip other output of ssh */
		struct str line = str_trim(str_cut(&rest, '\n')), id = str_from(line, (size_t)(str_rfind(line, '/') + 1));
		found |= version_id_ok(id) && str_put(out_id, PACKAGE_ID_MAX, id);
	}
	if (rc == 0 && !found)
		rc = err_set(e, E_NOTFOUND, "no other version has been active on %s", j.host->ip);
	buf_fini(&j.output);
	return rc;
}

/*
 * A machine added after the upgrade fetches the version from the first master, which has been
 * rolled back by then. Set the mark before switching, so that an interruption is harmless.
 */
static const char *revert_command(struct arena *a, const struct site *s, const char *id)
{
	return remote_as_root(a, arena_printf(a,
		"set -e; id=%s; [ -e " PACKAGES_DIR "/$id ] || "
		"no_proxy=\\* " EXECUTABLE " pkgpanda fetch --repository-url=http://%s $id; "
		"ln -sfn ../packages/$id " REVERTED_LINK "; exec " EXECUTABLE " pkgpanda activate $id",
		id, s->hosts[0].ip));
}

static int upgrade_some(const struct site *s, size_t from, size_t count, const char *command, int input_fd, struct err *e)
{
	struct remote_job *jobs = xcalloc(count, sizeof(*jobs));
	for (size_t i = 0; i < count; i++)
		jobs[i] = (struct remote_job){ .host = &s->hosts[from + i], .command = command, .input_fd = input_fd };
	struct remote_watch watch = { .ended = say_ended };
	size_t failed = remote_run(s, jobs, count, &watch);
	for (size_t i = 0; i < count; i++)
		buf_fini(&jobs[i].output);
	free(jobs);
	return failed == 0
		       ? 0
		       : err_set(e, E_IO,
				 "the upgrade pauses here because %zu of these machines failed; "
				 "the others keep running. Fix them and repeat the command%s",
				 failed,
				 input_fd < 0 || from == 0 ? ""
							   : ", or roll all back with --revert");
}

/* Check that a healthy majority remains while this master restarts. A single master is exempt. */
static int check_other_masters(const struct site *s, size_t next, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job *jobs = arena_array(&a, struct remote_job, s->master_count);
	const char *status = remote_as_root(&a, EXECUTABLE " services status dcos-mesos-master");
	for (size_t i = 0; i < s->master_count; i++)
		jobs[i] = (struct remote_job){ .host = &s->hosts[i], .input_fd = -1,
					       .command = i == next ? NULL : status };
	size_t sound = s->master_count - 1 - remote_run(s, jobs, s->master_count, NULL);
	bool safe = s->master_count == 1 || sound > s->master_count / 2;
	for (size_t i = 0; i < s->master_count; i++) {
		if (!safe && jobs[i].status != 0)
			say_ended(NULL, &jobs[i]);
		buf_fini(&jobs[i].output);
	}
	return safe ? 0 : err_set(e, E_BUSY, "the upgrade pauses before %s: without it the masters "
				  "would have no majority. Fix those above and repeat the command",
				  s->hosts[next].ip);
}

/* Count the cluster's machines; 0 if the first master cannot tell. */
static size_t count_machines(const struct site *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_job j = { .host = &s->hosts[0], .input_fd = -1 };
	j.command = remote_as_root(&a, "echo nodes=$(DCOS_DIR=" NO_CLUSTERS_DIR " " BIN_DIR
					"/dcos node list | grep -c -e '  agent' -e '  master')");
	(void)remote_run(s, &j, 1, NULL);
	const char *at = strstr(buf_cstr(&j.output), "nodes=");
	size_t count = at ? strtoul(at + strlen("nodes="), NULL, 10) : 0;
	buf_fini(&j.output);
	return count;
}

/* Another program, or an empty file, could end with status 0 and pass for an upgrade. */
#define CHECK_FILE_SCRIPT \
	"[ ! -x $tmp/dcos-node ] || $tmp/dcos-node --version </dev/null | grep -q '^dcos-node ' || " \
	"{ echo 'the file is not a dcos-node executable, or is incomplete; nothing was changed'; exit 1; }; "

/* Upgrade masters one by one to keep a majority, then agents, a tenth at a time. */
static int upgrade_all(const char *file, const char *config, bool revert, struct err *e)
{
	struct site s;
	struct site_problems problems;
	AUTO_FD int input = -1;
	AUTO_ARENA struct arena a = ARENA_INIT;
	int64_t begin = time_now_us();
	char target[PACKAGE_ID_MAX] = "";
	const char *command = remote_with_file(&a, NULL, CHECK_FILE_SCRIPT, "upgrade");
	if (access(config, F_OK) != 0 && errno == ENOENT)
		return err_set(e, E_USAGE,
			       "--all needs the list of machines, but '%s' does not exist; give "
			       "--config FILE (see `dcos-node help install-ssh`), or run the command "
			       "on a server or master without --config",
			       config);
	int rc = site_read(&s, config, &problems, e);
	if (rc == 0 && problems.count > 0)
		rc = err_set(e, E_INVALID, "%s: %s: %s", config, problems.rows[0].key, problems.rows[0].message);
	if (rc == 0 && !revert)
		rc = remote_input(NULL, STR(""), file, &input, e);
	if (rc == 0 && revert)
		rc = revert_target(&s, target, e);
	if (rc == 0 && revert)
		command = revert_command(&a, &s, target);
	size_t all = rc == 0 ? count_machines(&s) : 0;
	for (size_t at = 0, count; at < s.count && rc == 0; at += count) {
		count = at < s.master_count ? 1 : MIN(s.count - at, (s.count - s.master_count + 9) / 10);
		if (at < s.master_count && !revert)
			rc = check_other_masters(&s, at, e);
		if (rc == 0)
			rc = upgrade_some(&s, at, count, command, input, e);
	}
	if (rc == 0)
		printf("%zu %s %s %s%s after %.1f s.\n", COUNT_MACHINES(s.count), s.count == 1 ? "is" : "are", revert ? "back at " : "upgraded", target,
		       (double)(time_now_us() - begin) / 1e6);
	if (rc == 0 && all > s.count)
		printf("The cluster has %zu machines (see `dcos node`). Those that %s does not list "
		       "keep their version: add them and repeat the command.\n", all, config);
	site_fini(&s);
	return rc;
}

struct upgrade_config {
	char *site, *order;
	bool all, revert, cancel, begin, level, dry_run;
};

/* Only the new executable knows its changes. Its `dcos` finds the cluster, and says why it fails. */
static int preview(const char *file, struct err *e)
{
	AUTO_FREE char *path = realpath(file, NULL);
	if (!path)
		return err_sys(e, "find '%s'", file);
	const char *const argv[] = { path, "cli", "__upgrade", NULL };
	enum machine_kind k;
	if (machine_installed(&k))
		(void)setenv("DCOS_DIR", NO_CLUSTERS_DIR, 1);
	(void)execv(path, (char *const *)argv);
	return err_sys(e, "run '%s'", file);
}

/* words: the arguments that are no flags. */
static int upgrade_run(const struct upgrade_config *c, int count, char **words, struct err *e)
{
	const char *file = count > 0 ? words[0] : "/proc/self/exe";
	bool names_site = strcmp(c->site, CONFIG_DEFAULT) != 0;
	if (c->order)
		return upgrade_obey(c->order, c->revert, count, words, e);
	if (count > !(c->revert || c->cancel))
		return err_set(e, E_USAGE, "unexpected argument '%s': give one FILE, or --%s "
			       "without one", words[count - 1], c->cancel ? "cancel" : "revert");
	if (c->dry_run && (c->revert || c->cancel || c->begin))
		return err_set(e, E_USAGE, "--dry-run shows only an upgrade; leave it out, or --revert and --cancel");
	if (c->dry_run)
		return preview(file, e);
	if (!c->all && names_site)
		(void)fprintf(stderr, "Without --all, only this machine changes, not those of %s.\n", c->site);
	if (c->level) {
		printf("%d\n", FEATURE_LEVEL);
		return 0;
	}
	if (c->begin)
		return upgrade_begin(e);
	if (c->cancel)
		return upgrade_cancel(e);
	if (c->all && (names_site || access(c->site, F_OK) == 0 || errno != ENOENT))
		return upgrade_all(file, c->site, c->revert, e);
	if (c->all)
		return upgrade_by_masters(c->revert ? NULL : file, e);
	if (geteuid() != 0)
		return err_set(e, E_DENIED, "upgrading needs root; use sudo");
	if (machine_lock(e) != 0)
		return e->code;
	return c->revert ? revert_here(e) : upgrade_here(file, e);
}

static bool wants_help(int argc, char **argv)
{
	return argc > 1 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0);
}

int upgrade_main(int argc, char **argv)
{
#define AT(field) offsetof(struct upgrade_config, field)
	static const struct flag flags[] = {
		{ "all",         FLAG_BOOL,   AT(all),    "false",               0, 0, NULL, "all machines: by the masters, or by SSH if there is a config.yaml" },
		{ "config-yaml", FLAG_STRING, AT(site),   CONFIG_DEFAULT,        0, 0, NULL, "machine list for --all; alias: --config" },
		{ "revert",      FLAG_BOOL,   AT(revert), "false",               0, 0, NULL, "return to the previous version" },
		{ "dry-run",     FLAG_BOOL,   AT(dry_run), "false",              0, 0, NULL, "only list what this version changes for the cluster" },
		{ "cancel",      FLAG_BOOL,   AT(cancel), "false",               0, 0, NULL, "end an upgrade by the masters after the current machine" },
		{ "begin",       FLAG_BOOL,   AT(begin),  "false",               0, 0, NULL, "used by the page: start --all with the file on stdin" },
		{ "order",       FLAG_STRING, AT(order),  NULL,                  0, 0, NULL, "used by the masters to switch one machine" },
		{ "feature-level", FLAG_BOOL, AT(level),  "false",               0, 0, NULL, "only print the feature level of this executable" },
		FLAG_END,
	};
	static const struct flag *const tables[] = { flags, NULL };
	struct upgrade_config c = { 0 };
	struct err e = { 0 };
	int argi;
	if (wants_help(argc, argv)) {
		AUTO_BUF struct buf out = BUF_INIT;
		buf_puts(&out, "Usage: dcos-node upgrade [FILE] [--all]\n\n"
			       "Replaces the installed version with FILE, another dcos-node executable.\n\n");
		flag_help(tables, &out);
		(void)fputs(buf_cstr(&out), stdout);
		return 0;
	}
	rename_config_flag(argc, argv);
	int rc = flag_parse(tables, &c, argc - 1, argv + 1, true, &argi, &e);
	if (rc == 0)
		rc = upgrade_run(&c, argc - 1 - argi, argv + 1 + argi, &e);
	flag_free(tables, &c);
	return rc == 0 ? 0 : node_die("upgrade", &e);
}
