/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Learns of leader changes from a second master. A partitioned or hung leader does not close its
 * connections, and telling a silent leader from a slow one takes long, while the other masters know
 * the next leader at once. The detector therefore keeps a long poll open at one of them, which
 * returns when that master follows another leader.
 */
#pragma once

#include "proto/cluster.pb.h"
#include "roles/node/node.h"

struct leader_detector;

/*
 * `leads` is called with the leader that another master reports. That master may be behind, so
 * compare terms. It is never called from within leader_detector_follow.
 */
struct leader_detector *leader_detector_new(struct node *n, void (*leads)(void *arg, const dcos_Leader *answer), void *arg);
void leader_detector_free(struct leader_detector *o);                /* NULL ok */
/*
 * Call when the leader or the set of known masters changes. The detector polls a master other than
 * the leader, if there is one.
 */
void leader_detector_follow(struct leader_detector *o, const struct sock_addr *leader);
