/* SPDX-License-Identifier: Apache-2.0 */
/* api.c starts and shows plans; reboot.c stores them and acts on what decide.c makes of facts.c. */
#pragma once

#include "roles/master/reboot/decide.h"
#include "roles/master/reboot/reboot.h"
#include "roles/node/machine/boot.h"

struct reboot {
	struct master *m; /* borrowed */
	struct loop_timer look;
	struct propose write;
	struct http_req *writer; /* waits for that write; or NULL */
	char awaits[256];        /* what the last step waited for */
	bool held;               /* by an upgrade */

	/* The current node's last answer in this phase: */
	struct rpc_call ask;
	char boot[BOOT_ID_MAX]; /* "": none */
	bool inhibited;         /* these two as in reboot.Machine */
	char trouble[256];
	int64_t trouble_us; /* wall clock: when it last had some */
	struct err refusal;
};

static inline bool reboot_is_running(const reboot_Plan *p)
{
	return p->finished < p->nodes_count && !p->error;
}

/* ---- facts.c ---- */
struct reboot_facts reboot_facts_of(const struct reboot *rb, const reboot_Plan *p, struct arena *a);
/* Records in the plan what the apps of the current node must keep and regain. */
void reboot_note_apps(struct master *m, reboot_Plan *p, struct arena *a);
struct departure;
bool reboot_accepts(const reboot_Plan *p, const struct departure *d);

/* ---- reboot.c ---- */
int reboot_read(struct reboot *rb, struct arena *a, reboot_Plan *out,
		struct err *e); /* none: empty */
/* Stores the plan and then answers r, if given. No other write may be pending. */
void reboot_write(struct reboot *rb, reboot_Plan *p, struct http_req *r);
/* Reactivates the current node if the plan has drained it and it is not going down. */
void reboot_undo_drain(struct reboot *rb, const reboot_Plan *p);
