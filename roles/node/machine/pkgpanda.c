/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/pkgpanda.h"

#include <fcntl.h>
#include <sys/file.h>

#include "gen/version.h"
#include "net/json.h"
#include "roles/node/machine/unconfined.h"
#include "roles/node/machine/versions.h"

static const char *const components[] = {
	"adminrouter", "bouncer", "cosmos", "dcos-log", "dcos-net", "dcos-ui", "exhibitor", "marathon", "mesos", "mesos-dns", "metronome",
};

/* "0.1.0 (3f2a…)" -> "0.1.0+3f2a…", because ids appear in URLs. */
static const char *component_version(struct arena *a)
{
	struct str rest = STR(DCOS_NODE_VERSION), release = str_trim(str_cut(&rest, '(')), commit = str_cut(&rest, ')');
	return arena_printf(a, STR_FMT "+" STR_FMT, STR_ARG(release), STR_ARG(commit));
}

static const char *component_id(struct arena *a, const char *name) { return arena_printf(a, "%s--%s", name, component_version(a)); }

static void reply_fresh(struct http_req *r, struct buf *json)
{
	http_set_header(r, "Cache-Control", "no-cache, no-store, must-revalidate");
	http_reply_json(r, 200, json);
}

/* `dcos cluster setup` probes this route to see whether it must log in. */
void pkgpanda_buildinfo(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	for (size_t i = 0; i < ARRAY_LEN(components); i++) {
		jw_obj(&w, components[i]);
		jw_str(&w, "package_version", component_version(&a));
		jw_end(&w);
	}
	jw_end(&w);
	reply_fresh(r, &out);
}

/* ---- queries ---- */

static int by_name(const void *a, const void *b) { return strcmp(*(const char *const *)a, *(const char *const *)b); }

/* List the components, plus all installed versions or only the active one. */
static void list(struct http_req *r, bool only_active)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct versions v;
	size_t count = 0;
	versions_read(&r->arena, &v);
	const char **ids = arena_array(&r->arena, const char *, ARRAY_LEN(components) + v.count);
	for (size_t i = 0; i < ARRAY_LEN(components); i++)
		ids[count++] = component_id(&r->arena, components[i]);
	for (size_t i = 0; i < v.count; i++)
		if (!only_active || cstr_eq(v.active, v.ids[i]))
			ids[count++] = v.ids[i];
	qsort(ids, count, sizeof(*ids), by_name);
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++)
		jw_str(&w, NULL, ids[i]);
	jw_end(&w);
	reply_fresh(r, &out);
}

void pkgpanda_list(struct http_req *r) { list(r, false); }
void pkgpanda_list_active(struct http_req *r) { list(r, true); }

static void refuse(struct http_req *r, int status, const char *error)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "error", error);
	jw_end(&w);
	http_reply_json(r, status, &out);
}

static void not_found(struct http_req *r, struct str id)
{
	refuse(r, 404, arena_printf(&r->arena, "Package " STR_FMT " not found.", STR_ARG(id)));
}

static void show(struct http_req *r, bool only_active)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct versions v;
	struct str id = r->params[0], version = id, name;
	versions_read(&r->arena, &v);
	bool found = versions_have(&v, id);
	for (size_t i = 0; i < ARRAY_LEN(components) && !found; i++)
		found = str_eq_c(id, component_id(&r->arena, components[i]));
	if (!found) {
		not_found(r, id);
		return;
	}
	if (only_active && versions_have(&v, id) && !str_eq_c(id, v.active)) {
		refuse(r, 404, arena_printf(&r->arena, "Package " STR_FMT " is not active.", STR_ARG(id)));
		return;
	}
	while (!str_starts(version, STR("--")))
		version = str_from(version, 1);
	name = str_head(id, id.len - version.len);
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "id", arena_str(&r->arena, id));
	jw_str(&w, "name", arena_str(&r->arena, name));
	jw_str(&w, "version", arena_str(&r->arena, str_from(version, 2)));
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

void pkgpanda_get(struct http_req *r) { show(r, false); }
void pkgpanda_get_active(struct http_req *r) { show(r, true); }

/* ---- changes: run `dcos-node pkgpanda` ---- */

static void reply_outcome(struct http_req *r, bool succeeded, struct str said)
{
	struct str before = STR("dcos-node pkgpanda: ");
	if (str_starts(said, before))
		said = str_from(said, before.len);
	if (succeeded)
		http_reply(r, 204, NULL, STR(""));
	else
		refuse(r, 500, arena_str(&r->arena, str_cut(&said, '\n')));
}

/*
 * Changing versions runs an arbitrary program as root, so it needs a login even where the mode asks
 * for none.
 */
static bool may_change(struct http_req *r)
{
	struct versions v;
	versions_read(&r->arena, &v);
	if (!r->uid)
		refuse(r, 403,
		       "Only an administrator who is logged in can change versions over HTTP. In a cluster "
		       "without logins, use `dcos-node pkgpanda` on the machine.");
	else if (v.count == 0)
		refuse(r, 409, "This machine was not set up by `dcos-node install`, so it has no versions to change.");
	return r->uid && v.count > 0;
}

static void run_for(struct http_req *r, const char *const words[3])
{
	const char *const argv[] = { (EXECUTABLE), "pkgpanda", words[0], words[1], words[2], NULL };
	unconfined_serve(r, argv, -1, reply_outcome);
}

void pkgpanda_fetch(struct http_req *r)
{
	struct err e = { 0 };
	yyjson_val *body;
	if (!may_change(r))
		return;
	const char *url = json_parse_in(&r->arena, r->body, &body, &e) == 0 ? json_str(body, "repository_url", NULL) : NULL;
	if (!url)
		refuse(r, 400, "Request body must be a json object with a `repository_url` key.");
	else if (!version_id_ok(r->params[0]))
		refuse(r, 400, arena_printf(&r->arena, "Invalid package ID: " STR_FMT, STR_ARG(r->params[0])));
	else
		run_for(r, (const char *const[]){ "fetch", arena_printf(&r->arena, "--repository-url=%s", url), arena_str(&r->arena, r->params[0]) });
}

void pkgpanda_remove(struct http_req *r)
{
	struct versions v;
	if (!may_change(r))
		return;
	versions_read(&r->arena, &v);
	if (!versions_have(&v, r->params[0]))
		not_found(r, r->params[0]);
	else if (str_eq_c(r->params[0], v.active))
		refuse(r, 409, arena_printf(&r->arena, "Package %s is active, so it can't be removed.", v.active));
	else
		run_for(r, (const char *const[]){ "remove", arena_str(&r->arena, r->params[0]), NULL });
}

static bool is_component(struct str id)
{
	for (size_t i = 0; i < ARRAY_LEN(components); i++)
		if (str_starts(id, str_of(components[i])) && str_starts(str_from(id, strlen(components[i])), STR("--")))
			return true;
	return false;
}

static void refuse_missing(struct http_req *r, const char *const *missing, size_t count)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "error", "Not all packages in the request are present on this node.");
	jw_arr(&w, "missing_packages");
	for (size_t i = 0; i < count; i++)
		jw_str(&w, NULL, missing[i]);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 409, &out);
}

/*
 * Return the single dcos-node version in a list of ids, ignoring component ids. On error, reply and
 * return NULL.
 */
static const char *wanted_version(struct http_req *r, const struct versions *v, yyjson_val *body)
{
	const char **missing = arena_array(&r->arena, const char *, yyjson_arr_size(body) + 1), *wanted = NULL;
	size_t missing_count = 0, wanted_count = 0, i, max;
	yyjson_val *row;
	yyjson_arr_foreach(body, i, max, row) {
		const char *id = yyjson_get_str(row);
		if (id && versions_have(v, str_of(id))) {
			wanted_count += !cstr_eq(wanted, id);
			wanted = id;
		} else if (!id || !is_component(str_of(id))) {
			missing[missing_count++] = id ? id : "";
		}
	}
	if (missing_count > 0)
		refuse_missing(r, missing, missing_count);
	else if (wanted_count != 1)
		refuse(r, 409, wanted_count == 0 ? "The list has no dcos-node package; one has to be active." : "Only one dcos-node package can be active.");
	return missing_count == 0 && wanted_count == 1 ? wanted : NULL;
}

static bool is_busy(void)
{
	AUTO_FD int fd = open(PACKAGES_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0;
}

void pkgpanda_activate(struct http_req *r)
{
	struct err e = { 0 };
	struct versions v;
	yyjson_val *body;
	if (!may_change(r))
		return;
	if (json_parse_in(&r->arena, r->body, &body, &e) != 0 || !yyjson_is_arr(body)) {
		refuse(r, 400, "Request body must be a json array of package IDs.");
		return;
	}
	versions_read(&r->arena, &v);
	const char *id = wanted_version(r, &v, body);
	if (!id)
		return;
	if (is_busy()) {
		refuse(r, 409, "This machine is being upgraded already.");
		return;
	}
	AUTO_FD int log = open(ACTIVATION_LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	const char *const argv[] = { (EXECUTABLE), "pkgpanda", "activate", id, NULL };
	struct child child = { 0 };
	if (unconfined_start(r->loop, &child, argv, log, NULL, &e) != 0) {
		refuse(r, 500, arena_strdup(&r->arena, e.text));
		return;
	}
	child_forget(&child);
	http_reply(r, 204, NULL, STR(""));
}

const struct route pkgpanda_change_routes[] = {
	/* method path                         handler            permission        body               help */
	{ POST,   "/pkgpanda/repository/{id}", pkgpanda_fetch,    "dcos:superuser", PKGPANDA_BODY_MAX, "For port 61001: fetch a version" },
	{ DELETE, "/pkgpanda/repository/{id}", pkgpanda_remove,   "dcos:superuser", 0,                 "For port 61001: delete a version" },
	{ PUT,    "/pkgpanda/active/",         pkgpanda_activate, "dcos:superuser", PKGPANDA_BODY_MAX, "For port 61001: activate a version" },
	ROUTE_END,
};
