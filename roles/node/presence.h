/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tracks which roles are running on this node, for health reports. A ready role writes <state
 * dir>/serving/ROLE and keeps it locked, so the kernel reveals when it dies. Its loop renews a
 * heartbeat, which reveals when it hangs. A clean exit removes the file.
 */
#pragma once

#include "roles/node/node.h"

#define PRESENCE_HANGS "it runs, but does not answer"
#define PRESENCE_CRASHED "started again after a crash, a kill or a power cut"

struct presence {
	char role[32];
	char note[128];                /* its readiness note: "vips by eBPF" */
	char trouble[256];             /* current "problem; remedy", or "" */
	int64_t since_unix_us;
	int64_t silent_us;             /* since its last heartbeat */
	int pid;                       /* 0 if it has died or is unknown */
	bool alive;
	bool hangs;                    /* alive but stopped or silent; also noted in `trouble` */
};

/* Log a warning if this role's previous process did not end cleanly. Call it before presence_begin. */
void presence_report_crash(const struct node *n);
/* Tell the program that replaces this process by execv that it does not follow a crash. */
void presence_hand_on(void);
void presence_begin(struct node *n, const char *note);      /* a failure is logged */
/*
 * Publish this role's current problem ("" clears it) for `services`, `doctor` and systemd.
 * Repeating the same text does nothing.
 */
void presence_trouble(struct node *n, const char *trouble);
void presence_end(struct node *n);                          /* ok without presence_begin */
/* Call fn for each role that is running on this node or has died. */
void presence_each(const char *state_dir, void (*fn)(void *arg, const struct presence *p), void *arg);
/* Return one role's presence; all zero if it has never been ready. */
struct presence presence_of(const char *state_dir, const char *role);

static inline bool presence_works(const char *state_dir, const char *role)
{
	const struct presence p = presence_of(state_dir, role);
	return p.alive && !p.hangs;
}
/* Whether the disk of the state directory has turned read-only. Writes nothing. */
bool presence_is_read_only(const struct node *n);
