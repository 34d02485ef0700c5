/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster of stores in one process, on virtual time, network and disks. Every member is the real store on a virtual loop; the
 * simulator decides when a turn, a worker's job or a frame's arrival happens, and what breaks. All chance comes from one seed.
 *
 *   sim.c     time, members, network, the story
 *   load.c    clients, followers of the feed, and whether what they saw was right
 *   zookeeper.c   the same for clients of ZooKeeper, their sessions, watches and locks
 *   chaos.c   what breaks, drawn from the seed; healing; one whole run
 *
 * A run that finds something wrong calls sim_fail, which prints the story and how to replay it.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/rnd.h"
#include "net/loop/loop.h"
#include "store/state.h"
#include "tests/lib/linear.h"
#include "tests/sim/disk.h"
#include "tests/sim/figures.h"

#define MS MSEC
#define SIM_MEMBERS 9
#define SIM_CLIENTS 4
#define SIM_FOLLOWERS 2
#define SIM_KEYS 4
#define SIM_STORY_BYTES ((size_t)(256 * KIB))

struct sim;

enum member_state {
	MEMBER_NONE,             /* no such machine */
	MEMBER_DOWN,             /* starts at up_us */
	MEMBER_UP,
};

struct sim_work {                /* a job that a store gave to its workers */
	struct work *work;
	bool has_run;
};

struct member {
	struct sim *sim;
	int n;                           /* 1… as the story says */
	enum member_state state;
	bool wanted;                     /* the owner wants it in the cluster */
	bool flipped;                    /* a bit of its disk flipped: it may say that its state is damaged */
	bool put_back;                   /* its disk was replaced by a snapshot: it may say that it went back */
	bool founder;
	unsigned lives;                  /* counts starts: what was sent to a former life is lost */
	unsigned names;                  /* how often it was made anew: part of its id */
	uint64_t id;
	char address[80], dir[64];
	int64_t up_us, paused_us;        /* no turn before */
	int64_t wall_us;                 /* its wall clock is ahead by this */
	struct loop_virtual virtual;
	struct loop *loop;
	struct store *store;
	struct store_net net;
	void *service;                   /* the kind's */
	struct disk_sim disk;
	struct sim_work works[64];
	size_t work_count;
	struct propose admin;            /* a change of members asked of this one */
};

/* What happens at a time: a frame arrives, a job runs or ends, or the simulator does something. */
struct sim_event {
	int64_t at_us;
	uint64_t order;                  /* of two at one time, the first one made */
	void (*fn)(struct sim *s, struct sim_event *ev);
	int member;                      /* index; -1: no member's */
	unsigned life;
	void *arg;                       /* borrowed, or the owner's to free in fn */
	char from[80];                   /* of a frame */
	char *frame;                     /* owned */
	size_t len;
};

struct sim_network {
	int64_t delay_us, jitter_us;
	unsigned loss, twice, late;      /* per 1000 frames: lost; sent twice; ten times as late */
};

/* What members serve, and who uses it: the simulator calls these. `load` of struct sim is the kind's. */
struct sim_kind {
	const char *name;                        /* of the suite */
	void (*begin)(struct sim *s);
	void (*end)(struct sim *s);
	void (*open)(struct member *m);          /* its store is open and about to start: register */
	void (*close)(struct member *m);         /* … about to be closed */
	void (*gone)(struct member *m);          /* it is closed: nobody waits for its answers */
	void (*start)(struct sim *s);            /* clients begin */
	void (*stop)(struct sim *s);             /* no new operations; those under way go on */
	bool (*idle)(struct sim *s);
	void (*check)(struct sim *s);            /* sim_fail when somebody saw what he must not */
	size_t (*count)(const struct sim *s);    /* operations so far */
};
extern const struct sim_kind sim_store, sim_zookeeper;

struct sim {
	const struct sim_kind *kind;
	uint64_t seed;
	struct rnd rnd;
	int64_t now_us;
	struct member members[SIM_MEMBERS];
	size_t member_count;
	struct sim_network network;
	bool cut[SIM_MEMBERS][SIM_MEMBERS];      /* frames from … to … are lost */
	struct sim_event **heap;                 /* owned; from index 1 */
	size_t heap_count, heap_cap;
	uint64_t order, event_count;
	bool admin_busy;
	unsigned admin_tries;
	void *load;                              /* the kind's */
	struct buf story;
	size_t expected;                         /* up to where EXPECT_TRACE has read the story */
	char base[48];                           /* directory */
	unsigned election_ms;
	size_t segment_bytes;
	uint64_t checkpoint_bytes;
	unsigned trailing;
	uint64_t sum_index;                      /* members sum up there; what the first one got, as text */
	char *sums;                              /* owned; NULL: nobody has yet */
};

/* ---- sim.c ---- */

/* `count` members that found a cluster; sim_run_until(sim_settled) brings them together. */
struct sim *sim_new(const struct sim_kind *kind, uint64_t seed, size_t count);
void sim_free(struct sim *s);
void sim_clear_dirs(pid_t pid);      /* what the process `pid` keeps on disk, or a killed one of the same number has left */
void sim_say(struct sim *s, int member, const char *fmt, ...) PRINTF(3, 4);  /* into the story; member 0: none */
[[noreturn]] void sim_fail(struct sim *s, const char *fmt, ...) PRINTF(2, 3);
void sim_run(struct sim *s, int64_t us);             /* so much time passes */
/* Until it holds, at most so long; false: it does not. */
bool sim_run_until(struct sim *s, bool (*holds)(struct sim *s), int64_t us);
void sim_after(struct sim *s, int64_t us, void (*fn)(struct sim *s, struct sim_event *ev), void *arg);
/* The same with bytes, which it gets in ev->frame, and for a member: lost when it dies before, late when it is paused. */
void sim_bring(struct sim *s, struct member *to, int64_t us, void (*fn)(struct sim *s, struct sim_event *ev), void *arg, struct str bytes);
int64_t sim_delay(struct sim *s);                    /* of a frame, drawn */
/* Run fn on the member's loop, in a turn of its own, now. */
void sim_in_turn(struct member *m, void (*fn)(void *arg), void *arg);
struct member *sim_member_add(struct sim *s, int64_t up_us);         /* another machine, that the owner wants in the cluster */
void sim_crash(struct member *m, bool power_cut, int64_t down_us);   /* starts again after down_us */
void sim_stop(struct member *m, int64_t down_us);                    /* as an operator does */
void sim_pause(struct member *m, int64_t us);
void sim_isolate(struct sim *s, int n);              /* member n from all others, both ways */
void sim_heal(struct sim *s);                        /* all frames arrive again */
struct member *sim_leader(struct sim *s);            /* the one that leads in the highest term; NULL: none */
struct member *sim_running(struct sim *s, uint64_t draw);            /* any that runs; NULL: none does */
size_t sim_voters(size_t wanted);                    /* how many of so many members come to vote: an odd number, up to the limit */
bool sim_settled(struct sim *s);                     /* all wanted members are in, run and have applied the same */

/* ---- load.c ---- */

void sim_check_alike(struct sim *s, struct member *leader);          /* sim_fail unless all members have its tables */

/* ---- chaos.c ---- */

void chaos_run(const struct sim_kind *kind, uint64_t seed, struct chaos_figures *out);   /* sim_fail when something is wrong */

/* ---- mesos_jobs.c ---- */
void jobs_run(uint64_t seed, struct chaos_figures *out);      /* sim_fail when a due time is lost or run twice */

/* Tests that tell a story: seconds of it are compared with what is expected. */
#define SIM(suite_, name_) TEST(suite_##_sim, name_)
void sim_expect(struct sim *s, int64_t us, const char *const *lines, size_t count);
/* In the next `us`, these lines are told in this order; others may stand between them. */
#define EXPECT_TRACE(s, us, ...) sim_expect((s), (us), (const char *const[]){ __VA_ARGS__ }, ARRAY_LEN(((const char *const[]){ __VA_ARGS__ })))
