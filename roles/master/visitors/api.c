/* SPDX-License-Identifier: Apache-2.0 */
/* /dcos/v1/address-hooks. A hook makes the masters send requests, so all of it is for administrators. */
#include "roles/master/kv/call.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/visitors/hooks.h"
#include "roles/master/visitors/visitors.h"
#include "roles/node/rehearsal.h"

#define BODY_MAX ((size_t)(16 * KIB))

/* Whether the handler can go on with current hooks. If not, r is taken care of. */
static bool loaded_at_leader(struct http_req *r, void (*handler)(struct http_req *r))
{
	struct visitors *v = r->arg;
	struct err e = { 0 };
	if (!at_leader(v->master, r, handler))
		return false;
	if (address_hooks_load(&v->hooks, v->master, &e) == 0)
		return true;
	http_reply_err(r, &e);
	return false;
}

/* The hook that the path names. With NULL, r is taken care of. */
static const struct address_hook *find_hook(struct http_req *r, void (*handler)(struct http_req *r))
{
	const struct visitors *v = r->arg;
	if (!loaded_at_leader(r, handler))
		return NULL;
	const struct address_hook *h = map_find(&v->hooks, r->params[0]);
	if (!h)
		http_reply_message(r, 404,
				   "there is no hook '" STR_FMT
				   "'; `dcos domain hook list` shows them",
				   STR_ARG(r->params[0]));
	return h;
}

static const char *state_of(const struct address_hook *h)
{
	if (address_hook_is_paused(h))
		return "paused";
	if (h->failure.code != 0)
		return "failing";
	return h->applied ? "applied" : "starting";
}

static void get_hooks(struct http_req *r)
{
	const struct visitors *v = r->arg;
	if (!loaded_at_leader(r, get_hooks))
		return;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	map_each(&v->hooks, entry) {
		const struct address_hook *h = entry->value;
		jw_obj(&w, NULL);
		jw_str(&w, "name", h->name);
		if (h->settings_json)
			hook_settings_write(&w, &h->settings);
		jw_str(&w, "state", state_of(h));
		jw_raw(&w, "addresses", str_of(h->applied ? h->applied : "[]"));
		if (h->failure.code != 0)
			jw_str(&w, "error", h->failure.text);
		jw_end(&w);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void api_on_changed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0)
		http_reply_err(r, e);
	else if (!a->changed->done)
		http_reply_message(r, 409,
				   "another hook has that name; give --replace, or another --name");
	else
		http_reply(r, 204, NULL, STR(""));
}

/* Stores the hook if its key still has this revision; 0: if there is none. */
static void store_hook(struct http_req *r, const char *name, yyjson_val *json, uint64_t revision)
{
	struct master *m = ((struct visitors *)r->arg)->master;
	AUTO_BUF struct buf sealed = BUF_INIT;
	struct hook_settings settings;
	struct err e = { 0 };
	if (rehearsal_forbids(&m->node, "calls no hooks", &e) != 0 ||
	    hook_settings_read(&r->arena, json, &settings, &e) != 0 ||
	    address_hook_seal(m, name, json, &sealed, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct call *c = call_new_for(m->keyval, r, api_on_changed);
	keyval_Op *op =
		call_add_op(c, keyval_OpKind_PUT, arena_printf(&c->arena, HOOK_KEYS "%s", name),
			    buf_view(&sealed));
	op->has_if_revision = true;
	op->if_revision = revision;
	call_start(c);
}

static void put_hook(struct http_req *r)
{
	const struct visitors *v = r->arg;
	if (!loaded_at_leader(r, put_hook))
		return;
	const char *name = arena_str(&r->arena, r->params[0]);
	const struct address_hook *old = map_find_c(&v->hooks, name);
	const bool replaces = old && str_eq_c(http_query(r, "replace"), "true");
	struct err e = { 0 };
	yyjson_val *json;
	if (!identity_name_ok(name) || name[0] == '.' || name[0] == '-')
		http_reply_message(
			r, 422, "the name is not valid; use up to 63 letters, digits, '-' and '_'");
	else if (json_parse_in(&r->arena, r->body, &json, &e) != 0)
		http_reply_err(r, &e);
	else
		store_hook(r, name, json, replaces ? old->revision : 0);
}

static void post_resume(struct http_req *r)
{
	const struct address_hook *h = find_hook(r, post_resume);
	if (h && !h->settings_json)
		http_reply_err(r, &h->failure);
	else if (h)
		store_hook(r, h->name, h->settings_json, h->revision);
}

static void delete_hook(struct http_req *r)
{
	const struct address_hook *h = find_hook(r, delete_hook);
	if (!h)
		return;
	struct call *c = call_new_for(h->master->keyval, r, api_on_changed);
	call_add_op(c, keyval_OpKind_DELETE, arena_printf(&c->arena, HOOK_KEYS "%s", h->name),
		    str_of(NULL));
	call_start(c);
}

/* clang-format off */
const struct route address_hook_routes[] = {
	/* method  path                                    handler      permission        body      help */
	{ GET,     "/dcos/v1/address-hooks",               get_hooks,   "dcos:superuser", 0,        "Hooks that get the ready edges' addresses, without their tokens" },
	{ PUT,     "/dcos/v1/address-hooks/{name}",        put_hook,    "dcos:superuser", BODY_MAX, "Add a hook. ?replace=true" },
	{ DELETE,  "/dcos/v1/address-hooks/{name}",        delete_hook, "dcos:superuser", 0,        "Remove a hook; its records stay" },
	{ POST,    "/dcos/v1/address-hooks/{name}/resume", post_resume, "dcos:superuser", 0,        "Confirm a hook after a restore, and call it now" },
	ROUTE_END,
};
/* clang-format on */
