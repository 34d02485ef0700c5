/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operator-defined checks: programs listed in a dcos-check-runner config file. Exit status 0 is ok,
 * 1 warning, 2 critical, and anything else unknown. Run by `dcos-node doctor` and
 * /system/checks/v1.
 */
#pragma once

#include "net/json.h"

#define CUSTOM_CHECKS_FILE "/opt/mesosphere/etc/dcos-check-config.json"

enum { CUSTOM_OK, CUSTOM_WARNING, CUSTOM_CRITICAL, CUSTOM_UNKNOWN };

struct custom_checks {
	yyjson_doc *doc;                 /* owned; NULL: no file, no checks */
};
/* A missing file is not an error. */
int custom_checks_load(const char *path, struct custom_checks *out, struct err *e);
void custom_checks_fini(struct custom_checks *c);
/*
 * Call fn for each node check (or cluster check) that applies to role: "master", "agent", or NULL
 * for all.
 */
void custom_checks_each(const struct custom_checks *c, bool cluster, const char *role,
			void (*fn)(void *arg, const char *name, yyjson_val *check), void *arg);
/* Run a check, blocking, and append its output to `out`. */
int custom_check_run(const struct custom_checks *c, yyjson_val *check, struct buf *out);
