/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the right to read an app does not show: the values of its variables, the contents of its
 * files, the options of its package, and the keys that a Compose service gives to the edge. Their
 * names stay. Pure.
 */
#pragma once

#include "net/json.h"
#include "proto/mesos.pb.h"

#define HIDDEN_VALUE "(hidden)"

/* OPTION if the label is HAPROXY_N_OPTION or its equal in a trial, else empty. */
struct str edge_label_option(const char *label);
/* Whether the label holds passwords or keys for the edge. Only a Compose service hides those. */
bool hidden_is_edge_key(const char *label);

/* Hides the values of each app, pod and job in the document. Returns whether it had any. */
bool hidden_in_document(yyjson_mut_val *v);
/* The same for text. Returns NULL if it has no values; the caller frees the result. */
char *hidden_in_json(struct str json);
/*
 * Why a reader's copy must not be stored, or NULL. `stored` is the JSON of the current version, or NULL;
 * after a restore without keys, that has hidden values too.
 */
const char *hidden_refusal(yyjson_mut_val *v, const char *stored);

/* These overwrite pointers, so the message must be in an arena. */
void hidden_in_executor(mesos_v1_ExecutorInfo *executor);
void hidden_in_task(mesos_v1_TaskInfo *task);
