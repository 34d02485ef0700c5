/* SPDX-License-Identifier: Apache-2.0 */
/*
 * While this master leads, it watches the nodes in the view:
 *
 *   a node without a number --propose--> row in the table "overlay" --> row of the view, for every node
 *
 * A number stays with its address, so a returning node gets its old subnets. The numbers of
 * departed nodes are reused only when all numbers are taken. A node with many containers gets
 * further numbers, which stay with it too.
 *
 * The same table holds whether the overlay is encrypted, so that a master without the flag does not turn that off, and each node's public
 * WireGuard key. A key is dropped when its node leaves the view; the node announces it again when it returns.
 * A new cluster's private range is stored with its first numbers, so no container has another address.
 * Errors that nodes report are only published, not stored: nodes repeat them to a new leader.
 */
#include "roles/master/overlay/overlay.h"

#include <arpa/inet.h>

#include "net/base/log.h"
#include "net/base/parse.h"
#include "net/json.h"
#include "net/linux/wireguard.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/records.pb.h"
#include "roles/discovery/cluster_ports.h"
#include "roles/discovery/overlay_api.h"
#include "roles/discovery/private_range.h"
#include "roles/discovery/used_ranges.h"
#include "roles/node/access/node_peers.h"
#include "store/features.h"
#include "store/view_rows.h"

#define PROPOSE_TIMEOUT_US (10 * SEC)
#define FIRST_BLOCK_SPARE 16                 /* addresses */
#define RETRY_US SEC
#define PAUSE_A_NODE_US 50                   /* between commands, whose cost grows with the nodes */
#define ADD_MAX 1000                         /* nodes in one command */
#define NETWORKS_KEY STR(OVERLAY_NETWORKS_KEY)

static const struct kv_table node_table = { .name = "overlay", .version = 1 };
const struct kv_table *const overlay_tables[] = { &node_table, NULL };

struct present_node {
	char ip[INET_ADDRSTRLEN];
	char key[RPC_FINGERPRINT];           /* of an agent's certificate */
};

struct node_error {
	bool only_ipv6;
	char text[sizeof(((struct err *)0)->text)];
};

struct overlay {
	struct master *master;
	struct overlay_network networks[OVERLAY_NETWORKS_MAX];
	size_t network_count;
	struct view_rows rows;               /* masters and agents; only while this master leads */
	struct map present;                  /* "TABLE/key" of the view -> struct present_node, owned */
	struct map keys;                     /* address -> stored public key, owned */
	struct map announced;                /* address -> public key not yet stored, owned */
	struct map errors;                   /* address -> struct node_error, owned */
	struct map cut_off;                  /* those of them whose tunnel reaches no node */
	struct map shared_ports;             /* "8080/tcp" -> number of definitions that publish it */
	char *private_range;                 /* as stored, owned; NULL: none */
	bool encrypted;                      /* as stored */
	struct map numbers;                  /* address -> number + 1 */
	struct map further;                  /* address -> struct further_numbers, owned */
	struct map expected;                 /* address -> number of containers that its blocks are too small for */
	struct map beyond;                   /* addresses whose number no longer fits the networks */
	size_t known;                        /* count of numbers before the pending command */
	struct propose propose;
	struct loop_timer retry;
	bool leads;
	bool settled;                        /* `present` is complete */
	bool wants_look;                     /* a node came, left or moved, or a look was put off */
	bool numbering;                      /* the pending command assigns numbers */
	bool full, said;                     /* the last command assigned none; that was logged */
};

/* ---- the command ---- */

struct used_subnets { uint8_t *bits; uint32_t count; };

static bool read_node(struct arena *a, struct str value, rec_OverlayNode *out)
{
	return pb_read(a, rec_OverlayNode_fields, value, out, NULL) == 0 && out->has_number &&
	       out->number < OVERLAY_NODES_MAX;
}

static int put_row(struct kv_txn *txn, struct str key, const rec_OverlayNode *row, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	int rc = pb_write(rec_OverlayNode_fields, row, &bytes, e);
	return rc == 0 ? kv_put(txn, &node_table, key, buf_view(&bytes), e) : rc;
}

static void mark_taken(struct used_subnets *t, uint32_t number)
{
	if (number < OVERLAY_NODES_MAX)
		t->bits[number / 8] |= (uint8_t)(1u << number % 8);
}

static bool on_taken(void *arg, struct str key UNUSED, struct str value)
{
	struct used_subnets *t = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	rec_OverlayNode row;
	if (!read_node(&a, value, &row))
		return true;
	mark_taken(t, row.number);
	for (size_t i = 0; i < row.further_count; i++)
		mark_taken(t, row.further[i]);
	return true;
}

/* Moves t->count to the next free number. */
static bool has_free_number(struct used_subnets *t)
{
	while (t->count < OVERLAY_NODES_MAX && t->bits[t->count / 8] & 1u << t->count % 8)
		t->count++;
	return t->count < OVERLAY_NODES_MAX;
}

static int give_number(struct kv_txn *txn, struct used_subnets *t, const char *ip, struct err *e)
{
	struct str there;
	if (!has_free_number(t) || kv_get(txn, &node_table, str_of(ip), &there, NULL) == 0)
		return 0;
	return put_row(txn, str_of(ip), &(rec_OverlayNode){ .has_number = true, .number = t->count++ }, e);
}

static int give_further(struct kv_txn *txn, struct used_subnets *t, const rec_OverlayGrowth *g, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	rec_OverlayNode row;
	struct str value;
	if (!g->ip || kv_get(txn, &node_table, str_of(g->ip), &value, NULL) != 0 || !read_node(&a, value, &row))
		return 0;
	struct further_numbers f = private_range_further(row.further, row.further_count, OVERLAY_NODES_MAX);
	while (f.count < MIN(g->further, (uint32_t)FURTHER_NUMBERS_MAX) && has_free_number(t))
		f.of[f.count++] = t->count++;
	row.further = f.of;
	row.further_count = (pb_size_t)f.count;
	return put_row(txn, str_of(g->ip), &row, e);
}

static int set_key(struct kv_txn *txn, const rec_OverlayNodeKey *k, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	rec_OverlayNode row;
	struct str value;
	if (!k->ip || kv_get(txn, &node_table, str_of(k->ip), &value, NULL) != 0 || !read_node(&a, value, &row))
		return 0;
	row.public_key = k->public_key;
	return put_row(txn, str_of(k->ip), &row, e);
}

static int set_options(struct kv_txn *txn, struct arena *a, const rec_OverlayChange *c, struct err *e)
{
	rec_OverlayNode row = { 0 };
	struct str value;
	if (kv_get(txn, &node_table, NETWORKS_KEY, &value, NULL) == 0 && pb_read(a, rec_OverlayNode_fields, value, &row, e) != 0)
		return e->code;
	if (c->has_encrypted) {
		row.has_encrypted = true;
		row.encrypted = c->encrypted;
	}
	if (!row.private_range)
		row.private_range = c->private_range;
	return put_row(txn, NETWORKS_KEY, &row, e);
}

static int apply(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply UNUSED, struct err *e)
{
	rec_OverlayChange c;
	struct used_subnets t = { .bits = arena_array(ctx->arena, uint8_t, OVERLAY_NODES_MAX / 8 + 1) };
	int rc = pb_read(ctx->arena, rec_OverlayChange_fields, payload, &c, e);
	for (size_t i = 0; rc == 0 && i < c.remove_count; i++)
		rc = kv_del(txn, &node_table, str_of(c.remove[i]), e);
	if (rc == 0)
		rc = kv_each(txn, &node_table, STR(""), on_taken, &t, e);
	for (size_t i = 0; rc == 0 && i < c.add_count; i++)
		rc = give_number(txn, &t, c.add[i], e);
	for (size_t i = 0; rc == 0 && i < c.grow_count; i++)
		rc = give_further(txn, &t, &c.grow[i], e);
	for (size_t i = 0; rc == 0 && i < c.keys_count; i++)
		rc = set_key(txn, &c.keys[i], e);
	if (rc == 0 && (c.has_encrypted || c.private_range))
		rc = set_options(txn, ctx->arena, &c, e);
	return rc;
}

static const struct op_row ops[] = {
	/* number            name       level  apply */
	{ rec_Op_OP_OVERLAY, "overlay", 3,     apply },
};

/* ---- the view ---- */

static void publish(struct overlay *o, struct str key, const dcos_ViewOverlay *row)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e;
	int rc = pb_write(dcos_ViewOverlay_fields, row, &bytes, &e);
	assert(rc == 0);                     /* it has no required fields */
	view_put(o->master->node.view, dcos_ViewTable_VIEW_OVERLAY, key, buf_view(&bytes));
}

/* Return the view's row for a node that has a number. */
static dcos_ViewOverlay row_of(const struct overlay *o, struct str ip)
{
	struct node_error *error = map_find(&o->errors, ip);
	dcos_ViewOverlay row = {
		.has_number = true, .number = (uint32_t)(uintptr_t)map_find(&o->numbers, ip) - 1,
		.public_key = map_find(&o->keys, ip), .error = error ? error->text : NULL,
	};
	struct further_numbers *further = map_find(&o->further, ip);
	row.further = further ? further->of : NULL;
	row.further_count = further ? (pb_size_t)further->count : 0;
	row.has_only_ipv6 = row.only_ipv6 = error && error->only_ipv6;
	return row;
}

static void publish_node(struct overlay *o, struct str ip)
{
	const dcos_ViewOverlay row = row_of(o, ip);
	publish(o, ip, &row);
}

static void clear_owned(struct map *m)
{
	map_each(m, entry)
		free(entry->value);
	map_clear(m);
}

static void publish_shared_ports(struct overlay *o)
{
	AUTO_BUF struct buf list = BUF_INIT;
	map_each(&o->shared_ports, entry)
		buf_printf(&list, "%s%s", list.len > 0 ? "," : "", entry->key);
	if (list.len > 0)
		publish(o, STR(OVERLAY_SHARED_KEY), &(dcos_ViewOverlay){ .shared_ports = (char *)buf_cstr(&list) });
	else
		view_del(o->master->node.view, dcos_ViewTable_VIEW_OVERLAY, STR(OVERLAY_SHARED_KEY));
}

void overlay_count_published(struct overlay *o, const struct published_port *p, int change)
{
	if (!o || !cluster_port_is_shareable(p->port, p->udp) || p->ip4 != 0)
		return;
	AUTO_FREE char *key = xasprintf("%u/%s", p->port, p->udp ? "udp" : "tcp");
	const intptr_t count = (intptr_t)map_find_c(&o->shared_ports, key) + change;
	(void)(count > 0 ? map_put_c(&o->shared_ports, key, (void *)count) : map_remove_c(&o->shared_ports, key));
	if (o->leads)
		publish_shared_ports(o);
}

/* Whether to encrypt: this master's flag if given, else the stored setting. */
static bool wants_encryption(const struct overlay *o)
{
	const char *flag = o->master->config.overlay_encryption;
	bool on;
	return flag && parse_bool(str_of(flag), &on) ? on : o->encrypted;
}

static bool on_stored(void *arg, struct str key, struct str value)
{
	struct overlay *o = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	rec_OverlayNode row = { 0 };
	if (!read_node(&a, value, &row)) {
		o->encrypted |= row.encrypted;
		if (row.private_range && !o->private_range)
			o->private_range = xstrdup(row.private_range);
		return true;
	}
	if (row.number >= overlay_room(o->networks, o->network_count)) {
		(void)map_put(&o->beyond, key, o);
		return true;
	}
	(void)map_put(&o->numbers, key, (void *)(uintptr_t)(row.number + 1));
	if (row.public_key)
		(void)map_put(&o->keys, key, xstrdup(row.public_key));
	if (row.further_count > 0) {
		struct further_numbers *further = xmalloc(sizeof(*further));
		*further = private_range_further(row.further, row.further_count, overlay_room(o->networks, o->network_count));
		(void)map_put(&o->further, key, further);
	}
	publish_node(o, key);
	return true;
}

static int publish_all(struct overlay *o, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	map_clear(&o->numbers);
	map_clear(&o->beyond);
	clear_owned(&o->keys);
	clear_owned(&o->further);
	free(MOVE(o->private_range));
	o->encrypted = false;
	int rc = store_read(o->master->store, &txn, e);
	if (rc == 0)
		rc = kv_each(txn, &node_table, STR(""), on_stored, o, e);
	if (rc != 0)
		return rc;
	dcos_ViewOverlay all = { .networks = o->master->config.overlay_networks, .private_range = o->private_range };
	all.has_isolated = all.isolated = o->master->config.overlay_isolation;
	all.has_encrypted = all.encrypted = wants_encryption(o);
	publish(o, NETWORKS_KEY, &all);
	if (map_count(&o->shared_ports) > 0)
		publish_shared_ports(o);
	view_sweep(o->master->node.view, dcos_ViewTable_VIEW_OVERLAY);
	return 0;
}

/* ---- changes: numbers, keys, encryption ---- */

static void look(struct overlay *o);

static void on_retry(struct loop_timer *t) { look(container_of(t, struct overlay, retry)); }

static void on_proposed(struct propose *p, struct str reply UNUSED, const struct err *failed)
{
	struct overlay *o = container_of(p, struct overlay, propose);
	struct err e = *failed;
	if (e.code == 0)
		(void)publish_all(o, &e);
	if (e.code == 0) {
		if (o->numbering)
			o->full = map_count(&o->numbers) <= o->known;
		loop_timer_start(o->master->node.loop, &o->retry, (int64_t)map_count(&o->numbers) * PAUSE_A_NODE_US, on_retry);
		return;
	}
	LOG(WARN, "a change of the overlay is not stored yet", "error=\"%s\"", e.text);
	loop_timer_start(o->master->node.loop, &o->retry, RETRY_US, on_retry);
}

static void add_text(char ***list, pb_size_t *count, const char *ip)
{
	(*list)[(*count)++] = (char *)ip;
}

/* Release the out-of-range numbers of nodes that are getting new ones. */
static void give_back(const struct overlay *o, rec_OverlayChange *c)
{
	for (size_t i = 0; i < c->add_count; i++)
		if (map_find_c(&o->beyond, c->add[i]))
			add_text(&c->remove, &c->remove_count, c->add[i]);
}

/* Reclaim the numbers of departed nodes, and return their count. */
static size_t take_back(const struct overlay *o, const struct map *here, rec_OverlayChange *c)
{
	size_t before = c->remove_count;
	map_each(&o->numbers, entry)
		if (c->remove_count < 2 * ADD_MAX && !map_find_c(here, entry->key))
			add_text(&c->remove, &c->remove_count, entry->key);
	return c->remove_count - before;
}

/* Request numbers for the nodes in `here` that lack one. Logs once if there is no room. */
static void ask_numbers(struct overlay *o, const struct map *here, rec_OverlayChange *c)
{
	uint32_t room = overlay_room(o->networks, o->network_count);
	map_each(here, entry)
		if (c->add_count < ADD_MAX && !map_find_c(&o->numbers, entry->key))
			add_text(&c->add, &c->add_count, entry->key);
	if (c->add_count == 0)
		return;
	give_back(o, c);
	size_t free_again = o->full || map_count(&o->numbers) + c->add_count > room ? take_back(o, here, c) : 0;
	if ((o->full || map_count(&o->numbers) >= room) && free_again == 0) {
		if (!o->said)
			LOG(ERROR, "the overlay networks have no subnet left", "nodes=%u remedy=\"give --overlay-networks a larger network\"", room);
		o->said = true;
		c->add_count = c->remove_count = 0;
		return;
	}
	o->known = map_count(&o->numbers) - free_again;
}

/* Less the block's first and last address, and its gateway. */
static size_t block_size(const struct overlay *o, uint32_t number)
{
	const struct address_block b = private_range_block(private_range_of(o->private_range), o->networks, number);
	return ((size_t)1 << (32 - b.prefix)) - 3;
}

/*
 * How many further numbers the node lacks. Half a block stays spare, so that the next one is there in time.
 * The first one comes later, because it ends the way back to a release that knows only one block.
 */
static size_t count_lacking(const struct overlay *o, const char *ip, size_t containers)
{
	const uintptr_t number = (uintptr_t)map_find_c(&o->numbers, ip);
	const struct further_numbers *further = map_find_c(&o->further, ip);
	const size_t count = further ? further->count : 0;
	if (number == 0)
		return 0;
	const size_t size = block_size(o, (uint32_t)number - 1);
	size_t enough = size - (count > 0 ? size / 2 : MIN(size / 2, (size_t)FIRST_BLOCK_SPARE));
	for (size_t i = 0; i < count; i++)
		enough += block_size(o, further->of[i]);
	return containers > enough ? MIN((containers - enough + size - 1) / size, FURTHER_NUMBERS_MAX - count) : 0;
}

static void ask_further(struct overlay *o, struct arena *a, rec_OverlayChange *c)
{
	c->grow = arena_array(a, rec_OverlayGrowth, map_count(&o->expected) + 1);
	map_each(&o->expected, entry) {
		const struct further_numbers *has = map_find_c(&o->further, entry->key);
		const size_t lacking = count_lacking(o, entry->key, (uintptr_t)entry->value);
		if (lacking > 0 && store_use_feature(o->master->store, FEATURE_LEVEL, "further blocks of addresses", &(struct err){ 0 }) == 0)
			c->grow[c->grow_count++] = (rec_OverlayGrowth){
				.ip = arena_strdup(a, entry->key), .has_further = true, .further = (uint32_t)(lacking + (has ? has->count : 0)),
			};
	}
	map_clear(&o->expected);             /* the next launch asks again */
}

static void change_keys(const struct overlay *o, const struct map *here, rec_OverlayChange *c)
{
	map_each(&o->announced, entry)
		if (c->keys_count < ADD_MAX)
			c->keys[c->keys_count++] = (rec_OverlayNodeKey){ entry->key, entry->value };
	map_each(&o->keys, entry)
		if (c->keys_count < ADD_MAX && !map_find_c(here, entry->key))
			c->keys[c->keys_count++] = (rec_OverlayNodeKey){ .ip = entry->key };
}

static void list_overlays(const struct overlay_network *networks, size_t count, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < count; i++)
		buf_printf(out, "%s,", overlay_net_text(&a, networks[i].ip4, networks[i].prefix));
}

static bool is_beginning(const struct overlay *o)
{
	return map_count(&o->numbers) + map_count(&o->beyond) == 0;
}

/* Returns the range for a cluster that is beginning, or NULL. The caller frees it. */
static char *choose_private_range(const struct overlay *o)
{
	AUTO_BUF struct buf taken = BUF_INIT;
	const char *flag = o->master->config.private_range;
	if (!is_beginning(o) || cstr_eq(flag, "off"))
		return NULL;
	used_ranges_list(&taken);
	used_ranges_list_defaults(&taken);
	list_overlays(o->networks, o->network_count, &taken);
	const struct private_range r = flag ? private_range_of(flag) : private_range_choose(buf_cstr(&taken));
	if (r.prefix == 0)
		LOG(WARN, "no private range is free, so groups' networks use the first overlay's addresses",
		    "remedy=\"install anew with --role-flag master.private-range=RANGE\"");
	return r.prefix > 0 ? private_range_text(r) : NULL;
}

/* Propose the necessary changes, unless a command is pending. */
static void look(struct overlay *o)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct map here = { .borrows = true };
	struct err e;
	o->wants_look = !o->settled || o->propose.command || loop_timer_active(&o->retry);
	if (o->wants_look || o->network_count == 0)
		return;
	rec_OverlayChange c = {
		.add = arena_array(&a, char *, ADD_MAX), .remove = arena_array(&a, char *, 2 * ADD_MAX),
		.keys = arena_array(&a, rec_OverlayNodeKey, ADD_MAX),
		.has_encrypted = wants_encryption(o) != o->encrypted, .encrypted = !o->encrypted,
	};
	map_each(&o->present, entry)
		(void)map_put_c(&here, ((struct present_node *)entry->value)->ip, entry->value);
	ask_numbers(o, &here, &c);
	ask_further(o, &a, &c);
	change_keys(o, &here, &c);
	AUTO_FREE char *range = c.add_count > 0 ? choose_private_range(o) : NULL;
	c.private_range = range;
	int rc = pb_write(rec_OverlayChange_fields, &c, &bytes, &e);
	assert(rc == 0);
	map_fini(&here);
	clear_owned(&o->announced);          /* a node resends its key until the view has it */
	if (bytes.len == 0)
		return;
	if (c.has_encrypted)
		LOG(INFO, "the encryption of the overlay changes", "to=%s", c.encrypted ? "on" : "off");
	o->numbering = c.add_count > 0;
	store_propose(o->master->store, rec_Op_OP_OVERLAY, buf_view(&bytes), PROPOSE_TIMEOUT_US, &o->propose, on_proposed);
}

void overlay_expect_containers(struct overlay *o, const char *ip, size_t count)
{
	if (!o || !o->leads || count_lacking(o, ip, count) == 0)
		return;
	(void)map_put_c(&o->expected, ip, (void *)count);
	look(o);
}

/* Returns NULL unless `ip` is an IPv4 address. */
static struct present_node *present_new(const char *ip, const char *key)
{
	struct in_addr in;
	if (!ip || inet_pton(AF_INET, ip, &in) != 1)
		return NULL;
	struct present_node *n = xcalloc(1, sizeof(*n));
	(void)str_put(n->ip, sizeof(n->ip), str_of(ip));
	(void)str_put(n->key, sizeof(n->key), str_of(key ? key : ""));
	return n;
}

static struct present_node *present_of(struct arena *a, int table, struct str value)
{
	dcos_ViewMaster m;
	dcos_ViewAgent g;
	if (table == dcos_ViewTable_VIEW_MASTER)
		return pb_read(a, dcos_ViewMaster_fields, value, &m, NULL) == 0 ? present_new(m.ip, NULL) : NULL;
	return pb_read(a, dcos_ViewAgent_fields, value, &g, NULL) == 0 && !g.from_backup ? present_new(g.ip, g.key) : NULL;
}

static void on_row(struct view_rows *r, int table, struct str key, struct str value)
{
	struct overlay *o = container_of(r, struct overlay, rows);
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *name = arena_printf(&a, "%d/" STR_FMT, table, STR_ARG(key));
	struct present_node *n = value.p ? present_of(&a, table, value) : NULL;
	struct present_node *before = n ? map_put_c(&o->present, name, n) : map_remove_c(&o->present, name);
	o->settled = false;
	o->wants_look |= !n || !before || !cstr_eq(n->ip, before->ip);
	free(before);
}

static void on_settled(struct view_rows *r)
{
	struct overlay *o = container_of(r, struct overlay, rows);
	o->settled = true;
	if (o->wants_look)
		look(o);
}

/* ---- what nodes announce ---- */

/*
 * Whether the peer's certificate belongs to the node with this address. Any master's certificate is
 * accepted, because master rows have no key. No other certificate owns a master's row.
 */
static bool owns_address(const struct overlay *o, const struct rpc_peer *p, const char *ip)
{
	char name[128], key[RPC_FINGERPRINT];
	if (!rpc_peer_name(p, name, sizeof(name)) || !rpc_peer_fingerprint(p, key))
		return false;
	map_each(&o->present, entry) {
		const struct present_node *n = entry->value;
		if (cstr_eq(n->ip, ip) && (cstr_eq(n->key, key) || cstr_starts(name, "master/")))
			return true;
	}
	return false;
}

static int take_key(struct overlay *o, const dcos_OverlayKey *m, struct err *e)
{
	struct wg_key key;
	if (!wg_key_parse(str_of(m->public_key), &key))
		return err_set(e, E_INVALID, "the WireGuard key is malformed");
	map_each(&o->keys, entry)
		if (cstr_eq(entry->value, m->public_key) && !cstr_eq(entry->key, m->ip))
			return err_set(e, E_CONFLICT, "node %s has the same key; delete identity/wireguard.key "
				       "in the state directory and restart lb", entry->key);
	if (!cstr_eq(map_find_c(&o->keys, m->ip), m->public_key))
		free(map_put_c(&o->announced, m->ip, xstrdup(m->public_key)));
	look(o);
	return 0;
}

static void take_error(struct overlay *o, const dcos_OverlayKey *m)
{
	free(map_remove_c(&o->errors, m->ip));
	(void)map_remove_c(&o->cut_off, m->ip);
	if (m->error && !m->only_ipv6 && !m->public_key)
		(void)map_put_c(&o->cut_off, m->ip, o);
	if (m->error) {
		struct node_error *error = xcalloc(1, sizeof(*error));
		error->only_ipv6 = m->only_ipv6;
		memcpy(error->text, m->error, strnlen(m->error, sizeof(error->text) - 1));
		(void)map_put_c(&o->errors, m->ip, error);
	}
	if (map_find_c(&o->numbers, m->ip))
		publish_node(o, str_of(m->ip));
}

static int take_announcement(struct overlay *o, const struct rpc_peer *p, const dcos_OverlayKey *m, struct err *e)
{
	if (!o->leads)
		return err_set(e, E_NOTLEADER, "another master leads");
	if (!m->ip)
		return err_set(e, E_INVALID, "the node's address is missing");
	if (!owns_address(o, p, m->ip))
		return err_set(e, E_DENIED, "this node is not registered with the address %.16s; is its agent running?", m->ip);
	take_error(o, m);
	return m->public_key ? take_key(o, m, e) : 0;
}

void overlay_serve_key(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *master = rpc_peer_arg(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_OverlayKey m;
	struct err e = { 0 };
	if (!req)
		return;
	if (pb_read(&a, dcos_OverlayKey_fields, payload, &m, &e) == 0 && take_announcement(master->overlay, p, &m, &e) == 0)
		rpc_reply(req, STR(""));
	else
		rpc_fail(req, &e);
}

bool overlay_cuts_off(const struct master *m, const char *ip)
{
	const struct overlay *o = m->overlay;
	return o && ip && map_find_c(&o->cut_off, ip) && 2 * map_count(&o->cut_off) < map_count(&o->present);
}

const char *overlay_private_range(const struct master *m) { return m->overlay ? m->overlay->private_range : NULL; }

void overlay_find_problems(struct master *m, struct problem_list *l)
{
	const struct overlay *o = m->overlay;
	if (!o)
		return;
	map_each(&o->errors, entry) {
		const struct node_error *error = entry->value;
		const bool matters = wants_encryption(o) ? !error->only_ipv6 : overlay_cuts_off(m, entry->key);
		if (matters && roster_find(node_peers_roster(&m->node), m->node.view, entry->key))
			(void)problems_add(l, PROBLEM_TUNNEL_FAILED, entry->key,
					   "traffic to its [tasks|containers] is cut off or not encrypted: %s", error->text);
	}
}

/* ---- leading ---- */

static void forget(struct overlay *o)
{
	view_rows_stop(&o->rows);
	propose_cancel(&o->propose);
	loop_timer_stop(&o->retry);
	clear_owned(&o->present);
	clear_owned(&o->keys);
	clear_owned(&o->announced);
	clear_owned(&o->errors);
	clear_owned(&o->further);
	map_clear(&o->expected);
	map_clear(&o->cut_off);
	map_clear(&o->numbers);
	map_clear(&o->beyond);
	o->settled = o->full = o->said = false;
}

void overlay_lead(struct overlay *o, bool leads)
{
	static const int tables[] = { dcos_ViewTable_VIEW_MASTER, dcos_ViewTable_VIEW_AGENT, 0 };
	struct err e = { 0 };
	if (o->leads)
		forget(o);
	o->leads = leads;
	if (!leads)
		return;
	if (publish_all(o, &e) != 0)
		LOG(ERROR, "the numbers of nodes cannot be read", "error=\"%s\"", e.text);
	o->wants_look = true;
	o->rows = (struct view_rows){ .loop = o->master->node.loop, .view = o->master->node.view, .tables = tables, .row = on_row, .settled = on_settled };
	view_rows_start(&o->rows, NULL);
}

static int check_private_range(const char *flag, const struct overlay_network *networks, size_t count, struct err *e)
{
	AUTO_BUF struct buf taken = BUF_INIT;
	struct private_range r;
	if (!flag || cstr_eq(flag, "off"))
		return 0;
	if (private_range_parse(flag, &r, e) != 0)
		return err_wrap(e, "--private-range");
	list_overlays(networks, count, &taken);
	const struct str clash = private_range_clash(r, buf_cstr(&taken));
	return clash.p ? err_set(e, E_USAGE, "--private-range overlaps with the overlay network " STR_FMT, STR_ARG(clash)) : 0;
}

int overlay_check(const struct master_config *c, struct err *e)
{
	struct overlay_network networks[OVERLAY_NETWORKS_MAX];
	size_t count;
	bool on;
	if (c->overlay_encryption && !parse_bool(str_of(c->overlay_encryption), &on))
		return err_set(e, E_USAGE, "--overlay-encryption must be on or off, not '%s'",
			       c->overlay_encryption);
	if (overlay_read(c->overlay_networks, networks, &count, e) != 0)
		return err_wrap(e, "--overlay-networks");
	return check_private_range(c->private_range, networks, count, e);
}

struct overlay *overlay_new(struct master *m)
{
	struct overlay *o = xcalloc(1, sizeof(*o));
	struct err e;
	o->master = m;
	int rc = overlay_read(m->config.overlay_networks, o->networks, &o->network_count, &e);
	assert(rc == 0);                     /* overlay_check has validated it */
	store_register(m->store, overlay_tables, ops, ARRAY_LEN(ops), o);
	return o;
}

void overlay_free(struct overlay *o)
{
	if (!o)
		return;
	forget(o);
	map_fini(&o->present);
	map_fini(&o->keys);
	map_fini(&o->announced);
	map_fini(&o->errors);
	map_fini(&o->cut_off);
	map_fini(&o->numbers);
	map_fini(&o->further);
	map_fini(&o->expected);
	map_fini(&o->beyond);
	map_fini(&o->shared_ports);
	free(o->private_range);
	free(o);
}

/* ---- HTTP: the API of DC/OS' overlay module ---- */

static void get_state(struct http_req *r)
{
	const struct overlay *o = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_obj(&w, "network");
	jw_str(&w, "vtep_subnet", overlay_net_text(&r->arena, overlay_tunnel_ip(0) - 1, OVERLAY_TUNNEL_PREFIX));
	jw_str(&w, "vtep_subnet6", "fd01:a::/64");
	jw_str(&w, "vtep_mac_oui", "70:B3:D5:00:00:00");
	jw_arr(&w, "overlays");
	for (size_t i = 0; i < o->network_count; i++)
		overlay_write_info(&w, &r->arena, NULL, &o->networks[i]);
	overlay_write_info6(&w, NULL, o->networks, o->network_count);
	jw_end(&w);
	jw_end(&w);
	if (o->private_range)                /* our extensions */
		jw_str(&w, "private_range", o->private_range);
	jw_obj(&w, "encryption");
	jw_bool(&w, "enabled", wants_encryption(o));
	jw_obj(&w, "public_keys");
	map_each(&o->keys, entry)
		jw_str(&w, entry->key, entry->value);
	jw_end(&w);
	jw_end(&w);
	jw_arr(&w, "agents");
	map_each(&o->numbers, entry) {
		struct overlay_node node = { .ip = entry->key, .row = row_of(o, str_of(entry->key)) };
		node.pending = wants_encryption(o) && !node.row.public_key ? OVERLAY_NO_KEY : NULL;
		overlay_write_node(&w, &r->arena, o->networks, o->network_count, &node);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void get_own(struct http_req *r)
{
	const struct overlay *o = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e;
	if (overlay_write_own(&w, &r->arena, o->master->node.view, o->master->node.ip, &e) == 0)
		http_reply_json(r, 200, &out);
	else
		http_reply_err(r, &e);
}

const struct route overlay_routes[] = {
	/* method  path              handler    permission    body  help */
	{ GET, "/overlay-master/state", get_state, "mesos:read", 0, "Overlay networks and each node's subnets" },
	{ GET, "/overlay-agent/overlay", get_own,  "mesos:read", 0, "This node's part of them" },
	ROUTE_END,
};
