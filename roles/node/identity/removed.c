/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/identity/removed.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"

#define IDLE_MASTER_FILE "idle-master.lock"

bool removed_note(const struct node *n, bool removed)
{
	AUTO_FREE char *path = node_path(n, REMOVED_FILE);
	bool before = access(path, F_OK) == 0;
	struct err e = { 0 };
	if (removed && !before && file_write_text(path, 0644, "the cluster removed this node\n", &e) != 0)
		LOG(WARN, "cannot record that the cluster removed this node", "reason=%s", e.text);
	if (!removed && before)
		(void)unlink(path);
	return before;
}

void removed_master_idles(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, IDLE_MASTER_FILE);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644); /* open until the process ends */
	if (fd < 0 || flock(fd, LOCK_EX) != 0)
		LOG(WARN, "cannot record that this master is idle; `dcos status` will miss it", "file=%s", path);
}

bool removed_master_is_idle(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, IDLE_MASTER_FILE);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;
}
