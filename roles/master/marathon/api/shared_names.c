/* SPDX-License-Identifier: Apache-2.0 */
/* See shared_names.h. A name is the text that a refusal shows: "virtual IP shopweb". */
#include "roles/master/marathon/api/shared_names.h"

#include <ctype.h>

#include "net/protobuf/pb_util.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/discovery/edge_labels.h"
#include "roles/discovery/records.h"
#include "roles/discovery/vip_names.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/scheduler/task_ports.h"
#include "roles/node/access/host_needs.h"
#include "roles/node/access/tenant.h"

#define VHOST "virtual host "
#define PATH_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/"
#define VIP "virtual IP "
#define PORT "port "
#define DNS_NAME "DNS name "

struct names {
	struct arena arena;
	struct map set;
	struct map paths;            /* virtual IPs that are written as /GROUP/NAME */
};

static void names_fini(struct names *n)
{
	map_fini(&n->set);
	map_fini(&n->paths);
	arena_fini(&n->arena);
}

static void add(struct names *n, const char *name) { (void)map_put_c(&n->set, name, n); }

/* All ports of a name belong together. Addresses need a permission of their own (host_needs.h). */
static void add_vips(struct names *n, yyjson_val *labels, bool of_port)
{
	yyjson_val *key, *value;
	size_t i, count;
	yyjson_obj_foreach(labels, i, count, key, value) {
		AUTO_BUF struct buf name = BUF_INIT;
		const char *vip = host_vip_of_label(yyjson_get_str(key), yyjson_get_str(value), of_port);
		const char *colon = vip ? strrchr(vip, ':') : NULL;
		if (colon)
			dcos_name(&name, str_n(vip, (size_t)(colon - vip)));
		if (name.len == 0)
			continue;
		vip += strspn(vip, "/");
		size_t len = strspn(vip, PATH_LETTERS);
		if (memchr(vip, '/', len) && vip[strcspn(vip, "./")] == '/')   /* not the SDK's api.GROUP/NAME */
			(void)map_put_c(&n->paths, arena_printf(&n->arena, "/%.*s", (int)len, vip), n);
		add(n, arena_printf(&n->arena, VIP "%s", buf_cstr(&name)));
	}
}

static void add_port(struct names *n, uint32_t port)
{
	if (port != 0)
		add(n, arena_printf(&n->arena, PORT "%u of the edge", port));
}

/* The edge knows a service by its app's id or deployment group. A refusal must not contain HTML. */
static void add_service(struct names *n, struct str id)
{
	if (id.len == 0)
		return;
	char *name = arena_str(&n->arena, str_from(id, id.p[0] == '/'));
	for (char *c = name; *c; c++)
		*c = isalnum((unsigned char)*c) || strchr("./-", *c) ? (char)tolower((unsigned char)*c) : '_';
	add(n, arena_printf(&n->arena, "service /%s of the edge", name));
}

/* Reads the labels with the edge's own parsers. */
static void add_edge_names(struct names *n, const struct spec *s, yyjson_val *labels)
{
	yyjson_val *key, *value;
	size_t i, count;
	bool exposed = false;
	yyjson_obj_foreach(labels, i, count, key, value) {
		const char *label = yyjson_get_str(key);
		struct edge_service service = { 0 };
		if (!cstr_starts(label, "HAPROXY_"))
			continue;
		exposed = true;
		struct str name = str_of(strrchr(label, '_') + 1), text = str_trim(str_of(yyjson_get_str(value)));
		if (cstr_eq(label, "HAPROXY_DEPLOYMENT_GROUP"))
			add_service(n, text);
		if (str_eq_c(name, "VHOST") || str_eq_c(name, "PORT"))
			(void)edge_label_find(name)->take(&n->arena, &service, text);
		add_port(n, service.port);
		for (size_t k = 0; k < service.host_count; k++) {
			struct str host = str_of(service.hosts[k]);
			host.len -= str_ends(host, STR("."));
			add(n, arena_printf(&n->arena, VHOST STR_FMT, STR_ARG(host)));
		}
	}
	if (!exposed)
		return;
	add_service(n, str_of(s->id));
	for (size_t k = 0; k < s->port_count; k++)
		add_port(n, s->ports[k]);
}

/* whole: the app or pod, which has the service ports; part: the same, or one of its containers. */
static void add_part(struct names *n, const struct spec *whole, const struct spec *part)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_val *port;
	size_t i, count;
	if (part->port_count == 0 || json_parse(part->json, strlen(part->json), &doc, NULL) != 0)
		return;
	yyjson_val *app = yyjson_doc_get_root(doc), *ports = task_port_rows(part, app);
	yyjson_arr_foreach(ports, i, count, port)
		add_vips(n, yyjson_obj_get(port, "labels"), true);
	add_vips(n, yyjson_obj_get(app, "labels"), false);
	add_edge_names(n, whole, yyjson_obj_get(app, "labels"));
}

/* s NULL: no names. Without `labels` only the DNS name, which /shop/eu/web shares with /eu-shop/web. */
static struct names names_of(const struct spec *s, bool labels)
{
	AUTO_BUF struct buf dns = BUF_INIT;
	struct names n = { .arena = ARENA_INIT };
	if (!s)
		return n;
	buf_puts(&dns, DNS_NAME);
	mesos_label(&dns, str_of(path_hostname(&n.arena, s->id)));
	add(&n, buf_cstr(&dns));
	if (labels)
		add_part(&n, s, s);
	for (size_t i = 0; labels && i < s->member_count; i++)
		add_part(&n, s, s->members[i].app);
	return n;
}

static void add_wanted(struct map *wanted, const char *name, const char *id)
{
	(void)map_put_c(wanted, name, (void *)id);
	if (!cstr_starts(name, VHOST))
		return;
	if (cstr_starts(name, VHOST "*."))
		(void)map_put_c(wanted, strchr(name, '.'), (void *)id);
	/* a.example.com takes requests from the app that has *.example.com */
	for (const char *dot = strchr(name, '.'); dot; dot = strchr(dot + 1, '.')) {
		AUTO_FREE char *wildcard = xasprintf(VHOST "*%s", dot);
		(void)map_put_c(wanted, wildcard, (void *)id);
	}
}

/* Returns the app that wants the name, or NULL. The key ".example.com" stands for all hosts below. */
static const char *wanted_by(const struct map *wanted, const char *name)
{
	const char *id = map_find_c(wanted, name);
	for (const char *dot = name; !id && cstr_starts(name, VHOST) && (dot = strchr(dot + 1, '.'));)
		id = map_find_c(wanted, dot);
	return id;
}

/* Fills `wanted` with name -> id of the app that adds it. Returns whether labels add any. */
static bool find_wanted(const struct change *c, struct map *wanted)
{
	bool labels = false;
	for (size_t i = 0; i < c->count; i++) {
		const struct app *app = app_find(c->ma, c->rows[i].id);
		struct names after = names_of(c->rows[i].after, true);
		struct names before = names_of(app ? app->spec : NULL, true);
		map_each(&after.set, entry) {
			if (map_find_c(&before.set, entry->key))
				continue;
			add_wanted(wanted, entry->key, c->rows[i].id);
			labels |= !cstr_starts(entry->key, DNS_NAME);
		}
		names_fini(&after);
		names_fini(&before);
	}
	return labels;
}

/* The permission for this one name: "dcos:host:share:virtual-host-shop.example.com". */
static const char *rid_of_name(struct arena *a, const char *name)
{
	char *word = arena_strdup(a, name);
	for (char *c = word; *c; c++)
		*c = *c == ' ' ? '-' : strchr(PATH_LETTERS, *c) ? *c : '_';
	return arena_printf(a, PERMISSION_HOST ":share:%s", word);
}

static bool permits_beside(const struct access_door *door, struct http_req *r,
			   const struct map *wanted, const struct spec *other, bool labels)
{
	struct names theirs = names_of(other, labels);
	bool permitted = true;
	map_each(&theirs.set, entry) {
		const char *id = wanted_by(wanted, entry->key);
		if (!id || !permitted)
			continue;
		const char *rid = arena_printf(&theirs.arena, PERMISSION_APPS ":%s", other->id);
		if (access_sees(door, r, rid, MAY_UPDATE))
			continue;
		const char *reason = arena_printf(&theirs.arena, "%s asks for %s, which belongs to "
						  "another app", id, entry->key);
		permitted = access_permits_because(door, r, rid_of_name(&theirs.arena, entry->key), MAY_FULL, reason);
	}
	names_fini(&theirs);
	return permitted;
}

/* Virtual IPs lose their slashes, so "shop2api" is of /shop2 if that is a tenant, else of /shop. */
static bool is_vip_of(const struct access_door *door, struct str tenant, const char *vip)
{
	const struct fact_set *facts = access_facts(door->access);
	const struct fact_row *row;
	size_t own = 0, longest = 0;
	for (size_t i = facts_seek(facts, STR(TENANT_FACT)); (row = facts_at(facts, i, STR(TENANT_FACT))); i++) {
		AUTO_BUF struct buf name = BUF_INIT;
		const struct str path = str_from(row->key, strlen(TENANT_FACT));
		dcos_name(&name, path);
		if (!cstr_starts(vip, buf_cstr(&name)))
			continue;
		longest = MAX(longest, name.len);
		own = str_eq(path, tenant) ? name.len : own;
	}
	return own > 0 && own == longest;
}

struct machine_search {
	struct str host;
	bool found;
};

static bool match_machine(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct machine_search *s = arg;
	dcos_ViewMaster row;
	s->found = pb_read(&a, dcos_ViewMaster_fields, value, &row, NULL) == 0 &&
		   edge_bundle_owner(&(struct edge_bundle){ .machine = row.hostname }, s->host) == EDGE_OWNER_MACHINE;
	return !s->found;
}

/* A server shows the cluster's login page at its addresses and its host name, unless an app has them. */
static bool is_machine(const struct access_door *door, const char *host)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct machine_search s = { str_of(host), false };
	return view_begin(access_node(door->access)->view, &txn, NULL) != 0 ||
	       view_each(txn, dcos_ViewTable_VIEW_MASTER, match_machine, &s, NULL) != 0 || s.found;
}

/* A tenant cannot take names that others will want, nor ports of the edge's machines. */
static bool permits_tenant(const struct access_door *door, struct http_req *r, const char *id, const char *name)
{
	const struct str tenant = tenant_of(door, id);
	const long port = cstr_starts(name, PORT) ? strtol(name + strlen(PORT), NULL, 10) : SERVICE_PORT_MIN;
	struct arena *a = &r->arena;
	if (cstr_starts(name, VHOST) && is_machine(door, name + strlen(VHOST)))
		return access_permits_because(door, r, rid_of_name(a, name), MAY_FULL,
					      arena_printf(a, "%s asks for %s, which is a machine's; use a domain", id, name));
	if (tenant.len == 0)
		return true;
	if (port < SERVICE_PORT_MIN || port >= SERVICE_PORT_MAX)
		return access_permits_because(door, r, arena_printf(a, PERMISSION_HOST ":port:%ld", port), MAY_FULL,
					      arena_printf(a, "%s asks for %s; 0 takes any free one", id, name));
	if (!cstr_starts(name, VIP) || is_vip_of(door, tenant, name + strlen(VIP)) ||
	    access_sees(door, r, PERMISSION_HOST ":names", MAY_FULL))
		return true;
	return access_permits_because(door, r, rid_of_name(a, name), MAY_FULL,
				      arena_printf(a, "%s asks for %s; write it as " STR_FMT "/NAME", id, name, STR_ARG(tenant)));
}

/* A new virtual IP in another top-level group needs the right to create an app of that name. */
static bool permits_paths(const struct access_door *door, const struct change *c, const struct change_row *row)
{
	const struct app *app = app_find(c->ma, row->id);
	struct names after = names_of(row->after, true), before = names_of(app ? app->spec : NULL, true);
	const char *own = arena_printf(&after.arena, "/%.*s/", (int)strcspn(row->id + 1, "/"), row->id + 1);
	bool permitted = true;
	map_each(&after.paths, entry) {
		if (!permitted || cstr_starts(entry->key, own) || map_find_c(&before.paths, entry->key))
			continue;
		const char *rid = arena_printf(&after.arena, PERMISSION_APPS ":%s", entry->key);
		if (access_sees(door, c->req, rid, MAY_CREATE))
			continue;
		AUTO_BUF struct buf name = BUF_INIT;
		dcos_name(&name, str_of(entry->key));
		rid = rid_of_name(&after.arena, arena_printf(&after.arena, VIP "%s", buf_cstr(&name)));
		const char *reason = arena_printf(&after.arena, "%s asks for virtual IP %s, which is "
						  "outside of %s", row->id, entry->key, own);
		permitted = access_permits_because(door, c->req, rid, MAY_FULL, reason);
	}
	names_fini(&after);
	names_fini(&before);
	return permitted;
}

/* ---- hosts: DNS still leads there after an app is removed, and only one app gets the requests ---- */

static void keep_hosts(struct map *wanted)
{
	map_each(wanted, entry)
		if (!cstr_starts(entry->key, VHOST) && entry->key[0] != '.')
			(void)map_remove_c(wanted, entry->key);
}

struct removed_check {
	const struct access_door *door;
	struct http_req *req;
	const struct map *wanted;
	bool permitted;
};

static void check_removed(void *arg, const rec_App *app, const char *removed_at UNUSED)
{
	struct removed_check *check = arg;
	struct spec *s = NULL;
	if (check->permitted && strstr(app->json, "_VHOST") && spec_new(app, &s, &(struct err){ 0 }) == 0)
		check->permitted = permits_beside(check->door, check->req, check->wanted, s, true);
	spec_free(s);
}

static bool permits_after_removed(const struct access_door *door, const struct change *c, struct map *wanted)
{
	struct removed_check check = { door, c->req, wanted, true };
	struct err e = { 0 };
	keep_hosts(wanted);
	map_each(wanted, entry)
		if (tenant_of(door, entry->value).len == 0)
			(void)map_remove_c(wanted, entry->key);
	if (map_count(wanted) == 0 || records_removed(c->ma, "", check_removed, &check, &e) == 0)
		return check.permitted;
	if (check.permitted)
		http_reply_err(c->req, &e);
	return false;
}

static const struct spec *spec_after(const struct change *c, const char *id, const struct spec *now)
{
	for (size_t i = 0; i < c->count; i++)
		if (cstr_eq(c->rows[i].id, id))
			return c->rows[i].after;
	return now;
}

static void find_taken(const struct access_door *door, const struct change *c, const struct map *wanted,
		       const struct app *app, struct faults *f)
{
	const struct str tenant = tenant_of(door, app->id);
	const struct spec *s = tenant.len > 0 ? spec_after(c, app->id, app->spec) : NULL;
	struct names theirs = names_of(s && strstr(s->json, "_VHOST") ? s : NULL, true);
	map_each(&theirs.set, entry) {
		const char *id = strchr(entry->key, '*') ? NULL : map_find_c(wanted, entry->key);
		if (id && !str_eq(tenant, tenant_of(door, id)))
			fault_add(f, "/labels", "%s asks for %s, whose requests go to the tenant's app %s; "
				  "remove it there first", id, entry->key, app->id);
	}
	names_fini(&theirs);
}

/* An administrator may share any name, but would not notice that a tenant keeps the requests. */
static bool hosts_are_free(const struct access_door *door, const struct change *c)
{
	const struct fact_set *facts = door && c->req ? access_facts(door->access) : NULL;
	struct map wanted = { 0 };
	if (!facts || !facts_at(facts, facts_seek(facts, STR(TENANT_FACT)), STR(TENANT_FACT)))
		return true;
	struct faults f = { .arena = &c->req->arena };
	(void)find_wanted(c, &wanted);
	keep_hosts(&wanted);
	map_each(&c->ma->apps, entry)
		if (map_count(&wanted) > 0)
			find_taken(door, c, &wanted, entry->value, &f);
	map_fini(&wanted);
	if (f.count > 0)
		api_faults(c->req, &f);
	return f.count == 0;
}

bool shared_names_permit(const struct access_door *door, const struct change *c)
{
	struct map wanted = { 0 };
	bool permitted = true;
	if (access_sees(door, c->req, PERMISSION_APPS ":/", MAY_UPDATE))
		return hosts_are_free(door, c);
	bool labels = find_wanted(c, &wanted);
	map_each(&c->ma->apps, entry) {
		const struct app *app = entry->value;
		if (!permitted || map_count(&wanted) == 0)
			break;
		permitted = permits_beside(door, c->req, &wanted, app->spec, labels);
	}
	map_each(&wanted, entry)
		permitted = permitted && permits_tenant(door, c->req, entry->value, entry->key);
	for (size_t i = 0; permitted && i < c->count; i++)
		permitted = permits_paths(door, c, &c->rows[i]);
	permitted = permitted && permits_after_removed(door, c, &wanted);
	map_fini(&wanted);
	return permitted;
}
