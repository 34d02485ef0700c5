/* SPDX-License-Identifier: Apache-2.0 */
/* What a job may use of its agent: roles/node/access/host_needs.h. r->arg is the struct metronome. */
#pragma once

#include "roles/master/metronome/job.h"
#include "roles/node/access/access.h"

/* Sets the default user in the request's `job`. before: the stored definition; NULL: none. */
void job_set_user(struct http_req *r, yyjson_mut_doc *doc, yyjson_mut_val *job,
		  const struct job_definition *before);
/*
 * r's sender may decide what the tasks of d run. A change that leaves the tasks of `before` as they
 * are needs no permission. False: r has been answered.
 */
bool job_may_define(struct http_req *r, const struct job_definition *d,
		    const struct job_definition *before);
/* The job of a Compose service has that service's secrets, so it changes only with it. True: r is answered. */
bool job_refuses_change(struct http_req *r, const struct job_definition *d);

struct job;
struct metronome;
/* Whoever may read a Compose service sees its job too. Here r->arg may be anything. */
bool job_may_see(const struct metronome *me, struct http_req *r, const struct job *j);
/* Adds EMBED_VALUES for a client that may update the job. */
unsigned job_embed(struct http_req *r, const struct job *j, unsigned embed);
/* A refusal does not tell whether the job exists. True: r is answered. */
bool job_refuses_reader(struct http_req *r, const char *id);
