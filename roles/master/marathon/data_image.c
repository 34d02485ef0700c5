/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/data_image.h"

#include "net/tls/tls.h"
#include "roles/compose/translate/target.h"
#include "roles/data/anchor_volume.h"
#include "roles/master/kv/table.h"
#include "roles/master/volume_index/volume_index.h"

#define UNUSED_KEPT 64 /* for each first digit of the hash */

/* An app whose volumes are all external has one record of its own. */
static size_t record_count(const struct spec *s)
{
	return MAX(s->mounts.count, (size_t)1);
}

static const char *owner_of(const struct spec *s, size_t index)
{
	return s->mounts.count > 0 ? s->mounts.rows[index].name : s->id;
}

/* Leaves out the tag, so that releases do not add up. An anchor may stand for several apps' data. */
static char *record_key(struct arena *a, const struct spec *s, size_t index)
{
	const char *slash = strrchr(s->image, '/'), *last = slash ? slash : s->image;
	const char *end = last + strcspn(last, volume_is_anchor(owner_of(s, index)) ? "@" : ":@");
	const char *pair =
		arena_printf(a, "%s %.*s", owner_of(s, index), (int)(end - s->image), s->image);
	uint8_t sum[32];
	char hex[65];
	sha256(pair, strlen(pair), sum);
	hex_encode(sum, sizeof(sum), hex);
	return arena_printf(a, DATA_IMAGE_KEYS "%s", hex);
}

/* NULL if there is none, or if it is of another tag or digest than the spec names. */
static const char *find_record(const struct marathon *ma, struct arena *a, const struct spec *s,
			       size_t index)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(ma->store, &txn, &e) != 0 ||
	    table_get(txn, a, record_key(a, s, index), &item, &e) != 0)
		return NULL;
	struct str value = pb_bytes_view(item.value);
	const char *image = arena_str(a, str_cut(&value, ' '));
	return cstr_starts(image, s->image) && strchr("@", image[strlen(s->image)]) ? image : NULL;
}

static bool always_pulls(const struct spec *s)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	return json_parse(s->json, s->json_len, &doc, NULL) == 0 &&
	       json_bool(yyjson_doc_get_root(doc), "container.docker.forcePullImage", false);
}

/* NULL unless the app is a project's service or its one-off instance, and the project has a digest. */
static const char *find_in_project(const struct marathon *ma, struct arena *a, const struct spec *s)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	bool is_service = s->managed_by && cstr_starts(s->managed_by, "compose:");
	if (!is_service && !(s->at_most_once && strstr(s->json, "\"" COMPOSE_RUN_LABEL "\":")))
		return NULL;
	const char *key = arena_printf(a, PROJECT_IMAGE_KEYS "%s", path_parent(a, s->id));
	if (store_read(ma->store, &txn, &e) != 0 || table_get(txn, a, key, &item, &e) != 0)
		return NULL;
	for (struct str rest = pb_bytes_view(item.value); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), digest = line;
		if (str_eq_c(str_cut(&digest, '@'), s->image))
			return arena_str(a, line);
	}
	return NULL;
}

const char *data_image_of(const struct marathon *ma, struct arena *a, const struct spec *s)
{
	bool follows = s->writes_data && (s->irreversible || s->run_once || s->at_most_once);
	const char *image = NULL;
	for (size_t i = 0; s->image && follows && !image && i < record_count(s); i++)
		image = find_record(ma, a, s, i);
	if (s->image && !image)
		image = find_in_project(ma, a, s);
	return image && !always_pulls(s) ? image : s->image;
}

void data_image_apply(const struct marathon *ma, struct arena *a, const struct spec *s,
		      mesos_v1_TaskInfo *task)
{
	const char *image = data_image_of(ma, a, s);
	mesos_v1_ContainerInfo *c = task->container;
	if (image == s->image)
		return;
	if (c->docker)
		c->docker->image = arena_strdup(a, image);
	else
		c->mesos->image->docker->name = arena_strdup(a, image);
}

bool data_image_is_due(const struct marathon *ma, const struct spec *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!s->image || !s->writes_data || !s->irreversible)
		return false;
	for (size_t i = 0; i < record_count(s); i++)
		if (!find_record(ma, &a, s, i))
			return true;
	return always_pulls(s);
}

struct unused_records {
	struct marathon *ma;
	struct arena *arena;
	struct str prefix;
	size_t count;
	keyval_Item oldest;
};

static bool count_unused(void *arg, struct str key, struct str row)
{
	struct unused_records *u = arg;
	keyval_Item item;
	if (!str_starts(key, u->prefix) ||
	    table_item(u->arena, key, row, &item, &(struct err){ 0 }) != 0)
		return false;
	struct str owner = pb_bytes_view(item.value);
	(void)str_cut(&owner, ' ');
	if (!owner.p || map_find(&u->ma->master->volumes->homes, owner) ||
	    map_find(&u->ma->apps, owner))
		return true;
	if (u->count++ == 0 || item.revision < u->oldest.revision)
		u->oldest = item;
	return true;
}

/* The key of a record that makes room for the one at `key`, or NULL. */
static char *displaced_by(struct marathon *ma, struct arena *a, const char *key)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	struct unused_records u = { .ma = ma,
				    .arena = a,
				    .prefix = str_n(key, strlen(DATA_IMAGE_KEYS) + 1) };
	if (!ma->master->volumes->loaded || store_read(ma->store, &txn, &e) != 0 ||
	    kv_each(txn, &keyval_rows, u.prefix, count_unused, &u, &e) != 0)
		return NULL;
	return u.count > UNUSED_KEPT ? u.oldest.key : NULL;
}

void data_image_record(struct marathon *ma, const struct spec *s, struct str digest)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *image = arena_printf(&a, "%.*s@" STR_FMT, (int)strcspn(s->image, "@"), s->image,
					 STR_ARG(digest));
	for (size_t i = 0; i < record_count(s); i++) {
		AUTO_BUF struct buf bytes = BUF_INIT;
		if (cstr_eq(find_record(ma, &a, s, i), image))
			continue;
		char *key = record_key(&a, s, i),
		     *value = arena_printf(&a, "%s %s", image, owner_of(s, i));
		keyval_Op ops[] = {
			{ .has_kind = true,
			  .kind = keyval_OpKind_PUT,
			  .key = key,
			  .value = pb_bytes_put(&a, str_of(value)) },
			{ .has_kind = true,
			  .kind = keyval_OpKind_DELETE,
			  .key = displaced_by(ma, &a, key) },
		};
		const keyval_Change change = { .ops = ops, .ops_count = ops[1].key ? 2 : 1 };
		if (pb_write(keyval_Change_fields, &change, &bytes, NULL) == 0)
			store_propose_forget(ma->store, rec_Op_OP_KV, buf_view(&bytes));
	}
}
