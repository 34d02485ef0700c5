/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shared by the files that drive the Raft library. The library does no I/O: raft_step(event) returns work, and we report its result.
 *
 * Files call only those above them:
 *
 *   raft_peers.c    members and frames to them
 *   raft_jobs.c     the log's writes and reads, in order, on a worker
 *   snap_send.c     snapshots to members that lag behind the log
 *   raft_send.c     the library's messages
 *   raft_io.c       steps, and what an update asks for: vote, entries, messages, commit index, timer
 *   raft_fresh.c    linearizable reads
 *   raft_members.c  members added, promoted, removed; leadership transfer
 *   snap_take.c     incoming snapshots
 *   raft_receive.c  frames from members
 *   raft_turn.c     once per loop iteration: batches and pending work
 *   raft_start.c    startup and shutdown
 */
#pragma once

#include <pthread.h>
#include <raft.h>

#include "net/limits.h"
#include "proto/raft.pb.h"
#include "store/raft_wire.h"
#include "store/state_int.h"

enum job_kind {
	JOB_APPEND,              /* entries */
	JOB_TRUNCATE,            /* from `index` on */
	JOB_PREPARE,             /* reserve space for waiting entries */
	JOB_READ,                /* records from `index` on, up to `upto` or `bytes` */
	JOB_INSTALL,             /* install the received snapshot; restart the log after it */
};

struct raft_io;

struct log_job {
	struct list link;
	enum job_kind kind;
	struct log_command **entries;        /* owned; holds a reference to each */
	size_t count, bytes;
	uint64_t index, upto;
	uint64_t report;                 /* APPEND: last index to report as persisted; 0: none */
	struct buf out;                  /* READ */
	raft_Frame *frame;               /* READ: owned; the message to fill. NULL: apply the records */
	int (*run)(struct raft_io *io, struct raft_log *log, struct err *e);     /* INSTALL: on the worker */
	/* on the loop; for APPEND only if `report` is set. May be NULL */
	void (*done)(struct raft_io *io, struct log_job *job);
	int rc;                          /* READ and INSTALL have their own result */
	struct err err;
};

/* A batch of log jobs on a worker. Owned by raft_io; frees itself after raft_io_close. */
struct log_run {
	struct work work;
	struct raft_io *io;              /* borrowed; NULL after raft_io_close */
	struct raft_log *log;            /* borrowed */
	struct list jobs;                /* several appends, or one other job */
	uint64_t cut;                    /* remove entries up to this index; 0: none */
	int64_t since_us;                /* loop time of its start; 0: it reads or installs */
	int rc;
	struct err err, cut_err;
	pthread_mutex_t lock;            /* guards finished */
	pthread_cond_t changed;
	bool finished;
};

struct peer {
	uint64_t id;
	int64_t heard_us;
	uint64_t round;                  /* last round it confirmed in this term */
	uint64_t told;                   /* last commit index sent to it in this term */
};

struct member_change {
	struct list link;
	bool remove, promote, demote;
	uint64_t id;
	char address[80];
	struct log_command *command;         /* owned; its proposer waits for the result */
	uint64_t index;                  /* of the pending configuration; 0: not submitted */
};

struct fresh_ask;
struct snap_send;
struct snap_take;

struct raft_io {
	struct store *store;             /* borrowed */
	const struct raft_user *user;    /* borrowed */
	struct raft raft;
	struct raft_tracer tracer;
	struct raft_log *log;            /* owned; during a run, only the worker uses it */
	struct raft_vote vote;
	struct list jobs;                /* struct log_job, in order */
	struct log_run *run;             /* owned; NULL if idle */
	size_t room, claimed;            /* bytes reserved in the log; bytes of pending appends */
	int64_t full_until_us;           /* disk full: do not retry before this time */
	struct loop_timer timeout, retry;
	int64_t skip_ms;                 /* offset added to the library's clock */
	raft_time asked_ms, ask_again_ms;    /* library time of a candidate's last and next election */
	uint64_t persisted;              /* index of the last entry on disk */
	bool barrier_due;                /* new leader without an entry of its term yet */
	uint64_t lead_from;              /* applied index at which a new leader has caught up */
	int64_t elected_us;              /* wall clock at the last change of state */
	struct { uint64_t term; int64_t elected_us; } followed;      /* of the last append received */
	uint64_t cut;                    /* log index to cut at in the next run */
	uint64_t written;                /* log bytes found at startup or written since */
	uint64_t snapshot_index;         /* of the last snapshot reported to the library */
	bool bootstrapped;               /* at this start, so its term has had no leader */
	bool initialised;                /* raft_close has to be called */
	bool went_back;                  /* this log or the leader's lacks entries that it once had */
	uint64_t refused;                /* index at which this member last refused an append; 0: none */
	bool reading;                    /* a READ of entries to apply is pending */
	uint64_t told_leader;            /* last reported to membership watchers */
	uint64_t told_config;

	struct peer peers[LIMIT_QUORUM_MEMBERS];
	size_t peer_count;
	struct arena received, sending;  /* for the current frame */
	struct loop_timer lost;          /* starts an election after the leader disconnects */

	/* raft_members.c */
	struct list changes;             /* struct member_change, in order */
	struct log_command *transfer;        /* owned; pending leadership transfer or NULL. Holds back proposals */
	uint64_t transfer_to;            /* target member; 0: the first voter to catch up */
	int64_t transfer_until_us;

	/* raft_fresh.c */
	struct list fresh;               /* struct store_fresh */
	struct list asks;                /* struct fresh_ask: pending requests of followers */
	uint64_t round;                  /* leader: last round begun. follower: last request sent */
	bool round_open;
	struct loop_timer round_timer;

	/* snap_send.c */
	struct list sends;               /* struct snap_send */
	struct loop_timer snap_timer;

	/* snap_take.c */
	struct snap_take *take;          /* owned; incoming snapshot or NULL */
	bool installing, install_begun;
	struct raft_configuration install_config;        /* owned while installing */
};

/* ---- raft_peers.c ---- */

static inline bool raft_io_is_leader(const struct raft_io *io) { return io->raft.state == RAFT_LEADER; }
/* NULL if not a member */
const struct raft_server *members_find(const struct raft_configuration *conf, uint64_t id);
bool members_votes(const struct raft_io *io);        /* whether our configuration lists us as a voter */
int raft_io_decode_config(struct str bytes, struct raft_configuration *out, struct err *e);
const char *net_address(const struct raft_io *io, uint64_t id);      /* NULL: not a member */
struct peer *net_peer(struct raft_io *io, uint64_t id);      /* find or add; if full, evicts the longest silent peer */
bool net_silent(struct raft_io *io, uint64_t id);    /* silent for an election timeout? */
void net_send(struct raft_io *io, raft_Frame *f);    /* sets the sender and the cluster ID */
void net_send_to(struct raft_io *io, raft_Frame *f, const char *address);    /* also works for non-members */

/* ---- raft_jobs.c ---- */

struct log_job *job_new(struct raft_io *io, enum job_kind kind);     /* queued; fill it in before the loop's turn ends */
void jobs_go(struct raft_io *io);                    /* start the next run if idle */
void jobs_close(struct raft_io *io);
/*
 * The oldest and newest pending READ for a message of this term to this member, or NULL. Valid
 * until the end of the loop iteration.
 */
struct log_job *jobs_oldest_read(const struct raft_io *io, uint64_t member, uint64_t term);
struct log_job *jobs_newest_read(const struct raft_io *io, uint64_t member, uint64_t term);
void jobs_clamp(struct raft_io *io, uint64_t index); /* do not report entries from `index` on as persisted */

/* ---- snap_send.c ---- */

void snap_send_start(struct raft_io *io, uint64_t member, uint64_t at_least);
void snap_send_got(struct raft_io *io, const raft_Frame *f);
void snap_send_turn(struct raft_io *io);
void snap_send_close(struct raft_io *io);

/* ---- raft_send.c ---- */

void net_send_messages(struct raft_io *io, const struct raft_message *messages, unsigned count);
void net_send_commit(struct raft_io *io);            /* send the commit index unless an append carried it */

/* ---- raft_io.c ---- */

/*
 * Feed an event to the library. `cmds` are the event's entries (or NULL), and `first` is the index
 * of cmds[0]. Returns 1 if the library wants some of them written.
 */
int raft_io_step(struct raft_io *io, struct raft_event *event, struct log_command **cmds, uint64_t first);
/* carry out a step's update */
void raft_io_update(struct raft_io *io, const struct raft_update *u, struct log_command **cmds, uint64_t first);
raft_time raft_io_now_ms(const struct raft_io *io);  /* the library's clock */
int raft_io_failed(struct raft_io *io, int rc, const char *what, struct err *e);
/*
 * Submit entries at once. Requires leadership and room in the log. The caller keeps its references.
 */
void raft_io_submit(struct raft_io *io, struct log_command **cmds, unsigned n);
bool raft_io_room(struct raft_io *io, size_t bytes);         /* whether they fit; if not, reserves more */
void raft_io_ask_again(struct raft_io *io);          /* after a term or state change: restart pending reads */

/* ---- raft_fresh.c ---- */

void fresh_turn(struct raft_io *io);
void fresh_receive(struct raft_io *io, const raft_Frame *f);
void fresh_applied(struct raft_io *io);
void fresh_close(struct raft_io *io);

/* ---- raft_members.c ---- */

void members_turn(struct raft_io *io);
void members_close(struct raft_io *io);

/* ---- snap_take.c ---- */

void snap_take_chunk(struct raft_io *io, const raft_Frame *f, const char *address);
void snap_take_turn(struct raft_io *io);             /* install a completely received snapshot */
void snap_take_close(struct raft_io *io);
