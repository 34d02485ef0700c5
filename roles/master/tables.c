/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the replicated tables of every subsystem. */
#include "roles/master/iam/table.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/master.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/zookeeper/tree.h"

const struct kv_table *const *const master_tables[] = { book_tables, mesos_tables, marathon_tables, metronome_tables,
							     keyval_tables, zk_tables, iam_tables, overlay_tables, NULL };
