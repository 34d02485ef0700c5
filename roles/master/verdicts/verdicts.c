/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "net/tls/tls.h"
#include "roles/master/marathon/admission.h"
#include "roles/master/marathon/model.h"
#include "roles/master/verdicts/verdicts_int.h"

#define SWEEP_US     (2 * SEC)
#define DEPLOYING_US (100 * MSEC)

static void service_free(struct watched_service *s)
{
	(void)map_remove_c(&s->project->all->services, s->app);
	watched_service_forget_instances(s);
	free(s->app);
	free(s->config);
	free(s);
}

static void project_free(struct watched_project *p)
{
	(void)map_remove_c(&p->all->projects, p->id);
	map_each(&p->services, entry)
		service_free(entry->value);
	map_fini(&p->services);
	arena_fini(&p->arena);
	free(p->id);
	free(p->held);
	free(p);
}

static void note_conduct(struct watched_service *s)
{
	const enum service_conduct conduct = s->is_released ? CONDUCT_UNKNOWN : conduct_of(s);
	s->project->has_changed_conduct |= conduct != s->conduct && conduct != CONDUCT_UNKNOWN;
	s->conduct = conduct;
}

static void project_step(struct watched_project *p)
{
	map_each(&p->services, entry) {
		watched_service_step(entry->value);
		guard_step(entry->value);
		note_conduct(entry->value);
		report_history(entry->value);
		if (watched_app(entry->value))
			live_app_changed(watched_app(entry->value)); /* its verdict may have */
	}
	guard_step_project(p);
}

static void verdicts_on_time(struct loop_timer *t)
{
	struct verdicts *v = container_of(t, struct verdicts, timer);
	struct loop *loop = v->master->node.loop;
	const bool sweeps = loop_now_us(loop) - v->swept_us >= SWEEP_US;
	bool is_deploying = false;
	if (sweeps)
		v->swept_us = loop_now_us(loop);
	map_each(&v->projects, entry) {
		struct watched_project *p = entry->value;
		is_deploying |= p->is_deploying;
		if (sweeps || p->is_deploying)
			project_step(p);
		if (p->has_learned)
			v->on_learned(v->master, p->id);
		if (p->has_changed_conduct)
			v->on_conduct(v->master, p->id);
		p->has_learned = p->has_changed_conduct = false;
	}
	if (is_deploying)
		loop_timer_start(loop, t, DEPLOYING_US, verdicts_on_time);
	else if (map_count(&v->projects) > 0)
		loop_timer_start_lazy(loop, t, SWEEP_US, verdicts_on_time);
}

struct watched_project *verdicts_project(struct verdicts *v, const char *id)
{
	struct watched_project *p = map_find_c(&v->projects, id);
	if (p)
		return p;
	p = xmalloc(sizeof(*p));
	*p = (struct watched_project){ .all = v, .id = xstrdup(id), .arena = ARENA_INIT };
	(void)map_put_c(&v->projects, id, p);
	return p;
}

struct watched_service *verdicts_service(struct watched_project *p, const char *name,
					 const char *app)
{
	struct watched_service *s = map_find_c(&p->services, name);
	if (s)
		return s;
	s = xmalloc(sizeof(*s));
	*s = (struct watched_service){ .project = p, .app = xstrdup(app) };
	(void)map_put_c(&p->services, name, s);
	return s;
}

void verdicts_sweep(struct watched_project *p)
{
	struct verdicts *v = p->all;
	map_each(&p->services, entry) {
		const struct watched_service *s = entry->value;
		if (s->is_listed)
			continue;
		if (watched_app(s))
			admission_require(watched_app(s), false);
		service_free(map_remove_c(&p->services, entry->key));
	}
	map_each(&p->services, entry) {
		struct watched_service *s = entry->value;
		s->is_listed = false;
		(void)map_put_c(&v->services, s->app, s);
	}
	project_step(p);
	if (map_count(&p->services) == 0) {
		guard_leave_project(p);
		project_free(p);
	}
	loop_timer_start(v->master->node.loop, &v->timer, 0, verdicts_on_time);
}

struct verdicts *verdicts_new(struct master *m)
{
	struct verdicts *v = xmalloc(sizeof(*v));
	struct err e = { 0 };
	*v = (struct verdicts){ .master = m };
	if (tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_NONE }, &v->tls, &e) != 0)
		LOG(WARN, "sites that end TLS themselves may not answer the probe", "error=\"%s\"",
		    e.text);
	return v;
}

void verdicts_stop(struct verdicts *v)
{
	loop_timer_stop(&v->timer);
	map_each(&v->projects, entry)
		project_free(entry->value);
	assert(v->probes == 0);
}

void verdicts_free(struct verdicts *v)
{
	verdicts_stop(v);
	map_fini(&v->projects);
	map_fini(&v->services);
	tls_ctx_free(v->tls);
	free(v);
}
