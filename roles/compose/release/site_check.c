/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/site_check.h"

#include "roles/compose/release/plan_int.h"
#include "roles/runtime/container/tools.h"

/* A check is repeated quickly until it passes. With this interval it then never runs again. */
#define ONCE_SECONDS    (10.0 * 365 * 24 * 3600)
#define TIMEOUT_SECONDS 30

bool site_check_address(const struct dom *app, const char **out_port, const char **out_host)
{
	struct str hosts = str_of(dom_text(app, "labels.HAPROXY_0_VHOST", ""));
	*out_host = arena_str(app->arena, str_cut(&hosts, ','));
	*out_port =
		dom_text(dom_first(dom_at(app, "container.portMappings")), "containerPort", NULL);
	return **out_host && *out_port &&
	       dom_at(dom_first(dom_find(app, "healthChecks")), "command.image");
}

static bool ends_in_check(yyjson_val *checks)
{
	yyjson_val *last = yyjson_arr_get_last(checks);
	return cstr_eq(json_str(last, "command.argv.0", ""), TOOLS_PROGRAM);
}

static void add_check(struct dom *app, const char *port, const char *host)
{
	const char *const words[] = { TOOLS_PROGRAM, SITE_CHECK_TOOL, port, host };
	struct dom *check = dom_open(dom_find(app, "healthChecks"), NULL, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		dom_put_text(dom_open(dom_open(check, "command", DOM_MAP), "argv", DOM_LIST), NULL,
			     words[i]);
	dom_put_text(check, "protocol", "COMMAND");
	dom_put_number(check, "delaySeconds", 0);
	dom_put_number(check, "intervalSeconds", ONCE_SECONDS);
	dom_put_number(check, "gracePeriodSeconds", ONCE_SECONDS);
	dom_put_number(check, "timeoutSeconds", TIMEOUT_SECONDS);
	dom_put_number(check, "maxConsecutiveFailures", 0);
}

void site_check_add(struct release_plan *p)
{
	if (!json_bool(p->in->record, "strict", false) || p->in->kind == RELEASE_ROLLBACK ||
	    plan_asks(p, "force"))
		return;
	dom_each(p->apps, app) {
		const char *service = plan_service_in(app), *port, *host;
		yyjson_val *answers = yyjson_obj_get(json_at(p->in->order, "answering"), service);
		if (json_bool(answers, "",
			      ends_in_check(json_at(plan_app_of(p, service), "healthChecks"))) &&
		    site_check_address(app, &port, &host))
			add_check(app, port, host);
	}
}

static bool only_adds_check(yyjson_val *field)
{
	yyjson_val *before = json_at(field, "before"), *after = json_at(field, "after"), *check;
	size_t i, n;
	if (!cstr_eq(json_str(field, "field", ""), "healthChecks"))
		return false;
	yyjson_arr_foreach(before, i, n, check)
		if (!yyjson_equals(check, yyjson_arr_get(after, i)))
			return false;
	return yyjson_arr_size(after) == n + 1 && ends_in_check(after);
}

static bool restarts_for_check(yyjson_val *change)
{
	bool adds = false;
	yyjson_val *field;
	size_t i, n;
	yyjson_arr_foreach(json_at(change, "fields"), i, n, field) {
		if (only_adds_check(field))
			adds = true;
		else if (!cstr_eq(json_str(field, "field", ""), "instances"))
			return false;
	}
	return adds;
}

bool site_check_spare(struct release_plan *p, yyjson_val *dry_run)
{
	bool has_spared = false;
	dom_each(p->apps, app) {
		struct dom *checks = dom_find(app, "healthChecks");
		if (!checks || !restarts_for_check(plan_change_of(json_at(dry_run, "changes"),
								  dom_text(app, "id", ""))))
			continue;
		dom_remove(checks, checks->last);
		has_spared = true;
	}
	return has_spared;
}
