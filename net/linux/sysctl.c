/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/sysctl.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/str.h"

int sysctl_write(const char *path, int value, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
	if (fd < 0 || dprintf(fd, "%d", value) < 0)
		return err_sys(e, "set '%s' to %d", path, value);
	return 0;
}

void sysctl_raise(const char *path, int least)
{
	AUTO_FREE char *text = NULL;
	const long value = file_read(path, &text, NULL) == 0 ? strtol(text, NULL, 10) : 0;
	if (value > 0 && value < least)
		(void)sysctl_write(path, least, &(struct err){ 0 });
}

int sysctl_link(int ip_version, const char *link, const char *setting, int value, struct err *e)
{
	AUTO_FREE char *path =
		xasprintf("/proc/sys/net/ipv%d/conf/%s/%s", ip_version, link, setting);
	return ip_version == 6 && access(path, F_OK) != 0 ? 0 : sysctl_write(path, value, e);
}
