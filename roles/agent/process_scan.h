/* SPDX-License-Identifier: Apache-2.0 */
/* What a running container's processes and connections tell about its service. Blocking code. */
#pragma once

#include <sys/types.h>

#include "net/base/str.h"

struct process_findings {
	const char *development_server; /* its static name, or NULL */
	bool has_database;              /* a server of roles/data/databases.h */
	bool has_had_clients;           /* also true if that cannot be told */
};

/* `first_pid` is the container's init. */
struct process_findings process_scan(pid_t first_pid);
/* Whether a network namespace with this text in /proc/net/snmp has accepted an outside connection. */
bool process_scan_has_clients(struct str snmp);
