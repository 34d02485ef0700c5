/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds and reads the files of a Compose project. Each is interpolated and made canonical; then its
 * `extends` and `include` are resolved, and it is merged onto the files before it.
 */
#pragma once

#include "roles/compose/compose.h"

/* Docker's flags. All may be NULL; lists have one item a line. */
struct compose_request {
	const char *files, *env_files, *profiles;
	const char *name, *directory;
	const struct dom *services; /* a list: these are wanted whatever their profile */
	bool only_name;             /* stop once the variable COMPOSE_PROJECT_NAME is set */
};

/* Sets c->model, or fails with E_INVALID and notes. E_NOTFOUND: there is no file to read. */
int compose_load(struct compose *c, const struct compose_request *r);
/* Its first step alone: lists the absolute paths of the Compose files. */
struct dom *compose_find_files(struct compose *c, const struct compose_request *r);
