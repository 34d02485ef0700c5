/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/old_leader.h"

#include "net/dom_json.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/questions.h"

/* A warning is not worth a long wait for a site or a server that hangs. */
#define TIMEOUT_US        (5 * SEC)
#define STRICT_TIMEOUT_US (20 * SEC)
#define TRIES             4 /* a second apart: a proxy may be ready before its program */

bool old_leader_keeps(const struct project *p)
{
	return questions_are_known(p) && !json_at(answer_json(&p->stored), "probe");
}

/* Returns false unless the app is a site without a health check of its own. */
static bool find_address(const struct dom *app, const char **out_port, const char **out_host)
{
	struct str hosts = str_of(dom_text(app, "labels.HAPROXY_0_VHOST", ""));
	*out_host = arena_str(app->arena, str_cut(&hosts, ','));
	*out_port =
		dom_text(dom_first(dom_at(app, "container.portMappings")), "containerPort", NULL);
	return **out_host && *out_port &&
	       dom_at(dom_first(dom_find(app, "healthChecks")), "command.image");
}

static bool is_strict(struct project *p)
{
	return json_bool(answer_json(&p->stored), "strict", false);
}

/* Returns the status; 0 if the service is no such site, and an error's code if there is no answer. */
static int ask(struct project *p, const struct service_instance *one, struct err *e)
{
	const char *port, *host, *text = "";
	if (!find_address(dom_json_read(&p->facts, one->app), &port, &host))
		return 0;
	const struct tool_call get = {
		.words = { "get", arena_printf(&p->facts, "127.0.0.1:%s", port), host, "/" },
		.as_service = true,
		.timeout_us = is_strict(p) ? STRICT_TIMEOUT_US : TIMEOUT_US
	};
	if (instances_run_tool(p, one, &get, &text, e) != 0)
		return e->code;
	const int status = (int)strtol(text, NULL, 10);
	return status > 0 ? status : err_set(e, E_IO, "GET / got no answer in HTTP/1");
}

const struct dom *old_leader_ask_sites(struct project *p, struct dom *order)
{
	const struct cli_flags *f = &p->cli->flags;
	if (!old_leader_keeps(p) || f->force || dom_find(order, "restore") ||
	    dom_find(order, "answering") || (f->dry_run && !is_strict(p)) ||
	    (!p->to.apps && project_fetch(p, &(struct err){ 0 }) != 0))
		return NULL;
	struct dom *good = dom_new(&p->facts, DOM_MAP);
	for (const struct service_instance *one = instances_running(p); one && !p->cli->interrupted;
	     one = one->next) {
		struct err why = { 0 };
		if (dom_find(good, one->service) || (one->number > 1 && !is_strict(p)))
			continue;
		const int status = ask(p, one, &why);
		if (status > 0 && status < 500)
			dom_put_number(good, arena_strdup(&p->facts, one->service), status);
		else if (status != 0 && is_strict(p)) /* the site keeps the check that it has */
			compose_warn(
				&p->compose, NULL, "a new version cannot be compared with %s: %s",
				instances_name(p, one),
				status < 0 ? why.text
					   : arena_printf(&p->facts, "GET / answered %d", status));
	}
	dom_each(is_strict(p) ? good : NULL, site)
		dom_put_bool(dom_open(order, "answering", DOM_MAP), site->key, true);
	return good;
}

static int ask_patiently(struct project *p, const struct service_instance *one)
{
	int status = ask(p, one, &(struct err){ 0 });
	for (int n = 1; n < TRIES && status >= 500 && !p->cli->interrupted; n++) {
		client_pause(p->cli, SEC);
		status = ask(p, one, &(struct err){ 0 });
	}
	return status;
}

void old_leader_compare_sites(struct project *p, const struct dom *before, yyjson_val *plan)
{
	if (!dom_first(before) || !json_at(plan, "changes.0"))
		return;
	for (const struct service_instance *one = instances_running(p); one && !p->cli->interrupted;
	     one = one->next) {
		const struct dom *earlier = dom_find(before, one->service);
		if (!earlier || one->number > 1)
			continue;
		const int status = ask_patiently(p, one);
		if (status >= 500)
			compose_warn(&p->compose, NULL,
				     "%s answers GET / with %d, and answered %s before this "
				     "release; to undo the release, run `%s rollback`",
				     one->service, status, earlier->text, project_command(p));
	}
}
