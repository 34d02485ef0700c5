/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns a request's definition into an app's next version: canonical form, service ports, version
 * and versionInfo.
 */
#include <unistd.h>

#include "net/base/time.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/sealing.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/created_networks.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/marathon/scheduler/host_use.h"
#include "roles/mesos/hidden.h"
#include "roles/node/machine/versions.h"

/* ---- service ports (AssignDynamicServiceLogic) ---- */

/* The service port's key in portDefinitions and in portMappings. */
static const char *const port_keys[] = { "port", "servicePort" };

static int64_t port_of(yyjson_mut_val *row)
{
	yyjson_mut_val *own = yyjson_mut_obj_get(row, port_keys[1]);
	return yyjson_mut_get_sint(own ? own : yyjson_mut_obj_get(row, port_keys[0]));
}

/*
 * A definition that names a service port expects it to answer, as it does on DC/OS' public agents.
 * If `install` has found a firewall on this master, those probably have one too.
 */
static void warn_of_closed_ports(yyjson_mut_val *app, bool on_servers, struct faults *f)
{
	yyjson_mut_val *labels = yyjson_mut_obj_get(app, "labels"), *row;
	yyjson_mut_val *mappings = yyjson_mut_obj_get(yyjson_mut_obj_get(app, "container"), "portMappings");
	yyjson_mut_val *ports = mappings ? mappings : yyjson_mut_obj_get(app, "portDefinitions");
	size_t i, n;
	yyjson_mut_arr_foreach(ports, i, n, row) {
		const bool exposed = yyjson_mut_obj_get(labels, "HAPROXY_GROUP") ||
				     yyjson_mut_obj_get(labels, arena_printf(f->arena, "HAPROXY_%zu_GROUP", i));
		const long long port = port_of(row);
		if (!exposed || port <= 0)
			continue;
		if (!on_servers && access(FIREWALL_UNDO, F_OK) == 0)
			fault_warn(f, "the service port %lld answers once the public agents' firewall allows it; "
				   "with ufw, run `ufw allow %lld/tcp` there", port, port);
		if (on_servers && !yyjson_mut_obj_get(labels, arena_printf(f->arena, "HAPROXY_%zu_BIND_ADDR", i)))
			fault_warn(f, "on servers, the service port %lld is open only at 127.0.0.1; for visitors, run "
				   "`dcos marathon app update --force %s 'labels.HAPROXY_%zu_BIND_ADDR=*'` and `ufw allow %lld/tcp`",
				   port, yyjson_mut_get_str(yyjson_mut_obj_get(app, "id")), i, port);
	}
}

static bool in_pool(int64_t port) { return port >= SERVICE_PORT_MIN && port < SERVICE_PORT_MAX; }

/* State of a single pass through the pool for all ports of an app. */
struct port_search {
	const struct marathon *ma;
	const struct spec *before;      /* the previous version, whose ports are reused; may be NULL */
	size_t kept;                    /* how many of before's ports were tried */
	int64_t next;                   /* next pool port to try */
	uint64_t named[(SERVICE_PORT_MAX - SERVICE_PORT_MIN) / 64 + 1];      /* bitmap of the pool ports that the app uses */
};

static bool is_named(const struct port_search *s, int64_t port)
{
	size_t at = (size_t)(port - SERVICE_PORT_MIN);
	return s->named[at / 64] >> at % 64 & 1;
}

static void name_it(struct port_search *s, int64_t port)
{
	size_t at = (size_t)(port - SERVICE_PORT_MIN);
	s->named[at / 64] |= 1ull << at % 64;
}

/* Returns a free service port, or 0 if all are taken. */
static int64_t next_service_port(struct port_search *s)
{
	while (s->before && s->kept < s->before->port_count) {
		int64_t port = s->before->ports[s->kept++];
		if (in_pool(port) && !is_named(s, port))
			return port;
	}
	while (s->next < SERVICE_PORT_MAX) {
		int64_t port = s->next++;
		if (s->ma->service_ports[port - SERVICE_PORT_MIN] == 0 && !is_named(s, port))
			return port;
	}
	return 0;
}

static bool assign_service_ports(struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *app, const struct spec *before)
{
	yyjson_mut_val *mappings = yyjson_mut_obj_get(yyjson_mut_obj_get(app, "container"), "portMappings"), *row;
	yyjson_mut_val *list = mappings ? mappings : yyjson_mut_obj_get(app, "portDefinitions");
	size_t i, n;
	while (c->ports_taken < ARRAY_LEN(c->ma->service_ports) && c->ma->service_ports[c->ports_taken] > 0)
		c->ports_taken++;
	struct port_search s = { .ma = c->ma, .before = before, .next = SERVICE_PORT_MIN + (int64_t)c->ports_taken };
	yyjson_mut_arr_foreach(list, i, n, row)
		if (in_pool(port_of(row)))
			name_it(&s, port_of(row));
	yyjson_mut_arr_foreach(list, i, n, row) {
		if (port_of(row) != 0)
			continue;
		int64_t port = next_service_port(&s);
		if (port == 0)
			return false;
		name_it(&s, port);
		yyjson_mut_obj_replace(row, yyjson_mut_str(doc, port_keys[mappings != NULL]), yyjson_mut_sint(doc, port));
	}
	return true;
}

/* ---- versions ---- */

/* generation NULL: a new one. */
static struct spec *make_spec(struct change *c, const char *id, const char *json, const struct spec *before, bool new_config,
			      const char *generation, struct err *e)
{
	char now[32];
	struct spec *out = NULL;
	int64_t now_us = change_version_us(c);
	time_iso(now_us, now);
	rec_App r = {
		.id = (char *)id, .version = now, .json = (char *)json, .has_unix_us = true, .unix_us = now_us,
		.has_first_us = true, .first_us = before ? before->first_us : now_us,
		.checks_reach = before && before->checks_reach, .generation = (char *)generation,
		.last_scaling_at = now, .last_config_change_at = before && !new_config ? (char *)before->last_config_change_at : now,
	};
	return spec_new(&r, &out, e) == 0 ? out : NULL;
}

static struct spec *same_version(const struct spec *s, struct err *e)
{
	rec_App r = spec_record(s);
	struct spec *out = NULL;
	return spec_new(&r, &out, e) == 0 ? out : NULL;
}

struct spec *api_next_version(struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *app, const struct spec *before)
{
	struct err e = { 0 };
	const char *id = yyjson_mut_get_str(yyjson_mut_obj_get(app, "id"));
	yyjson_mut_val *old = before ? spec_definition(doc, before) : NULL;
	bool new_config = !old || app_config_differs(app, old);
	AUTO_FREE char *json = yyjson_mut_val_write(app, 0, NULL);
	struct spec *s = !new_config && yyjson_mut_equals(app, old) ? same_version(before, &e) :
			 make_spec(c, id, json, before, new_config, new_config ? NULL : before->generation, &e);
	if (!s)
		http_reply_err(c->req, &e);
	else if (new_config)
		s->checks_reach = true;          /* scaling, restarts and rollbacks keep what was stored */
	if (s && new_config && c->req && http_query_bool(c->req, "resumeFiles", false))
		kept_files_resume(c->ma, doc, app, s);
	return s;
}

struct app_roles api_roles(struct http_req *r, const struct api_group *g, const char *app_id)
{
	struct marathon *ma = r->arg;
	bool enforces = g->enforces ? *g->enforces : group_enforces(ma, path_parent(&r->arena, app_id));
	return group_roles(ma, &r->arena, app_id, enforces, http_query_bool(r, "force", false));
}

bool api_sets_user(const struct change *c, const struct spec *before)
{
	return host_use_sets_user(iam_door(c->ma->master->iam, IAM_MARATHON), c->req, before);
}

/* ?usualReach=true is for the release that resets that default of its project. */
static bool reaches_all(const struct change *c, const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return id && id[0] == '/' && c->req && c->ma->reaches_all && !http_query_bool(c->req, "usualReach", false) &&
	       c->ma->reaches_all(c->ma->master, path_parent(&a, id));
}

struct spec *api_spec(struct change *c, yyjson_mut_doc *doc, yyjson_mut_val *in, const struct api_group *g, const struct spec *before, bool replace)
{
	struct http_req *r = c->req;
	struct faults f = { .arena = &r->arena, .place = g->place };
	if (before && spec_is_pod(before)) {
		struct err e;
		(void)err_set(&e, E_CONFLICT, "A pod with id [%s] already exists.", before->id);
		http_reply_err(r, &e);
		return NULL;
	}
	const char *given = yyjson_mut_get_str(yyjson_mut_obj_get(in, "id"));
	const char *hidden = hidden_refusal(in, before ? before->json : NULL);
	if (hidden)
		fault_add(&f, "/", "%s", hidden);
	sealing_apply(c, doc, in, before ? before->id : path_resolve(&r->arena, g->id, given ? given : ""), before, &f);
	yyjson_mut_val *app = f.count == 0 ? app_read(doc, in, g->id, &f) : NULL;
	if (app && before && !replace)
		app = app_merge(doc, spec_definition(doc, before), app);
	const char *id = yyjson_mut_get_str(yyjson_mut_obj_get(app, "id"));
	if (given && id && (strstr(given, "//") || strstr(given, "..")))
		fault_warn(&f, "id %s is read as %s", given, id);
	struct app_roles roles = api_roles(r, g, id ? id : "/");
	if (app && !yyjson_mut_obj_get(yyjson_mut_obj_get(app, "container"), "docker") &&
	    api_sets_user(c, before))
		host_use_set_user(doc, app);
	const struct confine_request request = { iam_door(c->ma->master->iam, IAM_MARATHON), r, id, before,
						 reaches_all(c, id) };
	confine_definition(&request, doc, app, app);
	created_networks_apply(c->ma->store, doc, app);
	if (app)
		app = app_complete(doc, app, &roles, &f);
	if (app && !f.types)
		app_check(app, &roles, &f);
	yyjson_mut_val *stored = before ? spec_definition(doc, before) : NULL;
	if (app && !f.types && stored)
		app_check_resident_update(stored, app, &roles, &f);
	if (app && !before && f.count == 0)
		warn_of_closed_ports(app, c->ma->master->config.edge_dir != NULL, &f);
	change_warn(c, &f);
	if (!app || f.count > 0) {
		api_faults(r, &f);
		return NULL;
	}
	if (!assign_service_ports(c, doc, app, before)) {
		struct err e;
		(void)err_set(&e, E_IO, "All ports in the range [%d-%d) are already in use", SERVICE_PORT_MIN, SERVICE_PORT_MAX);
		http_reply_err(r, &e);
		return NULL;
	}
	return api_next_version(c, doc, app, before);
}

struct spec *api_spec_again(struct change *c, const struct spec *s, int64_t instances, bool new_config)
{
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *app = spec_definition(doc, s);
	yyjson_mut_obj_replace(app, yyjson_mut_str(doc, "instances"), yyjson_mut_sint(doc, instances));
	AUTO_FREE char *json = yyjson_mut_val_write(app, 0, NULL);
	struct spec *out = make_spec(c, s->id, json, s, new_config, s->generation, NULL);
	yyjson_mut_doc_free(doc);
	assert(out);     /* it was parsed before, so this cannot fail */
	return out;
}
