/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node master-git VERB`: blocking code in a process of its own, started by the leader
 * (../jobs.c). It keeps root only to confine its children: git runs as a user of its own, and so
 * does `dcos compose`, whose root directory holds nothing but the commit's files.
 *
 * Each file calls only those below it:
 *
 *   main.c      the verbs
 *   push.c      answers `git push`
 *   check.c     compares a followed repository with what runs, and ends old previews
 *   deploy.c    deploys a commit, or removes a preview
 *   generate.c  random values for variables
 *   source.c    chooses among Compose files, Dockerfile and recipe, and supplies the production file
 *   inherit.c   what a push takes over from earlier releases
 *   checkout.c  the client's root directory
 *   cache.c     this master's copies of repositories, and the project's turn
 *   run.c       git, the client, and HTTP
 *   leader.c    talks to the leader and the pusher
 */
#pragma once

#include "net/dom_json.h"
#include "roles/compose/compose.h"
#include "roles/master/git/model/agenda.h"
#include "roles/master/git/model/wire.h"

#define GIT_USER_ID   COMPOSE_CHECKOUT_UID
#define GIT_TREE      "/src"                /* in the client's root directory */
#define GIT_STAND_INS "/tmp/stand-ins.json" /* likewise */
#define GIT_ADVICE    "/tmp/advice.json"    /* likewise; the client writes it */
#define GIT_LAST_REF  "refs/dcos/last" /* deployed or not, so that the next transfer is small */

struct git_job {
	struct arena arena;
	int leader_fd;
	const char *id, *cluster_url;
	const char *pusher_token; /* NULL: no push, or an open cluster */
	const char *reader_token; /* reads production for a pusher of previews; else NULL */
	const char *caches;       /* the directory of all projects */
	const char *home, *git_dir, *work, *jail; /* this project's; `work` lasts for one turn */
	struct dom *record;
	int64_t read_unix_us;      /* when the record was read: later wishes are not in it */
	const char *stored_state;  /* the JSON that the leader has */
	const char *preview_token; /* for the preview of the present task */
	const struct dom *index;   /* of the present checkout, once it was asked for */
	int turn_fd;
	int64_t claim_at; /* this project's byte in the file of claims (cache.c) */
	/* Asked every second while a preview is deployed. */
	bool (*production_waits)(struct git_job *j);
	int64_t asks, looked_us; /* the leader's count of wanted looks, as of the job's last look */
	bool has_pusher;         /* standard output takes git's bands */
	bool has_pushes;         /* some were in progress when the record was read */
	bool has_more;           /* another check should follow at once */
	bool has_grown;          /* the copy has received objects */
};

/* ---- leader.c ---- */

int git_leader_read_record(struct git_job *j, struct err *e);
/* *out has `asks`, and `wish`: the time of the last wish for production. */
int git_leader_peek(struct git_job *j, yyjson_val **out, struct err *e);
/* Returns once the record's state is durable. */
int git_leader_save(struct git_job *j, struct err *e);
/* Likewise for the setting `recipe`; NULL removes it. */
int git_leader_save_recipe(struct git_job *j, const char *recipe, struct err *e);
void git_leader_begin_log(struct git_job *j, const char *row);
/* A line for the pusher, and for that log. */
void git_leader_say(struct git_job *j, const char *fmt, ...) PRINTF(2, 3);
void git_leader_end(struct git_job *j, const struct err *outcome);
/* Waits a moment, or until one of `fds` (-1: none) is readable. E_CLOSED: the job is unwanted. */
int git_leader_wait(struct git_job *j, const int fds[2], struct err *e);
void git_leader_send_band(enum git_band band, struct str data);

/* ---- run.c ---- */

#define GIT_WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

struct git_io {
	int in_fd;          /* 0: none */
	struct buf *out;    /* NULL: it is dropped. E_TOOBIG beyond out->max */
	int64_t file_bytes; /* of each file that is written; 0: LIMIT_GIT_PACK_BYTES */
};
/* Runs git on the project's copy. The error has git's last words. io may be NULL. */
int git_run(struct git_job *j, const char *const *words, const struct git_io *io, struct err *e);
#define GIT_E_SAID  E_CONFLICT /* the client has failed, and has said why */
#define GIT_E_YIELD E_BUSY     /* the client was interrupted, because production waits */
/* Runs `dcos` in j->jail and says its output. `variables` is a map, and may be NULL. */
int git_run_client(struct git_job *j, const struct dom *words, const struct dom *variables,
		   const char *token, bool yields, struct err *e);

struct git_request {
	const char *url, *token;
	const struct dom *body; /* to POST; NULL: GET */
	bool is_own;            /* to the cluster; errors quote no other server */
};
/* out may be NULL, unless r->is_own. */
int git_run_request(struct git_job *j, const struct git_request *r, yyjson_val **out,
		    struct err *e);

/* ---- cache.c ---- */

int git_cache_locate(struct git_job *j, struct err *e);
enum git_turn {
	GIT_TURN_USUAL,
	GIT_TURN_FIRST,   /* for production: other jobs give way */
	GIT_TURN_TO_READ, /* not taken if the job that has it is past its changes of the copy */
};
/* Waits for the project's turn, and reads its record again. */
int git_cache_take_turn(struct git_job *j, enum git_turn kind, struct err *e);
/* Whether another job waits with GIT_TURN_FIRST. */
bool git_cache_is_claimed(struct git_job *j);
/* Makes j->git_dir if it is missing. Needs the turn. */
int git_cache_create(struct git_job *j, struct err *e);
int git_cache_make_dir(const char *path, bool is_for_user, struct err *e);
/* E_NOSPACE unless that much can be written without endangering the master's own state. */
int git_cache_has_room(const struct git_job *j, int64_t bytes, struct err *e);
/* Ends the turn, if the job has it, and brings the copies within their bounds. */
void git_cache_end_turn(struct git_job *j);

/* ---- checkout.c ---- */

/* A root directory with the client and an empty tree. */
int git_checkout_jail(struct git_job *j, struct err *e);
/* Fills the tree, and adds to `obstacles` a sentence about each kind of file that it lacks. */
int git_checkout(struct git_job *j, const char *commit, struct dom *obstacles, struct err *e);
/*
 * The master's path of the file that the client will find at `path`, or NULL. No link leads out of
 * the root directory, provided that the client does not run yet.
 */
const char *git_checkout_resolve(struct git_job *j, const char *path);
/* Reads the root directory as the client will, with the same proviso. It lists nothing. */
struct compose_disk git_checkout_disk(struct git_job *j);
/* Writes a new file, which must be outside of the tree. */
int git_checkout_write(struct git_job *j, const char *path, const char *text, struct err *e);
/* The tree's paths that match these globs, outside of hidden directories; only the first few. */
struct dom *git_checkout_find(struct git_job *j, const char *const *patterns);
const struct dom *git_checkout_index(struct git_job *j); /* as from recipe_index */
/* Maps the tree's files of code to the variables that they read; only the first few hundred. */
struct dom *git_checkout_read_names(struct git_job *j);

/* ---- inherit.c ---- */

struct git_estate {
	yyjson_val *project; /* as git_deploy_read_project gives it */
	const char *token;
	bool forces, keeps_domains;
	bool is_preview; /* takes only Compose files and profiles */
	/* Set by git_inherit, if the last release has the files of a push: */
	const char *pushed_at;
	bool had_dockerfile;
	const struct dom *files; /* its Compose files */
};
/* Adds to the words of `up`, and to the request's member `inherited`. The commit is checked out. */
int git_inherit(struct git_job *j, struct git_estate *from, struct dom *words,
		struct dom *inherited, struct err *e);

/* ---- source.c ---- */

/* How the client is run. */
struct git_call {
	struct dom *words, *variables;
	struct dom *inherited; /* compose/release/pushed.c */
	struct dom *stand_ins; /* cli/compose/stand_ins.h */
};
/* Completes the call, after git_inherit. */
int git_source_choose(struct git_job *j, const struct git_estate *from, const struct git_call *call,
		      struct err *e);

/* ---- generate.c ---- */

/*
 * The lines of an env file for the setting `generate`. Without `preview`, they have a new value for each
 * variable that `production` has not stored. A preview's values are the same each time, and tell
 * nothing of production's.
 */
const char *git_generate_lines(struct git_job *j, yyjson_val *production, const char *preview);

/* ---- deploy.c ---- */

/* Its releases and variables, as in dist/docs/compose-api.md. Needs the right to update it. */
int git_deploy_read_project(struct git_job *j, const char *project, const char *token,
			    yyjson_val **out, struct err *e);
/* Its newest release that has an effect, or may still get one. */
yyjson_val *git_deploy_release_in_effect(yyjson_val *project);
/* The commit that such a project runs. "" if a service has another commit's image, or changes that no commit has. */
const char *git_deploy_running_commit(yyjson_val *project);
/*
 * Carries the task out, and stores its beginning and its outcome. The commit is in the copy. After
 * GIT_E_YIELD the row stays as it began.
 */
int git_deploy(struct git_job *j, const struct git_task *t, struct err *e);
/* Only says the plan, and makes no release. It always fails, so that git moves no branch. */
int git_deploy_plan(struct git_job *j, const struct git_task *t, struct err *e);

/* ---- the verbs ---- */

int git_push_advertise(struct git_job *j, struct err *e);
int git_push_receive(struct git_job *j, struct err *e);
/* Both deploy the running commit again, with the present settings. */
int git_push_apply(struct git_job *j, struct err *e);
int git_push_apply_with_losses(struct git_job *j, struct err *e);
int git_push_apply_by_force(struct git_job *j, struct err *e);
int git_check(struct git_job *j, struct err *e);
