/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replicated state. A command is proposed to Raft, logged on a majority of the members (one
 * fdatasync per batch), applied in one LMDB transaction together with its index, and then answered.
 * Subsystems register their commands and tables before store_start. Everything runs on the loop's
 * thread.
 *
 *   queue --> window (in memory) --> Raft library --> the log (a worker), frames to other members
 *                                                 `-> commit index --> state machine --> answers
 *
 * The number of a command (enum Op of proto/records.proto) is never reused. Only the log and its
 * checkpoints make changes durable; see snap.c. A failed sync stops the store, because the disk's
 * contents are unknown then.
 *
 * Members are identified by id and key, never by address. A member fetches the state again if its
 * checksums differ from the majority's (sums.c), or if its own disk or its leader's has gone back
 * in time (raft_receive.c).
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/list.h"
#include "net/loop/loop.h"
#include "store/kv.h"

struct log_command;
struct disk;
struct store;

/*
 * Context of the command being applied. apply may use only this and the payload: no clock, no
 * randomness.
 */
struct op_ctx {
	uint64_t index;          /* log index */
	int64_t unix_us;         /* proposer's wall clock */
	void *arg;               /* as passed to store_register */
	struct arena *arena;     /* for decoding; reset for each command */
};

/*
 * A command type. apply returns 0, or an error that goes to the proposer and discards the command's
 * changes. Rejection may depend only on the state and the command. E_IO, E_CORRUPT, E_NEWER and
 * E_NOSPACE are local failures, which stop applying instead. apply may be rerun if its transaction
 * restarts.
 */
struct op_row {
	uint32_t number;         /* rec.Op */
	const char *name;
	uint32_t feature_level;  /* level all members need before it is proposed */
	int (*apply)(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e);
};

/*
 * Transport for frames between members. The store names members by ID, and the owner maps them to
 * connections. Lost, delayed, duplicated and reordered frames only cost time.
 */
struct store_net {
	void *ctx;
	/*
	 * `address` is the member's key fingerprint; `frame` is borrowed. Called on the loop, often
	 * several times per iteration.
	 */
	void (*send)(void *ctx, uint64_t member, const char *address, struct str frame);
	/* Whether the send queue is so full that non-urgent frames should wait. May be NULL. */
	bool (*full)(void *ctx, uint64_t member, const char *address);
};

struct store_config {
	const char *dir;         /* holds the log, snapshots and LMDB */
	uint64_t member_id;      /* 0: the directory's; random for a new directory */
	const char *address;     /* key fingerprint in hex, not a network address */
	bool join;               /* if empty, wait to be added instead of founding a cluster */
	const struct store_net *net; /* borrowed; NULL: no other members */
	void (*trace)(void *ctx, const char *line);  /* gets a line per Raft step; NULL: DEBUG log */
	void *trace_ctx;
	const struct disk *disk; /* of log, vote and checkpoints; NULL: the real one */
	size_t segment_bytes;    /* of the log; 0: 8 MiB */
	uint64_t checkpoint_bytes;   /* log growth between checkpoints; 0: 64 MiB */
	unsigned trailing;           /* entries kept before a checkpoint, for laggards; 0: 8192 */
	unsigned election_ms, heartbeat_ms;  /* 0: 1000 and 100 */
};

/*
 * Open and lock the directory (created if missing) and check its format. E_BUSY: another process
 * has locked it. E_NEWER, E_CORRUPT, E_NOSPACE.
 */
int store_open(struct loop *l, const struct store_config *c, struct store **out, struct err *e);
void store_register(struct store *s, const struct kv_table *const *tables, const struct op_row *ops, size_t op_count, void *arg);
/*
 * Replay the log and start. A sole voter becomes leader within two loop iterations. After an error,
 * only store_close may be called. E_CORRUPT: the data on disk cannot be trusted; one of several
 * members can be wiped and rejoin (store_forget), and a sole member needs a backup.
 */
int store_start(struct store *s, struct err *e);
/* NULL ok. Waits for pending writes. Unanswered proposals are dropped without calling done. */
void store_close(struct store *s);

bool store_leads(const struct store *s);             /* is leader and has applied all earlier terms */
uint64_t store_term(const struct store *s);
uint64_t store_applied(const struct store *s);       /* index */
uint64_t store_replaced(const struct store *s);      /* index of the last installed snapshot; 0: none */
const char *store_cluster_id(struct store *s);       /* "" before the first leader wrote it */
/*
 * Set the lowest feature level of all members; commands above it are E_UNSUPPORTED. Initially this
 * build's level.
 */
void store_feature_level(struct store *s, uint32_t lowest);
bool store_has_level(const struct store *s, uint32_t level);      /* all members have it */
uint64_t store_member_id(const struct store *s);
uint64_t store_leader(const struct store *s);        /* the leader as far as we know; 0: none */
/*
 * Why commands fail, or NULL if healthy: the disk is full (temporary) or the store has stopped
 * (until a restart).
 */
const struct err *store_trouble(struct store *s);
/*
 * Whether the store has stopped because the leader has shown that this disk went back in time.
 * Use store_forget, so that the member rejoins under a new ID.
 */
bool store_went_back(const struct store *s);
int64_t store_write_us(const struct store *s);       /* how long the log has waited for its disk; 0: idle */
/*
 * Call fn on the loop when leadership is gained or lost, and soon after this call if the node
 * already leads.
 */
void store_on_role(struct store *s, void (*fn)(void *arg, bool leads), void *arg);

/*
 * Propose a command; payload is copied. When done runs with e->code 0, the command is durable on a
 * majority and applied here, and `reply` is what its apply wrote. done never runs inside
 * store_propose, and may reuse p. Errors: the one from apply; E_TIMEOUT (outcome unknown); and,
 * with the command certainly not applied, E_NOTLEADER, E_TOOBIG (over LIMIT_OP_BYTES),
 * E_UNSUPPORTED (a member is too old), E_NOSPACE, E_BUSY, E_IO (the store has stopped).
 */
struct propose {
	struct log_command *command;     /* NULL: answered */
	struct loop_timer timer;
	uint64_t index;              /* log index, valid in done; 0: not logged */
	void (*done)(struct propose *p, struct str reply, const struct err *e);
};
void store_propose(struct store *s, uint32_t op, struct str payload, int64_t timeout_us, struct propose *p,
		   void (*done)(struct propose *p, struct str reply, const struct err *e));
void propose_cancel(struct propose *p);              /* done will not run; the command may still apply */
/*
 * Like store_propose, but exactly once. A client has a random ID and increasing serial numbers. It
 * may resend a command, here or to a later leader, until it gets a result; a repeat gets the
 * original result. A client may have only one command pending. E_CONFLICT: a later command of this
 * client was already applied.
 */
void store_propose_once(struct store *s, uint32_t op, struct str payload, uint64_t client, uint64_t serial, int64_t timeout_us,
			struct propose *p, void (*done)(struct propose *p, struct str reply, const struct err *e));
/* Like store_propose, without waiting for the result. Failures are logged. */
void store_propose_forget(struct store *s, uint32_t op, struct str payload);

/* Snapshot of applied state, which on a follower may lag; end with kv_abort. */
int store_read(struct store *s, struct kv_txn **out, struct err *e);
size_t store_bytes(const struct store *s);       /* size of the state on disk */
/* Call fn on the loop after entries were applied, once per iteration. */
void store_on_applied(struct store *s, void (*fn)(void *arg, uint64_t index), void *arg);

/*
 * Linearizable read (Raft dissertation 6.4, read index). When done runs with e->code 0, store_read
 * shows every change that was acknowledged to any client before the call. Works on any member;
 * followers ask the leader. E_NOTLEADER: no leader is known, or it lost leadership. E_TIMEOUT. done
 * never runs inside the call.
 */
struct store_fresh {
	struct list link;
	struct loop_timer timer;
	struct store *store;         /* NULL: answered */
	uint64_t index, round;
	void (*done)(struct store_fresh *f, const struct err *e);
};
void store_freshen(struct store *s, int64_t timeout_us, struct store_fresh *f,
		   void (*done)(struct store_fresh *f, const struct err *e));
void store_fresh_cancel(struct store_fresh *f);

/* ---- members ---- */

/*
 * Handle a frame from the member whose certificate has this key fingerprint. E_DENIED (not a member
 * of this cluster) and E_MALFORMED mean that the frame was ignored; log the error and close the
 * connection.
 */
int store_receive(struct store *s, const char *address, struct str bytes, struct err *e);
/*
 * Report a broken connection. If that member was the leader, an election starts without a timeout.
 */
void store_peer_lost(struct store *s, const char *address);

struct store_member {
	uint64_t id;
	char address[80];        /* key fingerprint */
	bool voter;              /* false: a learner (see raft_members.c) */
	bool leads, self;
	uint64_t matched;        /* index it has on disk; on the leader only */
	int64_t heard_us;        /* loop time of its last frame; 0: never */
};
#define STORE_MEMBERS_MAX 15
/* List the members of the latest configuration. Returns their number. */
size_t store_members(const struct store *s, struct store_member out[STORE_MEMBERS_MAX]);
void store_on_members(struct store *s, void (*fn)(void *arg), void *arg);    /* configuration or leader changed */

/*
 * Add or remove a member. Leader only; one change at a time (E_BUSY). A new member starts as a
 * learner; a member with the same address and another ID is its earlier incarnation and is removed
 * first. The leader cannot remove itself (E_INVALID): transfer leadership first.
 */
void store_member_add(struct store *s, uint64_t id, const char *address, int64_t timeout_us, struct propose *p,
		      void (*done)(struct propose *p, struct str reply, const struct err *e));
void store_member_remove(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			 void (*done)(struct propose *p, struct str reply, const struct err *e));
/*
 * Transfer leadership to a voter (0: the most up-to-date one). done runs once another member leads.
 * E_NOTLEADER, E_NOTFOUND, E_TIMEOUT.
 */
void store_transfer(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
		    void (*done)(struct propose *p, struct str reply, const struct err *e));

/* ---- comparing the members' states ---- */

/* The checksum of one table's stored rows. */
struct store_sum {
	const char *table;
	uint64_t rows;
	uint32_t crc;            /* over all rows, in key order */
};
/*
 * Leader only: the index of the next entry. Announce it to all members, for store_sum_at, before
 * this loop iteration ends.
 */
uint64_t store_sum_next(struct store *s);
/*
 * Checksum the tables when exactly this index is applied. A past index is ignored; a new call
 * replaces the previous one.
 */
void store_sum_at(struct store *s, uint64_t index);
/*
 * Call fn on the loop with each result. e->code is E_CORRUPT if a row is damaged. fn's arguments
 * are valid only during the call.
 */
void store_on_sum(struct store *s, void (*fn)(void *arg, uint64_t index, const struct store_sum *sums, size_t count,
					      const struct err *e), void *arg);

/*
 * ---- offline operations; they lock the directory (E_BUSY). tables: those of all subsystems ----
 */

struct store_facts {
	uint64_t member_id, last_index, last_term, term;
	char cluster_id[64];
	struct store_member members[STORE_MEMBERS_MAX];
	size_t member_count;
};
bool store_is_running(const char *dir);      /* a process has the directory locked */
int store_inspect(struct loop *l, const char *dir, const struct kv_table *const *tables, struct store_facts *out, struct err *e);
/*
 * After a permanent loss of quorum, make this member the only voter in a new term, keeping its
 * whole log. Changes that the lost members acknowledged after out->last_index are lost.
 */
int store_recover(struct loop *l, const char *dir, const char *address, const struct kv_table *const *tables,
		  struct store_facts *out, struct err *e);
/*
 * Move everything into dir/damaged-<unix seconds>, so that the member can rejoin under a new ID.
 * The store must be closed.
 */
int store_forget(const char *dir, struct err *e);

/* ---- dump and restore ---- */

struct dump_head;
struct dump_source;
/*
 * Dump this member's applied state, as dump_write does. Blocks: call it from a worker while the
 * store is open.
 */
int store_dump(struct store *s, int (*write)(void *arg, const void *data, size_t len, struct err *e), void *arg,
	       struct dump_head *out, struct err *e);
/* A change of the restored rows, made before any member sees them. fn must be repeatable. */
struct store_edit {
	const struct kv_table *const *tables;    /* those that fn uses; NULL-terminated */
	int (*fn)(struct kv_txn *txn, void *arg, struct err *e);
	void *arg;
};
/*
 * Create `dir`, which must not exist, as the state directory of a cluster whose only voter is
 * `address` and whose log starts after the dump. `edit` may be NULL. After an error the caller
 * must remove the incomplete directory. E_CONFLICT, E_CORRUPT, E_NEWER, E_NOSPACE.
 */
int store_restore(const char *dir, const struct dump_source *from, const char *address,
		  const struct store_edit *edit, struct dump_head *out, struct err *e);

/* ---- feed: changes of tables that are marked `feed`, by log index ---- */

/*
 * Call fn for each change after index `after`, in order, until it returns false. `value` is the
 * row's current value; value.p is NULL if it was removed. Pass *reached as `after` next time.
 * E_NOTFOUND: `after` is older than the last FEED_ENTRIES commands; read the table instead.
 */
#define FEED_ENTRIES 65536
struct feed_change {
	uint64_t index;
	struct str table, key, value;
};
int store_feed(struct kv_txn *txn, uint64_t after, bool (*fn)(void *arg, const struct feed_change *c), void *arg,
	       uint64_t *reached, struct err *e);
