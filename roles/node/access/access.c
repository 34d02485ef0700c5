/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See access.h. The effect of each mode:
 *
 *                         disabled   permissive                    strict
 *   Admin Router          open       login required, checked       login required, checked
 *   other ports           open       checked if a token is sent    login required, checked
 *   … Mesos' permissions  open       open                          checked
 *   redirected to HTTPS   nobody     browsers at Admin Router      clients outside the cluster
 *
 * The mode is saved on disk, so that a node that starts while no master is reachable does not treat
 * a closed cluster as open.
 */
#include "roles/node/access/access.h"

#include "net/base/log.h"
#include "net/http/recheck.h"
#include "net/http/util.h"
#include "net/json.h"
#include "net/tls/scram.h"
#include "roles/mesos/words.h"
#include "roles/node/access/callers.h"
#include "roles/node/access/facts_view.h"
#include "roles/node/access/insiders.h"
#include "roles/node/access/node_peers.h"
#include "roles/node/access/refusal.h"
#include "roles/node/access/strangers.h"
#include "roles/node/access/vouch.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/identity/role_identity.h"

struct access {
	struct node *node;           /* borrowed */
	struct policy *draft;        /* owned; changes are staged in it */
	struct policy *policy;       /* the same; NULL: not received yet */
	bool was_closed;             /* according to the file */
	struct node_tokens nodes;
	struct node_peers peers;
	struct audit_log audit;
	struct insiders insiders;
	struct map vouched;          /* secret -> uid, borrowed */
	struct strangers strangers;
	const struct acls *acls;     /* borrowed; NULL: none */

	/* Only in processes other than masters. */
	struct access_door door;
	struct view_watch watch;
	struct view_version seen;
};

/* ---- the policy ---- */

struct access *access_new(struct node *n)
{
	struct access *a = xcalloc(1, sizeof(*a));
	a->node = n;
	a->draft = policy_new();
	audit_init(&a->audit);
	node_peers_init(&a->peers, n, &a->policy);
	a->was_closed = closed_recall(n);
	return a;
}

void access_free(struct access *a)
{
	if (!a)
		return;
	policy_free(a->draft);
	node_tokens_fini(&a->nodes);
	node_peers_fini(&a->peers);
	audit_fini(&a->audit);
	insiders_fini(&a->insiders);
	map_fini(&a->vouched);
	members_fini(&a->strangers.members);
	problem_report_stop(&a->strangers.report);
	free(a);
}

static void remember(struct access *a, bool closed)
{
	struct err e = { 0 };
	if (closed == a->was_closed)
		return;
	if (closed_remember(a->node, closed, &e) != 0)
		LOG(WARN, "the security mode cannot be remembered", "reason=%s", e.text);
	a->was_closed = closed;
}

struct fact_set *access_facts(struct access *a) { return policy_facts(a->draft); }

void access_commit(struct access *a)
{
	iam_Mode before = access_mode(a);
	a->policy = a->draft = policy_commit(a->draft);
	if (access_mode(a) != before)
		LOG(INFO, "security mode", "mode=%s", access_mode_name(access_mode(a)));
	remember(a, access_mode(a) != iam_Mode_DISABLED);
	callers_audit_permitted(a->was_closed && a->node->audit != AUDIT_REFUSALS);
}

iam_Mode access_mode(const struct access *a) { return policy_mode(a->policy); }
const struct policy *access_policy(const struct access *a) { return a->policy; }

static const char *const modes[] = { [iam_Mode_DISABLED] = "disabled", [iam_Mode_PERMISSIVE] = "permissive", [iam_Mode_STRICT] = "strict" };

const char *access_mode_name(iam_Mode mode) { return modes[mode]; }

bool access_mode_of(struct str name, iam_Mode *out)
{
	for (size_t i = 0; i < ARRAY_LEN(modes); i++)
		if (str_eq_c(name, modes[i])) {
			*out = (iam_Mode)i;
			return true;
		}
	return false;
}

void access_vouch(struct access *a, const char *secret, const char *uid)
{
	if (uid)
		(void)map_put_c(&a->vouched, secret, (void *)uid);
	else
		(void)map_remove_c(&a->vouched, secret);
}

/* ---- responses ---- */

#define PAGE_POLICY "default-src 'none'; frame-ancestors 'none'"
/* Whether the client is a browser: only browsers explicitly accept text/html. */
static bool wants_page(const struct http_req *r)
{
	struct str accept = http_req_header(r, "Accept");
	return accept.len > 0 && memmem(accept.p, accept.len, "text/html", 9);
}

/* `text` must not contain HTML special characters. */
static void reply_page(struct http_req *r, int status, const char *title, const char *text, const char *to)
{
	AUTO_BUF struct buf page = BUF_INIT;
	AUTO_BUF struct buf target = BUF_INIT;
	url_encode(&target, r->target);
	http_set_header(r, "Cache-Control", "no-store");
	http_set_header(r, "Content-Security-Policy", "%s", PAGE_POLICY);
	buf_printf(&page, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>%s</title>", title);
	if (to && r->method == GET)
		buf_printf(&page, "<meta http-equiv=\"refresh\" content=\"0; url=%s?redirect=%s\">", to, buf_cstr(&target));
	buf_printf(&page, "</head><body><h1>%d %s</h1><p>%s</p></body></html>\n", status, title, text);
	http_reply(r, status, "text/html; charset=UTF-8", buf_view(&page));
}

/* r->arg: the door */
static void unauthorized(struct http_req *r)
{
	static const char login_text[] = "This cluster requires a login: run `dcos auth login`, or open /login in a browser.";
	const struct access_door *door = r->arg;
	if (door->front && str_starts(r->path, STR("/git/")) && !http_req_header(r, "Sec-Fetch-Site").p) {
		http_set_header(r, "WWW-Authenticate", "Basic realm=\"dcos\"");     /* git knows no other */
		http_reply_text(r, 401, "The password is no valid deploy token; make one with `dcos compose token create NAME`.");
		return;
	}
	http_set_header(r, "WWW-Authenticate", "%s", door->challenge ? door->challenge : "acsjwt");
	if (wants_page(r)) {
		reply_page(r, 401, "Authorization Required", login_text, "/login");
		return;
	}
	http_set_header(r, "Cache-Control", "no-store");
	http_reply_message(r, 401, "%s", login_text);
}

/* The permission that a refused request lacked. */
struct missing {
	const char *rid, *uid;       /* rid NULL: no grant would help */
	enum may may;
	const char *reason;          /* what needs the permission; NULL: the request itself */
};

/* Whether text is safe in a command that users paste into a shell. */
static bool is_plain(const char *text)
{
	return text && text[strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:/._@-")] == '\0';
}

/* Such a grant would end the separation of tenants, so a refusal does not suggest it. */
static bool is_sweeping(const struct missing *m)
{
	return cstr_eq(m->rid, "dcos:adminrouter:acs") || cstr_eq(m->rid, SUPERUSER_RID) ||
	       (cstr_eq(m->rid, PERMISSION_APPS ":/") && m->may != MAY_READ);
}

static const char *forbidden_text(struct arena *a, const struct missing *m, enum words words)
{
	const char *refusal = "You are not authorized to perform this operation";
	if (!m || !m->rid)
		return refusal;
	if (m->reason)
		refusal = arena_printf(a, "%s: %s", refusal, words_choose(a, words, m->reason));
	if (!is_plain(m->rid) || !is_plain(m->uid))
		return arena_printf(a, "%s; `dcos security why` tells what is missing.", refusal);
	if (is_sweeping(m))
		return arena_printf(a, "%s. Missing permission: %s %s. That is for administrators; ask one "
				    "to do this.", refusal, m->rid, may_name(m->may));
	return arena_printf(a, "%s. Missing permission: %s %s. An administrator can grant it: dcos security org users grant %s %s %s", refusal, m->rid,
			    may_name(m->may), m->uid, m->rid, may_name(m->may));
}

const char *access_refusal(struct http_req *r, const char *rid, const char *reason, enum words words)
{
	return forbidden_text(&r->arena, &(struct missing){ rid, r->uid, MAY_FULL, reason }, words);
}

static void reply_forbidden(struct http_req *r, const struct missing *m)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const char *text = forbidden_text(&r->arena, m, WORDS_OF_DCOS);
	if (wants_page(r)) {
		reply_page(r, 403, "Forbidden", text, NULL);
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "message", text);
	if (m && m->reason)
		jw_str(&w, "messageForCompose", forbidden_text(&r->arena, m, WORDS_OF_COMPOSE));
	if (m && m->rid) {
		jw_obj(&w, "missing");
		jw_str(&w, "resource", m->rid);
		jw_str(&w, "action", may_name(m->may));
		jw_end(&w);
	}
	jw_end(&w);
	http_set_header(r, "Cache-Control", "no-store");
	http_reply_json(r, 403, &out);
}

/* r->user: struct missing, or NULL */
static void forbidden(struct http_req *r) { reply_forbidden(r, r->user); }

static void not_ready(struct http_req *r)
{
	http_set_header(r, "Retry-After", "1");
	http_reply_message(r, 503, "This node has not received the access policy yet; try again in a moment");
}

/* Redirect to the same URL over TLS. Only Admin Router has a separate port for it. */
static void to_tls(struct http_req *r)
{
	const struct access_door *door = r->arg;
	struct str host = http_req_header(r, "Host");
	ssize_t colon = str_rfind(host, ':');
	if (door->front && colon > 0 && str_find(str_from(host, (size_t)colon), ']') < 0)
		host = str_head(host, (size_t)colon);
	const char *port = !door->front || door->tls_port == 443 ? "" : arena_printf(&r->arena, ":%u", door->tls_port);
	const char *origin = arena_printf(&r->arena, "https://" STR_FMT "%s", STR_ARG(host), port);
	http_set_header(r, "Cache-Control", "no-store");
	http_set_header(r, "Location", "%s" STR_FMT, origin, STR_ARG(r->target));
	if (door->front)
		http_reply_message(r, 307, "This cluster requires HTTPS: run `dcos cluster setup %s`", origin);
	else
		http_reply_message(r, 307, "This cluster requires HTTPS: use %s", origin);
}

static bool is_strict(const struct access_door *door) { return access_mode(door->access) == iam_Mode_STRICT; }

/*
 * Programs can always read what is public, such as the CA's certificate and ACME's challenges.
 * Mesos' drivers cannot follow redirects, and CRAM-MD5 does not send their secrets.
 */
static bool works_without_tls(const struct permission *p, const struct http_req *r)
{
	if (p && cstr_eq(p->name, "public"))
		return r->method == GET && !str_eq(r->path, STR("/"));
	return p && cstr_eq(p->name, "mesos:driver");
}

/* A load balancer or another master may have ended the client's TLS; a redirect would then never end. */
static bool belongs_on_tls(const struct access_door *door, const struct permission *p, const struct http_req *r)
{
	char from[SOCK_ADDR_TEXT];
	if (door->tls_port == 0 || http_client_uses_tls(r) || http_req_header(r, "Host").len == 0)
		return false;
	if (door->front && r->method == GET && wants_page(r))
		return true;
	if (!(door->https_only || is_strict(door)) || works_without_tls(p, r))
		return false;
	sock_addr_host(&r->peer, from);
	return !insiders_have(&door->access->insiders, door->access->node, from) &&
	       !(door->is_master && door->is_master(door, from));
}

static bool is_forwarded_by_master(const struct access_door *door, const struct http_req *r)
{
	char from[SOCK_ADDR_TEXT];
	if (!door->is_master || !http_req_header(r, "X-Real-IP").p)
		return false;
	sock_addr_host(&r->peer, from);
	return door->is_master(door, from);
}

/* The bodies of refused requests are discarded. */
static const struct route unauthorized_row = { .fn = unauthorized, .body_max = HTTP_BODY_STREAM };
static const struct route to_tls_row = { .fn = to_tls, .body_max = HTTP_BODY_STREAM };
static const struct route forbidden_row = { .fn = forbidden, .body_max = HTTP_BODY_STREAM };
static const struct route not_ready_row = { .fn = not_ready, .body_max = HTTP_BODY_STREAM };

/*
 * The processes of a node read each other's APIs with a token that is derived from the node's key.
 * It is derived for each request, because a role may start before the node has a key.
 */
static bool is_own_token(const struct access_door *door, const struct http_req *r, struct str token)
{
	char own[OWN_TOKEN_BYTES];
	return token.len == OWN_TOKEN_BYTES - 1 && r->method == GET && !door->front &&
	       role_identity_token(door->access->node, own) && bytes_same(token.p, own, token.len);
}

/*
 * Return the name of the node that sent this token, or NULL if the token is invalid or the node was
 * removed.
 */
static const char *node_name(struct access *a, struct str token, int64_t unix_us)
{
	const struct proof_signer *s = node_tokens_check(&a->nodes, a->node, token, unix_us);
	return s && !policy_revokes(a->policy, s->key_sha256) ? s->name : NULL;
}

/* ---- deciding ---- */

struct decision {
	bool allowed;
	const char *rid;             /* NULL: no resource was checked */
	enum may may;
	struct reason why;
};

static bool is_audited(const struct access *a, bool allowed, bool routine)
{
	return !allowed || a->node->audit == AUDIT_ALL || (a->node->audit == AUDIT_USERS && !routine);
}

/* routine: the request comes from the cluster itself, or needs no login. */
static void audit(const struct http_req *r, const struct access_door *door, const char *uid,
		  const struct decision *d, bool routine)
{
	char from[SOCK_ADDR_TEXT];
	if (!is_audited(door->access, d->allowed, routine))
		return;
	sock_addr_text(&r->peer, from);
	struct audit_line line = { d->allowed, uid, d->rid, d->may, door->name, d->why.text,
				   http_method_name(r->head ? HEAD : r->method), r->path, from };
	audit_write(&door->access->audit, r->loop, &line);
}

/* See ACCESS_LIMITED. */
static bool is_limited(const struct http_req *r) { return http_req_header(r, ACCESS_LIMITED).p; }

/* Whether this permission needs a login in the present mode. */
static bool needs_login(const struct access_door *door, const struct permission *p)
{
	return is_strict(door) || (door->front && p->by == BY_ADMINROUTER);
}

static const char apps_only[] = "limited to the user's apps";

static bool shows_credentials(const struct access_door *door, const struct permission *p, const char *uid,
			      struct http_req *r)
{
	return !uid && p->by == BY_MESOS && door->principal && door->principal(door->principal_arg, r);
}

static bool is_granted_in_part(const struct policy *policy, const struct permission *p, const char *uid,
			       const struct decision *d)
{
	for (size_t n = 0; permission_for_part(p, n); n++)
		if (policy_allows_some(policy, uid, permission_for_part(p, n), MAY_READ))
			return true;
	return permission_has_objects(p) && policy_allows_some(policy, uid, d->rid, d->may);
}

/* app is NULL unless the request concerns a single app. */
static struct decision decide_by_grants(const struct access_door *door, const struct permission *p, const char *uid, const char *app,
					struct http_req *r)
{
	const struct policy *policy = door->access->policy;
	const struct app_permission *of = app ? permission_for_apps(p) : NULL;
	struct decision d = { .rid = permission_rid(p, r), .may = permission_action(p, r->method) };
	if (permission_is_of_build(of, app)) {
		d = (struct decision){ .rid = arena_printf(&r->arena, PERMISSION_APPS ":%s", app), .may = MAY_UPDATE };
		d.allowed = policy_allows(policy, uid, d.rid, d.may, &d.why);
		return d;
	}
	d.allowed = policy_allows(policy, uid, d.rid, d.may, &d.why);
	if (!d.allowed && is_granted_in_part(policy, p, uid, &d)) {
		d.allowed = true;
		d.why = (struct reason){ "granted for a part of it", NULL, NULL };
	}
	const char *other = d.allowed ? NULL : permission_alternative(p, r);
	if (other)
		d.allowed = policy_allows(policy, uid, other, MAY_READ, &d.why);
	if (other && !d.allowed && cstr_starts(other, "dcos:secrets:list:"))
		d.rid = other;                   /* the refusal must not suggest a grant of the values */
	if (d.allowed || !of)
		return d;
	d.rid = arena_printf(&r->arena, "%s:%s", of->rid, app);
	d.may = of->action;
	d.allowed = policy_allows_app(policy, &r->arena, uid, of, app, &d.why);
	return d;
}

/* Make the access decision for a request. p is NULL if the route's permission is unknown. */
static struct decision decide(const struct access_door *door, const struct permission *p, const char *uid, bool shows_token, struct http_req *r)
{
	struct decision d = { 0 };
	bool limited = is_limited(r), strict = is_strict(door) || limited;
	if (!p) {
		d.rid = "unknown";
		d.why.text = "the route has an unknown permission";
	} else if (!p->rid) {
		/*
		 * Clients with other credentials connect from inside the cluster, not through Admin
		 * Router.
		 */
		d.allowed = p->self ? uid || !needs_login(door, p) || shows_credentials(door, p, uid, r)
				    : !limited || p->by != BY_MESOS;
		d.why.text = !p->self ? "open to everybody" : uid ? "logged in" : "needs a login";
	} else if (!strict && (p->by == BY_MESOS || (!needs_login(door, p) && !shows_token))) {
		d.allowed = true;
		d.why.text = "not enforced in permissive mode";
	} else {
		d = decide_by_grants(door, p, uid, permission_for_apps(p) ? permission_app(r) : NULL, r);
		if (!d.allowed && shows_credentials(door, p, uid, r)) {
			d.allowed = true;
			d.why = (struct reason){ "a principal of --credentials", NULL, NULL };
		}
		if (!d.allowed && p->self && uid && str_eq_c(r->params[0], uid)) {
			d.allowed = true;
			d.why = (struct reason){ "the user's own", NULL, NULL };
		}
	}
	return d;
}

/* Pass r on to a service that itself authorizes users of single apps. */
static bool pass_limited(const struct permission *p, const char *uid, struct http_req *r, struct decision *d)
{
	if (!p || !uid || !permission_passes_limited(p))
		return false;
	struct http_headers *h = &r->headers;
	struct http_header *rows = arena_array(&r->arena, struct http_header, h->count + 1);
	for (size_t i = 0; i < h->count; i++)
		rows[i] = h->rows[i];
	rows[h->count++] = (struct http_header){ STR(ACCESS_LIMITED), STR("true") };
	h->rows = rows;
	d->allowed = true;
	d->why = (struct reason){ apps_only, NULL, NULL };
	return true;
}

bool access_explain(const struct access_door *door, const char *uid, const struct route *row, struct http_req *r, const char **out_rid, struct reason *out_why)
{
	if (access_mode(door->access) == iam_Mode_DISABLED) {
		*out_rid = NULL;
		*out_why = (struct reason){ "access control is disabled", NULL, NULL };
		return true;
	}
	const struct permission *p = permission_find(row->permission);
	struct decision d = decide(door, p, uid, uid != NULL, r);
	if (!d.allowed && (pass_limited(p, uid, r, &d) || (door->apps_only && door->apps_only(row, r))))
		d = (struct decision){ .allowed = true, .rid = d.rid, .may = d.may, .why = { apps_only, NULL, NULL } };
	if (d.allowed && p && !p->rid && p->by == BY_MARATHON)
		d.why.text = "needs a login; Marathon then checks the permissions for each app";
	*out_rid = d.rid ? arena_printf(&r->arena, "%s %s", d.rid, may_name(d.may)) : NULL;
	*out_why = d.why;
	return d.allowed;
}

/* If this is a metrics request with a task's token, return the task's app; otherwise NULL. */
static const char *metrics_reader(const struct access *a, const struct permission *p, struct str token, struct http_req *r)
{
	return p && r->method == GET && token.p && permission_is_for_metrics(p) ?
	       policy_reads_metrics(a->policy, &r->arena, token, loop_unix_us(r->loop)) : NULL;
}

/* Who sends a request. The names are valid until the next token is verified. */
struct request_sender {
	struct str token;
	bool by_cookie;
	bool own;                    /* a process of this node */
	const char *uid;             /* NULL: not logged in */
	const char *other;           /* a node, or the app of a task */
	struct err why_not;          /* the token is not a user's */
};

/* uid: the user that an earlier table has found, or NULL. Tokens are checked as of unix_us. */
static void identify(const struct access_door *door, struct http_req *r, const char *uid, int64_t unix_us,
		     struct request_sender *out)
{
	*out = (struct request_sender){ .uid = uid };
	out->token = access_token(r, &out->by_cookie);
	out->own = is_own_token(door, r, out->token);
	if (out->own)
		out->uid = LOCAL_ROOT;
	else if (out->token.p && map_find(&door->access->vouched, out->token))
		out->uid = map_find(&door->access->vouched, out->token);
	else if (out->token.p && str_starts(out->token, STR(NODE_TOKEN)))
		out->other = node_name(door->access, out->token, unix_us);
	else if (!uid && out->token.p && str_starts(out->token, STR(PASS_PREFIX)))
		(void)pass_identify(&door->access->peers.passes, door->access->node, door->access->policy, out->token,
				    unix_us, &out->uid, &out->why_not);
	else if (!uid && out->token.p)
		(void)policy_identify(door->access->policy, out->token, unix_us, &out->uid, &out->why_not);
}

/* *out_instead: the row that serves an allowed request in place of `row`, or NULL. */
static struct decision judge(const struct access_door *door, const struct route *row, struct http_req *r,
			     struct request_sender *who, const struct route **out_instead)
{
	const struct permission *p = permission_find(row->permission);
	struct decision d = decide(door, p, who->uid, who->token.p != NULL, r);
	if (!d.allowed)
		(void)pass_limited(p, who->uid, r, &d);
	if (!d.allowed && who->other && p && permission_is_for_nodes(p)) {
		d.allowed = true;
		d.why = (struct reason){ "a node of the cluster", NULL, NULL };
	}
	const char *reader = !d.allowed && !who->uid && !who->other ? metrics_reader(door->access, p, who->token, r) : NULL;
	if (reader) {
		who->other = reader;
		d.allowed = true;
		d.why = (struct reason){ "a task that may read metrics", NULL, NULL };
	}
	*out_instead = !d.allowed && who->uid && door->apps_only ? door->apps_only(row, r) : NULL;
	if (*out_instead) {
		d.allowed = true;
		d.why = (struct reason){ apps_only, NULL, NULL };
	}
	return d;
}

static void audit_route(const struct access_door *door, const struct route *row, const struct http_req *r,
			const struct request_sender *who, struct decision d)
{
	const struct permission *p = permission_find(row->permission);
	bool routine = who->own || who->other || !(d.rid || (who->uid && p && p->self));
	d.rid = d.rid ? d.rid : row->permission;
	d.why.text = who->why_not.code != 0 && !d.allowed ? who->why_not.text : d.why.text;
	audit(r, door, who->other ? who->other : who->uid, &d, routine);
}

/* ---- requests that last ---- */

/* How a request passed one route table. It is in the request's arena. */
struct admission {
	const struct access_door *door;
	const struct route *row;
	int64_t unix_us;
	bool limited;                /* to the user's apps */
};

/*
 * Whether the end of the token's lifetime ends r. Nodes and root on a master renew their tokens by
 * themselves, and so do schedulers, which show one with each call.
 */
static bool ends_with_token(const struct admission *ad, const struct http_req *r)
{
	bool subscribes = cstr_eq(ad->row->permission, "mesos:scheduler") ||
			  (str_starts(r->path, STR("/mesos/")) && str_ends(r->path, STR("/api/v1/scheduler")));
	return r->uid && !cstr_eq(r->uid, LOCAL_ROOT) && !subscribes;
}

/*
 * Decide again. The handler serves the user and the scope that it began with, so the request also
 * ends if these differ now, as when it began in an open cluster.
 */
static bool is_still_admitted(struct http_req *r, const void *arg)
{
	const struct admission *ad = arg;
	const struct route *instead;
	struct request_sender who;
	if (access_mode(ad->door->access) == iam_Mode_DISABLED)
		return true;
	identify(ad->door, r, NULL, ends_with_token(ad, r) ? loop_unix_us(r->loop) : ad->unix_us, &who);
	struct decision d = judge(ad->door, ad->row, r, &who, &instead);
	if (d.allowed && (who.own || cstr_eq(who.uid, r->uid)) && (ad->limited || d.why.text != apps_only))
		return true;
	if (d.allowed)
		d = (struct decision){ .rid = d.rid, .may = d.may, .why.text = "the request began with other rights" };
	audit_route(ad->door, ad->row, r, &who, d);
	return false;
}

/* End r when it would no longer be admitted. NULL: the row is open to everybody. */
static struct admission *recheck_later(const struct access_door *door, const struct route *row,
				       const struct permission *p, struct http_req *r)
{
	if (p && !p->rid && !p->self)
		return NULL;
	struct admission *ad = arena_new(&r->arena, struct admission);
	*ad = (struct admission){ .door = door, .row = row, .unix_us = loop_unix_us(r->loop) };
	http_recheck(r, is_still_admitted, ad);
	return ad;
}

/* ---- routes ---- */

static const struct route *authorize(void *arg, const struct route *row, struct http_req *r)
{
	const struct access_door *door = arg;
	struct access *a = door->access;
	const struct permission *p = permission_find(row->permission);
	struct admission *ad = recheck_later(door, row, p, r);
	const struct route *instead;
	struct request_sender who;
	if (!a->was_closed && strangers_refuse_request(&a->strangers, a->node, r) && !is_forwarded_by_master(door, r))
		return &strangers_refusal;
	if (!a->was_closed && door->front && strangers_refuse_container(&a->strangers, a->node, r))
		return &strangers_container_refusal;
	/* Admin Router learned before this process that the cluster is closed. */
	if (access_mode(a) == iam_Mode_DISABLED && is_limited(r))
		return &not_ready_row;
	/* A node that has yet to join may belong to a closed cluster, so nobody may replace its program. */
	if (!a->policy)
		return (a->was_closed && ad) || cstr_eq(row->permission, SUPERUSER_RID) ? &not_ready_row : NULL;
	if (access_mode(a) == iam_Mode_DISABLED)
		return NULL;
	r->user = NULL;
	if (belongs_on_tls(door, p, r)) {
		r->arg = arg;
		return &to_tls_row;
	}
	if (r->tls && door->front && !is_forwarded_by_master(door, r))
		http_set_header(r, "Strict-Transport-Security", "max-age=31536000");
	identify(door, r, r->uid, loop_unix_us(r->loop), &who);
	if (who.by_cookie && who.uid && access_is_forged(r)) {
		struct decision forged = { .rid = row->permission, .why.text = "the request comes from another site" };
		audit(r, door, who.uid, &forged, false);
		return &forbidden_row;
	}
	r->uid = who.uid ? arena_strdup(&r->arena, who.uid) : NULL;
	if (door->front)
		access_pass_on(r, who.token, who.by_cookie);
	struct decision d = judge(door, row, r, &who, &instead);
	audit_route(door, row, r, &who, d);
	if (ad)
		ad->limited = d.why.text == apps_only;
	if (d.allowed)
		return instead;
	if (!r->uid) {
		r->arg = arg;
		return &unauthorized_row;
	}
	struct missing *missing = arena_new(&r->arena, struct missing);
	*missing = (struct missing){ p ? d.rid : NULL, r->uid, d.may, NULL };
	r->user = missing;
	return &forbidden_row;
}

/* Whether this request needs no authorization. door may be NULL in tests. */
static bool is_open(const struct access_door *door, const struct http_req *r)
{
	iam_Mode mode = door ? access_mode(door->access) : iam_Mode_DISABLED;
	return mode == iam_Mode_DISABLED || (!r->uid && !door->front && mode == iam_Mode_PERMISSIVE);
}

bool access_is_closed(const struct access_door *door)
{
	return door && door->access->was_closed;
}

bool access_sees(const struct access_door *door, const struct http_req *r, const char *rid, enum may may)
{
	return is_open(door, r) || policy_allows(door->access->policy, r->uid, rid, may, NULL);
}

bool access_sees_some(const struct access_door *door, const struct http_req *r, const char *rid, enum may may)
{
	return is_open(door, r) || policy_allows_some(door->access->policy, r->uid, rid, may);
}

/* Log the decision, and reply if the request is refused. */
static bool conclude(const struct access_door *door, struct http_req *r, const struct decision *d,
		     const char *reason)
{
	audit(r, door, r->uid, d, false);
	if (!d->allowed && r->uid) {
		reply_forbidden(r, &(struct missing){ d->rid, r->uid, d->may, reason });
	} else if (!d->allowed) {
		r->arg = (void *)door;
		unauthorized(r);
	}
	return d->allowed;
}

bool access_permits_because(const struct access_door *door, struct http_req *r, const char *rid,
			    enum may may, const char *reason)
{
	struct decision d = { .rid = rid, .may = may };
	if (is_open(door, r))
		return true;
	d.allowed = policy_allows(door->access->policy, r->uid, rid, may, &d.why);
	return conclude(door, r, &d, reason);
}

bool access_permits(const struct access_door *door, struct http_req *r, const char *rid, enum may may)
{
	return access_permits_because(door, r, rid, may, NULL);
}

/* Decide a Mesos permission. Returns false if it is not enforced, as in permissive mode. */
static bool decide_task(const struct access_door *door, struct http_req *r, const char *permission, const char *task_id, struct decision *out)
{
	const struct permission *p = permission_find(permission);
	assert(p && p->rid && p->by == BY_MESOS);
	if (!door || access_mode(door->access) == iam_Mode_DISABLED || (!is_strict(door) && !is_limited(r)) ||
	    shows_credentials(door, p, r->uid, r))
		return false;
	*out = decide_by_grants(door, p, r->uid, task_id ? permission_app_of_task(&r->arena, str_of(task_id)) : NULL, r);
	return true;
}

bool access_permits_task(const struct access_door *door, struct http_req *r, const char *permission, const char *task_id)
{
	struct decision d;
	return !decide_task(door, r, permission, task_id, &d) || conclude(door, r, &d, NULL);
}

bool access_sees_task(const struct access_door *door, struct http_req *r, const char *permission, const char *task_id)
{
	struct decision d;
	return !decide_task(door, r, permission, task_id, &d) || d.allowed;
}

const char *access_identify(struct access *a, struct arena *arena, struct str token)
{
	const char *uid;
	struct err e = { 0 };
	return a->policy && policy_identify(a->policy, token, loop_unix_us(a->node->loop), &uid, &e) == 0 ? arena_strdup(arena, uid) : NULL;
}

bool access_allows(struct access *a, const char *permission, struct audit_line *line)
{
	const struct permission *p = permission_find(permission);
	struct reason why;
	assert(p && p->rid);
	line->allowed = policy_allows(a->policy, line->uid, p->rid, p->action, &why);
	line->reason = why.text;
	return line->allowed;
}

void access_audit(struct access *a, const struct audit_line *line, bool routine)
{
	if (is_audited(a, line->allowed, routine))
		audit_write(&a->audit, a->node->loop, line);
}

void access_guard(struct http_routes *rs, const struct access_door *door)
{
	rs->authorize = authorize;
	rs->authorize_arg = (void *)door;
}

const struct access_door *access_door_of(const struct http_routes *rs)
{
	return rs->authorize == authorize ? rs->authorize_arg : NULL;
}

struct node *access_node(const struct access *a) { return a->node; }
struct strangers *access_strangers(struct access *a) { return &a->strangers; }

/* ---- Mesos' actions ---- */

void access_use_acls(struct access *a, const struct acls *acls) { a->acls = acls; }

void access_use_tls(struct access *a, uint16_t port) { a->door.tls_port = port; }

void access_use_principals(struct access *a, const char *(*principal)(void *arg, struct http_req *r),
			   void *arg)
{
	a->door.principal = principal;
	a->door.principal_arg = arg;
}

struct subject access_subject(const struct access_door *door, struct http_req *r)
{
	struct subject who = { door, r->uid, r->uid, SUBJECT_CLIENT, is_limited(r) };
	bool by_cookie;
	if (!door || r->uid)
		return who;
	if (is_own_token(door, r, access_token(r, &by_cookie)))
		who.uid = LOCAL_ROOT;        /* authorize() does not set uid in an open cluster */
	else if (door->principal && (who.principal = door->principal(door->principal_arg, r)))
		who.kind = SUBJECT_CREDENTIALS;
	return who;
}

static bool is_superuser(const struct subject *who)
{
	const struct policy *policy = who->door->access->policy;
	return who->uid && (strcmp(who->uid, LOCAL_ROOT) == 0 ||
			    (policy && policy_allows(policy, who->uid, SUPERUSER_RID, MAY_FULL, NULL)));
}

const struct acls *access_acls_for(const struct subject *who)
{
	return who->door && who->door->access->acls && !is_superuser(who) ? who->door->access->acls : NULL;
}

bool access_needs_grants(const struct subject *who)
{
	return who->door && who->kind == SUBJECT_CLIENT &&
	       access_mode(who->door->access) != iam_Mode_DISABLED &&
	       (is_strict(who->door) || who->limited) && !is_superuser(who);
}

bool access_restricts(const struct subject *who) { return access_acls_for(who) || access_needs_grants(who); }

/*
 * Build an object's rid so that ':' or ".." cannot put it below another: a grant for "nobody" must
 * not cover "nobody:root".
 */
static const char *rid_of_object(struct arena *a, const char *rid, const char *object)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (!object || !object[0] || strstr(object, "/.."))
		return rid;
	buf_printf(&out, "%s:", rid);
	for (const char *p = object; *p; p++)
		buf_str(&out, *p == ':' ? STR("%3A") : str_n(p, 1));
	return arena_str(a, buf_view(&out));
}

/* Make the decision for a Mesos action. It has a rid if grants were checked. */
static struct decision decide_action(const struct subject *who, enum mesos_action action,
				     const char *object, struct arena *a)
{
	const struct mesos_action_row *row = &mesos_actions[action];
	struct decision d = { .may = row->may, .why.text = "--acls deny it" };
	d.allowed = acls_allow(access_acls_for(who), who->principal, action, object);
	if (d.allowed && row->rid && access_needs_grants(who)) {
		d.rid = rid_of_object(a, row->rid, object);
		d.allowed = policy_allows(who->door->access->policy, who->uid, d.rid, d.may, &d.why);
	}
	return d;
}

bool access_approves(const struct subject *who, enum mesos_action action, const char *object)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return decide_action(who, action, object, &a).allowed;
}

static void audit_action(const struct subject *who, const char *list, const char *object,
			 const struct decision *d)
{
	AUTO_BUF struct buf uid = BUF_INIT, what = BUF_INIT, resource = BUF_INIT;
	buf_json_cstr(&uid, who->uid ? who->uid : who->principal ? who->principal : "anonymous");
	buf_json_cstr(&what, object ? object : "");
	buf_json_cstr(&resource, d->rid ? d->rid : list);
	LOG(INFO, "audit", "result=%s uid=%s object=%s rid=%s permission=%s authorizer=%s reason=\"%s\"",
	    d->allowed ? "allow" : "deny", buf_cstr(&uid), buf_cstr(&what), buf_cstr(&resource),
	    may_name(d->may), who->door->name, d->why.text);
}

int access_approve(const struct subject *who, enum mesos_action action, const char *object, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *list = mesos_actions[action].list;
	struct decision d = decide_action(who, action, object, &a);
	if (!d.allowed || (d.rid && is_audited(who->door->access, true, false)))
		audit_action(who, list, object, &d);
	if (d.allowed)
		return 0;
	if (d.rid)
		return err_set(e, E_DENIED, "%s", forbidden_text(&a, &(struct missing){ d.rid, who->uid, d.may, NULL }, WORDS_OF_DCOS));
	return err_set(e, E_DENIED, "Not authorized: --acls do not allow %s%s to %s", list,
		       object ? arena_printf(&a, " for '%.100s'", object) : "",
		       who->principal ? arena_printf(&a, "principal '%.100s'", who->principal)
				      : "clients without a principal");
}

bool access_permits_action(const struct access_door *door, struct http_req *r, enum mesos_action action,
			   const char *object)
{
	struct subject who = access_subject(door, r);
	struct err e = { 0 };
	if (access_approve(&who, action, object, &e) != 0)
		http_reply_err(r, &e);
	return e.code == 0;
}

bool access_sees_object(const struct access_door *door, struct http_req *r, const char *rid, const char *object,
			enum may may)
{
	struct subject who = access_subject(door, r);
	return !access_needs_grants(&who) ||
	       policy_allows(door->access->policy, who.uid, rid_of_object(&r->arena, rid, object), may, NULL);
}

/* ---- between processes of a node ---- */

const char *access_own_header(struct node *n, struct arena *a)
{
	char token[OWN_TOKEN_BYTES];
	return role_identity_token(n, token) ? arena_printf(a, "Authorization: token=%s", token) : NULL;
}

/* ---- receiving the policy from the view ---- */

/* Older masters publish no policy. */
static void on_view(struct view_watch *w)
{
	struct access *a = container_of(w, struct access, watch);
	struct fact_set *facts = access_facts(a);
	if (facts_follow(facts, a->node->view, &a->seen) && map_count(&facts->staged) > 0)
		access_commit(a);
	else if (!a->policy && map_count(&facts->staged) > 0)
		remember(a, true);           /* admit nobody while a first, large policy arrives */
}

static const struct access_door *attach(struct node *n, struct http_routes *rs, const char *name, const char *challenge)
{
	struct access *a = access_new(n);
	a->door = (struct access_door){ .access = a, .name = name, .challenge = challenge };
	access_guard(rs, &a->door);
	view_watch(n->view, &a->watch, on_view);
	return &a->door;
}

const struct access_door *access_attach(struct node *n, struct http_routes *rs, const char *name) { return attach(n, rs, name, NULL); }
const struct access_door *access_attach_basic(struct node *n, struct http_routes *rs, const char *name)
{
	return attach(n, rs, name, "Basic realm=\"dcos\"");
}
