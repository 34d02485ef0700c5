/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes each node away in turn, and says what would stop or be lost. Pure. Nodes are known by their
 * host names. Strings are borrowed, and lists are in the arena.
 */
#pragma once

#include "net/base/arena.h"

/* clang-format off */
#define LOSS_EFFECTS(X) \
	/* name          code             words */ \
	X(MAJORITY,      "majority",      "the others keep a majority") \
	X(NO_MAJORITY,   "no-majority",   "no majority is left, so nothing is restarted or taken over") \
	X(BACKUPS_STOP,  "backups-stop",  "no backup is made and no WAL is saved, as the store is here") \
	X(CONTINUES,     "continues",     "goes on with its other instances") \
	X(RESTARTS,      "restarts",      "pauses, and starts on another node") \
	X(FOLLOWS_DATA,  "follows-data",  "starts again as soon as its volume is available") \
	X(NO_ROOM,       "no-room",       "stops: no other node has room for it") \
	X(NO_IMAGE,      "no-image",      "stops: no other node can get its image") \
	X(NO_MASTERS,    "no-masters",    "is unavailable until the masters have a majority again") \
	X(STANDBY,       "standby",       "its standby takes over, with every acknowledged commit") \
	X(COPY,          "copy",          "its copy takes over, without the newest writes") \
	X(COPY_NO_ROOM,  "copy-no-room",  "its services would not start on the node of its copy") \
	X(LEASE_ENDS,    "lease-ends",    "its services stop, as no master renews their lease") \
	X(NEEDS_COMMAND, "needs-command", "waits for `dcos volume takeover`, which may lose the newest writes") \
	X(NEEDS_RESTORE, "needs-restore", "waits for `dcos backup restore`, and loses what was not saved") \
	X(DATA_LOST,     "data-lost",     "is lost: it has no copy and no backup elsewhere")

#define LOSS_EFFECT_ENUM(name, ...) IF_LOST_##name,
enum loss_effect { LOSS_EFFECTS(LOSS_EFFECT_ENUM) };
/* clang-format on */

struct loss_voter {
	const char *node;
	bool works;
};

/* The instances of one app on one node. */
struct loss_app {
	const char *node, *id;
	bool runs_elsewhere, has_volume;
	bool has_room, has_image; /* on another node */
};

struct loss_volume {
	const char *node, *name;
	bool has_backup, has_copy; /* elsewhere */
	bool is_database;          /* so its copy is a standby */
	bool is_leased;            /* by --failover */
	bool fails_over;           /* as its copy is now, given a majority */
	const char *misfit;        /* why its services cannot run beside the copy, or NULL */
};

struct loss_facts {
	struct loss_voter *voters;
	struct loss_app *apps;
	struct loss_volume *volumes;
	size_t voter_count, app_count, volume_count;
	const char *store_node; /* of the backups; NULL: none */
};

struct loss_outcome {
	const char *node;   /* that is lost */
	const char *object; /* an app, a volume, "masters" or "backups" */
	enum loss_effect effect;
	const char *detail;  /* may be NULL */
	bool breaks_promise; /* of `protect`, and would do so with all nodes working */
};

struct loss_outcomes {
	struct loss_outcome *rows; /* by node, then by effect */
	size_t count, cap;
};

struct loss_outcomes next_loss_predict(struct arena *a, const struct loss_facts *f);
const char *next_loss_code(enum loss_effect effect);
const char *next_loss_words(struct arena *a, const struct loss_outcome *o);
