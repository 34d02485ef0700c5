/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The masters' view of each other, merged from each one's GET
 * /exhibitor/exhibitor/v1/cluster/status. The leader's answer is used, or else the first. A master
 * that does not answer is down.
 */
#pragma once

#include "net/base/buf.h"
#include "net/json.h"
#include "net/loop/loop.h"

#define MASTERS_MAX 16
#define MASTERS_STATUS_PATH "/exhibitor/exhibitor/v1/cluster/status"

struct master_seen {
	char host[64];           /* address */
	bool answered;           /* it answered our request */
	bool member, voter, leads;
	char trouble[200];       /* why it is read-only, such as a full disk; or "" */
};

struct masters {
	struct master_seen rows[MASTERS_MAX];
	size_t count;
};

/* Copies the addresses from one master's answer. Returns their count, at most MASTERS_MAX. */
size_t masters_hosts(yyjson_val *answer, char out[MASTERS_MAX][64]);
/* A master that was asked at its public address names those of the others. */
size_t masters_public_hosts(yyjson_val *answer, char out[MASTERS_MAX][64]);
/* answers[i] is the answer of hosts[i], or NULL. No I/O. */
void masters_merge(struct masters *m, const char *const *hosts, yyjson_val *const *answers, size_t count);
const struct master_seen *masters_find(const struct masters *m, const char *host);
const struct master_seen *masters_leader(const struct masters *m);    /* NULL: no leader */
size_t masters_voters(const struct masters *m);
/* "leader", "follower", "learner", "joining" or "down". */
const char *masters_role(const struct master_seen *s);
/* Writes the quorum's problems and remedies, one per line. */
void masters_warnings(const struct masters *m, struct buf *out);

/*
 * Queries all masters in parallel. Calls done once, from the loop, when all have answered or after
 * timeout_us; never from within this call.
 */
struct masters_ask;
struct masters_ask *masters_ask_start(struct loop *l, const char *const *urls, size_t count, int64_t timeout_us,
				      void (*done)(void *arg, const struct masters *m), void *arg);
void masters_ask_cancel(struct masters_ask *a);     /* NULL ok */
