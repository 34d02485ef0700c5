/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dom_json.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/old_leader.h"
#include "roles/cli/compose/prepare.h"
#include "roles/cli/tasks.h"

#define ASK_EVERY_US SEC

static const char *site_label(const struct dom *app, unsigned index, const char *name)
{
	return dom_text(app, arena_printf(app->arena, "labels.HAPROXY_%u_%s", index, name), "");
}

static const char *first_word(struct arena *a, const char *list)
{
	return arena_str(a, str_n(list, strcspn(list, ", ")));
}

static bool speaks_plain_http(const struct dom *app, unsigned index)
{
	static const char *const others[] = { "TLS_PASSTHROUGH", "BACKEND_TLS", "BACKEND_CA",
					      "BACKEND_PROTO", "BACKEND_SEND_PROXY" };
	for (size_t i = 0; i < ARRAY_LEN(others); i++) {
		const char *value = site_label(app, index, others[i]);
		if (value[0] && !cstr_eq(value, "false"))
			return false;
	}
	return true;
}

static void add_site(struct dom *sites, const struct dom *app, unsigned index, const char *port)
{
	struct arena *a = sites->arena;
	const char *host = first_word(a, site_label(app, index, "VHOST"));
	const char *path = first_word(a, site_label(app, index, "PATH"));
	if (!host[0] || !speaks_plain_http(app, index))
		return;
	host = host[0] == '*' ? arena_printf(a, "www%s", host + 1) : host;
	path = path[0] == '/' ? path : "/";
	struct dom *site = dom_open(sites, arena_printf(a, "%s%s", host, path), DOM_MAP);
	dom_put_text(site, "service", dom_text(app, "labels." COMPOSE_SERVICE_LABEL, ""));
	dom_put_text(site, "port", port);
	dom_put_text(site, "host", host);
	dom_put_text(site, "path", path);
}

static struct dom *list_sites(struct arena *a, const struct dom *apps)
{
	struct dom *sites = dom_new(a, DOM_MAP);
	dom_each(apps, app) {
		unsigned index = 0;
		dom_each(dom_at(app, "container.portMappings"), mapping)
			add_site(sites, app, index++, dom_text(mapping, "containerPort", ""));
	}
	return sites;
}

/* An API may have no front page, and a site may ask for a login. */
static bool site_works(int before, int now)
{
	return now > 0 && now < (before > 0 && before < 400 ? 400 : 500);
}

static int64_t patience_us(int status)
{
	return status == 0 || status > 500 ? 3 * MINUTE : status == 404 ? MINUTE : 10 * SEC;
}

static bool app_works(yyjson_val *app)
{
	const int64_t wanted = json_int(app, "tasksWanted", json_int(app, "instances", 0));
	return json_int(app, "ended.exitCode", 0) == 0 && json_int(app, "tasksUnhealthy", 0) == 0 &&
	       json_int(app, "tasksRunning", 0) >= wanted;
}

/* A service may restart until the copy's database has recovered. */
static bool has_ended(const struct project_trial *t, int rc_of_tool)
{
	return (rc_of_tool == E_NOTFOUND || rc_of_tool == E_CLOSED) && !t->copy.cli->interrupted;
}

static int ask_site(struct project_trial *t, struct project *p, const struct dom *site,
		    int *out_status, struct err *e)
{
	struct service_instance *one = NULL;
	const char *status = "";
	*out_status = 0;
	if (project_fetch(p, e) != 0)
		return e->code;
	if (instances_of(p, dom_text(site, "service", ""), &one, &(struct err){ 0 }) != 0)
		return 0;
	const char *address = arena_printf(
		t->arena, "%s:%s", json_str(one->task, "ipAddresses.0.ipAddress", "127.0.0.1"),
		dom_text(site, "port", ""));
	const struct tool_call get = { .words = { "get", address, dom_text(site, "host", ""),
						  dom_text(site, "path", "") },
				       .as_service = true };
	const int rc = instances_run_tool(p, one, &get, &status, e);
	*out_status = (int)strtol(status, NULL, 10);
	return has_ended(t, rc) ? 0 : rc;
}

static void learn_statuses(struct project_trial *t, const struct dom *apps)
{
	int status;
	t->old_leader.statuses = dom_new(t->arena, DOM_MAP);
	dom_each(list_sites(t->arena, apps), site)
		if (ask_site(t, t->original, site, &status, &(struct err){ 0 }) == 0 &&
		    site_works(0, status))
			dom_put_number(t->old_leader.statuses, site->key, status);
}

static bool check_site(struct project_trial *t, const struct dom *site)
{
	struct cli *c = t->copy.cli;
	const char *service = dom_text(site, "service", "");
	const int before = (int)dom_number(dom_find(t->old_leader.statuses, site->key), "", 0);
	const int64_t start_us = loop_now_us(c->loop);
	struct err e = { 0 };
	for (int status; ask_site(t, &t->copy, site, &status, &e) == 0;
	     client_pause(c, ASK_EVERY_US)) {
		yyjson_val *app = project_app(&t->copy, service);
		if (site_works(before, status)) {
			dom_put_number(t->old_leader.statuses, site->key,
				       before != 0 ? before : status);
			trial_say("  %s answers %d", site->key, status);
			return true;
		}
		if (!json_at(app, "ended") && loop_now_us(c->loop) - start_us < patience_us(status))
			continue;
		cli_task_last_words(c, json_str(app, "tasks.0.id",
						json_str(app, "lastTaskFailure.taskId", "")));
		return status == 0
			       ? trial_stop(t, TRIAL_FAILED, "%s does not answer", site->key)
			       : trial_stop(t, TRIAL_FAILED, "%s answers %d", site->key, status);
	}
	return trial_give_up(t, &e);
}

bool old_leader_check_running(struct project_trial *t)
{
	struct err e = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (project_fetch(&t->copy, &e) != 0)
		return trial_give_up(t, &e);
	yyjson_arr_foreach(t->copy.to.apps, i, n, app) {
		const char *service = project_service_of(&t->copy, app);
		if (!service || project_is_one_off(app) || app_works(app))
			continue;
		cli_task_last_words(t->copy.cli, json_str(app, "lastTaskFailure.taskId", ""));
		return trial_stop(t, TRIAL_FAILED, "%s has stopped or is unhealthy", service);
	}
	return true;
}

bool old_leader_check_copy(struct project_trial *t, const struct dom *apps)
{
	yyjson_val *rows = json_at(t->release, "services");
	const struct dom *updated = MOVE(t->old_leader.updated);
	if (!t->old_leader.statuses)
		learn_statuses(t, apps);
	dom_each(list_sites(t->arena, updated ? updated : apps), site)
		if (json_int(yyjson_obj_get(rows, dom_text(site, "service", "")), "instances", 0) >
			    0 &&
		    !check_site(t, site))
			return false;
	return old_leader_check_running(t);
}

void old_leader_expect_update(struct project_trial *t, bool has_disk)
{
	struct project *p = t->original;
	struct dom *apps = dom_new(&p->facts, DOM_LIST);
	dom_each(dom_json_read(&p->facts, p->to.apps), app) {
		const struct dom *service = dom_find(p->names, dom_text(app, "id", ""));
		if (service && p->to.services && !dom_lists(p->to.services, service->text))
			dom_put(apps, NULL, app);
	}
	const struct dom *defined =
		has_disk ? prepare_try(p, &p->to, false)
			 : dom_find(compose_translate(&p->compose, &p->to), "apps");
	dom_each(defined, app)
		dom_put(apps, NULL, app);
	t->old_leader.updated = defined ? apps : NULL;
}
