/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by all handlers: leader headers and error replies. */
#include "roles/master/marathon/api/api_int.h"

const char *api_address(const struct marathon *ma, struct arena *a)
{
	return arena_printf(a, "%s:%u", ma->master->node.ip, ma->master->config.marathon_port);
}

bool api_leads(struct http_req *r)
{
	const struct marathon *ma = r->arg;
	struct err e;
	if (ma->leads && ma->loaded)
		return true;
	(void)err_set(&e, E_NOTLEADER, "Could not determine the current leader");
	http_set_header(r, "Retry-After", "1");
	http_reply_err(r, &e);
	return false;
}

struct marathon *api_begin(struct http_req *r)
{
	struct marathon *ma = r->arg;
	if (!api_leads(r))
		return NULL;
	http_set_header(r, "X-Marathon-Leader", "http://%s", api_address(ma, &r->arena));
	http_set_header(r, "Cache-Control", "no-cache, no-store, must-revalidate");
	http_set_header(r, "Pragma", "no-cache");
	http_set_header(r, "Expires", "0");
	return ma;
}

void api_message(struct http_req *r, int status, const char *text)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", text);
	jw_end(&w);
	http_reply_json(r, status, &out);
}

bool api_is_dry_run(struct http_req *r) { return http_query_bool(r, "dryRun", false); }

struct marathon *api_begin_action(struct http_req *r)
{
	if (!api_is_dry_run(r))
		return api_begin(r);
	api_message(r, 400, "this request does not support dryRun; nothing was changed");
	return NULL;
}

struct str api_dialect(struct http_req *r)
{
	struct str dialect = http_query(r, "dialect");
	return dialect.p ? dialect : http_req_header(r, "X-Marathon-Dialect");
}

void api_app_missing(struct http_req *r, const char *id)
{
	const struct app *app = app_find(r->arg, id);
	bool pod = app && app->spec && spec_is_pod(app->spec);
	const char *hint = pod ? "; it is a pod, so use `dcos marathon pod` (/v2/pods)" : "";
	api_message(r, 404, arena_printf(&r->arena, "App '%s' does not exist%s", id, hint));
}

void api_locked(struct http_req *r, const struct buf *deployments)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", "App is locked by one or more deployments. Override with the option '?force=true'. "
	       "View details at '/v2/deployments/<DEPLOYMENT_ID>'.");
	jw_raw(&w, "deployments", buf_view(deployments));
	jw_end(&w);
	http_reply_json(r, 409, &out);
}

char *api_app_id(struct http_req *r, struct str rest) { return path_resolve(&r->arena, "/", arena_str(&r->arena, rest)); }

/*
 * Our replies have extra members: waitingFor, failing, warnings, managedBy. marathon-python maps
 * replies to objects and fails on unknown members. So requests with its User-Agent and its Accept
 * header get only Marathon's members, unless they have ?embed=waiting.
 */
bool api_strict(struct http_req *r)
{
	struct str accept = http_req_header(r, "Accept"), word;
	bool python = str_starts(http_req_header(r, "User-Agent"), STR("python-requests/"));
	for (size_t i = 0; (word = http_query_n(r, "embed", i)).p; i++)
		if (str_ends(word, STR("waiting")))
			return false;
	return python && (str_eq(accept, STR("application/json")) ||
			  str_eq(accept, STR("text/event-stream")));
}

void api_faults(struct http_req *r, const struct faults *f)
{
	struct buf out = BUF_INIT;
	faults_write(f, &out);
	http_reply_json(r, 422, &out);
}
