/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Analyzes locks that follow the standard recipe: sequential children of a node, of which the first
 * `max` hold the lock, with the client's id as data. Lists holders and waiters and finds deadlocks.
 */
#include "roles/master/exhibitor/exhibitor_int.h"
#include "roles/master/zookeeper/tree.h"

#define LOCKS_MAX 64                     /* one bit each in a mask */
#define CLAIMS_MAX 10000                 /* over all locks */

struct lock_claim {
	const char *name, *id;
};

struct lock {
	const char *path;
	int64_t max;                     /* number of concurrent holders */
	struct lock_claim *claims;            /* oldest first */
	size_t count;
	uint64_t needs;                  /* locks whose holders wait for this one */
};

struct analysis {
	struct kv_txn *txn;
	const struct http_req *req;
	struct arena *arena;
	struct lock locks[LOCKS_MAX];
	size_t count, claims;
	struct map held;                 /* client id -> uint64_t *, mask of the locks it holds */
};

/* ---- reading locks ---- */

static bool add_claim(void *arg, const struct znode *n)
{
	struct analysis *x = arg;
	struct lock *l = &x->locks[x->count];
	/* A hidden id is replaced by the claim's name. */
	struct str id = exhibitor_may_read(x->req, n) ? n->data : n->name;
	l->claims[l->count++] = (struct lock_claim){ arena_str(x->arena, n->name), arena_str(x->arena, id) };
	return true;
}

static const char *sequence(const char *name)
{
	const char *dash = strrchr(name, '-');
	return dash ? dash + 1 : name;
}

static int by_sequence(const void *a, const void *b)
{
	return strcmp(sequence(((const struct lock_claim *)a)->name), sequence(((const struct lock_claim *)b)->name));
}

static int find(struct analysis *x, const char *path, struct znode *out, struct err *e)
{
	int rc = tree_find(x->txn, NULL, str_of(path), out, e);
	if (rc == 0 && !exhibitor_may_read(x->req, out))
		return err_set(e, E_DENIED, EXHIBITOR_NO_AUTH);
	return rc == ZK_NO_NODE ? err_set(e, E_NOTFOUND, "Path not found: %s", path) : rc;
}

/* Adds a lock. `path` is the lock's node or one of its children. */
static int add_lock(struct analysis *x, const char *path, int64_t max, struct err *e)
{
	struct znode n;
	int rc = find(x, path, &n, e);
	if (rc == 0 && n.stat.children == 0) {
		path = arena_str(x->arena, zk_path_parent(str_of(path)));
		rc = cstr_eq(path, "/") ? 0 : find(x, path, &n, e);
	}
	if (rc != 0 || cstr_eq(path, "/"))
		return rc;
	x->claims += (size_t)n.stat.children;
	if (x->count == LOCKS_MAX || x->claims > CLAIMS_MAX)
		return err_set(e, E_TOOBIG,
			       "more than %d locks or %d lock requests: analyze fewer at a time",
			       LOCKS_MAX, CLAIMS_MAX);
	struct lock *l = &x->locks[x->count];
	*l = (struct lock){ .path = path, .max = max, .claims = arena_array(x->arena, struct lock_claim, (size_t)n.stat.children) };
	rc = tree_each_child(x->txn, n.id, add_claim, x, e);
	qsort(l->claims, l->count, sizeof(*l->claims), by_sequence);
	x->count++;
	return rc;
}

/* ---- deadlock detection ---- */

static bool holds(const struct lock *l, size_t claim) { return (int64_t)claim < l->max; }
static uint64_t held_by(const struct analysis *x, const char *id)
{
	const uint64_t *mask = map_find_c(&x->held, id);
	return mask ? *mask : 0;
}

static void link_locks(struct analysis *x)
{
	for (size_t i = 0; i < x->count; i++) {
		for (size_t c = 0; c < x->locks[i].count && holds(&x->locks[i], c); c++) {
			const char *id = x->locks[i].claims[c].id;
			uint64_t *mask = map_find_c(&x->held, id);
			if (!mask)
				(void)map_put_c(&x->held, id, mask = arena_new(x->arena, uint64_t));
			*mask |= 1ULL << i;
		}
	}
	for (size_t i = 0; i < x->count; i++)
		for (size_t c = 0; c < x->locks[i].count; c++)
			if (!holds(&x->locks[i], c))
				x->locks[i].needs |= held_by(x, x->locks[i].claims[c].id);
}

static const char *who_links(const struct analysis *x, size_t waits_for, size_t has)
{
	const struct lock *l = &x->locks[waits_for];
	for (size_t c = 0; c < l->count; c++)
		if (!holds(l, c) && (held_by(x, l->claims[c].id) >> has & 1))
			return l->claims[c].id;
	return "";
}

/*
 * Finds the shortest cycle through `start` and later locks only, so that each cycle is found once.
 * Returns its length, or 0.
 */
static size_t find_ring(const struct analysis *x, size_t start, size_t ring[LOCKS_MAX])
{
	size_t queue[LOCKS_MAX], from[LOCKS_MAX], length = 0, tail = 0;
	uint64_t seen = 1ULL << start;
	queue[tail++] = start;
	for (size_t head = 0; head < tail; head++) {
		const size_t at = queue[head];
		if (x->locks[at].needs >> start & 1) {
			for (size_t i = at; i != start; i = from[i])
				ring[length++] = i;
			ring[length++] = start;
			return length;
		}
		for (size_t i = start + 1; i < x->count; i++) {
			if (!(x->locks[at].needs >> i & 1) || (seen >> i & 1))
				continue;
			seen |= 1ULL << i;
			from[i] = at;
			queue[tail++] = i;
		}
	}
	return 0;
}

/* ---- response ---- */

static void put_ring(const struct analysis *x, struct jw *w, const size_t *ring, size_t length)
{
	jw_obj(w, NULL);
	jw_arr(w, "ids");
	for (size_t i = length; i-- > 0; ) {
		jw_str(w, NULL, arena_printf(x->arena, "PATH:%s", x->locks[ring[i]].path));
		jw_str(w, NULL, arena_printf(x->arena, "PROCESS:%s", who_links(x, ring[i], ring[(i + length - 1) % length])));
	}
	jw_end(w);
	jw_end(w);
}

static void put_analysis(const struct analysis *x, struct jw *w, const char *error)
{
	size_t ring[LOCKS_MAX];
	jw_obj(w, NULL);
	jw_str(w, "error", error);
	jw_arr(w, "nodes");
	for (size_t i = 0; i < x->count; i++) {
		const struct lock *l = &x->locks[i];
		jw_obj(w, NULL);
		jw_str(w, "path", l->path);
		jw_int(w, "max", l->max);
		jw_arr(w, "childIds");
		for (size_t c = 0; c < l->count; c++)
			jw_str(w, NULL, l->claims[c].id);
		jw_end(w);
		jw_end(w);
	}
	jw_end(w);
	jw_arr(w, "possibleCycles");
	for (size_t i = 0; i < x->count; i++) {
		size_t length = find_ring(x, i, ring);
		if (length > 0)
			put_ring(x, w, ring, length);
	}
	jw_end(w);
	jw_end(w);
}

void locks_analyze(struct http_req *r)
{
	struct exhibitor *ex = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = { 0 };
	struct analysis x = { .req = r, .arena = &r->arena };
	yyjson_val *request, *one;
	yyjson_arr_iter each;
	int rc = json_parse_in(&r->arena, r->method == GET ? http_query(r, "request") : r->body, &request, &e);
	if (rc != 0 || !yyjson_arr_iter_init(request, &each)) {
		http_reply_message(r, 400,
				   "the request must be a list such as [{\"path\": \"/locks/a\", "
				   "\"max\": 1}]");
		return;
	}
	rc = store_read(ex->master->store, &x.txn, &e);
	while (rc == 0 && (one = yyjson_arr_iter_next(&each)))
		rc = add_lock(&x, exhibitor_path(&r->arena, json_str(one, "path", "")), json_int(one, "max", 1), &e);
	if (rc != 0)
		x.count = 0;
	link_locks(&x);
	put_analysis(&x, &w, rc != 0 ? e.text : "");
	map_fini(&x.held);
	kv_abort(x.txn);
	http_set_header(r, "Content-Disposition", "attachment; filename=analysis.txt");
	http_reply_json(r, 200, &out);
}
