/* SPDX-License-Identifier: Apache-2.0 */
/* /v2/queue: apps that wait for offers, with the reasons as Marathon counts them. */
#include "roles/master/marathon/api/out.h"

#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/waiting.h"

static void reject_summary(struct jw *w, const char *key, const int64_t *declined, const int64_t *processed, int64_t all)
{
	jw_arr(w, key);
	for (unsigned r = 0; r < REJECT_COUNT; r++) {
		jw_obj(w, NULL);
		jw_str(w, "reason", reject_name((enum reject)r));
		jw_int(w, "declined", declined[r]);
		jw_int(w, "processed", processed ? processed[r] : all);
		jw_end(w);
	}
	jw_end(w);
}

/*
 * "lastUnusedOffers" lists unsuitable agents even if none has made an offer yet, as during a launch
 * delay. The counts must include them: dcos-ui crashes if it gets that list with a count of 0.
 */
static int64_t not_offered(const struct launch_stats *st, const struct survey *s)
{
	int64_t unsuitable = 0;
	for (unsigned r = 0; r < REJECT_COUNT; r++)
		unsuitable += s->rejected[r];
	return MAX(unsuitable - st->unused, (int64_t)0);
}

static void offers_summary(struct jw *w, const struct app *app, const struct survey *s)
{
	const struct launch_stats *st = &app->stats;
	int64_t more = not_offered(st, s);
	jw_obj(w, "processedOffersSummary");
	jw_int(w, "processedOffersCount", st->processed + more);
	jw_int(w, "unusedOffersCount", st->unused + more);
	if (st->last_unused_us)
		jw_time(w, "lastUnusedOfferAt", st->last_unused_us);
	if (st->last_used_us)
		jw_time(w, "lastUsedOfferAt", st->last_used_us);
	reject_summary(w, "rejectSummaryLastOffers", s->rejected, s->passed, 0);
	reject_summary(w, "rejectSummaryLaunchAttempt", st->rejected, NULL, st->processed);
	jw_end(w);
}

/* ---- ?embed=lastUnusedOffers: unsuitable agents, as offers of their free resources ---- */

struct unused {
	struct jw *w;
	int64_t unix_us;
};

static void scalar_resource(struct jw *w, const char *name, int64_t milli)
{
	jw_obj(w, NULL);
	jw_str(w, "name", name);
	jw_str(w, "role", "*");
	jw_num(w, "scalar", (double)milli / 1000);
	jw_end(w);
}

static void port_resource(struct jw *w, const struct resources *r)
{
	jw_obj(w, NULL);
	jw_str(w, "name", "ports");
	jw_str(w, "role", "*");
	jw_arr(w, "ranges");
	for (size_t i = 0; i < r->port_count; i++) {
		jw_obj(w, NULL);
		jw_int(w, "begin", (int64_t)r->ports[i].begin);
		jw_int(w, "end", (int64_t)r->ports[i].end);
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

static void unused_offer(struct jw *w, const mesos_v1_AgentInfo *info, const struct resources *free_)
{
	const char *id = info->id ? info->id->value : "";
	jw_obj(w, "offer");
	jw_str(w, "id", id);
	jw_str(w, "agentId", id);
	jw_str(w, "hostname", info->hostname);
	jw_arr(w, "resources");
	scalar_resource(w, "cpus", free_->cpus_milli);
	scalar_resource(w, "mem", free_->mem_milli);
	scalar_resource(w, "disk", free_->disk_milli);
	if (free_->gpus_milli > 0)
		scalar_resource(w, "gpus", free_->gpus_milli);
	port_resource(w, free_);
	jw_end(w);
	jw_arr(w, "attributes");
	for (size_t i = 0; i < info->attributes_count; i++) {
		const mesos_v1_Attribute *a = &info->attributes[i];
		jw_obj(w, NULL);
		jw_str(w, "name", a->name);
		if (a->text)
			jw_str(w, "text", a->text->value);
		if (a->scalar)
			jw_num(w, "scalar", a->scalar->value);
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

static void unused_agent(void *arg, const mesos_v1_AgentInfo *info, const struct resources *free_, unsigned why)
{
	const struct unused *u = arg;
	if (!why)
		return;
	jw_obj(u->w, NULL);
	unused_offer(u->w, info, free_);
	jw_arr(u->w, "reason");
	for (unsigned r = 0; r < REJECT_COUNT; r++)
		if (why >> r & 1)
			jw_str(u->w, NULL, reject_name((enum reject)r));
	jw_end(u->w);
	jw_time(u->w, "timestamp", u->unix_us);
	jw_end(u->w);
}

static void queue_entry(struct jw *w, const struct app *app, bool last_offers, unsigned embed)
{
	int64_t left = MAX(app->delay_until_us - loop_now_us(app->ma->loop), (int64_t)0);
	bool ask = survey_is_affordable(app->ma);
	struct survey agents = ask ? survey(app) : (struct survey){ .app = app };
	jw_obj(w, NULL);
	jw_int(w, "count", app->to_launch);
	if (!(embed & EMBED_STRICT))
		jw_str(w, "role", app->spec->role);      /* new in Marathon 1.9; breaks marathon-python */
	jw_obj(w, "delay");
	jw_int(w, "timeLeftSeconds", (left + SEC - 1) / SEC);
	jw_bool(w, "overdue", left == 0);
	jw_end(w);
	jw_time(w, "since", app->stats.since_us);
	offers_summary(w, app, &agents);
	if (!(embed & EMBED_STRICT))
		out_waiting_by(w, app, ask ? &agents : NULL, WORDS_OF_DCOS);
	if (last_offers) {
		struct unused u = { w, loop_unix_us(app->ma->loop) };
		jw_arr(w, "lastUnusedOffers");
		if (ask)
			(void)survey_each(app, unused_agent, &u);
		jw_end(w);
	}
	if (spec_is_pod(app->spec))
		out_pod(w, "pod", app->spec, embed);
	else
		out_spec(w, "app", app->spec, embed);
	jw_end(w);
}

void out_queue(struct jw *w, const struct http_req *r, bool last_offers, unsigned embed)
{
	const struct marathon *ma = r->arg;
	jw_obj(w, NULL);
	jw_arr(w, "queue");
	list_each(&ma->queue, it) {
		const struct app *app = list_entry(it, struct app, queued);
		if (app->spec)
			queue_entry(w, app, last_offers, may_embed(r, embed, app->id));
	}
	jw_end(w);
	jw_end(w);
}
