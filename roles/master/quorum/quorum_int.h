/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internal interface of the quorum: quorum.c makes membership changes, facts.c has lookups, book.c
 * the replicated table, link.c the connections, api.c serves RPC, join.c admits masters, excluded.c
 * keeps former ones out, and cmd.c is the command-line client.
 */
#pragma once

#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/records.pb.h"
#include "roles/node/identity/join_token.h"
#include "roles/master/quorum/quorum.h"
#include "store/features.h"

#define MASTER_VERSION_BYTES 64

/* ---- book.c: admitted masters ---- */

struct master_row {
	char fingerprint[RPC_FINGERPRINT];
	char name[64];
	char ip[64];             /* "": never connected */
	uint16_t rpc_port, mesos_port, marathon_port, adminrouter_port;
	uint64_t member_id;      /* 0: never connected */
	char version[MASTER_VERSION_BYTES];
	uint32_t feature_level;
	bool leaving;
};

struct book {
	struct master_row rows[LIMIT_MASTERS];
	size_t count;
	int64_t recovered_us;    /* time of the last recovery or restore; 0: never */
};

extern const struct op_row book_ops[1];
extern const struct kv_table tokens_table;
int book_read(struct kv_txn *txn, struct book *out, struct err *e);
const struct master_row *book_find(const struct book *b, const char *fingerprint);
const struct master_row *book_find_id(const struct book *b, uint64_t member_id);
const struct master_row *book_find_name(const struct book *b, const char *name);
bool book_row_eq(const struct master_row *a, const struct master_row *b);
void book_write_row(const struct master_row *row, struct buf *out);                 /* encodes a MastersChange */
void book_write_removed(const char *fingerprint, struct buf *out);
void book_write_recovered(struct buf *out);
void book_write_token(const char *digest, int64_t expires_us, struct buf *out);
void book_write_admission(const char *digest, const char *fingerprint, const char *name, struct buf *out);
/* Check that no other key has this name. E_CONFLICT. */
int book_check_name(const struct book *b, const char *name, const char *fingerprint, struct err *e);
/* Check that this token admits that key. E_DENIED with the reason. */
int book_check_token(struct kv_txn *txn, const char *digest, const char *fingerprint, int64_t unix_us, struct err *e);

/* ---- link.c: connections ---- */

/* A connected master that has completed the hello. */
struct link {
	struct list link;
	struct master_row is;        /* from its hello; `leaving` is unused */
	char life[40];
	char public_ip[INET_ADDRSTRLEN];     /* "": none */
	char trouble[TROUBLE_BYTES]; /* why its store cannot write, or "" */
	int64_t trouble_us;          /* when it last reported that */
	bool lags;                   /* leader only: it lacks what was applied a second ago */
	struct rpc_peer *peer;
	bool dialled;                /* by us, so we own the connection, not the listener */
};

struct links {
	struct list links, dials;
	struct rpc_handlers handlers;    /* for outgoing connections */
	uint32_t kept;                   /* hash of the saved addresses */
	struct loop_timer silence;       /* restarted by each frame of the leader */
	uint64_t heard;                  /* member id of the last frame's leader */
	int64_t heard_us;                /* when that frame arrived */
	int64_t patience_us;             /* current timeout for a silent leader */
};
/*
 * Compute the timeout for a silent leader from its previous value and the gap before the latest
 * frame (both 0 at first). Pure.
 */
int64_t links_patience(int64_t before_us, int64_t gap_us);
void links_init(struct quorum *q);
void links_fini(struct quorum *q);
void links_refresh(struct quorum *q);        /* dial all unconnected addresses */
void links_closed(struct quorum *q, struct rpc_peer *p);
void links_drop(struct quorum *q, const char *fingerprint);
void links_serve_hello(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void links_serve_frame(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void links_send(void *ctx, uint64_t member, const char *address, struct str frame);
bool links_full(void *ctx, uint64_t member, const char *address);

/* ---- join.c ---- */

void join_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void join_serve_secrets(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void join_closed(struct quorum *q, struct rpc_peer *p);
void join_fini(struct quorum *q);
void join_offer_first(struct quorum *q);     /* first master, as leader: offer a token for a second one */

/* ---- sums.c: comparing the masters' states ---- */

/* The checksums that the masters reported for one index. */
struct sums {
	struct loop_timer timer;     /* leader only: the next comparison */
	uint64_t index;              /* being compared; 0: none */
	struct buf own;              /* of this master; empty: none yet */
	struct { char fingerprint[RPC_FINGERPRINT]; struct buf said; } reports[LIMIT_MASTERS];
	size_t count;
	bool complained;             /* "no majority" was logged for this index */
};
void sums_init(struct quorum *q);    /* after store_open */
void sums_fini(struct quorum *q);
void sums_lead(struct quorum *q, bool leads);
void sums_serve_at(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void sums_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void sums_serve_differs(struct rpc_peer *p, struct rpc_req *req, struct str payload);
/* Return the index of a report that more than half of `voters` share, or -1. */
ssize_t sums_majority(const struct str *said, size_t count, size_t voters);

/* ---- forget.c ---- */

/* Record that this master's state is wrong, and restart the process, which then discards it. */
[[noreturn]] void quorum_start_over(struct quorum *q, const char *reason);

/* ---- api.c ---- */

/* Reply to the pending removal request. e->code is 0 on success. */
void api_removed(struct quorum *q, const struct err *e);
void api_fini(struct quorum *q);

/* ---- trouble.c: masters whose stores cannot write ---- */

void trouble_start(struct quorum *q);        /* after store_open */
void trouble_stop(struct quorum *q);
void trouble_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload);

/* ---- excluded.c: former members ---- */

/* After refusing a peer, notify it if it is not a member. */
void excluded_tell(struct quorum *q, struct rpc_peer *p);
void excluded_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload);
/* On connecting to a mistakenly recovered master, tell it that the others continue. */
void excluded_greet(struct quorum *q, struct rpc_peer *p);
/* Record whether there is a leader. Called every second. */
void excluded_look(struct quorum *q);
void excluded_stop(struct quorum *q);

/* The state that another master reports. */
struct excluded_claim {
	const char *from;
	int64_t recovered_us;
	uint64_t applied;
	int64_t recovered_ago_us;    /* -1: not reported */
	uint32_t masters;            /* size of its cluster */
	bool leads;                  /* false also if not reported */
};
/* The state of this master's own cluster. */
struct excluded_own {
	const struct book *book;
	const char *self;
	uint64_t applied;
	bool has_leader, leads;
	int64_t led_us;              /* how long it has had a leader without interruption */
	const char *mistaken;        /* master told to give way, maybe removed; NULL or "": none */
};
enum excluded_answer {
	EXCLUDED_IGNORE,             /* proves nothing, or our leader will decide */
	EXCLUDED_GIVE_WAY,           /* this master is no longer a member */
	EXCLUDED_GO_ON,              /* the peer was recovered by mistake and must give way */
};
enum excluded_answer excluded_answer(const struct excluded_own *own, const struct excluded_claim *c);      /* pure */

/* ---- text.c ---- */

void text_members(const dcos_MasterMembers *all, struct buf *out);
void text_members_json(const dcos_MasterMembers *all, struct buf *out);
void text_warnings(const dcos_MasterMembers *all, struct buf *out);      /* one per line; empty if all is well */

/* ---- quorum.c ---- */

/* Written to <state dir> by `master recover`: the lost masters' fingerprints, one per line. */
#define RECOVERED_FILE QUORUM_RECOVERED_FILE
#define RECOVERED_ALL  QUORUM_RECOVERED_ALL


struct removal {
	struct rpc_req *req;         /* NULL: no removal in progress */
	char fingerprint[RPC_FINGERPRINT];   /* "": a member without a row */
	uint64_t id;                 /* 0: admitted, but not a member yet */
	bool retires_server;         /* so of two that remain, only the leader keeps its vote */
};

#define COMPLAINTS 32

struct quorum {
	struct master *m;            /* borrowed */
	struct store_net net;
	struct book book;
	bool book_stale;
	int64_t book_us;             /* when it was read */
	struct links links;
	struct list joins;           /* join_op */
	struct list asks;            /* api_op */
	size_t join_count, ask_count;
	struct sums sums;
	struct removal removal;
	struct propose change;       /* of book or members: one at a time */
	bool changing;
	struct loop_timer retry;     /* retries a failed change */
	struct loop_timer look;      /* trouble.c */
	uint64_t applied_at_look;
	struct propose hand_over;
	char trouble[TROUBLE_BYTES]; /* of this master, as link.trouble */
	struct loop_defer again;
	struct propose token;        /* the first master's token offer */
	struct join_token token_new;
	struct { uint32_t hash; int64_t us; } complaints[COMPLAINTS];
	size_t next_complaint;
	bool started, shut_out;
	struct {                     /* excluded.c */
		int64_t led_since_us, led_last_us;   /* period with a leader; 0: never */
		char mistaken[RPC_FINGERPRINT];      /* recovered although we had a majority; "": none */
		char gave_way[RPC_FINGERPRINT];      /* has given way and awaits removal; "": none */
		struct loop_timer end;               /* restarts this process when it gives way */
	} excluded;
	bool recovered, recovery_noted;      /* lost masters may need removal; the book records the recovery */
};

static inline struct quorum *quorum_of(struct rpc_peer *p)
{
	struct master *m = rpc_peer_arg(p);
	return m->quorum;
}
/* ---- facts.c ---- */

struct link *links_find(struct quorum *q, const char *fingerprint);
struct link *links_find_id(struct quorum *q, uint64_t member_id);
struct link *links_find_peer(struct quorum *q, const struct rpc_peer *p);
/* Fill in this master's own row. */
void quorum_self(const struct quorum *q, struct master_row *out);
/* Schedule a membership check later in this loop iteration. Cheap. */
void quorum_step(struct quorum *q);
const struct book *quorum_book(struct quorum *q);    /* rereads it if stale */
/* Find a member by id or fingerprint; NULL if there is none. */
const struct store_member *quorum_member(const struct store_member *all, size_t count, uint64_t id, const char *fingerprint);
/*
 * Whether this master is dialled and announced to nodes. After a restore, the book still has the
 * masters of the original cluster, which may be running; they are no members, so they are not.
 */
bool quorum_is_active(struct quorum *q, const struct master_row *row);
/* Get the leader; *self tells whether it is this master. E_NOTLEADER if none is known. */
int quorum_leader(struct quorum *q, struct master_row *out, bool *self, struct err *e);
/* Log a warning, but an identical one only once a minute. */
void quorum_complain(struct quorum *q, const char *what, const char *who, const char *reason);
/* Like quorum_complain, for a connection. Warnings of the same `kind` count as identical. */
void quorum_complain_of_peer(struct quorum *q, const char *what, const struct rpc_peer *p, const struct err *e, const char *kind);
