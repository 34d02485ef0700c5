/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Labels by which Marathon and the agents judge an update against what ran before. Releases that do
 * not know a label ignore it, and a missing label claims nothing.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/mesos.pb.h"

/* Of TaskInfo.discovery. */
#define LABEL_AWAITED_PORT   "awaited-port" /* the task's predecessor listened on this port */
#define LABEL_WATCH_DATA     "watch-data" /* if the task fails, look whether its volumes changed */
/* Of TaskStatus. */
#define LABEL_OPEN_PORT      "open-port"      /* a task without a check of its own listens there */
#define LABEL_DATA_UNCHANGED "data-unchanged" /* no file of its volumes changed while it ran */

/* Returns the label's value, or NULL. NULL labels ok. */
const char *update_label(const mesos_v1_Labels *labels, const char *key);
/* Returns the label's value as a port, or 0. */
uint16_t update_label_port(const mesos_v1_Labels *labels, const char *key);
/* Appends a label to the status. The strings are borrowed. */
void update_label_add(struct arena *a, mesos_v1_TaskStatus *s, char *key, char *value);
