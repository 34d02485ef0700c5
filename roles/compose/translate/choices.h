/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a project's users have chosen for the files that its containers write, and for the notices
 * about its services. The cluster stores the choices, so they hold for `up`, pushes and the page alike:
 *
 *     {SERVICE: {"/a/directory": "keep", "sqlite:/a/file": "keep", "/a/path": "ignore", NOTICE: "ignore"}}
 */
#pragma once

#include "roles/compose/translate/target.h"

#define CHOICE_KEEP               "keep"
#define CHOICE_IGNORE             "ignore"
#define CHOICE_SQLITE             "sqlite:"
/* The codes of the notices that are about no path. */
#define CHOICE_DEVELOPMENT_SERVER "development-server"
#define CHOICE_UNUSED_DATABASE    "database-unused"

/* `choice` NULL takes an earlier one back. E_INVALID. */
int choices_check(const char *subject, const char *choice, struct err *e);
/* `subject` is a path or a notice's code. */
bool choices_ignore(yyjson_val *choices, const char *service, const char *subject);
/* What to keep for a database, which is a volume.Written. */
const char *choices_subject_of(struct arena *a, const char *path, const char *holder);
/* Where the volume of a kept subject is mounted (heap). */
char *choices_target_of(const char *subject);
/* Gives the model's services a volume for each kept path at which they mount nothing. */
void choices_add_mounts(struct compose *c, const struct compose_target *to);
