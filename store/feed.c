/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The change feed: records which rows of tables marked `feed` each command changed. A reader can resume from an index on
 * any member and after any failover. kv.c adds a row for every put and removal while a command is applied:
 *
 *   feed      index u64, number within the command u32 (both big-endian) -> table name | 0 | key
 */
#include "store/state_int.h"

const struct kv_table feed_table = { "feed", 1, false };

#define FEED_KEY_BYTES 12
#define FEED_TRIM 64             /* entries between trims; equal on all members */

struct oldest {
	uint64_t index;
	bool any;
};

static bool take_first(void *arg, struct str key, struct str value)
{
	struct oldest *o = arg;
	(void)value;
	if (key.len != FEED_KEY_BYTES)
		return false;
	o->any = true;
	o->index = kv_u64_of_key(str_n(key.p, 8));
	return false;
}

static int first_row(struct kv_txn *txn, struct oldest *out, struct err *e)
{
	out->any = false;
	return kv_each(txn, &feed_table, STR(""), take_first, out, e);
}

int feed_trim(struct kv_txn *txn, uint64_t index, struct err *e)
{
	uint8_t before[8];
	if (index % FEED_TRIM != 0 || index <= FEED_ENTRIES)
		return 0;
	return kv_del_before(txn, &feed_table, kv_key_u64(index - FEED_ENTRIES + 1, before), e);
}

/* ---- reading ---- */

struct feed_reader {
	struct kv_txn *txn;
	bool (*fn)(void *arg, const struct feed_change *c);
	void *arg;
	uint64_t reached, current;   /* last fully reported command; current one */
	bool stopped;
	struct err *e;
	int rc;
};

static bool read_row(void *arg, struct str key, struct str value)
{
	struct feed_reader *r = arg;
	const char *zero = value.len > 0 ? memchr(value.p, 0, value.len) : NULL;
	if (key.len != FEED_KEY_BYTES || !zero) {
		r->rc = err_set(r->e, E_CORRUPT, "a row of the feed is damaged");
		return false;
	}
	struct feed_change c = { .index = kv_u64_of_key(str_n(key.p, 8)) };
	if (c.index != r->current)
		r->reached = r->current;
	r->current = c.index;
	c.table = str_n(value.p, (size_t)(zero - value.p));
	c.key = str_from(value, c.table.len + 1);
	int rc = kv_get_named(r->txn, c.table, c.key, &c.value, r->e);
	if (rc == E_NOTFOUND)
		c.value = str_n(NULL, 0);
	else if (rc != 0)
		r->rc = rc;
	r->stopped = r->rc != 0 || !r->fn(r->arg, &c);
	return !r->stopped;
}

int store_feed(struct kv_txn *txn, uint64_t after, bool (*fn)(void *arg, const struct feed_change *c), void *arg, uint64_t *reached,
	       struct err *e)
{
	struct oldest o;
	uint8_t from[8];
	struct fsm_meta meta = { .config = BUF_INIT };
	int rc = fsm_read_meta(txn, &meta, e);
	buf_fini(&meta.config);
	if (rc == 0)
		rc = first_row(txn, &o, e);
	if (rc != 0)
		return rc;
	if (meta.index > FEED_ENTRIES && after + FEED_ENTRIES < meta.index && (!o.any || o.index > after))
		return err_set(e, E_NOTFOUND,
			       "changes as old as index %llu are no longer kept; read the table "
			       "and follow from its index",
			       (unsigned long long)after);
	struct feed_reader r = { txn, fn, arg, after, after, false, e, 0 };
	e->code = 0;
	rc = kv_each(txn, &feed_table, kv_key_u64(after + 1, from), read_row, &r, e);
	*reached = r.stopped ? r.reached : MAX(r.current, meta.index);
	return rc == 0 ? r.rc : rc;
}
