/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Machine checks for `doctor`, `netcheck` and the installer. Each check is a table row and reports
 * a remedy when it fails. Checks change nothing and contact only the cluster's masters.
 */
#pragma once

#include "roles/node/node.h"

enum verdict { CHECK_OK, CHECK_WARN, CHECK_FAIL, CHECK_SKIP };

struct finding {
	enum verdict verdict;
	char detail[256];              /* what was found */
	char remedy[256];              /* what to do, or "" */
};

struct check {
	const char *group;             /* "Containers" */
	const char *what;              /* "cgroups" */
	void (*fn)(const struct node *n, struct finding *out);
};

/* Record a finding. remedy is ignored for CHECK_OK. */
void found(struct finding *f, enum verdict v, const char *remedy, const char *fmt, ...) PRINTF(4, 5);

/* Read a small file as a NUL-terminated string; "" if it is unreadable. */
void check_read(const char *path, char *out, size_t size);
/*
 * Run fn in a child process with new namespaces (CLONE_NEW…), and return 0 or its errno. For an
 * ordinary user, the child also gets a user namespace.
 */
int check_apart(int namespaces, int (*fn)(void));
/* Whether the role is running on this node. note gets its readiness note (struct presence). */
bool check_serves(const struct node *n, const char *role, char note[128]);
