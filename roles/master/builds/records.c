/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keys below dcos/builds/. Earlier releases replicate them without reading them.
 *
 *     records/SERIAL   a build, as JSON; serials count the builds of all projects
 *     logs/SERIAL      the end of its log, compressed and sealed; written once the build has ended
 *     settings, framework
 */
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/http/gzip.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/master/builds/builds_int.h"
#include "roles/master/kv/table.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/logged.h"

#define RECORD_KEYS "dcos/builds/records/"
#define LOG_KEYS    "dcos/builds/logs/"

static const char *key_of(struct arena *a, const char *prefix, const struct cluster_build *b)
{
	return arena_printf(a, "%s%012.0f", prefix, dom_number(b->record, "serial", 0));
}

/* ---- reading ---- */

struct str builds_read_key(const struct builds *bs, struct arena *a, const char *key)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(bs->master->store, &txn, &e) != 0 || table_get(txn, a, key, &item, &e) != 0)
		return str_n(NULL, 0);
	return pb_bytes_view(item.value);
}

static struct dom *parse_map(struct arena *a, struct str text)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	yyjson_val *json = NULL;
	if (text.p)
		(void)json_parse_in(&scratch, text, &json,
				    NULL); /* only this file's JSON is stored */
	return dom_json_read(a, json);
}

struct dom *builds_given_settings(const struct builds *bs, struct arena *a)
{
	return parse_map(a, builds_read_key(bs, a, BUILD_SETTINGS_KEY));
}

struct build_settings_in_force builds_settings(const struct builds *bs, struct arena *a)
{
	struct build_settings_in_force s = { 0 };
	/* They were checked when they were stored. Those of a later release are left aside. */
	(void)build_settings_complete(builds_given_settings(bs, a), &s, NULL);
	return s;
}

static struct cluster_build *append(struct builds *bs, struct str json)
{
	struct cluster_build *b = xmalloc(sizeof(*b));
	*b = (struct cluster_build){ .arena = ARENA_INIT_LASTING, .log = BUF_INIT };
	b->record = parse_map(&b->arena, json);
	b->project = dom_text(b->record, "project", "");
	b->heard_us = build_text(b, "ended") ? 0 : loop_now_us(bs->master->node.loop);
	list_push(&bs->all, &b->link);
	return b;
}

static bool load_record(void *bs, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Item item;
	if (!str_starts(key, STR(RECORD_KEYS)))
		return false;
	if (table_item(&a, key, row, &item, NULL) == 0)
		append(bs, pb_bytes_view(item.value))->unconfirmed = true;
	return true;
}

int builds_load(struct builds *bs, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	const struct str id = builds_read_key(bs, &a, BUILD_FRAMEWORK_KEY);
	assert(list_empty(&bs->all));
	bs->client.id = id.p ? str_dup(id) : NULL;
	if (store_read(bs->master->store, &txn, e) != 0)
		return e->code;
	return kv_each(txn, &keyval_rows, STR(RECORD_KEYS), load_record, bs, e);
}

void build_free(struct cluster_build *b)
{
	list_remove(&b->link);
	buf_fini(&b->log);
	arena_fini(&b->arena);
	free(b);
}

void builds_unload(struct builds *bs)
{
	loop_timer_stop(&bs->save);
	call_cancel(MOVE(bs->saving));
	free(MOVE(bs->client.id));
	builds_each(bs, b)
		build_free(b);
}

const char *build_text(const struct cluster_build *b, const char *member)
{
	return dom_text(b->record, member, NULL);
}

int64_t build_number(const struct cluster_build *b)
{
	return (int64_t)dom_number(b->record, "number", 0);
}

bool build_is_of(const struct cluster_build *b, const char *project)
{
	return cstr_eq(b->project, project) && !build_text(b, "purged");
}

bool build_is(const struct cluster_build *b, const char *state)
{
	return cstr_eq(build_text(b, "state"), state);
}

int64_t build_age_us(const struct builds *bs, const struct cluster_build *b, const char *member)
{
	int64_t then_us;
	return time_parse_iso(str_of(dom_text(b->record, member, "")), &then_us)
		       ? loop_unix_us(bs->master->node.loop) - then_us
		       : 0;
}

int build_read_log(const struct builds *bs, const struct cluster_build *b, struct buf *out,
		   int64_t *out_skipped, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf packed = BUF_INIT;
	if (b->heard_us != 0) {
		*out_skipped = b->log_skipped;
		buf_str(out, buf_view(&b->log));
		return 0;
	}
	const struct str sealed = builds_read_key(bs, &a, key_of(&a, LOG_KEYS, b));
	*out_skipped = (int64_t)dom_number(b->record, "logSkipped", 0);
	if (sealed.p && (seal_open_by_key(bs->key, str_of(b->project), sealed, &packed, e) != 0 ||
			 gzip_read(buf_view(&packed), out, e) != 0))
		return err_wrap(e, "read the log of build %lld", (long long)build_number(b));
	return 0;
}

/* ---- writing ---- */

static void records_on_due(struct loop_timer *t);

static void save_after(struct builds *bs, int64_t delay_us)
{
	if (!bs->saving && !loop_timer_active(&bs->save))
		loop_timer_start(bs->master->node.loop, &bs->save, delay_us, records_on_due);
}

static void records_on_saved(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct builds *bs = c->user;
	bs->saving = NULL;
	if (e->code != 0) {
		LOG(WARN, "build not recorded, trying again", "error=\"%s\"", e->text);
		builds_each(bs, b)
			if (cstr_eq(key_of(&c->arena, RECORD_KEYS, b), c->in.change->ops[0].key))
				b->unsaved = true;
	}
	save_after(bs, e->code != 0 ? SEC : 0);
}

static void save(struct builds *bs, struct cluster_build *b)
{
	AUTO_BUF struct buf packed = BUF_INIT, sealed = BUF_INIT;
	struct call *c = bs->saving = call_new(bs->master->keyval);
	struct err e = { 0 };
	const bool has_log =
		build_text(b, "ended") && b->log.len > 0 &&
		gzip_write(buf_view(&b->log), &packed, &e) == 0 &&
		seal_write_by_key(bs->key, str_of(b->project), buf_view(&packed), &sealed, &e) == 0;
	if (has_log)
		dom_put_number(b->record, "logSkipped", (double)b->log_skipped);
	call_add_op(c, keyval_OpKind_PUT, key_of(&c->arena, RECORD_KEYS, b),
		    str_of(dom_json_text(&c->arena, b->record)));
	if (has_log)
		call_add_op(c, keyval_OpKind_PUT, key_of(&c->arena, LOG_KEYS, b),
			    buf_view(&sealed));
	b->unsaved = false;
	c->done = records_on_saved;
	c->user = bs;
	call_start(c);
}

static void records_on_due(struct loop_timer *t)
{
	struct builds *bs = container_of(t, struct builds, save);
	builds_each(bs, b)
		if (b->unsaved && !b->forgotten && !bs->saving)
			save(bs, b);
}

void build_set(struct builds *bs, struct cluster_build *b, const char *member, const char *text)
{
	dom_remove(b->record, dom_find(b->record, member));
	dom_put_text(b->record, member, arena_strdup(&b->arena, text));
	b->unsaved = true;
	save_after(bs, 0);
}

void build_enter(struct builds *bs, struct cluster_build *b, const char *state, const char *moment)
{
	char now[32];
	assert(!build_text(b, "ended"));
	time_iso(loop_unix_us(bs->master->node.loop), now);
	build_set(bs, b, "state", state);
	build_set(bs, b, moment, now);
	b->progress[0] = '\0';
	LOG(INFO, LOGGED_BUILD_STATE, "project=%s number=%lld state=%s", b->project,
	    (long long)build_number(b), state);
}

void builds_publish_caches(const struct builds *bs)
{
	AUTO_BUF struct buf list = BUF_INIT;
	struct map listed = { .borrows = true };
	buf_putc(&list, ',');
	builds_each(bs, b)
		if (!build_text(b, "purged") && !map_put_c(&listed, build_text(b, "cache"), b))
			buf_printf(&list, "%s,", build_text(b, "cache"));
	map_fini(&listed);
	view_put(bs->master->node.view, dcos_ViewTable_VIEW_ACCESS, STR(BUILD_CACHES_KEY),
		 buf_view(&list));
}

struct cluster_build *build_add(struct builds *bs, const char *project)
{
	const struct dom *newest = NULL, *previous = NULL;
	char cache[37];
	builds_each(bs, other) {
		newest = other->record;
		previous = build_is_of(other, project) ? other->record : previous;
	}
	struct cluster_build *b = append(bs, str_n(NULL, 0));
	rnd_uuid4(cache);
	dom_put_number(b->record, "serial", dom_number(newest, "serial", 0) + 1);
	dom_put_number(b->record, "number", dom_number(previous, "number", 0) + 1);
	build_set(bs, b, "project", project);
	build_set(bs, b, "cache",
		  dom_find(previous, "purged") ? cache : dom_text(previous, "cache", cache));
	b->project = build_text(b, "project");
	builds_publish_caches(bs);
	build_enter(bs, b, BUILD_QUEUED, "created");
	return b;
}

void build_append_log(struct builds *bs, struct cluster_build *b, int64_t offset, struct str bytes)
{
	if (b->heard_us == 0)
		return;
	if (offset > b->log_skipped + (int64_t)b->log.len && bytes.len == LIMIT_BUILD_LOG_BYTES) {
		buf_reset(&b->log);
		b->log_skipped = offset;
	}
	const int64_t known = b->log_skipped + (int64_t)b->log.len - offset;
	if (known < 0 || known >= (int64_t)bytes.len)
		return;
	buf_str(&b->log, str_from(bytes, (size_t)known));
	const size_t excess = b->log.len - MIN(b->log.len, LIMIT_BUILD_LOG_BYTES);
	buf_drop(&b->log, excess);
	b->log_skipped += (int64_t)excess;
	if (!build_text(b, "ended"))
		return;
	b->unsaved = true;
	save_after(bs, 0);
}

void build_add_removal(const struct cluster_build *b, struct call *c)
{
	call_add_op(c, keyval_OpKind_DELETE, key_of(&c->arena, RECORD_KEYS, b), str_n(NULL, 0));
	call_add_op(c, keyval_OpKind_DELETE, key_of(&c->arena, LOG_KEYS, b), str_n(NULL, 0));
}
