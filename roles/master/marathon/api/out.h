/* SPDX-License-Identifier: Apache-2.0 */
/* Apps, tasks, deployments, pods and the queue as JSON, for replies and events. */
#pragma once

#include "roles/master/marathon/model.h"

/* ---- out.c ---- */
enum embed {
	EMBED_TASKS = 1, EMBED_COUNTS = 2, EMBED_DEPLOYMENTS = 4, EMBED_FAILURE = 8, EMBED_STATS = 16, EMBED_READINESS = 32,
	EMBED_WAITING = 64,     /* surveys every agent */
	EMBED_OLD = 128,        /* the dialect of Marathon <= 1.4 */
	EMBED_STRICT = 256,     /* api_strict: only Marathon's members */
	EMBED_VALUES = 512,     /* what roles/mesos/hidden.h hides; see may_embed */
};
void out_old_members(struct jw *w, const struct spec *s, struct str json);     /* out_old.c */
void out_app(struct jw *w, const char *key, const struct app *app, unsigned embed);
void out_app_members(struct jw *w, const struct app *app, unsigned embed);
void out_spec(struct jw *w, const char *key, const struct spec *s, unsigned embed);      /* embed: only STRICT, OLD and VALUES */
/* `residency` of apps with persistent volumes. Marathon accepts any value but always uses this. */
#define RESIDENCY STR("{\"relaunchEscalationTimeoutSeconds\":3600,\"taskLostBehavior\":\"WAIT_FOREVER\"}")
void out_counts(struct jw *w, const struct app *app);         /* members tasksStaged, tasksRunning, tasksHealthy, tasksUnhealthy */

/* ---- out_task.c ---- */
void out_addresses(struct jw *w, const struct instance *i);          /* its ipAddresses and ports */
void out_volumes(struct jw *w, const struct instance *i);      /* localVolumes: its persistent ones */
/* writes them if it has a fault domain */
void out_domain(struct jw *w, const struct instance *i, const char *region_key, const char *zone_key);
void out_task(struct jw *w, const char *key, const struct instance *i, unsigned embed);
void out_readiness(struct jw *w, const struct app *app);      /* member readinessCheckResults */
/* counts in tasksRunning, also while being killed */
bool instance_counts_as_running(const struct instance *i);

/* ---- out_deployment.c ---- */
void out_deployments(struct jw *w, struct marathon *ma, unsigned embed);     /* all, as an array */
void out_plan(struct jw *w, const char *key, const struct deployment *d);

/* ---- out_pod.c ---- */
void out_pod(struct jw *w, const char *key, const struct spec *s, unsigned embed);
void out_pod_members(struct jw *w, const struct spec *s, unsigned embed);
void out_pod_status(struct jw *w, const char *key, const struct app *app, unsigned embed);
void out_pod_instance(struct jw *w, const struct instance *i);      /* as in the reply to a kill */

/* ---- queue.c ---- */
struct http_req;
void out_queue(struct jw *w, const struct http_req *r, bool last_offers, unsigned embed);
