/* SPDX-License-Identifier: Apache-2.0 */
/* calls.c starts and shows plans; upgrade.c stores them and acts on the decisions of decide.c. */
#pragma once

#include "roles/master/upgrade/decide.h"
#include "roles/master/upgrade/upgrade.h"
#include "roles/node/machine/versions.h"

struct upgrade {
	struct master *m; /* borrowed */
	struct loop_timer look;
	struct propose write;
	struct rpc_req *writer; /* waits for that write; or NULL */
	struct buf written;     /* the reply for the writer */
	char awaits[256];       /* what the last step waited for */

	/* The current node's last answer in this phase: */
	struct rpc_call ask;
	char running[PACKAGE_ID_MAX]; /* "": none */
	bool busy;
	struct err refusal;
};

static inline bool upgrade_is_running(const upgrade_Plan *p)
{
	return p->finished < p->nodes_count && !p->error;
}

/* ---- facts.c ---- */
struct upgrade_facts upgrade_facts_of(const struct upgrade *u, const upgrade_Plan *p);

/* ---- upgrade.c ---- */
/* Without a stored plan, *out has no nodes. */
int upgrade_read(struct upgrade *u, struct arena *a, upgrade_Plan *out, struct err *e);
/* Stores the plan, then sends `reply` to req, if given. No other write may be pending. */
void upgrade_write(struct upgrade *u, upgrade_Plan *p, struct rpc_req *req, struct str reply);
/* Stores that the plan has stopped at its current node. */
void upgrade_stop(struct upgrade *u, upgrade_Plan *p, const char *why, struct rpc_req *req);
