/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/status.h"

#include "net/base/time.h"
#include "net/base/prometheus.h"
#include "roles/master/alerts/alerts.h"
#include "roles/master/claims/claims.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/api/rebalance.h"
#include "roles/master/marathon/deployment_log.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/problems.h"
#include "roles/master/marathon/spare_node.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/metronome/problems.h"
#include "roles/master/projects/projects.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/status/compose_words.h"
#include "roles/master/status/finders.h"
#include "roles/master/status/if_lost.h"
#include "roles/master/status/no_majority.h"
#include "roles/master/status/node_names.h"
#include "roles/master/status/reported.h"
#include "roles/master/status/safeguard_timers.h"
#include "roles/master/status/safeguards_api.h"
#include "roles/master/storage/proofs.h"
#include "roles/master/visitors/visitors.h"

#define LOOK_US        (2 * SEC)
#define FRESH_US       (200 * MSEC) /* a request gets a list that is no older */
/* A long list costs more, so it is built less often. */
#define PER_PROBLEM_US 600
#define LOOK_MAX_US    (8 * SEC)
#define TURN_US        (10 * MSEC)
#define SETTLING_US    (35 * SEC) /* longer than the patience with a disconnected node */
#define CALM_US        SEC        /* for the news of an agent to reach its apps */

struct cluster_status {
	struct master *master;        /* borrowed */
	struct problem_list problems; /* empty unless this master leads */
	struct alerts *alerts;        /* owned */
	struct reported_problems reported;
	struct spare_nodes spare_nodes;
	struct rebalancer rebalancer;
	struct safeguards_api safeguards;
	struct safeguard_timers timers;
	struct visitors visitors;
	struct no_majority no_majority;
	int64_t looked_us, cost_us; /* of the last look */
	int64_t stepped_us;         /* the last look of the timer */
	int64_t led_us;             /* since when it leads; 0 once the list has settled */
	int64_t doubted_us;         /* the last look that suspected an outage; 0: none */
	uint64_t looked_index;      /* of the replicated state then */
	struct loop_timer timer;    /* runs while this master leads */
	struct loop_timer watch;    /* runs on every master */
};

static bool suspects_outage(const struct problem_list *l)
{
	map_each(&l->by_key, entry) {
		const struct problem *p = entry->value;
		if (p->listed_us == 0 && (p->rule == &problem_rules[PROBLEM_NODE_DISCONNECTED] ||
					  p->rule == &problem_rules[PROBLEM_NODE_LOST] ||
					  p->rule == &problem_rules[PROBLEM_APP_DOWN]))
			return true;
	}
	return false;
}

/* A new leader cannot tell an election from a power cut until its agents have reported. */
static void note_settling(struct cluster_status *s)
{
	if (suspects_outage(&s->problems))
		s->doubted_us = s->looked_us;
	if (s->looked_us - s->doubted_us >= CALM_US || s->looked_us - s->led_us >= SETTLING_US)
		s->led_us = 0;
}

static void look(struct cluster_status *s)
{
	struct loop *loop = s->master->node.loop;
	const int64_t began_us = time_now_us();
	struct problem_list previous = s->problems;
	problems_init(&s->problems, loop_unix_us(loop));
	s->problems.previous = &previous;
	s->problems.leader = s->master->node.ip;
	finders_run(s->master, &s->problems);
	reported_find_problems(&s->reported, loop_now_us(loop), &s->problems);
	marathon_advise_on_reports(s->master, &s->problems);
	spare_nodes_find_problems(&s->spare_nodes, &s->problems);
	alerts_find_problems(s->alerts, &s->problems);
	safeguard_timers_find_problems(s->master, &s->problems);
	visitors_find_problems(&s->visitors, &s->problems);
	problems_settle(&s->problems, &previous);
	problems_fini(&previous);
	s->looked_us = loop_now_us(loop);
	s->cost_us = time_now_us() - began_us;
	s->looked_index = store_applied(s->master->store);
	if (s->led_us != 0)
		note_settling(s);
}

/* A script sees the effect of its last command, unless looks would take a fifth of the leader's time. */
static bool is_stale(const struct cluster_status *s)
{
	const int64_t age_us = loop_now_us(s->master->node.loop) - s->looked_us;
	return age_us > FRESH_US ||
	       (s->looked_index != store_applied(s->master->store) && age_us > 5 * s->cost_us);
}

/* A long look waits for a turn of the loop that has done little else. */
static bool puts_look_off(const struct cluster_status *s)
{
	const int64_t now_us = loop_now_us(s->master->node.loop);
	return s->cost_us > TURN_US && time_now_us() - now_us > TURN_US &&
	       now_us - s->stepped_us < LOOK_MAX_US + LOOK_US;
}

static void status_on_time(struct loop_timer *t)
{
	struct cluster_status *s = container_of(t, struct cluster_status, timer);
	if (puts_look_off(s)) {
		loop_timer_start(t->loop, t, TURN_US, status_on_time);
		return;
	}
	s->stepped_us = loop_now_us(t->loop);
	spare_nodes_step(&s->spare_nodes, s->master);
	safeguard_timers_step(&s->timers, s->master);
	look(s);
	alerts_step(s->alerts, &s->problems);
	rebalancer_step(&s->rebalancer, s->master, &s->problems);
	int64_t pause_us = MIN(LOOK_US + (int64_t)s->problems.count * PER_PROBLEM_US, LOOK_MAX_US);
	loop_timer_start_lazy(s->master->node.loop, t, pause_us, status_on_time);
}

static void status_on_watch(struct loop_timer *t)
{
	struct cluster_status *s = container_of(t, struct cluster_status, watch);
	visitors_step(&s->visitors, &s->problems);
	no_majority_step(&s->no_majority);
	loop_timer_start_lazy(s->master->node.loop, t, LOOK_US, status_on_watch);
}

/* ---- metrics ---- */

/* These name no object, so they can be among the master's own metrics. */
static void each_total(void *arg, metric_fn *fn, void *fn_arg)
{
	const struct cluster_status *s = arg;
	size_t totals[SEVERITY_COUNT] = { 0 };
	for (size_t i = 0; i < s->problems.count; i++)
		if (s->problems.listed[i]->listed_us != 0) /* metrics raise alerts */
			totals[s->problems.listed[i]->rule->severity]++;
	for (enum severity k = 0; k < SEVERITY_COUNT; k++) {
		AUTO_FREE char *name = xasprintf("problems/%s", severity_name(k));
		AUTO_FREE char *labels = xasprintf("severity=\"%s\"", severity_name(k));
		fn(fn_arg, &(struct metric_value){ METRIC_GAUGE, name, "problems of the cluster",
						   (double)totals[k], "problems", labels });
	}
}

static void each_problem(void *arg, metric_fn *fn, void *fn_arg)
{
	const struct cluster_status *s = arg;
	for (size_t i = 0; i < s->problems.count; i++) {
		const struct problem *p = s->problems.listed[i];
		if (p->listed_us == 0)
			continue;
		AUTO_BUF struct buf labels = BUF_INIT;
		metric_label(&labels, "code", str_of(p->rule->code));
		metric_label(&labels, "object", str_of(p->object));
		metric_label(&labels, "severity", str_of(severity_name(p->rule->severity)));
		fn(fn_arg,
		   &(struct metric_value){ METRIC_GAUGE, "problem", "1 while the problem lasts", 1,
					   NULL, buf_cstr(&labels) });
	}
}

/* ---- HTTP ---- */

static bool may_see(struct master *m, struct http_req *r, const struct problem *p)
{
	const struct access_door *door = iam_door(m->iam, IAM_ADMINROUTER);
	if (p->rule->kind == ABOUT_APP)
		return marathon_shows(m->marathon, r, p->object);
	if (p->rule->kind == ABOUT_JOB)
		return metronome_shows(m->metronome, r, p->object);
	return access_sees(door, r, "dcos:adminrouter:ops:mesos", MAY_FULL) ||
	       access_sees(door, r, "dcos:adminrouter:ops:system-health", MAY_FULL);
}

static void get_problems(struct http_req *r)
{
	struct cluster_status *s = r->arg;
	if (!at_leader(s->master, r, get_problems))
		return;
	if (is_stale(s))
		look(s);

	const bool for_compose = str_eq_c(http_query(r, "words"), "compose");
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "problems");
	for (size_t i = 0; i < s->problems.count; i++) {
		const struct problem *p = s->problems.listed[i];
		if (!may_see(s->master, r, p))
			continue;
		if (for_compose)
			compose_words_write(s->master, &w, &s->problems, p);
		else
			problems_write_one(&w, &s->problems, p, WORDS_OF_DCOS);
	}
	jw_end(&w);
	if (s->led_us != 0)
		jw_bool(&w, "settling", true);
	jw_arr(&w, "work");
	claims_write(s->master, r, &w);
	projects_write_queued(s->master, r, &w);
	jw_end(&w);
	if (access_sees(iam_door(s->master->iam, IAM_ADMINROUTER), r, "dcos:superuser", MAY_FULL))
		proofs_write(s->master, &w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void get_if_lost(struct http_req *r)
{
	struct cluster_status *s = r->arg;
	if (at_leader(s->master, r, get_if_lost))
		if_lost_reply(s->master, &s->problems, r);
}

static void get_node(struct http_req *r)
{
	const struct cluster_status *s = r->arg;
	if (at_leader(s->master, r, get_node))
		node_names_reply(s->master, r);
}

static void get_metrics(struct http_req *r)
{
	struct cluster_status *s = r->arg;
	if (!at_leader(s->master, r, get_metrics))
		return;
	AUTO_BUF struct buf out = BUF_INIT;
	struct metrics all = { 0 };
	metrics_add(&all, (struct metric_set){ .more = each_problem, .arg = s });
	metrics_add(&all, (struct metric_set){ .more = marathon_each_series, .arg = s->master });
	metrics_add(&all, (struct metric_set){ .more = metronome_each_series, .arg = s->master });
	metrics_prometheus(&all, &out);
	http_reply(r, 200, PROMETHEUS_TYPE, buf_view(&out));
}

static void get_deployments(struct http_req *r)
{
	struct cluster_status *s = r->arg;
	if (at_leader(s->master, r, get_deployments))
		deployment_log_reply(s->master->marathon, r);
}

/* clang-format off */
const struct route status_routes[] = {
	/* method  path                 handler       permission                             body  help */
	{ GET,     "/dcos/v1/problems", get_problems, "login",                               0,    "What is wrong now, as far as the user may see it. ?words=compose" },
	{ GET,     "/dcos/v1/if-lost",  get_if_lost,  "dcos:adminrouter:ops:mesos",          0,    "What the loss of each node would stop or lose" },
	{ GET,     "/dcos/v1/node",     get_node,     "dcos:adminrouter:ops:mesos",          0,    "The address of the node with this ?name= or public address" },
	{ GET,     "/dcos/v1/metrics",  get_metrics,  "dcos:adminrouter:ops:system-metrics", 0,    "Prometheus series for each problem, app and job" },
	{ GET,     "/dcos/v1/deployments", get_deployments, "login",                         0,    "The last deployments that have ended, newest first" },
	ROUTE_END,
};
/* clang-format on */

void status_routes_add(struct http_routes *rs, struct http_routes *for_nodes,
		       struct cluster_status *s)
{
	http_routes_add(for_nodes, reported_routes, &s->reported);
	http_routes_add(rs, status_routes, s);
	http_routes_add(rs, alert_routes, s->alerts);
	http_routes_add(rs, safeguard_routes, &s->safeguards);
	http_routes_add(rs, address_hook_routes, &s->visitors);
}

/* ---- life cycle ---- */

struct cluster_status *status_new(struct master *m)
{
	struct cluster_status *s = xcalloc(1, sizeof(*s));
	s->master = m;
	s->alerts = alerts_new(m);
	s->safeguards = (struct safeguards_api){ m, s->alerts };
	s->visitors.master = m;
	no_majority_init(&s->no_majority, m);
	if (!m->config.only)
		loop_timer_start_lazy(m->node.loop, &s->watch, LOOK_US, status_on_watch);
	problems_init(&s->problems, 0);
	metrics_add(&m->node.metrics, (struct metric_set){ .more = each_total, .arg = s });
	return s;
}

void status_lead(struct cluster_status *s, bool leads)
{
	problems_fini(&s->problems);
	problems_init(&s->problems, 0);
	loop_timer_stop(&s->timer);
	spare_nodes_fini(&s->spare_nodes);
	rebalancer_fini(&s->rebalancer);
	s->timers = (struct safeguard_timers){ 0 };
	alerts_stop(s->alerts);
	visitors_stop(&s->visitors);
	s->led_us = loop_now_us(s->master->node.loop);
	s->looked_us = 0;
	if (leads)
		loop_timer_start(s->master->node.loop, &s->timer, 0, status_on_time);
}

void status_free(struct cluster_status *s)
{
	if (!s)
		return;
	status_lead(s, false);
	reported_fini(&s->reported);
	loop_timer_stop(&s->watch);
	visitors_fini(&s->visitors);
	no_majority_fini(&s->no_majority);
	alerts_free(s->alerts);
	free(s);
}
