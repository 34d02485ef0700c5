/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the clean-up of builds which projects exist, and which images their releases need. */
#pragma once

#include "roles/master/projects/projects.h"

/* Calls fn with each project's id, and a JSON text that has the images of its kept releases. */
int projects_name_images(struct projects *ps,
			 void (*fn)(void *arg, const char *id, struct str releases), void *arg,
			 struct err *e);
