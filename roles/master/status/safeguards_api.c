/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/safeguards_api.h"

#include "net/dom_json.h"
#include "roles/master/kv/call.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/projects/guarding.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/status/missing_programs.h"
#include "roles/master/status/safeguard_states.h"

#define SAFEGUARDS_PATH "/dcos/v1/safeguards"

static void reply_list(struct http_req *r)
{
	const struct safeguards_api *api = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	if (!at_leader(api->master, r, reply_list))
		return;
	safeguard_states_write(api->master, api->alerts, r, &out);
	http_reply_json(r, 200, &out);
}

static void get_safeguards(struct http_req *r)
{
	struct master *m = ((const struct safeguards_api *)r->arg)->master;
	if (!at_leader(m, r, get_safeguards))
		return;
	if (http_query_bool(r, "ask", false))
		missing_programs_ask(m, r, reply_list);
	else
		reply_list(r);
}

static int check_name(const char *member, const char *name, struct err *e)
{
	const enum safeguard_id id = safeguard_named(name);
	if (cstr_eq(member, "on") && id != GUARD_BACKUPS &&
	    (id == GUARD_COUNT || safeguards[id].kind != GUARD_IS_DEFAULT))
		return err_set(
			e, E_INVALID,
			"'%.40s' is no part of the cluster's default; `dcos safeguards` lists "
			"each safeguard with its command",
			name);
	if (cstr_eq(member, "except") && (name[0] != '/' || !name[1] || path_fault(name)))
		return err_set(e, E_INVALID,
			       "'%.200s' is not a project's id; write one such as /shop", name);
	return 0;
}

static void put_member(struct dom *named, const char *map, const char *key, bool is_member)
{
	struct dom *stored = dom_open(named, map, DOM_MAP);
	dom_remove(stored, dom_find(stored, key));
	if (is_member)
		dom_put_bool(stored, key, true);
}

static int merge(struct dom *named, const struct dom *request, struct err *e)
{
	static const char shape[] =
		"send {\"on\": {SAFEGUARD: true or false}, \"except\": {PROJECT: true or false}}";
	if (!dom_is(request, DOM_MAP))
		return err_set(e, E_INVALID, "the request is no object; %s", shape);
	dom_each(request, member) {
		if (!dom_is(member, DOM_MAP) ||
		    (!cstr_eq(member->key, "on") && !cstr_eq(member->key, "except")))
			return err_set(e, E_INVALID, "'%.40s' is unknown or no object; %s",
				       member->key, shape);
		dom_each(member, one) {
			if (!dom_is(one, DOM_BOOL))
				return err_set(e, E_INVALID, "'%.40s' is no switch; %s", one->key,
					       shape);
			if (check_name(member->key, one->key, e) != 0)
				return e->code;
			put_member(named, member->key, one->key, dom_true(one, ""));
			if (cstr_eq(member->key, "on"))
				put_member(named, "off", one->key, !dom_true(one, ""));
		}
	}
	return 0;
}

static void post_safeguards(struct http_req *r);

static void api_on_stored(struct call *c, const keyval_Answer *a, const struct err *failure)
{
	struct http_req *r = call_request(c);
	struct master *m = ((const struct safeguards_api *)r->arg)->master;
	struct err e = *failure;
	if (e.code == 0 && !m->leads)
		(void)err_set(&e, E_CONFLICT, "the leading master has changed; try again");
	if (e.code == 0 && !a->changed->done) {
		post_safeguards(r); /* another request was first, so merge with its result */
		return;
	}
	if (e.code != 0 || guarding_renew_all(m, true, &e) != 0)
		http_reply_err(r, &e);
	else
		reply_list(r);
}

static void post_safeguards(struct http_req *r)
{
	struct master *m = ((const struct safeguards_api *)r->arg)->master;
	struct err e = { 0 };
	yyjson_val *request = NULL;
	if (!at_leader(m, r, post_safeguards))
		return;
	const struct safeguard_choices choices = safeguards_read(m, &r->arena);
	if (json_parse_in(&r->arena, r->body, &request, &e) != 0 ||
	    merge(choices.named, dom_json_read(&r->arena, request), &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct call *c = call_new_for(m->keyval, r, api_on_stored);
	keyval_Op *put = call_add_op(c, keyval_OpKind_PUT, SAFEGUARDS_KEY,
				     str_of(dom_json_text(&r->arena, choices.named)));
	put->has_if_revision = true;
	put->if_revision = choices.revision;
	call_start(c);
}

/* clang-format off */
const struct route safeguard_routes[] = {
	/* method path             handler          permission        body     help */
	{ GET,    SAFEGUARDS_PATH, get_safeguards,  "dcos:superuser", 0,       "Each protection with its state, cost and command. ?ask= ?store=" },
	{ POST,   SAFEGUARDS_PATH, post_safeguards, "dcos:superuser", 4 * KIB, "Change the cluster's default: {on, except}" },
	ROUTE_END,
};
/* clang-format on */
