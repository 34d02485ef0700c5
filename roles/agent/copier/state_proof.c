/* SPDX-License-Identifier: Apache-2.0 */
/* Restores the cluster's state from off site into a stage, by the command that a recovery runs. */
#include <sys/mman.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/spawn.h"
#include "net/protobuf/pb_util.h"
#include "roles/agent/copier/copier.h"
#include "roles/node/node.h"

#define VERDICT "dcos-node restore: "

int copier_prove_off_site(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_FREE char *file = xasprintf("%s/recovery-file", work->stage);
	AUTO_FREE char *state = xasprintf("--state-dir=%s/state", work->stage);
	AUTO_FD int log_fd = memfd_create("restore", MFD_CLOEXEC);
	AUTO_BUF struct buf said = { .max = MIB };
	const struct spawn_spec spec = {
		.path = "/proc/self/exe",
		.argv = (const char *[]){ "dcos-node", "restore", "--rehearse", "--ip=127.0.0.1",
					  "--node=proof", state, file, NULL },
		.fds = { SPAWN_NULL, SPAWN_NULL, log_fd },
	};
	if (log_fd < 0)
		return err_sys(e, "start the restore");
	if (node_mkdirs(work->stage, 0700, e) != 0 ||
	    file_write(file, 0600, pb_bytes_view(work->data), e) != 0)
		return e->code;
	if (spawn_run(spec, NULL) == 0)
		return copier_check_repository(work, e) != 0 ? e->code : channel_confirm(c, e);
	(void)lseek(log_fd, 0, SEEK_SET);
	(void)read_whole(log_fd, &said); /* it is short */
	const char *verdict = strstr(buf_cstr(&said), VERDICT);
	const char *text = verdict ? verdict + strlen(VERDICT) : "the restore was killed";
	return err_set(e, E_IO, "%.*s", (int)strcspn(text, "\n"), text);
}
