/* SPDX-License-Identifier: Apache-2.0 */
/* Tables and commands of the store, and loading them into the model. */
#pragma once

#include "roles/master/marathon/model.h"

#define REMOVED_VERSIONS_MAX 20000      /* of all removed apps together */

void records_register(struct marathon *ma);
int records_load(struct marathon *ma, struct err *e);
/* Loads a stored version of an app as a new spec. May fail with E_NOTFOUND. */
int records_version(struct marathon *ma, const char *id, const char *version, struct spec **out, struct err *e);
/* Versions of an app, newest first; array of arena strings. */
int records_versions(struct marathon *ma, struct arena *a, const char *id, char ***out, size_t *out_count, struct err *e);
/*
 * Calls fn for each kept version of each removed app or pod, oldest removal first. The arguments
 * are valid only during the call.
 */
int records_removed(struct marathon *ma,
		    void (*fn)(void *arg, const rec_App *app, const char *removed_at), void *arg,
		    struct err *e);
/* Whether apps that were removed after `version` may be missing from records_removed. */
bool records_removed_pruned(struct marathon *ma, const char *version);
/* Propose changes without waiting for the result. */
void records_put_instance(struct marathon *ma, const struct instance *i);
void records_remove_instance(struct marathon *ma, const char *task_id);

void records_reservations(struct marathon *ma, const rec_Reservations *c);
/* Encodes the command for `c`, together with the affected reservations if there are any. */
int records_instances(rec_Instances *c, rec_Reservations *reservations, struct buf *out, rec_Op *out_op, struct err *e);
