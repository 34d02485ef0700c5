/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The routes of builds. Whoever may read a project's group sees its builds. Logs may quote variables,
 * so they are for those who may also update the group.
 */
#include "net/json_request.h"
#include "roles/master/builds/builds_int.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/node/access/permissions.h"
#include "roles/runtime/image/names.h"

#define PERMISSION "dcos:adminrouter:service:marathon"

/* The functions down to `find` return false or NULL after they have answered r or passed it on. */
static bool serves(struct http_req *r, void (*handler)(struct http_req *r))
{
	struct builds *bs = r->arg;
	if (!at_leader(bs->master, r, handler))
		return false;
	if (bs->trouble.code != 0)
		http_reply_err(r, &bs->trouble);
	else
		return true;
	return false;
}

static bool permits(struct http_req *r, const char *rid, const char *object, enum may may)
{
	const struct builds *bs = r->arg;
	return access_permits(iam_door(bs->master->iam, IAM_ADMINROUTER), r,
			      arena_printf(&r->arena, "%s%s", rid, object), may);
}

static const char *admit(struct http_req *r, enum may may, void (*handler)(struct http_req *r))
{
	if (!serves(r, handler))
		return NULL;
	const char *id = path_resolve(&r->arena, "/", arena_str(&r->arena, r->params[0]));
	const char *fault = cstr_eq(id, "/") ? "name a project" : path_fault(id);
	if (!fault)
		return permits(r, PERMISSION_APPS ":", id, may) ? id : NULL;
	http_reply_message(r, 422, "'%.200s' cannot be a project's id: %s", id, fault);
	return NULL;
}

/* The body must be an object of short texts, or of nulls. */
static struct dom *read_body(struct http_req *r, size_t text_bytes_max)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e = { 0 };
	if (json_parse_request(r->body, &doc, &e) != 0) {
		http_reply_err(r, &e);
		return NULL;
	}
	struct dom *body = dom_json_read(&r->arena, yyjson_doc_get_root(doc));
	bool fits = dom_is(body, DOM_MAP);
	dom_each(body, member)
		fits &= dom_is(member, DOM_NULL) ||
			(dom_is(member, DOM_TEXT) && strlen(member->text) <= text_bytes_max);
	if (!fits)
		http_reply_message(r, 422,
				   "the body must be an object with texts of up to %zu bytes",
				   text_bytes_max);
	return fits ? body : NULL;
}

/* After a purge, only a build's client still finds it, to learn why it has ended. */
static struct cluster_build *find_by(const struct builds *bs, const char *project,
				     const char *member, struct str value)
{
	builds_each(bs, b)
		if ((cstr_eq(member, "key") ? cstr_eq(b->project, project)
					    : build_is_of(b, project)) &&
		    str_eq(str_of(build_text(b, member)), value))
			return b;
	return NULL;
}

/* Finds the build by the query's "number", or for its own client by "key". */
static struct cluster_build *find(struct http_req *r, const char *member,
				  void (*handler)(struct http_req *r))
{
	const char *id = admit(r, MAY_UPDATE, handler);
	struct cluster_build *b = id ? find_by(r->arg, id, member, http_query(r, member)) : NULL;
	if (id && !b)
		http_reply_message(r, 404, "%s has no such build; `dcos compose builds` lists them",
				   id);
	return b;
}

static void write_members(struct jw *w, const struct cluster_build *b)
{
	static const char *const shown[] = { "service", "state",  "created", "started", "ended",
					     "user",    "commit", "node",    "image",   "reason" };
	jw_int(w, "number", build_number(b));
	for (size_t i = 0; i < ARRAY_LEN(shown); i++)
		if (build_text(b, shown[i]))
			jw_str(w, shown[i], build_text(b, shown[i]));
	if (b->progress[0])
		jw_str(w, "progress", b->progress);
}

/* ---- for everybody ---- */

static void builds_get(struct http_req *r)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const char *id = admit(r, MAY_READ, builds_get);
	if (!id)
		return;
	jw_obj(&w, NULL);
	jw_arr(&w, "builds");
	builds_each((struct builds *)r->arg, b) {
		if (!build_is_of(b, id))
			continue;
		jw_obj(&w, NULL);
		write_members(&w, b);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void builds_delete(struct http_req *r)
{
	const char *id = admit(r, MAY_UPDATE, builds_delete);
	size_t count = 0;
	if (!id)
		return;
	const struct str number = http_query(r, "number");
	const char *reason = r->uid ? arena_printf(&r->arena, "%s has cancelled it", r->uid)
				    : "it was cancelled";
	builds_each((struct builds *)r->arg, b) {
		if (!cstr_eq(b->project, id) || build_text(b, "ended") ||
		    (number.p && !str_eq_c(number, build_text(b, "number"))))
			continue;
		build_end(r->arg, b, BUILD_CANCELLED, reason);
		count++;
	}
	http_reply(r, 200, "application/json",
		   str_of(arena_printf(&r->arena, "{\"cancelled\":%zu}", count)));
}

static int64_t offset_of(struct http_req *r)
{
	int64_t offset = 0;
	return str_i64(http_query(r, "offset"), &offset) && offset > 0 && offset < INT64_MAX / 2
		       ? offset
		       : 0;
}

static void log_get(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT, log = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct cluster_build *b = find(r, "number", log_get);
	struct err e = { 0 };
	int64_t first = 0;
	if (!b)
		return;
	if (build_read_log(r->arg, b, &log, &first, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	const int64_t offset = offset_of(r), from = MAX(offset, first),
		      next = MAX(first + (int64_t)log.len, offset);
	jw_obj(&w, NULL);
	jw_strn(&w, "text",
		from < next ? str_from(buf_view(&log), (size_t)(from - first)) : STR(""));
	jw_int(&w, "next", next);
	jw_int(&w, "skipped", from - offset);
	jw_bool(&w, "ended", build_text(b, "ended") != NULL);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- for a build's client, which may repeat each request ---- */

static void answer_client(struct http_req *r, struct cluster_build *b)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!build_text(b, "ended"))
		b->heard_us = loop_now_us(r->loop);
	jw_obj(&w, NULL);
	write_members(&w, b);
	jw_str(&w, "agent", build_text(b, "agent"));
	jw_str(&w, "container", build_text(b, "container"));
	jw_str(&w, "leader", ((struct builds *)r->arg)->master->id);
	jw_bool(&w, "lost", dom_true(b->record, "lost"));
	jw_int(&w, "logBytes", b->log_skipped + (int64_t)b->log.len);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static int check_room(const struct builds *bs, const char *project, struct err *e)
{
	size_t pending = 0, own_pending = 0, own = 0;
	builds_each(bs, b) {
		const bool is_own = cstr_eq(b->project, project),
			   is_pending = !build_text(b, "ended");
		pending += is_pending;
		own_pending += is_own && is_pending;
		own += is_own && build_age_us(bs, b, "created") < HOUR;
	}
	if (own_pending >= LIMIT_BUILDS_PENDING)
		return err_set(e, E_BUSY,
			       "%zu builds of %s have not ended; wait, or run `dcos compose builds "
			       "cancel`",
			       own_pending, project);
	if (own >= LIMIT_BUILDS_AN_HOUR)
		return err_set(
			e, E_BUSY,
			"%s has had %zu builds within an hour, which is the most; try again later",
			project, own);
	if (pending >= LIMIT_BUILDS_QUEUED)
		return err_set(e, E_BUSY,
			       "%zu builds have not ended, which is the most; try again later",
			       pending);
	return 0;
}

static void set_image(struct http_req *r, struct cluster_build *b, const char *digest)
{
	build_set(r->arg, b, "image",
		  arena_printf(&r->arena, "master.mesos:5000/%s@sha256:%s",
			       build_text(b, "repository"), digest));
}

/* A client has built and pushed the image itself. The record only lets tidy.c remove it in time. */
static void record_pushed(struct http_req *r, struct cluster_build *b, const char *digest)
{
	set_image(r, b, digest);
	build_set(r->arg, b, "node", "client");
	build_enter(r->arg, b, BUILD_RUNNING, "started");
	build_enter(r->arg, b, BUILD_SUCCEEDED, "ended");
	b->heard_us = 0;
	builds_tidy_soon(r->arg);
}

static void build_put(struct http_req *r)
{
	static const char *const taken[] = { "key", "service", "repository", "tag", "commit" };
	struct builds *bs = r->arg;
	const char *id = admit(r, MAY_UPDATE, build_put);
	const struct dom *body = id ? read_body(r, LIMIT_REGISTRY_REPO_BYTES) : NULL;
	const char *key = dom_text(body, "key", ""), *repository = dom_text(body, "repository", "");
	struct err e = { 0 };
	char digest[NAMES_DIGEST];
	if (!body)
		return;
	if (!key[0] || !names_repo(str_of(repository)) ||
	    !names_tag(str_of(dom_text(body, "tag", ""))) ||
	    !cstr_eq(path_parent(&r->arena, arena_printf(&r->arena, "/%s", repository)), id)) {
		http_reply_message(r, 422, "a build needs a key, a tag, and a repository in %s",
				   id);
		return;
	}
	if (!permits(r, "dcos:registry:/", repository, MAY_UPDATE))
		return;
	struct cluster_build *b = find_by(bs, id, "key", str_of(key));
	if (!b && check_room(bs, id, &e) != 0) {
		http_reply_message(r, 429, "%s", e.text);
		return;
	}
	if (!b) {
		b = build_add(bs, id);
		for (size_t i = 0; i < ARRAY_LEN(taken); i++)
			build_set(bs, b, taken[i], dom_text(body, taken[i], NULL));
		build_set(bs, b, "user", r->uid);
		if (names_digest(str_of(dom_text(body, "pushed", "")), digest))
			record_pushed(r, b, digest);
		else
			builds_wake(bs);
	}
	answer_client(r, b);
}

static void log_put(struct http_req *r)
{
	struct cluster_build *b = find(r, "key", log_put);
	if (!b)
		return;
	build_append_log(r->arg, b, offset_of(r), r->body);
	answer_client(r, b);
}

static void layer_put(struct http_req *r)
{
	struct cluster_build *b = find(r, "key", layer_put);
	char digest[NAMES_DIGEST];
	if (!b)
		return;
	if (!names_digest(http_query(r, "digest"), digest))
		http_reply_message(r, 422, "?digest= must be sha256: and 64 digits");
	else if (!build_is(b, BUILD_RUNNING) || !build_text(b, "task") ||
		 !((struct builds *)r->arg)->client.id)
		http_reply_message(r, 409, "the build does not run");
	else
		build_copy_layer(r, b, digest);
}

static void result_put(struct http_req *r)
{
	struct cluster_build *b = find(r, "key", result_put);
	const struct dom *body = b ? read_body(r, LIMIT_RELEASE_REASON_BYTES) : NULL;
	char digest[NAMES_DIGEST];
	if (!body)
		return;
	const bool has_image = build_text(b, "container") &&
			       names_digest(str_of(dom_text(body, "digest", "")), digest);
	/* Also if it was cancelled meanwhile: the image is stored, and tidy.c has to know. */
	if (has_image && !build_text(b, "image"))
		set_image(r, b, digest);
	const char *cancelled = dom_text(body, "cancelled", NULL);
	build_end(r->arg, b,
		  has_image   ? BUILD_SUCCEEDED
		  : cancelled ? BUILD_CANCELLED
			      : BUILD_FAILED,
		  dom_text(body, "failed", cancelled));
	answer_client(r, b);
}

/* ---- settings ---- */

static void settings_get(struct http_req *r)
{
	struct build_settings_in_force unused;
	if (!serves(r, settings_get))
		return;
	struct dom *all = builds_given_settings(r->arg, &r->arena);
	(void)build_settings_complete(all, &unused, NULL); /* checked when they were stored */
	http_reply(r, 200, "application/json", str_of(dom_json_text(&r->arena, all)));
}

static void settings_on_stored(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	builds_tidy_soon(r->arg);
	settings_get(r);
}

static void settings_put(struct http_req *r)
{
	struct builds *bs = r->arg;
	struct dom *body =
		serves(r, settings_put) ? read_body(r, LIMIT_RELEASE_REASON_BYTES) : NULL;
	struct build_settings_in_force unused;
	struct err e = { 0 };
	if (!body)
		return;
	struct dom *given = builds_given_settings(bs, &r->arena);
	dom_each(body, one) {
		dom_remove(given, dom_find(given, one->key));
		dom_put_text(given, one->key, one->text);
	}
	if (build_settings_complete(dom_copy(given), &unused, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct call *c = call_new_for(bs->master->keyval, r, settings_on_stored);
	call_add_op(c, keyval_OpKind_PUT, BUILD_SETTINGS_KEY,
		    str_of(dom_json_text(&r->arena, given)));
	call_start(c);
}

/* clang-format off */
#define API "/dcos/v1/compose"
const struct route build_routes[] = {
	/* method path                        handler        permission        body      help */
	{ GET,    API "/builds/{*id}",        builds_get,    PERMISSION,       0,        "A project's builds" },
	{ PUT,    API "/builds/{*id}",        build_put,     PERMISSION,       8 * KIB,  "Queue a build, or record one of the client" },
	{ DELETE, API "/builds/{*id}",        builds_delete, PERMISSION,       0,        "Cancel the builds that have not ended. ?number=" },
	{ PUT,    API "/build-layers/{*id}",  layer_put,     PERMISSION,       0,        "Copy a blob from the builder to the registry. ?key= ?digest=" },
	{ GET,    API "/build-logs/{*id}",    log_get,       PERMISSION,       0,        "A build's log. ?number= ?offset=" },
	{ PUT,    API "/build-logs/{*id}",    log_put,       PERMISSION,       LIMIT_BUILD_LOG_BYTES, "Add to the log, and keep the build alive. ?key= ?offset=" },
	{ PUT,    API "/build-results/{*id}", result_put,    PERMISSION,       8 * KIB,  "End a build. ?key=" },
	{ GET,    API "/build-settings",      settings_get,  PERMISSION,       0,        "The builder's image and limits" },
	{ PUT,    API "/build-settings",      settings_put,  "dcos:superuser", 8 * KIB,  "Change some of them; null restores a default" },
	ROUTE_END,
};
/* clang-format on */
