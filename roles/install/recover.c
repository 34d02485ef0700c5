/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `install --recover` and `install master --restore FILE`: prepare a master's state while it is
 * stopped.
 */
#include <signal.h>
#include <stdio.h>

#include "net/base/time.h"
#include "net/json.h"
#include "roles/discovery/edge_aside.h"
#include "roles/install/install.h"
#include "roles/install/settings.h"
#include "roles/install/take_over.h"

#define INHERIT ((struct str){ NULL, 0 })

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

static int restore(struct settings *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *argv[10] = { (EXECUTABLE), "restore", s->restore, "--json" };
	size_t n = 4;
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

int recover_check(const struct settings *s, enum machine_kind k, bool again, struct err *e)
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
	if (s->restore && (!has_master(k) || again || s->join))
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
