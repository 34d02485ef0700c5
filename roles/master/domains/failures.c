/* SPDX-License-Identifier: Apache-2.0 */
/* Why requests have failed at the edges within the last hour. Only in the leader's memory. */
#include "net/base/log.h"
#include "net/json.h"
#include "roles/master/domains/domains_int.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/mesos/logged.h"

#define TEXT_BYTES 200

struct edge_failure {
	char *app;
	char reason[TEXT_BYTES], detail[TEXT_BYTES];
	int64_t status, count;
	int64_t first_us, last_us; /* wall clock */
};

void domain_failures_forget(struct domains *d, int64_t before_us)
{
	map_each(&d->failures, entry) {
		struct edge_failure *f = entry->value;
		if (f->last_us >= before_us)
			continue;
		(void)map_remove_c(&d->failures, entry->key);
		free(f->app);
		free(f);
	}
}

void domain_failures_add(struct domains *d, yyjson_val *row)
{
	const int64_t now_us = loop_unix_us(d->master->node.loop),
		      status = json_int(row, "status", 0);
	const char *app = json_str(row, "app", ""), *reason = json_str(row, "failure", "");
	if (app[0] != '/' || strlen(app) > LIMIT_KV_KEY_BYTES || strlen(reason) >= TEXT_BYTES)
		return;
	AUTO_FREE char *key = xasprintf("%s %lld %s", app, (long long)status, reason);
	struct edge_failure *f = map_find_c(&d->failures, key);
	if (!f && map_count(&d->failures) >= LIMIT_EDGE_FAILURES)
		return;
	if (!f) {
		f = xmalloc(sizeof(*f));
		*f = (struct edge_failure){ .app = xstrdup(app),
					    .status = status,
					    .first_us = now_us };
		(void)str_put(f->reason, sizeof(f->reason), str_of(reason));
		(void)map_put_c(&d->failures, key, f);
		LOG(INFO, LOGGED_EDGE_FAILURE, "of=%s reason=\"%s\"", app, reason);
	}
	(void)str_put(f->detail, sizeof(f->detail), str_of(json_str(row, "detail", "")));
	f->count += MIN(MAX(json_int(row, "count", 1), (int64_t)1), (int64_t)INT32_MAX);
	f->last_us = now_us;
}

static void write_failure(struct jw *w, const struct edge_failure *f)
{
	jw_obj(w, NULL);
	jw_str(w, "app", f->app);
	jw_int(w, "status", f->status);
	jw_str(w, "reason", f->reason);
	jw_str(w, "detail", f->detail);
	jw_int(w, "count", f->count);
	jw_time(w, "first", f->first_us);
	jw_time(w, "last", f->last_us);
	jw_end(w);
}

void domain_failures_get(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct domains *d = r->arg;
	if (!at_leader(d->master, r, domain_failures_get))
		return;
	const char *id = arena_printf(&r->arena, "/" STR_FMT, STR_ARG(r->params[0]));
	const char *below = arena_printf(&r->arena, "%s/", id);
	domain_failures_forget(d, loop_unix_us(r->loop) - HOUR);
	jw_arr(&w, NULL);
	map_each(&d->failures, entry) {
		const struct edge_failure *f = entry->value;
		if ((cstr_eq(f->app, id) || cstr_starts(f->app, below)) &&
		    marathon_shows(d->master->marathon, r, f->app))
			write_failure(&w, f);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}
