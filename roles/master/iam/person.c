/* SPDX-License-Identifier: Apache-2.0 */
/*
 * person_step reads the state, makes the first change that is missing, and runs again:
 *
 *   find the user --none--> create it
 *        `--> bind it --> join and leave groups --> reply with a token
 */
#include "roles/master/iam/person.h"

#include <ctype.h>

#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"

#define USERS    "dcos/logins/users/"
#define SUBJECTS "dcos/logins/subjects/"

/* In its request's arena. */
struct person_login {
	struct person is;
	struct http_req *req;
	struct call *binding; /* NULL: none is being stored */
	char digest[65];
};

static void person_step(struct http_req *r, void *arg, const struct err *failure);

/* ---- finding the user ---- */

/* *out is NULL if there is no such key. */
static int read_key(struct kv_txn *txn, struct arena *a, const char *prefix, const char *name,
		    const char **out, struct err *e)
{
	keyval_Item item;
	int rc = table_get(txn, a, arena_printf(a, "%s%s", prefix, name), &item, e);
	*out = rc == 0 ? arena_str(a, pb_bytes_view(item.value)) : NULL;
	return rc == E_NOTFOUND ? 0 : rc;
}

static int find_by_subject(struct kv_txn *txn, struct person_login *l, iam_User *out, struct err *e)
{
	struct arena *a = &l->req->arena;
	const char *uid, *bound = NULL;
	int rc = read_key(txn, a, SUBJECTS, l->digest, &uid, e);
	if (rc == 0 && uid)
		rc = read_key(txn, a, USERS, uid, &bound, e);
	if (rc != 0)
		return rc;
	return cstr_eq(bound, l->digest) ? iam_get(txn, &iam_users, uid, iam_User_fields, a, out, e)
					 : E_NOTFOUND;
}

/* Replaces the name at `arg` by the first uid that differs from it only in case. */
static bool match_uid(void *arg, struct str uid, struct str row UNUSED)
{
	struct str *name = arg;
	if (!str_ieq(uid, *name))
		return true;
	*name = uid;
	return false;
}

static int find_by_name(struct kv_txn *txn, struct person_login *l, iam_User *out, struct err *e)
{
	struct arena *a = &l->req->arena;
	struct str name = str_of(l->is.name);
	if (iam_check_uid(l->is.name, NULL) != 0)
		return E_NOTFOUND;
	int rc = iam_get(txn, &iam_users, l->is.name, iam_User_fields, a, out, e);
	if (rc != E_NOTFOUND)
		return rc;
	rc = kv_each(txn, &iam_users, STR("\x01"), match_uid, &name, e);
	return rc != 0 ? rc
		       : iam_get(txn, &iam_users, arena_str(a, name), iam_User_fields, a, out, e);
}

/* Open DC/OS names a user's provider by its issuer, clients of DC/OS Enterprise by its id. */
static bool is_user_of(const iam_User *u, const iam_Provider *p)
{
	return cstr_eq(u->provider_type, "oidc") &&
	       (cstr_eq(u->provider_id, p->issuer) || cstr_eq(u->provider_id, p->id));
}

/* ---- refusals: the provider has vouched for the person, who may therefore learn why ---- */

static void refuse_stranger(struct person_login *l, const char *why)
{
	const char *name = l->is.name, *id = l->is.provider->id, *message;
	if (name)
		message = arena_printf(&l->req->arena,
				       "'%s' is not a user of this provider here; an administrator "
				       "can run `dcos security org users create --provider %s`",
				       name, id);
	else
		message = arena_printf(
			&l->req->arena,
			"Provider '%s' gave no e-mail address; an administrator can choose another "
			"claim with `dcos security cluster oidc modify --user-claim`",
			id);
	login_refuse_saying(l->req, name ? name : "", "oidc-login", why, message);
}

static void refuse_namesake(struct person_login *l, const char *uid)
{
	const char *message = arena_printf(
		&l->req->arena,
		"'%s' belongs to another account at this provider; if yours has replaced it, an "
		"administrator can run `dcos security cluster oidc unbind %s`",
		uid, uid);
	login_refuse_saying(l->req, uid, "oidc-login", "the user is bound to another subject",
			    message);
}

/* ---- creating the user ---- */

static bool is_in_domains(const struct person *p, const char *domains)
{
	const char *at = p->is_private ? NULL : strrchr(p->name, '@');
	for (struct str rest = str_of(domains); rest.p;) {
		struct str domain = str_trim(str_cut(&rest, ','));
		if (str_eq_c(domain, "*") || (at && at[1] && str_ieq(domain, str_of(at + 1))))
			return true;
	}
	return false;
}

/* As in DC/OS, the first login to an open cluster without users creates one. */
static bool may_create(struct kv_txn *txn, const struct person_login *l)
{
	const struct iam *iam = l->req->arg;
	bool first =
		kv_count(txn, &iam_users) == 0 && access_mode(iam->access) == iam_Mode_DISABLED;
	return l->is.name && (first || is_in_domains(&l->is, l->is.provider->create_users));
}

static void create_user(struct person_login *l)
{
	iam_User u = {
		.uid = arena_strdup(&l->req->arena, l->is.name),
		.description = (char *)l->is.name,
		.provider_type = (char *)"oidc",
		.provider_id = l->is.provider->issuer,
	};
	for (char *c = u.uid; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	iam_Change change = { .has_kind = true, .kind = iam_Kind_USER_CREATE, .user = &u };
	iam_change(l->req, &change, l, person_step);
}

/* ---- binding ---- */

static void person_on_gone(struct http_req *r)
{
	struct person_login *l = r->user;
	call_cancel(l->binding);
}

/* If another login was quicker, the next step finds its binding. */
static void person_on_bound(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct person_login *l = c->user;
	l->binding = NULL;
	l->req->gone = NULL;
	if (e->code != 0)
		iam_reply_err(l->req, e);
	else
		iam_freshen(l->req, l, person_step);
}

static void bind_user(struct person_login *l, const char *uid)
{
	const struct iam *iam = l->req->arg;
	struct call *c = l->binding = call_new(iam->master->keyval);
	keyval_Op *op = call_add_op(c, keyval_OpKind_PUT, arena_printf(&c->arena, USERS "%s", uid),
				    str_of(l->digest));
	op->has_if_revision = true; /* 0: only if there is none */
	call_add_op(c, keyval_OpKind_PUT, arena_printf(&c->arena, SUBJECTS "%s", l->digest),
		    str_of(uid));
	c->done = person_on_bound;
	c->user = l->req->user = l;
	l->req->gone = person_on_gone;
	call_start(c);
}

static void person_on_unbound(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	iam_done_changed(call_request(c), NULL, e);
}

void person_unbind(struct http_req *r)
{
	const struct iam *iam = r->arg;
	struct call *c = call_new_for(iam->master->keyval, r, person_on_unbound);
	call_add_op(c, keyval_OpKind_DELETE,
		    arena_printf(&c->arena, USERS STR_FMT, STR_ARG(r->params[0])), str_of(NULL));
	call_start(c);
}

/* ---- groups: the members of NAME@PROVIDER are those whose claim lists NAME ---- */

/* Keycloak sends paths such as "/shop/admins". A gid has '_' for a slash or a space. */
static bool names_group(yyjson_val *value, struct str group)
{
	struct str claimed =
		str_n(yyjson_get_str(value), yyjson_is_str(value) ? yyjson_get_len(value) : 0);
	claimed = str_from(claimed, str_starts(claimed, STR("/")));
	if (claimed.len == 0 || claimed.len != group.len)
		return false;
	for (size_t i = 0; i < group.len; i++)
		if (group.p[i] != (claimed.p[i] == '/' || claimed.p[i] == ' ' ? '_' : claimed.p[i]))
			return false;
	return true;
}

static bool claims_group(yyjson_val *claim, struct str group)
{
	yyjson_val *value;
	size_t i, n;
	yyjson_arr_foreach(claim, i, n, value) {
		if (names_group(value, group))
			return true;
	}
	return names_group(claim, group);
}

static bool has_member(const iam_Group *g, const char *uid)
{
	for (size_t i = 0; i < g->members_count; i++)
		if (cstr_eq(g->members[i], uid))
			return true;
	return false;
}

/* Sets kind and gid of `change` if a membership of change->uid differs from the claim. */
static int find_group_change(struct kv_txn *txn, const struct person *p, struct arena *a,
			     iam_Change *change, struct err *e)
{
	iam_Group *groups;
	size_t count;
	int rc = IAM_LIST(txn, &iam_groups, iam_Group, a, &groups, &count, e);
	for (size_t i = 0; rc == 0 && i < count && !change->gid; i++) {
		const iam_Group *g = &groups[i];
		const char *at = strrchr(g->gid, '@');
		if (!at || !cstr_eq(at + 1, p->provider->id))
			continue;
		bool claimed = claims_group(p->groups, str_n(g->gid, (size_t)(at - g->gid)));
		if (claimed == has_member(g, change->uid))
			continue;
		change->kind = claimed ? iam_Kind_MEMBER_ADD : iam_Kind_MEMBER_REMOVE;
		change->gid = g->gid;
	}
	return rc;
}

/* ---- the login ---- */

static void step_as_user(struct kv_txn *txn, struct person_login *l, char *uid)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	iam_Change membership = { .has_kind = true, .uid = uid };
	struct err e = { 0 };
	const char *bound;
	int rc = read_key(txn, &a, USERS, uid, &bound, &e);
	if (rc == 0 && l->is.provider->groups_claim)
		rc = find_group_change(txn, &l->is, &a, &membership, &e);

	if (rc != 0)
		iam_reply_err(l->req, &e);
	else if (!bound)
		bind_user(l, uid);
	else if (!cstr_eq(bound, l->digest))
		refuse_namesake(l, uid);
	else if (membership.gid)
		iam_change(l->req, &membership, l, person_step);
	else
		login_proved_to(l->req, uid, l->is.target);
}

static void person_step(struct http_req *r, void *arg, const struct err *failure)
{
	const struct iam *iam = r->arg;
	struct person_login *l = arg;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = *failure;
	if (e.code != 0 || store_read(iam->master->store, &txn, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	iam_User u = { 0 };
	int rc = find_by_subject(txn, l, &u, &e);
	if (rc == E_NOTFOUND)
		rc = find_by_name(txn, l, &u, &e);

	if (rc == E_NOTFOUND && may_create(txn, l))
		create_user(l);
	else if (rc == E_NOTFOUND)
		refuse_stranger(l, "unknown user");
	else if (rc != 0)
		iam_reply_err(r, &e);
	else if (!is_user_of(&u, l->is.provider))
		refuse_stranger(l, "the user belongs to another provider");
	else
		step_as_user(txn, l, u.uid);
}

void person_log_in(struct http_req *r, const struct person *p)
{
	struct person_login *l = arena_new(&r->arena, struct person_login);
	const char *identity = arena_printf(&r->arena, "%s\n%s", p->provider->issuer, p->subject);
	uint8_t digest[32];
	l->is = *p;
	l->req = r;
	sha256(identity, strlen(identity), digest);
	hex_encode(digest, sizeof(digest), l->digest);
	person_step(r, l, &(struct err){ 0 });
}
