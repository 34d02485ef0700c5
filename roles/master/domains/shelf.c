/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored form: keys of the key-value service, in a directory that only superusers may touch.
 * Each value is encrypted with a key that only masters can derive, and bound to its name.
 */
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/domains/domains_int.h"
#include "roles/master/kv/table.h"

#define ROOT     "dcos/secrets/domains/"
#define SETTINGS ROOT "settings"
#define CHANGED  ROOT "changed" /* every write puts it, so that one look finds any change */

static const char *const folders[] = {
	[DOMAIN_ORDERED] = ROOT "ordered/", [DOMAIN_OWN] = ROOT "own/"
};

uint64_t domain_shelf_revision(const struct domains *d)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	keyval_Item item;
	struct err e;
	bool found = store_read(d->master->store, &txn, &e) == 0 &&
		     table_get(txn, &a, CHANGED, &item, &e) == 0;
	return found ? item.revision : 0;
}

struct shelf_reading {
	const struct domains *domains;
	struct domain_shelf *shelf;
};

static bool open_row(const struct shelf_reading *r, struct str key, struct str row,
		     const pb_msgdesc_t *type, void *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf plain = BUF_INIT;
	keyval_Item item;
	struct err e;
	if (table_item(&a, key, row, &item, &e) == 0 &&
	    seal_open_by_key(r->domains->key, key, pb_bytes_view(item.value), &plain, &e) == 0 &&
	    pb_read(&r->shelf->arena, type, buf_view(&plain), out, &e) == 0)
		return true;
	LOG(WARN, "a record of HTTPS cannot be read, and is left out",
	    "key=" STR_FMT " reason=\"%s\"", STR_ARG(key), e.text);
	return false;
}

static bool read_row(void *arg, struct str key, struct str row)
{
	const struct shelf_reading *r = arg;
	struct domain_shelf *s = r->shelf;
	if (str_eq(key, STR(SETTINGS)))
		s->has_settings = open_row(r, key, row, domains_Settings_fields, &s->settings);
	for (size_t kind = 0; kind < ARRAY_LEN(folders); kind++) {
		if (!str_starts(key, str_of(folders[kind])))
			continue;
		domains_Record *record = arena_new(&s->arena, domains_Record);
		if (open_row(r, key, row, domains_Record_fields, record))
			(void)map_put(kind == DOMAIN_OWN ? &s->own : &s->ordered,
				      str_from(key, strlen(folders[kind])), record);
	}
	return str_starts(key, STR(ROOT));
}

int domain_shelf_read(const struct domains *d, struct domain_shelf *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct domain_shelf s = { .arena = ARENA_INIT_LASTING };
	int rc = store_read(d->master->store, &txn, e);
	if (rc == 0)
		rc = kv_each(txn, &keyval_rows, STR(ROOT), read_row,
			     &(struct shelf_reading){ d, &s }, e);
	if (rc == 0)
		*out = s;
	else
		domain_shelf_fini(&s);
	return rc;
}

void domain_shelf_fini(struct domain_shelf *s)
{
	map_fini(&s->ordered);
	map_fini(&s->own);
	arena_fini(&s->arena);
}

static size_t pem_bytes(const struct map *records)
{
	size_t bytes = 0;
	map_each(records, entry)
		bytes += str_of(((const domains_Record *)entry->value)->pem).len;
	return bytes;
}

bool domain_shelf_has_room(const struct domain_shelf *s, size_t more)
{
	return pem_bytes(&s->ordered) + pem_bytes(&s->own) + more <= LIMIT_DOMAINS_BYTES;
}

/* ---- writing ---- */

static void add_op(struct call *c, char *key, pb_bytes_array_t *value)
{
	assert(c->in.change->ops_count < LIMIT_KV_OPS);
	c->in.change->ops[c->in.change->ops_count++] = (keyval_Op){
		.has_kind = true,
		.kind = value ? keyval_OpKind_PUT : keyval_OpKind_DELETE,
		.key = key,
		.value = value,
	};
}

static void put(const struct domains *d, struct call *c, char *key, const pb_msgdesc_t *type,
		const void *message)
{
	AUTO_BUF struct buf plain = BUF_INIT, sealed = BUF_INIT;
	struct err e;
	if (!c->in.change) {
		c->in.change = arena_new(&c->arena, keyval_Change);
		c->in.change->ops = arena_array(&c->arena, keyval_Op, LIMIT_KV_OPS);
		add_op(c, CHANGED, pb_bytes_put(&c->arena, STR("")));
	}
	bool ok = !message ||
		  (pb_write(type, message, &plain, &e) == 0 &&
		   seal_write_by_key(d->key, str_of(key), buf_view(&plain), &sealed, &e) == 0);
	assert(ok); /* they fail only beyond the size of a buffer */
	add_op(c, key, message ? pb_bytes_put(&c->arena, buf_view(&sealed)) : NULL);
}

void domain_shelf_put(const struct domains *d, struct call *c, enum domain_kind kind,
		      const char *name, const domains_Record *r)
{
	domains_Record whole = r ? *r : (domains_Record){ 0 };
	whole.has_from_us = whole.has_until_us = whole.has_renew_us = true;
	whole.has_attempts = whole.has_retry_us = whole.has_held_us = whole.has_astray = true;
	put(d, c, arena_printf(&c->arena, "%s%s", folders[kind], name), domains_Record_fields,
	    r ? &whole : NULL);
}

void domain_shelf_put_settings(const struct domains *d, struct call *c, const domains_Settings *s)
{
	put(d, c, SETTINGS, domains_Settings_fields, s);
}
