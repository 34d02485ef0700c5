/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The built-in Marathon: apps, deployments and instances. It is an ordinary framework (mesos.h)
 * that keeps its state in the replicated store.
 *
 * definition/ parses apps and pods, scheduler/ decides what to launch where and what to kill, and
 * api/ serves HTTP. The first two are pure. Marathon is one framework in several roles. Files and
 * sealed values (secrets/sealed.h) are part of a definition, so versions and rollbacks cover them.
 *
 * Drains and volume moves kill nothing themselves. They mark an instance as leaving, which makes it
 * an old instance as in an update, or as evicted, which stops it at once. Mesos' plain DRAIN_AGENT
 * waits a limited time for replacements, and our own calls wait without limit. Moves, and updates
 * that lower an app's capacity, have the image pulled beforehand (pull_ahead.h).
 *
 * An update is judged against what ran before (roles/mesos/update_labels.h), so a check that was
 * failing already does not block it.
 */
#pragma once

#include "net/http/http.h"
#include "net/json.h"
#include "roles/master/master.h"

struct marathon;
/* Validates Marathon's flags when the master starts. Fails with E_USAGE. */
int marathon_check_flags(struct master_config *c, struct err *e);
extern const struct kv_table *const marathon_tables[];     /* of the replicated state */
/* Registers its tables and commands; call before store_start and after mesos_new. */
struct marathon *marathon_new(struct master *m);
void marathon_free(struct marathon *ma);
/*
 * On gaining leadership: loads apps and instances, subscribes with the stored framework id and
 * reconciles. On losing it: stops.
 */
void marathon_lead(struct marathon *ma, bool leads);
/*
 * Adds /v2/…, /ping, /metrics and /help, served on port 8080 and under /marathon and
 * /service/marathon. A non-leading master proxies requests to the leader unless they concern
 * itself.
 */
void marathon_routes_add(struct http_routes *rs, struct marathon *ma);
extern const struct route marathon_rebalance_routes[];     /* added by marathon_routes_add */

/* ---- for the live page: change notifications and JSON ---- */
struct marathon_listener {
	void (*app)(void *arg, const char *id);          /* the app changed or was removed */
	void (*deployments)(void *arg);
};
/* Sets the only listener (borrowed); NULL removes it. It is called only while this master leads. */
void marathon_listen(struct marathon *ma, const struct marathon_listener *l, void *arg);
void marathon_each_app(struct marathon *ma, void (*fn)(void *arg, const char *id), void *arg);
/* Calls fn for each app that waits for offers. */
void marathon_each_waiting(struct marathon *ma, void (*fn)(void *arg, const char *id), void *arg);
/*
 * Writes id, instances, task counts, cpus, mem, version, and deployment and waitingFor if set.
 * Leaves the object open for the caller. For an unknown app it writes nothing, and returns false.
 */
bool marathon_live_app(struct marathon *ma, const char *id, struct jw *w);
/* Writes the same JSON as /v2/deployments. */
void marathon_live_deployments(struct marathon *ma, struct jw *w);
/* Whether `id` is an app, or a task of one, that r's client may not see. */
bool marathon_hides(struct marathon *ma, struct http_req *r, const char *id);
/* Whether r's client may see an app ("/shop/web") or a task, even one that no longer exists. */
bool marathon_shows(struct marathon *ma, const struct http_req *r, const char *id);
/* Writes v, a list of deployments or the queue, without the apps that r's client may not see. */
void marathon_write_shown(const struct marathon *ma, const struct http_req *r, struct jw *w,
			  const char *key, yyjson_val *v);
/*
 * Explains an app's state as one object: summary, waitingFor, rules with the agents they reject,
 * smallestChange and timeline. Returns false if the app does not exist.
 */
bool marathon_explain(struct marathon *ma, const char *id, struct http_req *r, struct jw *w);
/* The same for a group: a summary, and `apps` with what each waits for. */
bool marathon_explain_group(struct marathon *ma, const char *id, struct arena *a, struct jw *w);
/*
 * Explains what a task without an app (a job's) waits for. Writes the members waitingFor,
 * waitingForReason, rules, smallestChange and offers.
 */
struct spec;
void marathon_explain_task(struct marathon *ma, struct spec *s, const char *framework_id, struct arena *a, struct jw *w);
