/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/host/pool_mounts.h"

#include <dirent.h>
#include <sys/mount.h>

#include "net/base/base.h"

void pool_mounts_end(const char *work_dir)
{
	AUTO_FREE char *pools = xasprintf("%s/volumes/pools", work_dir);
	DIR *d = opendir(pools);
	for (const struct dirent *de; d && (de = readdir(d));) {
		AUTO_FREE char *top = xasprintf("%s/%s/top", pools, de->d_name);
		(void)umount2(top, MNT_DETACH | UMOUNT_NOFOLLOW); /* it may not be mounted */
	}
	if (d)
		(void)closedir(d);
}
