/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's watch over the services of Compose projects. It gathers the facts for rules.h, and
 * knows nothing of records and releases; projects/judging.h tells it what to watch.
 *
 *   verdicts.c   the projects, and the timer
 *   report.c     problems, the history and the API
 *   guard.c      admits or rejects the new instances of a strict release
 *   service.c    one service: when its instances are probed, and its facts
 *   conduct.c    whether the version that a service runs is at fault
 *   tour.c       the links of a front page, in a trial
 *
 * The facts are Marathon's instances, the edges' reports of their visitors, and a probe that the
 * leader sends to each instance. The guard of a strict release works through marathon/admission.h,
 * so it is no part of any definition.
 */
#pragma once

#include "net/dom.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"
#include "roles/master/verdicts/rules.h"

#define VERDICTS_SITES_MAX 64 /* of a service */

struct verdicts {
	struct master *master; /* borrowed */
	struct tls_ctx *tls;   /* accepts any certificate */
	struct map projects;   /* id -> struct watched_project; owned */
	struct map services;   /* app id -> struct watched_service; borrowed */
	size_t probes;         /* on their way */
	struct loop_timer timer;
	int64_t swept_us; /* when all projects were last looked at */
	/* Called when the `usual` of some of the project's services have changed. */
	void (*on_learned)(struct master *m, const char *project);
	/* Called when the `conduct` of one has become known, or has changed. */
	void (*on_conduct)(struct master *m, const char *project);
};

struct watched_project {
	struct verdicts *all;
	char *id;
	struct map services; /* name -> struct watched_service; owned */
	bool is_regular;     /* its sites are probed every minute */
	bool is_quiet;       /* a clone, or closed for maintenance: the probe raises no problem */
	bool is_deploying;
	bool has_learned, has_changed_conduct;
	char *held; /* the id of the deployment whose end the guard has held up, or NULL */

	enum { LINKS_IGNORED, LINKS_LEARNED, LINKS_COMPARED } links; /* by the next probe */
	struct dom *working_links; /* a site's URL -> list of URLs; or NULL */
	struct arena arena;        /* of those */
};

enum service_conduct { CONDUCT_UNKNOWN, CONDUCT_SOUND, CONDUCT_FAULTY };

struct watched_service {
	struct watched_project *project;
	char *app;
	int usual[VERDICTS_SITES_MAX]; /* as in site_facts */
	bool is_guarded;  /* by a strict release; it lasts until the deployment's end */
	bool is_front;    /* its sites must survive a strict release of other services */
	bool is_released; /* a pending release replaces its instances */
	bool is_stopped;  /* a release has removed its app to replace data, and owes it a new one */
	bool is_listed;   /* for the caller of verdicts_sweep */

	struct map instances; /* task id -> struct watched_instance; owned */
	char *config;         /* the configuration that has been ready since ready_us; or NULL */
	int64_t ready_us;
	bool has_passed;              /* the probe, with that configuration */
	int64_t excused_us;           /* its last crash without a dependency, in Unix time */
	enum service_conduct conduct; /* at the last step; unknown during a release */
	int64_t failing_us; /* since when its failure is not in the history; 0: it does not fail */
};

struct verdicts *verdicts_new(struct master *m);
void verdicts_stop(struct verdicts *v); /* forgets all projects */
void verdicts_free(struct verdicts *v);

/* Both add what they do not find. */
struct watched_project *verdicts_project(struct verdicts *v, const char *id);
struct watched_service *verdicts_service(struct watched_project *p, const char *name,
					 const char *app);
/* Forgets the services that are not listed, and a project without any. Applies the others' settings. */
void verdicts_sweep(struct watched_project *p);

/* ---- service.c ---- */

/* Probes the serving instances now, except those that were asked within `age_us`. */
void watched_service_ask(struct watched_service *s, int64_t age_us);
/* From now on, a present answer from 400 to 499 counts as the usual one. */
void watched_service_accept(struct watched_service *s);
bool watched_service_is_asking(const struct watched_service *s);
/* Without visits. The sites are in the arena, and valid for this turn. */
struct verdict_facts watched_service_facts(struct watched_service *s, struct arena *a);

/* ---- conduct.c ---- */

/*
 * Faulty: the version keeps crashing, has died for good, or has given the probe only bad answers.
 * Nothing is held against it while a service on which it depends is down.
 */
enum service_conduct conduct_of(struct watched_service *s);

/* ---- guard.c ---- */

/* For how long a site may answer with errors while it or a service behind it may be starting. */
#define GUARD_START_US (2 * MINUTE)
/* Whether a release replaces a service that has no site or health check to show that it is up. */
bool guard_has_blind_start(const struct watched_project *p);
/* Why a new instance has not been admitted yet, or NULL. */
const char *guard_say_wait(const struct watched_service *s, struct arena *a);

/* ---- report.c ---- */

/* Adds the problems of all sites, also of those that belong to no project. */
void verdicts_find_problems(struct verdicts *v, struct problem_list *l);
/* Adds the member "judged" to the service's row of the page. */
void report_for_page(struct watched_service *s, struct jw *w);
/* Answers with the verdicts of a project that r's user may read. */
void verdicts_reply(struct verdicts *v, struct http_req *r, const char *project);
