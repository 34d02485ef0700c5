/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the values and files of Compose services out of the state, and so out of its backups. The
 * leader's memory has them in clear. Other apps are stored as they are, so that they can be restored
 * without the cluster's keys. Results are in the arena.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/mesos.pb.h"
#include "proto/records.pb.h"

struct secret_store;

/* From this call on, definitions are sealed, which 0.6.0 cannot read (projects/sealing.h). */
void definition_begin_sealing(struct secret_store *v);
bool definition_has_sealing(const struct secret_store *v);
/* Whether the JSON of an app is that of a Compose service. */
bool definition_is_of_project(const char *json);
/* The row's JSON becomes `hidden` (roles/mesos/hidden.h), with the whole text as a sealed member. */
int definition_seal(const struct secret_store *v, struct arena *a, struct str hidden, rec_App *row,
		    struct err *e);
/* Undoes that. Under other keys the values stay hidden, and no task starts with them. */
void definition_open(const struct secret_store *v, struct arena *a, rec_App *row);
/* Turns the variables that `json` gives the task of `app` into secrets: launches are stored too. */
int definition_seal_task(const struct secret_store *v, struct arena *a, const char *app,
			 const char *json, mesos_v1_TaskInfo *task, struct err *e);
