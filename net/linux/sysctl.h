/* SPDX-License-Identifier: Apache-2.0 */
/* Writes settings of the kernel. */
#pragma once

#include "net/base/err.h"

int sysctl_write(const char *path, int value, struct err *e);
/* Leaves a higher value, and a setting that is missing or read-only, as in a container. */
void sysctl_raise(const char *path, int least);
/* A setting of a network interface. A kernel without IPv6 lacks those of IPv6, which is no error. */
int sysctl_link(int ip_version, const char *link, const char *setting, int value, struct err *e);
