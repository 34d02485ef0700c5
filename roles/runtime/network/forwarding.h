/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Containers need the kernel to forward packets, which would also make the machine a router between
 * its other networks. A table of rules prevents that, unless the machine forwarded before its first
 * container: then the operator or Docker is in charge. Files in `dir` remember that until a reboot.
 */
#pragma once

#include "net/base/err.h"

/*
 * Put the rules in place; call it before a plugin switches forwarding on. mapped_from lists the IPv4
 * ranges that may use mapped ports; NULL: all.
 */
int forwarding_guard(const char *dir, const char *mapped_from, struct err *e);
int forwarding_check_ranges(const char *ranges, struct err *e); /* E_USAGE */
bool forwarding_is_on(void);
/* Remove the cluster's bridges and their rules. Forwarding ends, unless other bridges may need it. */
int forwarding_end(const char *dir, struct err *e);
