/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `install --recover` and `install master --restore FILE`: prepare a master's state while it is
 * stopped.
 */
#include <signal.h>
#include <stdio.h>

#include "net/base/time.h"
#include "net/json.h"
#include "roles/data/recovery_file.h"
#include "roles/discovery/edge_aside.h"
#include "roles/install/install.h"
#include "roles/install/settings.h"
#include "roles/install/take_over.h"
#include "roles/node/rehearsal.h"
#include "store/features.h"

#define INHERIT ((struct str){ NULL, 0 })
/* Names the cluster whose recovery file was given, so that the same command can go on. */
#define RECOVERED_FILE CONF_DIR "/recovered"
/* Exists if that recovery has restored the state without some damaged part. */
#define SALVAGED_FILE  CONF_DIR "/salvaged"
#define PARTIAL_STATE  STATE_DIR "/restore.partial"

/* Ctrl+C at the question ends only the child, so that the services are started again. */
static void on_interrupt(int signo UNUSED) {}

/*
 * Recover the surviving master after the majority is lost. The command shows what may be missing
 * and asks for confirmation.
 */
static int recover(const struct settings *s, struct err *e)
{
	const char *const argv[] = { (EXECUTABLE), "master", "recover", s->yes ? "--yes" : NULL, NULL };
	/* Names and the edge keep serving, unless they belong to a cluster that removed this machine. */
	int rc = machine_removed() ? services_stop(e) : service_stop("dcos-mesos-master", e);
	void (*before)(int) = signal(SIGINT, on_interrupt);
	int status = rc == 0 ? program_run(argv, INHERIT, NULL, e) : rc;
	(void)signal(SIGINT, before);
	if (status == 0)
		return 0;
	struct err why = { 0 };
	if (rc == 0 && services_start(&why) != 0)
		return err_set(e, E_IO,
			       "this master was not recovered, and its services failed to restart: "
			       "%s",
			       why.text);
	return status < 0 ? status : err_set(e, E_IO, "this master was not recovered; its services run again as before");
}

static void take_cluster_name(struct settings *s, struct arena *a, struct str said)
{
	yyjson_val *backup = NULL;
	(void)json_parse_in(a, said, &backup, NULL);
	const char *name = json_str(backup, "cluster", "");
	if (!name[0] || strcmp(s->cluster, "dcos") != 0)
		return;
	free(s->cluster);
	s->cluster = xstrdup(name);
}

/* Whether this machine has begun the recovery from the file of --restore. */
static bool is_resumed(const struct settings *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *begun = NULL;
	struct recovery_file file;
	return s->has_recovery_file && file_read(RECOVERED_FILE, &begun, NULL) == 0 &&
	       recovery_file_read(&a, s->restore, &file, &(struct err){ 0 }) == 0 && cstr_eq(begun, file.cluster_id);
}

/* *out_is_done: an interrupted command has restored the state already. */
static int begin_recovery(const struct settings *s, bool *out_is_done, struct err *e)
{
	static const char *const built[] = { STATE_DIR "/" REHEARSAL_FILE, STATE_DIR "/" FEATURES_FILE, STATE_DIR "/recovered",
					     STATE_DIR "/identity", STATE_DIR "/registry", STATE_DIR "/master", PARTIAL_STATE };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct recovery_file file;
	const bool has_state = access(STATE_DIR "/master", F_OK) == 0 || access(STATE_DIR "/identity", F_OK) == 0;
	if (!is_resumed(s) && has_state)
		return 0;                        /* another cluster's, which the restore refuses */
	if (!is_resumed(s))
		return recovery_file_read(&a, s->restore, &file, e) != 0 ? e->code : file_write_text(RECOVERED_FILE, 0644, file.cluster_id, e);
	*out_is_done = has_state && access(PARTIAL_STATE, F_OK) != 0;
	for (size_t i = 0; i < ARRAY_LEN(built) && access(PARTIAL_STATE, F_OK) == 0; i++)
		if (file_remove_tree(built[i], e) != 0)
			return e->code;
	return 0;
}

static int restore(struct settings *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *argv[11] = { (EXECUTABLE), "restore", s->restore, "--json" };
	size_t n = 4;
	bool is_done = false;
	if (s->has_recovery_file && begin_recovery(s, &is_done, e) != 0)
		return e->code;
	s->is_partial = is_done && access(SALVAGED_FILE, F_OK) == 0;
	if (s->is_partial)
		(void)fputs("Not restored by the earlier run: a damaged part of the cluster's state or images.\n", stderr);
	if (is_done)
		return 0;
	(void)unlink(SALVAGED_FILE);             /* of an earlier attempt, if any */
	if (s->has_recovery_file)
		argv[n++] = "--salvage";
	argv[n++] = arena_printf(&a, "--ip=%s", s->address);
	if (s->node)
		argv[n++] = arena_printf(&a, "--node=%s", s->node);
	if (s->passphrase_file)
		argv[n++] = arena_printf(&a, "--passphrase-file=%s", s->passphrase_file);
	if (s->no_keys)
		argv[n++] = "--no-keys";
	if (s->rehearse)
		argv[n++] = "--rehearse";
	AUTO_BUF struct buf said = BUF_INIT;
	int status = program_run(argv, INHERIT, &said, e);
	take_cluster_name(s, &a, buf_view(&said));
	s->is_partial = status == RECOVERY_EXIT_PARTIAL;
	if (s->is_partial && file_write_text(SALVAGED_FILE, 0644, "", e) != 0)
		return e->code;
	status = s->is_partial ? 0 : status;
	if (status != 0 && access(STATE_DIR "/master", F_OK) != 0)
		(void)unlink(RECOVERED_FILE);
	if (status == 0)
		printf("Restored the cluster from '%s', with its security mode: --security does not "
		       "apply, and `dcos security status` shows the mode.\n", s->restore);
	return status <= 0 ? status : err_set(e, E_IO, "the backup was not restored, see above; no service was started");
}

/* Before changing anything, verify that the other masters have no leader. */
static int check_lost(struct err *e)
{
	const char *const argv[] = { "/proc/self/exe", "master", "recover", "--check", NULL };
	if (edge_aside_is_ordered(EDGE_DIR, time_now_us()))
		return err_set(e, E_CONFLICT,
			       "the cluster goes on without this server, so nothing is to be recovered; repair the "
			       "network between the servers, or switch the others off and wait a minute");
	int status = program_run(argv, INHERIT, NULL, e);
	return status <= 0 ? status : err_set(e, E_CONFLICT, "this master was not recovered, see above; nothing was changed");
}

static int check_recovery_file(const struct settings *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *restic = file_program("restic");
	struct recovery_file file;
	if (recovery_file_read(&a, s->restore, &file, e) != 0)
		return e->code;
	if (!restic)
		return err_set(e, E_UNSUPPORTED, "restic is missing, so nothing was changed; install it, as with `apt install restic`");
	if (is_resumed(s) && access(STATE_DIR "/master", F_OK) == 0 && s->rehearse != rehearsal_is_marked(STATE_DIR))
		return err_set(e, E_CONFLICT, "this machine was restored %s --rehearse; repeat that command, or first run "
			       "`dcos-node uninstall --purge`", s->rehearse ? "without" : "with");
	return 0;
}

int recover_check(struct settings *s, enum machine_kind k, bool again, struct err *e)
{
	if (s->recover && (!has_master(k) || !again))
		return err_set(e, E_USAGE, "--recover works only on the surviving master of a cluster");
	if (s->recover && s->rehearse)
		return err_set(e, E_USAGE, "only --restore can be rehearsed; nothing was changed");
	if (s->take_over && !s->start)
		return err_set(e, E_USAGE, "--take-over needs the services running; leave --no-start out");
	if (s->take_over)
		take_over_explain();
	if (s->recover)
		return check_lost(e);
	if (!s->restore && (s->passphrase_file || s->no_keys || s->rehearse))
		return err_set(e, E_USAGE, "--restore FILE is missing");
	s->has_recovery_file = s->restore && recovery_file_is_at(s->restore);
	if (s->without_log && !s->has_recovery_file)
		return err_set(e, E_USAGE, "--without-log needs --restore with the file of `" RECOVERY_FILE_COMMAND "`");
	if (s->has_recovery_file && check_recovery_file(s, e) != 0)
		return e->code;
	if (s->restore && (!has_master(k) || (again && !is_resumed(s)) || s->join))
		return err_set(e, E_USAGE,
			       "--restore needs a machine without an installation, and no --join: `dcos-node "
			       "install master --restore FILE`");
	return 0;
}

int recover_state(struct settings *s, struct err *e)
{
	if (s->recover)
		return recover(s, e);
	return s->restore ? restore(s, e) : 0;
}

int recover_data(const struct settings *s, enum machine_kind k, struct err *e)
{
	const char *address = s->public_ip ? s->public_ip : s->address;
	const char *argv[9] = { (BIN_DIR "/dcos"), "backup", "recover", s->restore, "--address", address };
	size_t n = has_edge(k) ? 6 : 4;
	int status = 0;
	if (s->yes)
		argv[n++] = "--yes";
	if (s->without_log)
		argv[n++] = "--without-log";
	argv[n] = NULL;
	printf("\n");
	if (s->start && has_agent(k))
		status = program_ask_dcos(argv, e);
	else
		printf("The volumes are not back yet. Once an agent with restic runs, run: dcos backup recover %s\n", s->restore);
	if (status != 0 && status != RECOVERY_EXIT_PARTIAL)
		return status < 0 ? status : err_set(e, E_IO, "the recovery has not ended, see above; repeat this command to go on");
	if (s->start && has_edge(k) && !s->rehearse)
		printf("\nPoint the sites' names in DNS to %s.\n", address);
	if (status != 0 || s->is_partial)
		return err_set(e, E_IO, "the cluster runs, but not everything is back; see above, and `dcos status`");
	return 0;
}
