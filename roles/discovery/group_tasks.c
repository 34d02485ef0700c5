/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/group_tasks.h"

#include <netinet/in.h>

#include "net/base/buf.h"
#include "net/base/parse.h"
#include "net/tls/tls.h"
#include "roles/discovery/vips.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/task.h"
#include "roles/node/access/permissions.h"

uint32_t group_app_address(const char *app)
{
	uint8_t digest[32];
	uint32_t bits;
	sha256(app, strlen(app), digest);
	memcpy(&bits, digest, sizeof(bits));
	return GROUP_APPS_FIRST | ntohl(bits) >> GROUP_APPS_PREFIX;
}

/* ---- reading a row ---- */

static uint32_t ip4_of(const char *text)
{
	uint32_t ip4;
	int prefix;
	return text && parse_ip4_range(str_of(text), &ip4, &prefix) ? ip4 : 0;
}

static const char *published_to(const dcos_ViewPort *p)
{
	for (size_t i = 0; i < p->labels_count; i++)
		if (cstr_eq(p->labels[i].key, GROUP_LABEL_PUBLISH))
			return p->labels[i].value;
	return NULL;
}

static bool publishes(const dcos_ViewName *row)
{
	for (size_t i = 0; i < row->ports_count; i++) {
		const dcos_ViewPort *p = &row->ports[i];
		if (published_to(p) || (p->vips_count > 0 && row->group_networks_count == 0))
			return true;
	}
	return false;
}

/* An app that is in no group's network, such as a package, serves its group by its virtual IPs. */
static void publish_to_group(struct group_task *t, struct group_port *p)
{
	const char *slash = strrchr(t->app, '/');
	if (t->app[0] != '/' || slash == t->app)
		return;
	p[1] = p[0];
	p[1].published_to = arena_str(&t->arena, str_n(t->app, (size_t)(slash - t->app)));
	p[1].by_group = true;
	t->port_count++;
}

static void read_ports(struct group_task *t, const dcos_ViewName *row)
{
	t->ports = arena_array(&t->arena, struct group_port, 2u * row->ports_count + 1u);
	for (size_t i = 0; i < row->ports_count; i++) {
		const dcos_ViewPort *p = &row->ports[i];
		t->ports[t->port_count++] = (struct group_port){
			.ip4 = ip4_of(task_ip(row, p)),
			.number = (uint16_t)p->number,
			.protocol = cstr_eq(p->protocol, "udp") ? IPPROTO_UDP : IPPROTO_TCP,
			.published_to = arena_strdup(&t->arena, published_to(p)),
		};
		if (p->vips_count > 0 && row->group_networks_count == 0)
			publish_to_group(t, &t->ports[t->port_count - 1]);
	}
}

/* /shop/eu/web is "web.eu" in the networks of /shop, and "web" in those of other groups. */
static const char *names_in(struct group_task *t, const mesos_v1_NetworkInfo *n)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const struct str owner = group_network_owner(n->name);
	const char *aliases = group_network_label(n, GROUP_LABEL_ALIASES);
	struct str path = str_of(t->app);
	for (ssize_t slash; (slash = str_rfind(path, '/')) >= 0;) {
		buf_str(&out, str_from(path, (size_t)slash + 1));
		path.len = (size_t)slash;
		if (path.len <= owner.len || !group_contains(owner, path))
			break;
		buf_putc(&out, '.');
	}
	return arena_printf(&t->arena, "%s,%s", buf_cstr(&out), aliases ? aliases : "");
}

static const char *label_of(const dcos_ViewName *row, const char *key)
{
	for (size_t i = 0; i < row->labels_count; i++)
		if (cstr_eq(row->labels[i].key, key))
			return row->labels[i].value;
	return NULL;
}

/* "/shop/default" is "shop_default", and "/proxy" is "proxy". */
static const char *docker_name_of(struct group_task *t, const char *project, const char *network)
{
	const struct str owner = group_network_owner(network);
	const char *last = strrchr(network, '/') + 1;
	if (owner.len == 1)
		return arena_strdup(&t->arena, last);
	if (project && str_eq(owner, group_network_owner(t->app)))
		return arena_printf(&t->arena, "%s_%s", project, last);
	const struct str group = str_from(owner, (size_t)str_rfind(owner, '/') + 1);
	return arena_printf(&t->arena, STR_FMT "_%s", STR_ARG(group), last);
}

static void read_networks(struct group_task *t, const dcos_ViewName *row)
{
	t->ip4 = ip4_of(row->container_ips[0]);
	t->app_ip4 = group_app_address(t->app);
	t->id = arena_strdup(&t->arena, row->task_id);
	const char *project = t->app[0] == '/' ? label_of(row, GROUP_LABEL_PROJECT) : NULL;
	const char *service = label_of(row, GROUP_LABEL_SERVICE);
	if (project && service && !label_of(row, GROUP_LABEL_ONE_OFF))
		t->stem = arena_printf(&t->arena, "%s-%s", project, service);
	t->networks = arena_array(&t->arena, struct group_membership, row->group_networks_count);
	for (size_t i = 0; i < row->group_networks_count; i++) {
		const mesos_v1_NetworkInfo *n = &row->group_networks[i];
		if (!group_network_is(n->name))
			continue;
		t->networks[t->network_count++] =
			(struct group_membership){ arena_strdup(&t->arena, n->name), names_in(t, n),
						   docker_name_of(t, project, n->name) };
		t->reach |= group_network_reach(n);
	}
}

/* Unlike a virtual IP, a name leads to unhealthy tasks if need be: programs wait for each other. */
static int rank_of(const dcos_ViewName *row)
{
	if (task_takes_connections(row))
		return GROUP_RANK_STAYS + (int)task_rank(row);
	if (row->lost)
		return 0;
	return row->draining ? 1 : GROUP_RANK_STAYS;
}

static void keep_first_vip(void *arg, struct str name)
{
	struct group_task *t = arg;
	if (!t->vip)
		t->vip = arena_str(&t->arena, name);
}

/* NULL: the task has nothing to do with groups' networks. */
static struct group_task *task_of(const dcos_ViewName *row)
{
	const bool is_member = row->group_networks_count > 0 && row->container_ips_count > 0;
	if (!row->task_id || (!is_member && !publishes(row)))
		return NULL;
	struct group_task *t = xcalloc(1, sizeof(*t));
	*t = (struct group_task){ .arena = ARENA_INIT_LASTING, .rank = rank_of(row) };
	t->given_up = row->lost && row->draining;
	t->app = permission_app_of_task(&t->arena, str_of(row->task_id));
	if (!t->app)
		t->app = arena_printf(&t->arena, "task %s", row->task_id); /* in no group */
	read_ports(t, row);
	if (is_member)
		read_networks(t, row);
	else
		vips_each_name(row, keep_first_vip, t);
	return t;
}

/* ---- the table ---- */

static void add(struct group_tasks *g, struct str key, struct group_task *t, bool is_publisher)
{
	(void)map_put(&g->all, key, t);
	if (t->local)
		(void)map_put(&g->local, key, t);
	if (is_publisher)
		(void)map_put(&g->publishers, key, t);
	for (size_t i = 0; i < t->network_count; i++) {
		const char *name = t->networks[i].network;
		if (!map_find_c(&g->networks, name))
			(void)map_put_c(&g->networks, name, xcalloc(1, sizeof(struct map)));
		(void)map_put(map_find_c(&g->networks, name), key, t);
	}
}

static void drop(struct group_tasks *g, struct str key, struct group_task *t)
{
	for (size_t i = 0; i < t->network_count; i++) {
		struct map *members = map_find_c(&g->networks, t->networks[i].network);
		if (members && map_remove(members, key) && map_count(members) == 0) {
			map_fini(members);
			free(map_remove_c(&g->networks, t->networks[i].network));
		}
	}
	(void)map_remove(&g->local, key);
	(void)map_remove(&g->publishers, key);
	(void)map_remove(&g->all, key);
	arena_fini(&t->arena);
	free(t);
}

static bool matters(const struct group_tasks *g, struct str key)
{
	map_each(&g->local, entry) {
		const struct group_task *t = entry->value;
		if (map_find(&g->publishers, key) || map_find_c(&g->publishers, entry->key))
			return true;
		for (size_t i = 0; i < t->network_count; i++)
			if (map_find(map_find_c(&g->networks, t->networks[i].network), key))
				return true;
	}
	return false;
}

bool group_tasks_put(struct group_tasks *g, struct str key, const dcos_ViewName *row,
		     int64_t now_us)
{
	struct group_task *old = map_find(&g->all, key), *t = row ? task_of(row) : NULL;
	const int64_t since_us = old ? old->since_us : now_us;
	const bool mattered = old && matters(g, key);
	if (old)
		drop(g, key, old);
	if (!t)
		return mattered;
	t->since_us = since_us;
	t->local = t->network_count > 0 && cstr_eq(row->agent_ip, g->node_ip);
	add(g, key, t, publishes(row));
	return mattered || matters(g, key);
}

void group_tasks_fini(struct group_tasks *g)
{
	map_each(&g->all, entry) {
		drop(g, str_n(entry->key, entry->key_len), entry->value);
	}
	map_fini(&g->all);
	map_fini(&g->local);
	map_fini(&g->publishers);
	map_fini(&g->networks);
}

/* ---- addresses ---- */

const struct group_task *group_tasks_local(const struct group_tasks *g, uint32_t ip4)
{
	map_each(&g->local, entry) {
		const struct group_task *t = entry->value;
		if (t->ip4 == ip4)
			return t;
	}
	return NULL;
}

uint32_t group_tasks_private_address(const struct group_tasks *g, uint32_t app_ip4)
{
	if (g->range.prefix == 0)
		return app_ip4;
	const struct private_range apps = private_range_apps(g->range);
	return apps.ip4 | (app_ip4 & ~0u >> apps.prefix);
}
