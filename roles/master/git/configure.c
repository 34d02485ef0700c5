/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Following and previews work with nobody logged in, so each has a deploy token. The leader asks its
 * own Admin Router for it with the login of whoever changes the settings. Settings therefore never
 * act with more rights than their last author has.
 */
#include "roles/master/git/git_int.h"
#include "roles/master/git/model/settings.h"
#include "roles/master/iam/delegate.h"

/* In the request's arena. The request has no `gone`, so it lasts until it is answered. */
struct git_change {
	struct git *git;
	struct http_req *req;
	const char *id;
	yyjson_val *patch;
	struct dom *logins; /* that were made for this change; the last may still lack its token */
	void (*answer)(struct http_req *r);
};

static void change_step(struct git_change *c);

static void drop_new_logins(const struct git_change *c)
{
	struct iam *iam = c->git->master->iam;
	dom_each(c->logins, login) {
		const char *uid = access_identify(iam_access(iam), login->arena,
						  str_of(dom_text(login, "token", "")));
		if (uid)
			delegate_drop(iam, uid);
	}
}

static void fail(const struct git_change *c, const struct err *e)
{
	drop_new_logins(c);
	http_reply_err(c->req, e);
}

static void change_on_token(struct http_call *call, const struct http_answer *a,
			    const struct err *e)
{
	struct git_change *c = http_call_arg(call);
	yyjson_val *answer = NULL;
	if (e->code != 0) {
		fail(c, e);
	} else if (a->status != 200 || json_parse_in(&c->req->arena, a->body, &answer, NULL) != 0) {
		drop_new_logins(c);
		http_reply(c->req, a->status, "application/json", a->body);
	} else {
		dom_put_text(c->logins->last, "token", json_str(answer, "token", ""));
		change_step(c);
	}
}

static const struct dom *allowed_for(const struct dom *record, const char *use)
{
	return dom_at(record, cstr_eq(use, "follow") ? "settings.repository.allow"
						     : "settings.previews.allow");
}

/* Who wants a login, and with which further rights. */
static const char *terms_of(const struct git_change *c, const struct dom *record, const char *use)
{
	const char *allowed = dom_json_text(&c->req->arena, allowed_for(record, use));
	return arena_printf(&c->req->arena, "%s %s", c->req->uid ? c->req->uid : LOCAL_ROOT,
			    allowed ? allowed : "[]");
}

/* Each has a new name, so that the old token works until the change is certain. */
static void ask_for_token(struct git_change *c, const struct dom *record, const char *use)
{
	static const struct http_call_events events = { .done = change_on_token };
	const struct master *m = c->git->master;
	struct arena *a = &c->req->arena;
	struct dom *login = dom_open(c->logins, use, DOM_MAP), *order = dom_new(a, DOM_MAP);
	const struct str token = access_token(c->req, &(bool){ false });
	const char *headers[] = {
		"Content-Type: application/json",
		token.p ? arena_printf(a, "Authorization: token=" STR_FMT, STR_ARG(token)) : NULL,
		NULL
	};
	uint16_t serial;
	rnd_bytes(&serial, sizeof(serial));
	const char *name = arena_printf(a, "%s-%04x", use, serial);
	dom_put_text(login, "name", name);
	dom_put_text(login, "terms", terms_of(c, record, use));
	dom_put_text(order, "name", name);
	dom_put_number(order, "expiresSeconds", 0);
	if (allowed_for(record, use))
		dom_put(order, "allow", dom_copy(allowed_for(record, use)));
	const struct http_call_spec spec = {
		.method = POST,
		.url = arena_printf(a, "http://%s:%u/dcos/v1/compose/tokens%s%s", m->node.ip,
				    m->config.adminrouter_port, c->id,
				    cstr_eq(use, "previews") ? GIT_PREVIEWS_SUFFIX : ""),
		.headers = headers,
		.body = str_of(dom_json_text(a, order)),
	};
	(void)http_call_start(m->node.loop, &spec, &events, c);
}

static bool is_only_of_previews(const struct git_change *c)
{
	return yyjson_obj_size(c->patch) == 1 && json_at(c->patch, "previews");
}

static const char *missing_login(const struct git_change *c, const struct git_project *p,
				 const struct dom *record)
{
	static const char *const uses[] = { "follow", "previews" };
	for (size_t i = 0; i < ARRAY_LEN(uses); i++) {
		const char *terms =
			dom_text(dom_find(dom_find(record, "logins"), uses[i]), "terms", "");
		const bool is_untouched = p && cstr_eq(uses[i], "follow") && is_only_of_previews(c);
		const bool is_good =
			(is_untouched || cstr_eq(terms, terms_of(c, record, uses[i]))) &&
			git_record_login_user(p, &c->req->arena, uses[i]);
		if (git_record_needs_login(record, uses[i]) && !is_good &&
		    !dom_find(c->logins, uses[i]))
			return uses[i];
	}
	return NULL;
}

/* The master makes these requests from inside the cluster, where plain HTTP may need no login. */
static int check_address(const struct git_change *c, struct err *e)
{
	const struct access_door *door = iam_door(c->git->master->iam, IAM_ADMINROUTER);
	if (!cstr_starts(json_str(c->patch, "repository.url", ""), "http:") ||
	    access_sees(door, c->req, SUPERUSER_RID, MAY_FULL))
		return 0;
	return err_set(e, E_DENIED,
		       "only an administrator may follow a repository without HTTPS; use https://");
}

static void change_on_stored(void *arg, const struct err *e)
{
	const struct git_change *c = arg;
	if (e->code != 0)
		http_reply_err(c->req, e);
	else
		c->answer(c->req);
}

/* A new token or interval is no reason to undo a rollback. */
static bool concerns_production(const struct git_change *c, const struct git_project *p)
{
	static const char *const members[] = {
		"domains", "files",      "profiles",  "volumes",  "repository.allow", "dockerfile",
		"context", "target",     "buildArgs", "preStart", "databases",        "standIns",
		"set",     "production", "images",    "generate"
	};
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (json_at(c->patch, members[i]))
			return true;
	return json_at(c->patch, "repository.url") &&
	       cstr_eq(dom_text(git_agenda_row(p->record, p->id), "state", ""), GIT_FAILED);
}

/* Pushes then deploy only what each of these users could deploy too. */
static void note_editor(const struct git_change *c, struct dom *record)
{
	const struct access_door *door = iam_door(c->git->master->iam, IAM_ADMINROUTER);
	const bool is_administrator = access_sees(door, c->req, SUPERUSER_RID, MAY_FULL);
	yyjson_val *file = json_at(c->patch, "production");
	/* A reset approves of nothing, and puts the earlier --set into effect again. */
	if (is_administrator && file &&
	    (yyjson_is_obj(file) || !dom_first(dom_at(record, "settings.set"))))
		dom_remove(record, dom_find(record, "editors"));
	else if (!is_administrator && !dom_lists(dom_find(record, "editors"), c->req->uid) &&
		 (yyjson_is_obj(file) || json_at(c->patch, "set") ||
		  (file && dom_first(dom_at(record, "settings.set")))))
		dom_put_text(dom_open(record, "editors", DOM_LIST), NULL, c->req->uid);
}

/* The save copies what is put into the record here. */
static void apply(struct git_change *c, struct git_project *p, struct dom *settings)
{
	struct dom *wishes = dom_open(p->record, "wishes", DOM_MAP);
	const int64_t unix_us = loop_unix_us(c->req->loop);
	dom_put(p->record, "settings", settings);
	dom_each(c->logins, login) {
		git_record_revoke_login(p, login->key);
		dom_put(dom_open(p->record, "logins", DOM_MAP), login->key, dom_copy(login));
	}
	note_editor(c, p->record);
	if (json_at(c->patch, "dockerfile") || yyjson_is_arr(json_at(c->patch, "files")))
		git_agenda_put_time(wishes, "source", unix_us);
	if (json_at(c->patch, "domains"))
		git_agenda_put_time(wishes, "domains", unix_us);
	if (yyjson_is_null(json_at(c->patch, "repository")))
		git_jobs_interrupt(p, "/");
	if (yyjson_is_null(json_at(c->patch, "previews")))
		git_jobs_interrupt(p,
				   arena_printf(&c->req->arena, "%s" GIT_PREVIEWS_SUFFIX, p->id));
	if (concerns_production(c, p))
		git_agenda_put_time(wishes, "production", unix_us);
	if (concerns_production(c, p) || json_at(c->patch, "previews"))
		git_agenda_put_time(wishes, "previews", unix_us);
	(void)git_record_save(p, change_on_stored, c);
	git_look_soon(p);
}

/* *out is a changed copy of the record. */
static int draft(const struct git_change *c, const struct git_project *p, struct dom **out,
		 struct err *e)
{
	struct arena *a = &c->req->arena;
	*out = dom_json_read(a, p ? dom_json_value(a, p->record) : NULL);
	if (git_settings_merge(dom_open(*out, "settings", DOM_MAP), c->patch, e) != 0)
		return e->code;
	return check_address(c, e);
}

/* Starts over after each token, since the record may have changed meanwhile. */
static void change_step(struct git_change *c)
{
	struct git_project *p = map_find_c(&c->git->projects, c->id);
	struct err e = c->git->trouble;
	struct dom *record = NULL;
	if (e.code != 0 || draft(c, p, &record, &e) != 0) {
		fail(c, &e);
		return;
	}
	if (http_query_bool(c->req, "dryRun", false)) {
		http_reply(c->req, 200, "application/json", STR("{}"));
		return;
	}
	const char *use = missing_login(c, p, record);
	if (use)
		ask_for_token(c, record, use);
	else if (git_record_open(c->git, c->id, &p, &e) != 0)
		fail(c, &e);
	else
		apply(c, p, dom_find(record, "settings"));
}

void git_configure(struct git *g, const char *id, struct http_req *r,
		   void (*answer)(struct http_req *r))
{
	struct git_change *c = arena_new(&r->arena, struct git_change);
	struct err e = { 0 };
	*c = (struct git_change){ .git = g,
				  .req = r,
				  .id = id,
				  .logins = dom_new(&r->arena, DOM_MAP),
				  .answer = answer };
	if (policy_is_delegate(access_policy(iam_access(g->master->iam)), r->uid))
		http_reply_message(r, 403,
				   "a deploy token cannot change these settings; log in as a user");
	else if (json_parse_in(&r->arena, r->body, &c->patch, &e) != 0)
		http_reply_err(r, &e);
	else
		change_step(c);
}
