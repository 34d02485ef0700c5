/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each file calls only those below it:
 *
 *   api.c        the routes
 *   configure.c  changes settings, and gets the deploy tokens that they need
 *   production_api.c  shows the production file, and deploys the running commit with it
 *   remote.c     carries git's requests to a job, and its answers back
 *   git.c        leadership, and when to look at which project
 *   jobs.c       the jobs' processes and messages
 *   records.c    the records (model/agenda.h), in memory and in the key-value service
 *   preview_tokens.c  the deploy token of each preview
 */
#pragma once

#include "net/dom_json.h"
#include "net/tls/seal.h"
#include "roles/master/git/git.h"
#include "roles/master/git/model/agenda.h"

struct git {
	struct master *master; /* borrowed */
	uint8_t key[SEAL_KEY_BYTES];
	struct err trouble;  /* why no request can be served */
	struct map projects; /* id -> struct git_project; owned. Empty unless this master leads */
	struct list workers, writes; /* owned */
	struct loop_timer tick;
};

struct git_project {
	struct git *git;
	char *id;
	struct arena arena;
	struct dom *record; /* each save moves it */
	size_t pushes;      /* jobs that serve git's requests */
	bool is_checking;
	int64_t due_us; /* of the next look; INT64_MAX: none */
	bool is_asked;  /* somebody waits for that look */
	int64_t asks;   /* how often, so that a busy job notices */
	int64_t checked_unix_us;
	struct err trouble;       /* of the last look */
	bool is_applying;         /* one of the `pushes` is the job `apply` */
	struct err apply_trouble; /* of the last such job */
};

/* ---- preview_tokens.c ---- */

/* Answers r with a token that has the rights of the previews' login, `parent`, on one preview. */
void git_preview_token_reply(const struct git_project *p, struct http_req *r, const char *parent,
			     const char *preview);
/* Revokes those of previews that have ended, or else all of the project. */
void git_preview_tokens_drop(const struct git_project *p, bool only_ended);

/* ---- records.c ---- */

int git_records_load(struct git *g, struct err *e);
/* Fails the writes in progress. No job may be left. */
void git_records_convert(struct git *g); /* after the load */
void git_records_unload(struct git *g);
/* Makes a missing project, in memory only. E_TOOBIG. */
int git_record_open(struct git *g, const char *id, struct git_project **out, struct err *e);
void git_record_delete(struct git_project *p); /* frees p, which has no job */
/* Without settings and rows, as after a purge or a push that deployed nothing. */
bool git_record_is_empty(const struct git_project *p);

struct git_write;
/* `done` may be NULL. It runs in a later turn, and the write is freed then. */
struct git_write *git_record_save(struct git_project *p,
				  void (*done)(void *arg, const struct err *e), void *arg);
void git_record_abandon(struct git_write *w); /* NULL ok; `done` is not called */
/* Whether the record's login, "follow" or "previews", still has work to do. */
bool git_record_needs_login(const struct dom *record, const char *use);
/* The user of that login, in the arena; NULL if it is missing or revoked. */
const char *git_record_login_user(const struct git_project *p, struct arena *a, const char *use);
void git_record_revoke_login(struct git_project *p, const char *use);

/* ---- jobs.c ---- */

struct git_order {
	struct git_project *project;
	const char *verb;
	const char *token;  /* the pusher's, or NULL; copied */
	bool only_previews; /* that token does not cover production */
	int io_fd;          /* its standard input and output, or -1; the caller keeps it */
	/* Called once. `again`: the job has left work. */
	void (*ended)(void *arg, const struct err *outcome, bool again);
	void *arg;
};
int git_jobs_start(const struct git_order *order, struct err *e);
/* Connected sockets; the first suits a stream, the second a job. */
int git_jobs_open_pair(int *out_own_fd, int *out_its_fd, struct err *e);
/* Ends the jobs of a project, or with NULL all. Each process then ends by itself. */
void git_jobs_dismiss(struct git *g, const struct git_project *p);
/* Ends only the job that changes something in that group. */
void git_jobs_interrupt(const struct git_project *p, const char *group);
/* Brings the rows up to date with their releases, except a row that a job is deploying. */
void git_jobs_follow_releases(const struct git_project *p);
size_t git_jobs_count(const struct git *g, bool of_pushes);
int git_jobs_admit_push(const struct git_project *p, struct err *e); /* E_BUSY: beyond a limit */
/* The end of the output of a row's last task, which may still run. */
const char *git_jobs_log(const struct git_project *p, struct arena *a, const char *row);

/* ---- git.c ---- */

void git_look_soon(struct git_project *p);

/* ---- production_api.c ---- */

/* The member `production` of dist/docs/git-api.md. */
struct dom *git_production_describe(const struct git_project *p, struct arena *a);
/* Starts the job with the login of r's client, who may update the project. */
int git_production_apply(struct git_project *p, struct http_req *r, struct err *e);

/* ---- remote.c and configure.c answer r, whose client may update the project ---- */

void git_remote_serve(struct git_project *p, struct http_req *r, bool only_previews);
/* Merges r's body into the settings. Once they are stored, `answer` gets r. */
void git_configure(struct git *g, const char *id, struct http_req *r,
		   void (*answer)(struct http_req *r));
