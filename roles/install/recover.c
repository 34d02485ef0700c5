/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `install --recover` and `install master --restore FILE`: prepare a master's state while its
 * services are stopped.
 */
#include <stdio.h>

#include "roles/install/install.h"
#include "roles/install/settings.h"

#define INHERIT ((struct str){ NULL, 0 })

/*
 * Recover the surviving master after the majority is lost. The command shows what may be missing
 * and asks for confirmation.
 */
static int recover(const struct settings *s, struct err *e)
{
	const char *const argv[] = { (EXECUTABLE), "master", "recover", s->yes ? "--yes" : NULL, NULL };
	int rc = services_stop(e);
	int status = rc == 0 ? program_run(argv, INHERIT, NULL, e) : rc;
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

static int restore(const struct settings *s, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *argv[8] = { (EXECUTABLE), "restore", s->restore };
	size_t n = 3;
	argv[n++] = arena_printf(&a, "--ip=%s", s->address);
	if (s->node)
		argv[n++] = arena_printf(&a, "--node=%s", s->node);
	if (s->passphrase_file)
		argv[n++] = arena_printf(&a, "--passphrase-file=%s", s->passphrase_file);
	if (s->no_keys)
		argv[n++] = "--no-keys";
	AUTO_BUF struct buf said = BUF_INIT;      /* discard its advice: we start the master */
	int status = program_run(argv, INHERIT, &said, e);
	if (status == 0)
		printf("Restored the cluster from '%s'.\n", s->restore);
	return status <= 0 ? status : err_set(e, E_IO, "the backup was not restored, see above; no service was started");
}

/* Before changing anything, verify that the other masters have no leader. */
static int check_lost(struct err *e)
{
	const char *const argv[] = { "/proc/self/exe", "master", "recover", "--check", NULL };
	int status = program_run(argv, INHERIT, NULL, e);
	return status <= 0 ? status : err_set(e, E_CONFLICT, "this master was not recovered, see above; nothing was changed");
}

int recover_check(const struct settings *s, enum machine_kind k, bool again, struct err *e)
{
	if (s->recover && (k != MACHINE_MASTER || !again))
		return err_set(e, E_USAGE, "--recover works only on the surviving master of a cluster");
	if (s->recover)
		return check_lost(e);
	if (s->restore && (k != MACHINE_MASTER || again))
		return err_set(e, E_USAGE,
			       "--restore needs a machine without an installation: `dcos-node "
			       "install master --restore FILE`");
	return 0;
}

int recover_state(const struct settings *s, struct err *e)
{
	if (s->recover)
		return recover(s, e);
	return s->restore ? restore(s, e) : 0;
}
