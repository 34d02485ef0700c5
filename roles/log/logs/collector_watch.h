/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Forwards this node's logs to a task of the cluster whose port has VIEW_LABEL_LOG_COLLECTOR, by
 * starting and stopping lg->forward. The forwarder's positions are on disk, so lines wait while
 * the task restarts or moves. Of several such tasks, all nodes choose the first in the view.
 */
#pragma once

struct collector_watch;
struct logs;

struct collector_watch *collector_watch_new(struct logs *lg);
void collector_watch_free(struct collector_watch *w); /* NULL ok; leaves lg->forward running */
