/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See repositories.h.
 * A request reads the list, refetches content older than KEEP_US, waits for the downloads, and
 * continues with the merged packages.
 */
#include "roles/master/cosmos/repositories.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/master/cosmos/download.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"
#include "roles/master/master.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/identity/node_token.h"

#define LIST_KEY "dcos/cosmos/repositories"
#define KEEP_US MINUTE
#define RETRY_US (5 * SEC)               /* after a failure */
#define PATIENCE_US (3 * SEC)            /* how long requests wait for a repeated download */

struct repositories {
	struct master *master;           /* borrowed */
	struct repository **rows;        /* owned, in the list's order */
	size_t count;
	uint64_t revision;               /* of LIST_KEY when `rows` was read; 0: it does not exist */
	struct catalogue built_in, merged;
	struct list waiting;             /* struct repository_waiter */
	struct tls_ctx *tls;             /* owned; NULL: not made yet */
};

struct repository_waiter {                          /* in its request's arena */
	struct list link;
	struct http_req *r;
	void (*then)(struct http_req *r);
};

/* ---- the list ---- */

static void free_packages(const struct repositories *s, struct catalogue *packages)
{
	if (!packages || packages == &s->built_in)
		return;
	catalogue_fini(packages);
	free(packages);
}

static void free_row(struct repository *p)
{
	download_cancel(p->download);
	loop_timer_stop(&p->patience);
	free_packages(p->all, p->packages);
	free(p->name);
	free(p->uri);
	free(p->etag);
	free(p);
}

/* Parsed at its first use: it takes half a megabyte, and many masters are never asked. */
static struct catalogue *built_in(struct repositories *s)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct err e = { 0 };
	if (s->built_in.rows)
		return &s->built_in;
	catalogue_text(&text);
	if (catalogue_load(&s->built_in, buf_view(&text), &e) != 0) {
		LOG(ERROR, "the built-in catalogue is broken", "error=\"%s\"", e.text);
		abort();                 /* generated at build time */
	}
	return &s->built_in;
}

/* Takes the row for this URI from the old list, or creates one. */
static struct repository *take_row(struct repositories *s, const char *name, const char *uri)
{
	struct repository *p = NULL;
	for (size_t i = 0; i < s->count && !p; i++)
		if (s->rows[i] && cstr_eq(s->rows[i]->uri, uri))
			p = MOVE(s->rows[i]);
	if (!p) {
		p = xcalloc(1, sizeof(*p));
		p->all = s;
		p->uri = xstrdup(uri);
		p->packages = cstr_eq(uri, CATALOGUE_URI) ? built_in(s) : NULL;
	}
	free(p->name);
	p->name = xstrdup(name);
	return p;
}

/* Rebuilds s->merged. Call after each change of `rows`, before freeing their old content. */
static void merge(struct repositories *s)
{
	const struct catalogue *parts[LIMIT_REPOSITORIES];
	size_t count = 0;
	for (size_t i = 0; i < s->count && count < ARRAY_LEN(parts); i++)
		if (s->rows[i]->packages) {
			s->rows[i]->packages->source = s->rows[i]->uri;
			parts[count++] = s->rows[i]->packages;
		}
	catalogue_fini(&s->merged);
	catalogue_merge(&s->merged, parts, count);
}

static void set_list(struct repositories *s, yyjson_val *list)
{
	size_t count = yyjson_arr_size(list), i, n;
	struct repository **rows = xcalloc(count + 1, sizeof(struct repository *));
	yyjson_val *v;
	yyjson_arr_foreach(list, i, n, v)
		rows[i] = take_row(s, json_str(v, "name", "?"), json_str(v, "uri", "?"));
	struct repository **old = s->rows;
	size_t old_count = s->count;
	s->rows = rows;
	s->count = count;
	merge(s);
	for (i = 0; i < old_count; i++)
		if (old[i])
			free_row(old[i]);
	free(old);
}

/* Reloads the list if any master has changed it. */
static void read_list(struct repositories *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	keyval_Item item = keyval_Item_init_zero;
	struct str text = STR("{\"repositories\":[{\"name\":\"" CATALOGUE_NAME "\",\"uri\":\"" CATALOGUE_URI "\"}]}");
	yyjson_val *root;
	struct err e = { 0 };
	int rc = store_read(s->master->store, &txn, &e);
	if (rc == 0)
		rc = table_get(txn, &a, LIST_KEY, &item, &e);
	if ((rc != 0 && rc != E_NOTFOUND) || (s->rows && item.revision == s->revision))
		return;                  /* keep the current list */
	if (rc == 0)
		text = pb_bytes_view(item.value);
	if (json_parse_in(&a, text, &root, &e) != 0) {
		LOG(ERROR, "the list of package repositories is damaged", "key=%s error=\"%s\"", LIST_KEY, e.text);
		return;
	}
	s->revision = item.revision;
	set_list(s, yyjson_obj_get(root, "repositories"));
}

/* Whether requests must wait. */
static bool downloading(const struct repositories *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->rows[i]->download && s->rows[i]->awaited)
			return true;
	return false;
}

static void go_on(struct repositories *s)
{
	if (downloading(s))
		return;
	for (struct list *link; (link = list_pop(&s->waiting));) {
		struct repository_waiter *w = list_entry(link, struct repository_waiter, link);
		w->r->gone = NULL;
		w->then(w->r);
	}
}

struct repository *const *repositories_list(struct repositories *s, size_t *out_count)
{
	read_list(s);
	go_on(s);                        /* an awaited download may have been cancelled */
	*out_count = s->count;
	return s->rows;
}

/* ---- content ---- */

static void on_downloaded(void *arg, const struct download_result *result)
{
	struct repository *p = arg;
	struct repositories *s = p->all;
	p->download = NULL;
	loop_timer_stop(&p->patience);
	p->asked_us = loop_now_us(s->master->node.loop);
	p->trouble = result->err;
	p->status = result->status;
	if (result->packages) {
		struct catalogue *old = p->packages;
		p->packages = result->packages;
		merge(s);
		free_packages(s, old);
		free(p->etag);
		p->etag = result->etag ? xstrdup(result->etag) : NULL;
	}
	if (result->err.code != 0)
		LOG(WARN, "package repository not fetched", "name=\"%s\" uri=\"%s\" error=\"%s\"", p->name, p->uri, result->err.text);
	go_on(s);
}

struct download *repositories_download(struct repositories *s, const char *uri, const char *etag,
				       void (*done)(void *arg, const struct download_result *result), void *arg, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct node *node = &s->master->node;
	struct download_spec spec = { .url = uri, .etag = etag, .own_ip = node->ip, .own_login = node_token_header(node, &a),
				      .tls = repositories_tls(s, e) };
	return spec.tls ? download_start(node->loop, &spec, done, arg) : NULL;
}

static void on_impatient(struct loop_timer *t)
{
	struct repository *p = container_of(t, struct repository, patience);
	p->awaited = false;
	go_on(p->all);
}

/*
 * Requests wait for the first download until it ends, and for later ones only briefly. They do not
 * wait for a failing repository with cached content.
 */
static void refresh(struct repository *p)
{
	struct repositories *s = p->all;
	int64_t age = loop_now_us(s->master->node.loop) - p->asked_us;
	if (p->download || p->packages == &s->built_in || (p->asked_us != 0 && age < (p->trouble.code != 0 ? RETRY_US : KEEP_US)))
		return;
	p->download = repositories_download(s, p->uri, p->packages ? p->etag : NULL, on_downloaded, p, &p->trouble);
	p->awaited = !p->packages || p->trouble.code == 0;
	if (p->download && p->asked_us != 0)
		loop_timer_start(s->master->node.loop, &p->patience, PATIENCE_US, on_impatient);
}

static void on_gone(struct http_req *r)
{
	struct repository_waiter *w = r->user;
	list_remove(&w->link);
}

void repositories_use(struct repositories *s, struct http_req *r, void (*then)(struct http_req *r))
{
	struct repository_waiter *w = arena_new(&r->arena, struct repository_waiter);
	*w = (struct repository_waiter){ .r = r, .then = then };
	r->user = w;
	r->gone = on_gone;
	list_push(&s->waiting, &w->link);
	read_list(s);
	for (size_t i = 0; i < s->count; i++)
		refresh(s->rows[i]);
	go_on(s);
}

const struct catalogue *repositories_packages(const struct repositories *s) { return &s->merged; }

const struct catalogue *repositories_cached(struct repositories *s)
{
	read_list(s);
	return &s->merged;
}

const struct repository *repositories_unreachable_before(const struct repositories *s,
							 const char *uri)
{
	for (size_t i = 0; i < s->count && !cstr_eq(s->rows[i]->uri, uri); i++)
		if (!s->rows[i]->packages)
			return s->rows[i];
	return NULL;
}

const struct repository *repositories_unreachable(const struct repositories *s)
{
	return repositories_unreachable_before(s, NULL);
}

/* ---- changing the list ---- */

struct pending_edit {                          /* in the request's arena */
	struct repositories *all;
	struct http_req *r;
	void (*done)(void *arg, const struct err *e);
	void *arg;
};

static void write_row(struct jw *w, const char *name, const char *uri)
{
	jw_obj(w, NULL);
	jw_str(w, "name", name);
	jw_str(w, "uri", uri);
	jw_end(w);
}

static void write_changed(const struct repositories *s, const struct repository_change *what, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_arr(&w, "repositories");
	for (size_t i = 0; i <= s->count; i++) {
		if (i == what->place && what->uri)
			write_row(&w, what->name, what->uri);
		bool goes = !what->uri ? i == what->place : i < s->count && cstr_eq(s->rows[i]->name, what->replaced);
		if (i < s->count && !goes)
			write_row(&w, s->rows[i]->name, s->rows[i]->uri);
	}
	jw_end(&w);
	jw_end(&w);
}

static void finish_change(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct pending_edit *change = c->user;
	change->r->gone = NULL;
	change->done(change->arg, e);
}

static void on_change_gone(struct http_req *r) { call_cancel(r->user); }

static struct call *new_call(struct pending_edit *change, void (*done)(struct call *c, const keyval_Answer *a, const struct err *e))
{
	struct call *c = call_new(change->all->master->keyval);
	c->user = change;
	c->done = done;
	change->r->user = c;
	change->r->gone = on_change_gone;
	return c;
}

static void on_changed(struct call *c, const keyval_Answer *a, const struct err *failure)
{
	struct err e = *failure;
	if (e.code == 0 && !a->changed->done)
		(void)err_set(&e, E_CONFLICT, "the list of repositories was changed concurrently; try again");
	if (e.code != 0) {
		finish_change(c, NULL, &e);
		return;
	}
	/* The leader has applied it. Read through the leader, so that this master has applied it too. */
	struct call *next = new_call(c->user, finish_change);
	next->in.get = arena_strdup(&next->arena, LIST_KEY);
	call_start(next);
}

void repositories_change(struct repositories *s, struct http_req *r, const struct repository_change *what,
			 void (*done)(void *arg, const struct err *e), void *arg)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct pending_edit *change = arena_new(&r->arena, struct pending_edit);
	*change = (struct pending_edit){ .all = s, .r = r, .done = done, .arg = arg };
	struct call *c = new_call(change, on_changed);
	keyval_Op *op = arena_new(&c->arena, keyval_Op);
	write_changed(s, what, &text);
	c->in.change = arena_new(&c->arena, keyval_Change);
	c->in.change->ops = op;
	c->in.change->ops_count = 1;
	op->has_kind = op->has_if_revision = true;
	op->kind = keyval_OpKind_PUT;
	op->if_revision = s->revision;
	op->key = arena_strdup(&c->arena, LIST_KEY);
	op->value = pb_bytes_put(&c->arena, buf_view(&text));
	call_start(c);
}

/* ---- the service ---- */

struct tls_ctx *repositories_tls(struct repositories *s, struct err *e)
{
	AUTO_BUF struct buf ca = BUF_INIT;
	if (!s->tls) {
		(void)read_authorities(NULL, &ca, NULL);     /* without CAs only https fails, with a reason */
		(void)tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = ca.len > 0 ? buf_cstr(&ca) : NULL }, &s->tls, e);
	}
	return s->tls;
}

struct repositories *repositories_new(struct master *m)
{
	struct repositories *s = xcalloc(1, sizeof(*s));
	s->master = m;
	list_init(&s->waiting);
	return s;
}

void repositories_free(struct repositories *s)
{
	if (!s)
		return;
	for (size_t i = 0; i < s->count; i++)
		free_row(s->rows[i]);
	free(s->rows);
	catalogue_fini(&s->merged);
	catalogue_fini(&s->built_in);
	tls_ctx_free(s->tls);
	free(s);
}
