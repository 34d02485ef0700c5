/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the packages of a project for the copy of a trial; see roles/compose/release/packages.h. */
#pragma once

#include "net/base/err.h"
#include "net/json.h"

struct master;

/* Each package also gets its `url`, if it shares one. Only for users who may update the project. */
int package_apps_read(struct master *m, struct arena *a, const char *project, yyjson_val **out,
		      struct err *e);
