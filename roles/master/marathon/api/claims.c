/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rejects changes that conflict over something exclusive: two apps or instances that name the same
 * external volume or published port, two persistent volumes at one path, a second instance of a single-instance app,
 * or two definitions of one app. Also rejects a rollback to other persistent volumes.
 */
#include <netinet/in.h>

#include "roles/discovery/cluster_ports.h"
#include "roles/discovery/netcheck.h"
#include "roles/discovery/overlay.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/clones.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/old_data.h"
#include "roles/master/marathon/change.h"
#include "roles/node/machine/sole_address.h"
#include "roles/node/machine/versions.h"

#define SSH_PORT 22

static void add_claims(struct map *owners, const struct spec *s)
{
	for (size_t i = 0; s && i < s->claim_count; i++)
		(void)map_put_c(owners, s->claims[i], (void *)s);
}

/* Maps each claimed volume to its spec, for the apps that the change does not touch. */
static void find_owners(const struct change *c, struct map *owners)
{
	struct map changed = { 0 };
	for (size_t i = 0; i < c->count; i++)
		(void)map_put_c(&changed, c->rows[i].id, owners);
	map_each(&c->ma->apps, entry) {
		const struct app *app = entry->value;
		if (!map_find_c(&changed, app->id))
			add_claims(owners, app->spec);
	}
	map_fini(&changed);
}

static void check_volumes(const struct change *c, struct faults *f)
{
	struct map owners = { 0 };
	size_t claims = 0;
	for (size_t i = 0; i < c->count; i++)
		claims += c->rows[i].after ? c->rows[i].after->claim_count : 0;
	if (claims == 0)
		return;
	find_owners(c, &owners);
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		for (size_t k = 0; s && k < s->claim_count; k++) {
			const struct spec *other = map_find_c(&owners, s->claims[k]);
			if (other && other != s)
				fault_add(f, "/container/volumes", "Volume name '%s' in %s conflicts with volume(s) of same name in app(s): %s",
					  strchr(s->claims[k], ' ') + 1, s->id, other->id);
		}
		add_claims(&owners, s);
	}
	map_fini(&owners);
}

static void check_new_persistent(const struct spec *s, struct faults *f)
{
	struct map paths = { .borrows = true };
	for (size_t i = 0; i < s->volume_count; i++)
		if (map_put_c(&paths, s->volumes[i].path, f))
			fault_add(f, "/container/volumes", "%s has two persistent volumes at '%s'; "
				  "give each its own containerPath", s->id, s->volumes[i].path);
	map_fini(&paths);
}

static bool same_persistent(const struct spec *a, const struct spec *b)
{
	for (size_t i = 0; i < MIN(a->volume_count, b->volume_count); i++)
		if (!cstr_eq(a->volumes[i].path, b->volumes[i].path))
			return false;
	return a->volume_count == b->volume_count;
}

/*
 * A rollback does not validate the old definition. If the app was removed and added again since,
 * that definition would start on the present volumes and find none at its own paths.
 */
static void check_persistent(const struct change *c, struct faults *f)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		const struct app *app = app_find(c->ma, c->rows[i].id);
		const struct spec *now = app ? app->spec : NULL;
		if (s && !now)
			check_new_persistent(s, f);
		else if (s && now->volume_count > 0 && !same_persistent(now, s))
			fault_add(f, "/container/volumes", "%s had other persistent volumes in "
				  "that version; remove it first, which moves its data to the trash", s->id);
	}
}

static bool has_single_instance_label(const struct spec *s)
{
	static const char label[] = "labels.MARATHON_SINGLE_INSTANCE_APP";
	AUTO_JSON yyjson_doc *doc = NULL;
	return strstr(s->json, strchr(label, '.') + 1) &&
	       json_parse(s->json, s->json_len, &doc, NULL) == 0 &&
	       cstr_eq(json_str(yyjson_doc_get_root(doc), label, NULL), "true");
}

/* A group's scaleBy changes the number of instances without validating the definitions. */
static void check_scaling(const struct change *c, struct faults *f)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		const struct app *app = app_find(c->ma, c->rows[i].id);
		if (!s || !app || !app->spec || s->instances <= MAX(app->spec->instances, (int64_t)1))
			continue;
		if (app->spec->image_volume && s->image && !s->keeps_image_volumes && strstr(s->json, "\"imageVolumes\""))
			fault_add(f, "/instances", "the image of %s keeps data in the volume %s, which several instances "
				  "would lose; export what you need of it, and remove the app and that volume first "
				  "(in a project: `dcos compose rm -fsv SERVICE`)",
				  s->id, app->spec->image_volume);
		const char *why = s->claim_count > 0 ? "an external volume that is not shared"
				: s->every_node ? "everyNode"
				: has_single_instance_label(s) ? "the label MARATHON_SINGLE_INSTANCE_APP"
				: NULL;
		if (why)
			fault_add(f, "/instances", "%s is limited to one instance because it has %s; "
				  "scale the other apps one by one", s->id, why);
	}
}

/* The apps that publish one port number. */
struct port_user {
	const struct spec *spec;
	const struct published_port *port;
	struct port_user *next;
};

static void add_port_user(struct http_req *r, struct map *by_port, const struct spec *s, struct faults *f)
{
	for (size_t i = 0; s && i < s->published.count; i++) {
		const struct published_port *p = &s->published.rows[i];
		struct port_user *own = arena_new(&r->arena, struct port_user), *other;
		*own = (struct port_user){ s, p, map_put(by_port, str_n((const char *)&p->port, sizeof(p->port)), own) };
		for (other = own->next; other && !published_overlap(other->port, p);)
			other = other->next;
		if (other && f)
			fault_add(f, "/", "%s cannot publish port %u, as %s does already; choose another port", s->id,
				  p->port, may_see(r, other->spec->id) ? other->spec->id : "another app");
	}
}

static void check_published(const struct change *c, struct faults *f)
{
	struct map changed = { .borrows = true }, by_port = { 0 };
	bool any = false;
	for (size_t i = 0; i < c->count; i++)
		any |= c->rows[i].after && c->rows[i].after->published.count > 0;
	if (!any)
		return;
	for (size_t i = 0; i < c->count; i++)
		(void)map_put_c(&changed, c->rows[i].id, f);
	map_each(&c->ma->apps, entry)
		if (!map_find_c(&changed, entry->key))
			add_port_user(c->req, &by_port, ((const struct app *)entry->value)->spec, NULL);
	for (size_t i = 0; i < c->count; i++)
		add_port_user(c->req, &by_port, c->rows[i].after, f);
	map_fini(&changed);
	map_fini(&by_port);
}

static bool publishes(const struct spec *s, const struct published_port *p)
{
	for (size_t i = 0; s && i < s->published.count; i++)
		if (published_overlap(&s->published.rows[i], p))
			return true;
	return false;
}

/* What keeps visitors of this server from the port, or NULL. The other servers are taken to be alike. */
static const char *holder_of(const struct node *n, const struct published_port *p)
{
	char ip[INSTALLED_ADDRESS_MAX];
	if (p->ip4 != 0 || !installed_address("agent", ip) || !cstr_eq(ip, n->ip))
		return NULL;
	if (p->udp)
		return p->port == OVERLAY_PORT ? "the tunnel between nodes uses it" : NULL;
	if (p->port == SSH_PORT && !port_is_free(INADDR_LOOPBACK, p->port))
		return "SSH listens there";
	return p->port == CLUSTER_RPC_PORT && sole_address_is(n->ip) ? "machines join the cluster there" : NULL;
}

static bool is_published_already(const struct marathon *ma, const struct published_port *p)
{
	map_each(&ma->apps, entry)
		if (publishes(((const struct app *)entry->value)->spec, p))
			return true;
	return false;
}

static void check_unshareable(const struct change *c, const struct spec *s, struct faults *f)
{
	for (size_t i = 0; s && i < s->published.count; i++) {
		const struct published_port *p = &s->published.rows[i];
		const char *holder = holder_of(&c->ma->master->node, p);
		if (holder && !is_published_already(c->ma, p))
			fault_add(f, "/", "%s cannot publish port %u, as %s; publish another port, such as %u",
				  s->id, p->port, holder, p->port == SSH_PORT ? 2222 : p->port + 2u);
	}
}

static void check_repeated(const struct change *c, struct faults *f)
{
	struct map seen = { .borrows = true };
	for (size_t i = 0; i < c->count; i++)
		if (c->rows[i].after && map_put_c(&seen, c->rows[i].id, f))
			fault_add(f, "/", "app '%s' is named twice", c->rows[i].id);
	map_fini(&seen);
}

bool api_refuse_claims(struct change *c)
{
	struct http_req *r = c->req;
	if (!r)
		return false;
	struct faults f = { .arena = &r->arena };
	api_check_clones(c, &f);
	check_volumes(c, &f);
	check_persistent(c, &f);
	check_scaling(c, &f);
	check_repeated(c, &f);
	check_published(c, &f);
	for (size_t i = 0; i < c->count; i++)
		check_unshareable(c, c->rows[i].after, &f);
	old_data_warn(c);
	if (f.count == 0)
		return false;
	change_free(c);
	api_faults(r, &f);
	return true;
}
