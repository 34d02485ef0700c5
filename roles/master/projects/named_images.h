/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the clean-up of builds which projects exist, and which images their releases need. */
#pragma once

#include "roles/master/projects/projects.h"

/* Sets the one function that runs when a project is purged, even if it has had no release. */
void projects_on_purge(struct projects *ps, void (*fn)(void *arg, const char *id), void *arg);
/*
 * Calls fn with each project's id, and a JSON text that has the images of its kept releases. It leaves
 * out those that were replaced before since_us, unless a plain rollback would return to them.
 */
int projects_name_images(struct projects *ps, int64_t since_us,
			 void (*fn)(void *arg, const char *id, struct str releases), void *arg,
			 struct err *e);
