/* SPDX-License-Identifier: Apache-2.0 */
/* Tells whether the replicated state may have gone back in time. */
#pragma once

#include "roles/master/quorum/quorum.h"

/* When the cluster was last restored from a backup or recovered from one master; 0: never. */
int64_t quorum_recovered_us(struct quorum *q);
/* On the leader: whether that time may have yet to be recorded. */
bool quorum_is_recovering(const struct quorum *q);

/* Where the other masters of a state listen. There are none unless one master had the address `ip`. */
struct quorum_fellows {
	struct sock_addr rows[LIMIT_MASTERS];
	size_t count;
};
int quorum_read_fellows(struct kv_txn *txn, const char *ip, struct quorum_fellows *out,
			struct err *e);
