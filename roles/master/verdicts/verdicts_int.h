/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the watch share. Times are of the loop. */
#pragma once

#include "roles/master/marathon/model.h"
#include "roles/master/verdicts/probe.h"
#include "roles/master/verdicts/verdicts.h"

/* A running instance of a service with sites. A round asks those sites one after the other. */
struct watched_instance {
	struct watched_service *service;
	struct arena arena;
	const char *agent_id, *ip;
	struct probed_sites sites; /* of the instance's own version */
	struct site_facts *facts;  /* one for each site */
	struct site_probe *probe;  /* NULL between rounds */
	struct site_tour *tour;    /* of the site that is being asked; or NULL */
	size_t site_at;
	int64_t started_us, probe_us;
	int64_t round_us, rested_us; /* the last round's beginning and end; 0: none */
	int64_t failed_us;           /* when the guard first found it failing; 0: never */
	bool was_ready, is_seen;
};

/* ---- service.c ---- */

int64_t watched_now_us(const struct watched_service *s);
struct app *watched_app(const struct watched_service *s); /* NULL if it has no definition */
/* Follows the app's instances, starts the probes that are due, and learns from their answers. */
void watched_service_step(struct watched_service *s);
void watched_service_forget_instances(struct watched_service *s);
void watched_instance_ask(struct watched_instance *w); /* unless a round is under way */
/* As if the service had only this instance, and that were ready. */
struct verdict_facts watched_instance_facts(const struct watched_instance *w);

/* ---- tour.c ---- */

/* NULL if only the site's front page is to be asked. */
struct site_tour *tour_new(const struct watched_project *p, const struct probed_site *site);
void tour_free(struct site_tour *t); /* NULL ok */
/* Takes an answer, and returns what to ask next. NULL: *a has become the answer of the whole site. */
const struct probed_site *tour_next(struct watched_instance *w, struct site_answer *a,
				    const struct site_page *page);

/* ---- guard.c ---- */

void guard_step(struct watched_service *s);
/* Keeps a deployment from ending until the guarded sites have answered with all its changes. */
void guard_step_project(struct watched_project *p);
void guard_leave_project(struct watched_project *p);

/* ---- report.c ---- */

/* Adds the time for which the service has failed to its history. */
void report_history(struct watched_service *s);
