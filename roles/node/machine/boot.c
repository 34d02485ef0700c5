/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/boot.h"

#include <stdio.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "proto/reboot.pb.h"
#include "roles/node/machine/fitness.h"
#include "roles/node/machine/program_output.h"
#include "roles/node/notify.h"

#define START_TIME_FIELD 20 /* of /proc/PID/stat, counted after the name */

/* A process has one machine. The worker owns `error` while `running`. */
static struct {
	struct work work;
	bool running, begun;
	struct err error;
} reboot_job;

/* A system container shares the kernel's id with its host, so add when its init was started. */
int boot_read_id(char out[BOOT_ID_MAX], struct err *e)
{
	AUTO_FREE char *kernel = NULL, *init = NULL;
	int rc = file_read("/proc/sys/kernel/random/boot_id", &kernel, e);
	if (rc == 0)
		rc = file_read("/proc/1/stat", &init, e);
	if (rc != 0)
		return rc;
	struct str rest = str_of(strrchr(init, ')')), field = STR("");
	for (int i = 0; i <= START_TIME_FIELD && rest.p; i++)
		field = str_cut(&rest, ' ');
	(void)snprintf(out, BOOT_ID_MAX, "%.36s/" STR_FMT, kernel, STR_ARG(field));
	return 0;
}

static void run_reboot(struct work *w UNUSED)
{
	char *const argv[] = { "systemctl", "reboot", NULL };
	AUTO_BUF struct buf said = { .max = 256 };
	int status;
	/* The shutdown itself may end the command with a signal. */
	if (program_output(systemd_runs() ? argv : argv + 1, NULL, MINUTE, &said, &status,
			   &reboot_job.error) == 0 &&
	    status > 0 && status < STATUS_SIGNALLED)
		(void)err_set(&reboot_job.error, E_IO, "status %d: %.*s", status,
			      (int)strcspn(buf_cstr(&said), "\n"), buf_cstr(&said));
}

static void on_ran(struct work *w UNUSED)
{
	reboot_job.running = false;
}

static int end_boot(struct node *n, struct str to_end, char out_id[BOOT_ID_MAX], struct err *e)
{
	char version[PACKAGE_ID_MAX];
	if (!version_running(n->config->state_dir, version))
		return err_set(e, E_UNSUPPORTED, "it was not set up by `dcos-node install`");
	if (access(FOREGROUND_MARK, F_OK) == 0)
		return err_set(e, E_UNSUPPORTED,
			       "its roles would not start at boot; first run `dcos-node install "
			       "master` or `dcos-node install agent` there");
	int rc = boot_read_id(out_id, e);
	if (rc != 0 || reboot_job.running)
		return rc;
	if (!str_eq_c(to_end, out_id)) {
		reboot_job.begun = false; /* a new plan may try again */
		return 0;
	}
	if (reboot_job.begun && reboot_job.error.code != 0)
		return err_set(e, E_UNSUPPORTED, "its reboot command failed: %s",
			       reboot_job.error.text);
	if (reboot_job.begun)
		return 0;
	LOG(WARN, "rebooting this machine for `dcos node reboot`", "boot=%s", out_id);
	reboot_job.running = reboot_job.begun = true;
	reboot_job.error.code = 0;
	work_submit(n->loop, &reboot_job.work, run_reboot, on_ran);
	return 0;
}

int boot_ask(struct node *n, struct str to_end, struct buf *out, struct err *e)
{
	char id[BOOT_ID_MAX];
	int rc = end_boot(n, to_end, id, e);
	if (rc != 0)
		return rc;
	if (reboot_job.begun)
		return err_set(e, E_BUSY, "the machine is going down");
	struct fitness f = fitness_get(n->loop);
	if (!f.known)
		return err_set(e, E_BUSY, "the machine is being examined");
	reboot_Machine answer = { .boot = id, .inhibited = f.inhibited, .trouble = f.trouble };
	return pb_write(reboot_Machine_fields, &answer, out, e);
}

void boot_serve(struct node *n, struct rpc_req *req, struct str payload)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (!req)
		return;
	if (boot_ask(n, payload, &out, &e) == 0)
		rpc_reply(req, buf_view(&out));
	else
		rpc_fail(req, &e);
}
