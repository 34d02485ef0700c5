/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   queued --an offer fits--> starting --its task runs--> running --the client's word--> succeeded
 *      `---------------------------`--------------------------`--> failed, cancelled
 *
 * The leader has all records in memory, and stores changes behind its answers. If a change is lost
 * with the leader, the next one kills the task that it does not know, and the client begins again.
 * Each file calls only those below it:
 *
 *   builds.c    leadership
 *   api.c       HTTP
 *   layers.c    copies a blob from a build's sandbox to the registry
 *   queue.c     the framework: offers, status updates, timeouts
 *   task.c      the definition of a build's task
 *   tidy.c      removes old builds with their images
 *   records.c   builds, logs and settings in the key-value service
 *   settings.c  the table of settings
 */
#pragma once

#include "net/dom_json.h"
#include "net/tls/seal.h"
#include "roles/master/builds/builds.h"
#include "roles/master/kv/call.h"
#include "roles/master/sched_client/sched_client.h"

#define BUILD_QUEUED    "queued"
#define BUILD_STARTING  "starting"
#define BUILD_RUNNING   "running"
#define BUILD_SUCCEEDED "succeeded"
#define BUILD_FAILED    "failed"
#define BUILD_CANCELLED "cancelled"

/*
 * Owned by struct builds. The record has what the API shows, and
 *   key         chosen by the client, and known only to it
 *   repository  and `tag`: where the image goes
 *   cache       the id of the project's cache
 *   agent       where it runs or ran
 *   task        until that has ended, and `container` once it runs
 *   lost        its node has failed, not the build
 *   purged      its project was purged; a new one of that name inherits nothing
 */
struct cluster_build {
	struct list link;
	struct arena arena;
	struct dom *record;
	const char *project;
	char progress[256];
	struct buf log;      /* the end of the log, while the client attends */
	int64_t log_skipped; /* the bytes before it */
	int64_t heard_us;    /* from the client; 0: it has gone */
	int64_t killed_us;
	bool unconfirmed; /* this leader has had no status of its task */
	bool unsaved;
	bool forgotten; /* its removal is being stored */
};

struct builds {
	struct master *master; /* borrowed */
	uint8_t key[SEAL_KEY_BYTES];
	struct err trouble; /* why there is no key, or the records were not read */
	struct list all;    /* oldest first */
	struct sched_client client;
	bool wants_offers;
	struct loop_timer step, save, tidy;
	bool tidies_soon;
	struct call *saving, *saving_id, *removing;
};

/* ---- settings.c ---- */
struct build_settings_in_force {
	const char *image, *nodes; /* in the arena of `given` */
	int64_t memory_bytes, disk_bytes, cache_bytes, time_us, keep_us;
};
/* Checks the map of texts `given`, and adds the defaults to it. E_INVALID. */
int build_settings_complete(struct dom *given, struct build_settings_in_force *out, struct err *e);

/* ---- records.c ---- */
#define BUILD_SETTINGS_KEY  "dcos/builds/settings"
#define BUILD_FRAMEWORK_KEY "dcos/builds/framework"
/* The current build may be freed. */
#define builds_each(bs, b)                                                                         \
	list_each_safe(&(bs)->all, b##_link)                                                       \
		for (struct cluster_build *b = list_entry(b##_link, struct cluster_build, link);   \
		     b; b = NULL)

int builds_load(struct builds *bs, struct err *e);
void builds_unload(struct builds *bs);
/* The value of a key; p is NULL if there is none. */
struct str builds_read_key(const struct builds *bs, struct arena *a, const char *key);
struct dom *builds_given_settings(const struct builds *bs, struct arena *a);
struct build_settings_in_force builds_settings(const struct builds *bs, struct arena *a);

struct cluster_build *build_add(struct builds *bs, const char *project);
void build_free(struct cluster_build *b);
const char *build_text(const struct cluster_build *b, const char *member); /* or NULL */
int64_t build_number(const struct cluster_build *b);
bool build_is_of(const struct cluster_build *b, const char *project); /* and not purged */
bool build_is(const struct cluster_build *b, const char *state);
/* How long ago the time in this member was; 0 if there is none. */
int64_t build_age_us(const struct builds *bs, const struct cluster_build *b, const char *member);
/* Copies the text, or with NULL removes the member. The record is stored soon. */
void build_set(struct builds *bs, struct cluster_build *b, const char *member, const char *text);
/* Enters a state, and notes the time in `moment`. */
void build_enter(struct builds *bs, struct cluster_build *b, const char *state, const char *moment);
/* Takes the part of `bytes` that is new. After a gap, it takes them only if they are a whole tail. */
void build_append_log(struct builds *bs, struct cluster_build *b, int64_t offset, struct str bytes);
int build_read_log(const struct builds *bs, const struct cluster_build *b, struct buf *out,
		   int64_t *out_skipped, struct err *e);
/* Adds the two operations that remove the build from the store. */
void builds_publish_caches(const struct builds *bs); /* agents discard all others */
void build_add_removal(const struct cluster_build *b, struct call *c);

/* ---- tidy.c ---- */
void builds_tidy_soon(struct builds *bs);

/* ---- task.c ---- */
/* Returns 1 with the task in the arena, 0 if the offer does not fit, or an error. */
int build_make_task(const struct builds *bs, const struct cluster_build *b,
		    const mesos_v1_Offer *offer, struct arena *a, mesos_v1_TaskInfo *out,
		    struct err *e);

/* ---- queue.c ---- */
/* Subscribes if that has not been done, and looks at all builds. */
void builds_wake(struct builds *bs);
/* Does nothing to a build that has ended. `reason` may be NULL. */
void build_end(struct builds *bs, struct cluster_build *b, const char *state, const char *reason);

/* ---- layers.c ---- */
void build_copy_layer(struct http_req *r, struct cluster_build *b, const char *digest);
