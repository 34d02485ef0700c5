/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See policy.h. Grant subjects are "u" + uid or "g" + gid, so a user and a group may share a name.
 */
#include "roles/node/access/policy.h"

#include "net/base/map.h"
#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "net/jwt.h"
#include "net/tls/scram.h"
#include "net/tls/tls.h"

#define TOKENS_MAX 4096                  /* the cache is cleared when full */

struct user {
	const char *uid;             /* in the arena */
	const char **gids;
	size_t gid_count;
	int64_t since_us;
};

/* The grants on one resource. */
struct policy_resource {
	const char *rid;
	struct map actions;          /* subject -> action bits, stored in the pointer */
};

struct token {
	const char *uid;
	int64_t until_us;            /* 0: never expires */
	size_t len;
	char text[];
};

struct policy {
	struct arena arena;
	iam_Policy msg;
	struct map users, resources, keys, revoked;      /* by uid, by rid, by kid (struct jwt_key), by digest */
	struct map tokens;           /* verified ones, by header and claims: struct token on the heap */
	size_t holders;              /* see policy_hold */
};

/* ---- building ---- */

static char *subject(struct arena *a, const char *uid, const char *gid) { return arena_printf(a, "%c%s", uid ? 'u' : 'g', uid ? uid : gid); }

static void add_users(struct policy *p)
{
	for (size_t i = 0; i < p->msg.users_count; i++) {
		const iam_User *u = &p->msg.users[i];
		struct user *user = arena_new(&p->arena, struct user);
		if (!u->uid)
			continue;
		user->uid = u->uid;
		user->since_us = u->since_us;
		(void)map_put_c(&p->users, u->uid, user);
	}
}

/* Fill in each user's groups in two passes: count, then store. */
static void add_groups(struct policy *p)
{
	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < p->msg.groups_count; i++) {
			const iam_Group *g = &p->msg.groups[i];
			for (size_t m = 0; m < g->members_count; m++) {
				struct user *user = map_find_c(&p->users, g->members[m]);
				if (!user)
					continue;
				if (pass == 1 && !user->gids) {
					user->gids = arena_array(&p->arena, const char *, user->gid_count);
					user->gid_count = 0;
				}
				if (pass == 1)
					user->gids[user->gid_count] = g->gid;
				user->gid_count++;
			}
		}
	}
}

static void add_root(struct policy *p)
{
	static const char *superusers[] = { SUPERUSERS };
	struct user *root = arena_new(&p->arena, struct user);
	*root = (struct user){ .uid = LOCAL_ROOT, .gids = superusers, .gid_count = 1 };
	(void)map_put_c(&p->users, LOCAL_ROOT, root);
}

/*
 * Normalize a resource id. DC/OS' documentation writes "…:/dev" with a trailing slash, or slash and
 * star. It also omits the leading slash for jobs and secrets, and separates job names with dots.
 */
static struct str plain_rid(struct arena *a, const char *rid)
{
	if (cstr_starts(rid, PERMISSION_JOBS ":")) {
		const char *id = rid + strlen(PERMISSION_JOBS ":");
		rid = permission_of_job(a, str_of(id + (id[0] == '/')));
	} else if (cstr_starts(rid, PERMISSION_SECRETS ":")) {
		const char *path = rid + strlen(PERMISSION_SECRETS ":");
		rid = arena_printf(a, PERMISSION_SECRETS ":/%s", path + (path[0] == '/'));
	}
	struct str s = str_of(rid);
	if (str_ends(s, STR("/*")))
		s.len--;
	if (str_ends(s, STR("/")) && !str_ends(s, STR(":/")))
		s.len--;
	return s;
}

static void add_grants(struct policy *p, struct policy_resource *res, const iam_Resource *r)
{
	for (size_t i = 0; i < r->grants_count; i++) {
		const iam_Grant *g = &r->grants[i];
		if (!g->uid && !g->gid)
			continue;
		const char *key = subject(&p->arena, g->uid, g->gid);
		uintptr_t before = (uintptr_t)map_find_c(&res->actions, key);
		(void)map_put_c(&res->actions, key, (void *)(before | (uintptr_t)g->actions));
	}
}

static void add_resources(struct policy *p)
{
	for (size_t i = 0; i < p->msg.resources_count; i++) {
		const iam_Resource *r = &p->msg.resources[i];
		struct str rid = plain_rid(&p->arena, r->rid ? r->rid : "");
		struct policy_resource *res = map_find(&p->resources, rid);
		if (!r->rid)
			continue;
		if (!res) {
			res = arena_new(&p->arena, struct policy_resource);
			res->rid = r->rid;
			(void)map_put(&p->resources, rid, res);
		}
		add_grants(p, res, r);
	}
}

static int add_keys(struct policy *p, struct err *e)
{
	for (size_t i = 0; i < p->msg.keys_count; i++) {
		struct jwt_key *key;
		int rc = jwt_key_read_public(p->msg.keys[i].public_key ? p->msg.keys[i].public_key : "", &key, e);
		if (rc != 0)
			return rc;
		jwt_key_free(map_put_c(&p->keys, p->msg.keys[i].kid ? p->msg.keys[i].kid : "", key));
	}
	for (size_t i = 0; i < p->msg.revoked_count; i++)
		(void)map_put(&p->revoked, pb_bytes_view(p->msg.revoked[i].digest), &p->msg.revoked[i]);
	return 0;
}

int policy_new(struct str encoded, struct policy **out, struct err *e)
{
	struct policy *p = xcalloc(1, sizeof(*p));
	arena_init(&p->arena, ARENA_MAX_DEFAULT);
	int rc = pb_read(&p->arena, iam_Policy_fields, encoded, &p->msg, e);
	if (rc == 0) {
		add_users(p);
		add_groups(p);
		add_root(p);
		add_resources(p);
		rc = add_keys(p, e);
	}
	if (rc != 0)
		policy_free(p);
	else
		*out = p;
	return rc;
}

static void forget_tokens(struct policy *p)
{
	map_each(&p->tokens, it)
		free(it->value);
	map_clear(&p->tokens);
}

struct policy *policy_hold(const struct policy *p)
{
	struct policy *held = (struct policy *)p;
	held->holders++;
	return held;
}

void policy_free(struct policy *p)
{
	if (!p || p->holders-- > 0)
		return;
	map_each(&p->resources, it)
		map_fini(&((struct policy_resource *)it->value)->actions);
	map_each(&p->keys, it)
		jwt_key_free(it->value);
	forget_tokens(p);
	map_fini(&p->tokens);
	map_fini(&p->users);
	map_fini(&p->resources);
	map_fini(&p->keys);
	map_fini(&p->revoked);
	arena_fini(&p->arena);
	free(p);
}

iam_Mode policy_mode(const struct policy *p) { return p ? p->msg.mode : iam_Mode_DISABLED; }

/* ---- the policy for RPC ---- */

static const struct caller_grant {
	const char *caller, *resource;       /* below PERMISSION_INTERNAL */
	unsigned actions;
} caller_grants[] = {
	{ CALLER_STRANGER, "certificate", MAY_CREATE },      /* the handler asks for the join token */
	{ CALLER_LOCAL,    "certificate", MAY_CREATE },
	{ CALLER_LOCAL,    "container",   MAY_FULL },
	{ CALLER_LOCAL,    "view",        MAY_FULL },
	{ CALLER_NODE,     "certificate", MAY_FULL },
	{ CALLER_NODE,     "keys",        MAY_FULL },
	{ CALLER_NODE,     "report",      MAY_CREATE },
	{ CALLER_NODE,     "secrets",     MAY_READ },        /* the handler gives those of its own tasks */
	{ CALLER_NODE,     "view",        MAY_READ },
	{ CALLER_MASTER,   "agent",       MAY_FULL },
	{ CALLER_MASTER,   "certificate", MAY_FULL },
	{ CALLER_MASTER,   "keys",        MAY_FULL },
	{ CALLER_MASTER,   "quorum",      MAY_FULL },
	{ CALLER_MASTER,   "report",      MAY_CREATE },
	{ CALLER_MASTER,   "secrets",     MAY_READ },
	{ CALLER_MASTER,   "state",       MAY_FULL },
	{ CALLER_MASTER,   "view",        MAY_FULL },
};

/* It has no maps, so that the supervisors of containers need no memory for it. */
const struct policy *policy_of_callers(void)
{
	static const struct policy callers;
	return &callers;
}

/* ---- deciding ---- */

static bool covers(unsigned actions, enum may action) { return (actions & (action | MAY_FULL)) != 0; }

static bool granted(const struct policy_resource *r, char kind, const char *name, enum may action)
{
	char key[512];
	key[0] = kind;
	return str_put(key + 1, sizeof(key) - 1, str_of(name)) &&
	       covers((unsigned)(uintptr_t)map_find_c(&r->actions, key), action);
}

static bool granted_to_caller(const char *caller, const char *rid, enum may action, struct reason *out)
{
	for (const struct caller_grant *g = caller_grants; g < caller_grants + ARRAY_LEN(caller_grants); g++)
		if (cstr_eq(g->caller, caller) && cstr_starts(rid, PERMISSION_INTERNAL) &&
		    strcmp(rid + strlen(PERMISSION_INTERNAL), g->resource) == 0 && covers(g->actions, action)) {
			*out = (struct reason){ "granted to such callers", NULL, NULL };
			return true;
		}
	*out = (struct reason){ "not granted to such callers", NULL, NULL };
	return false;
}

static bool granted_to(const struct policy_resource *r, const struct user *u, enum may action, struct reason *out)
{
	*out = (struct reason){ "granted to the user", r->rid, NULL };
	if (granted(r, 'u', u->uid, action))
		return true;
	for (size_t i = 0; i < u->gid_count; i++) {
		*out = (struct reason){ "granted to the group", r->rid, u->gids[i] };
		if (granted(r, 'g', u->gids[i], action))
			return true;
	}
	return false;
}

static bool is_superuser(const struct policy *p, const struct user *u, struct reason *out)
{
	const struct policy_resource *r = map_find_c(&p->resources, SUPERUSER_RID);
	for (size_t i = 0; i < u->gid_count; i++) {
		*out = (struct reason){ "superuser", SUPERUSER_RID, u->gids[i] };
		if (strcmp(u->gids[i], SUPERUSERS) == 0)
			return true;
	}
	return r && granted_to(r, u, MAY_ALL, out);
}

/*
 * Return the length of the parent resource, which ends before the last ':' or a path's last '/'. 0
 * if there is none.
 */
static size_t parent(const char *rid, size_t len)
{
	size_t colon = len;
	while (colon > 0 && rid[colon - 1] != ':')
		colon--;
	if (colon < len && rid[colon] == '/') {
		size_t slash = len - 1;
		while (rid[slash] != '/')
			slash--;
		/* The parent of "x:/dev" is "x:/", whose parent is "x". */
		return slash > colon ? slash : len > colon + 1 ? colon + 1 : colon - 1;
	}
	return colon > 0 ? colon - 1 : 0;
}

bool policy_allows(const struct policy *p, const char *uid, const char *rid, enum may action, struct reason *out)
{
	struct reason ignored;
	out = out ? out : &ignored;
	if (p == policy_of_callers())
		return granted_to_caller(uid, rid, action, out);
	const struct user *u = uid ? map_find_c(&p->users, uid) : NULL;
	if (u && is_superuser(p, u, out))
		return true;
	for (size_t len = strlen(rid); u && len > 0; len = parent(rid, len)) {
		const struct policy_resource *r = map_find(&p->resources, str_n(rid, len));
		if (r && granted_to(r, u, action, out))
			return true;
	}
	*out = (struct reason){ u ? "nothing that covers it is granted" : uid ? "there is no such user" : "nobody is logged in", NULL, NULL };
	return false;
}

bool policy_allows_some(const struct policy *p, const char *uid, const char *rid, enum may action)
{
	const struct user *u = uid ? map_find_c(&p->users, uid) : NULL;
	struct reason ignored;
	size_t len = strlen(rid);
	if (!u || policy_allows(p, uid, rid, action, NULL))
		return u;
	map_each(&p->resources, it) {
		const struct policy_resource *r = it->value;
		if (strncmp(r->rid, rid, len) == 0 && (r->rid[len] == ':' || r->rid[len] == '/') && granted_to(r, u, action, &ignored))
			return true;
	}
	return false;
}

bool policy_allows_app(const struct policy *p, struct arena *a, const char *uid,
		       const struct app_permission *of, const char *app, struct reason *out)
{
	if (policy_allows(p, uid, arena_printf(a, "%s:%s", of->rid, app), of->action, out) ||
	    policy_allows(p, uid, arena_printf(a, PERMISSION_APPS ":%s", app), of->marathon, out))
		return true;
	return permission_app_is_run(app) &&
	       policy_allows(p, uid, arena_printf(a, PERMISSION_JOBS ":%s", app), of->metronome, out);
}

/* ---- tokens ---- */

static int refuse(struct err *e, const char *why) { return err_set(e, E_UNAUTHORIZED, "%s", why); }

static const struct jwt_key *key_of(const struct policy *p, const struct jwt *t)
{
	const struct jwt_key *key = t->kid.p ? map_find(&p->keys, t->kid) : NULL;
	return key && jwt_verify(key, t) ? key : NULL;
}

/* Read a time claim: 0 if it is absent, false if it is not a valid number. */
static bool read_time(yyjson_val *claims, const char *name, int64_t *out_us)
{
	yyjson_val *v = yyjson_obj_get(claims, name);
	*out_us = 0;
	if (!v)
		return true;
	double seconds = yyjson_get_num(v);
	*out_us = (int64_t)(seconds * SEC);
	return yyjson_is_num(v) && seconds > 0 && seconds < 1e12;
}

static int verify(struct policy *p, struct str token, int64_t unix_us, struct token *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jwt t;
	struct err ignored;
	yyjson_val *claims;
	int rc = jwt_read(&a, token, &t, e);
	if (rc != 0)
		return rc;
	if (!key_of(p, &t))
		return refuse(e, "the token is not signed by this cluster");
	if (json_parse_in(&a, t.claims, &claims, &ignored) != 0 || !read_time(claims, "exp", &out->until_us))
		return refuse(e, "the token's claims cannot be read");
	const char *uid = json_str(claims, "uid", NULL);
	const struct user *u = uid ? map_find_c(&p->users, uid) : NULL;
	if (!u)
		return refuse(e, "the token's user does not exist");
	if (out->until_us != 0 && out->until_us <= unix_us)
		return refuse(e, "the token has expired");
	if (json_int(claims, CLAIM_SINCE, 0) != u->since_us)
		return refuse(e, "the token is from before the user's last change of password");
	out->uid = u->uid;
	return 0;
}

bool policy_revokes(const struct policy *p, const uint8_t digest[32])
{
	return p && map_find(&p->revoked, str_n((const char *)digest, 32));
}

/* Verify a token and add it to the cache. A logout makes a new policy, so those in it are not revoked. */
static int learn(struct policy *p, struct str key, struct str token, int64_t unix_us, struct token **out,
		 struct err *e)
{
	struct token fresh = { .len = token.len };
	uint8_t digest[32];
	sha256(token.p, token.len, digest);
	if (policy_revokes(p, digest))
		return refuse(e, "the token was logged out");
	int rc = verify(p, token, unix_us, &fresh, e);
	if (rc != 0)
		return rc;
	if (map_count(&p->tokens) >= TOKENS_MAX)
		forget_tokens(p);
	*out = xmalloc(sizeof(fresh) + token.len);
	**out = fresh;
	memcpy((*out)->text, token.p, token.len);
	free(map_put(&p->tokens, key, *out));
	return 0;
}

int policy_identify(struct policy *p, struct str token, int64_t unix_us, const char **out_uid, struct err *e)
{
	/* The signature is the secret part, so it is compared in constant time instead of looked up. */
	ssize_t dot = str_rfind(token, '.');
	struct str key = str_head(token, dot < 0 ? 0 : (size_t)dot);
	struct token *known = map_find(&p->tokens, key);
	if (!known || known->len != token.len || !bytes_same(known->text, token.p, token.len)) {
		int rc = learn(p, key, token, unix_us, &known, e);
		if (rc != 0)
			return rc;
	}
	if (known->until_us != 0 && known->until_us <= unix_us)
		return refuse(e, "the token has expired");
	*out_uid = known->uid;
	return 0;
}

const char *policy_reads_metrics(const struct policy *p, struct arena *a, struct str token, int64_t unix_us)
{
	struct jwt t;
	struct err ignored = { 0 };
	yyjson_val *claims;
	int64_t until_us;
	if (jwt_read(a, token, &t, &ignored) != 0 || !key_of(p, &t) || json_parse_in(a, t.claims, &claims, &ignored) != 0 ||
	    !read_time(claims, "exp", &until_us) || until_us <= unix_us || !cstr_eq(json_str(claims, "scope", NULL), SCOPE_METRICS))
		return NULL;
	return json_str(claims, "sub", NULL);
}
