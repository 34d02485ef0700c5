/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows the view's change log, and scans all rows when the log does not reach back far enough:
 *
 *   FOLLOWING --the log does not reach back--> READING tables, a piece at a time --end--> drop what was not found --> FOLLOWING
 *        ^--------------------------------------------------------------------------------------------------------------'
 *
 * Changes made during the reading are in the log after the version at which it began. A row is delivered only if its value
 * differs from the last one, judged by a 64-bit fingerprint of two independent checksums.
 */
#include "store/view_rows.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "store/view_int.h"

#define PIECE_US 500
#define RETRY_US (100 * MSEC)
static_assert(sizeof(void *) == sizeof(uint64_t), "fingerprints stand in the maps as pointers");

static void *print_of(struct str value)
{
	uint64_t print = (uint64_t)crc32c(0, value.p, value.len) << 32 | map_hash(value.p, value.len);
	return (void *)(uintptr_t)(print ? print : 1);
}

static struct str row_id(int table, struct str key, char out[KV_KEY_MAX + 1])
{
	out[0] = (char)table;
	memcpy(out + 1, key.p, key.len);
	return str_n(out, key.len + 1);
}

static bool wanted(const struct view_rows *r, int table)
{
	for (const int *t = r->tables; *t; t++)
		if (*t == table)
			return true;
	return false;
}

static void hand_over(struct view_rows *r, int table, struct str key, struct str value)
{
	char id[KV_KEY_MAX + 1];
	struct str name = row_id(table, key, id);
	void *print = value.p ? print_of(value) : NULL;
	void *old = print ? map_put(&r->prints, name, print) : map_remove(&r->prints, name);
	if (old != print)
		r->row(r, table, key, value);
}

static bool on_change(void *arg, int table, struct str key, struct str value)
{
	struct view_rows *r = arg;
	if (wanted(r, table))
		hand_over(r, table, key, value);
	return time_now_us() < r->until_us;
}

/* ---- full scan ---- */

static bool on_row(void *arg, struct str key, struct str value)
{
	struct view_rows *r = arg;
	char id[KV_KEY_MAX + 1];
	if (r->more) {                               /* the slice ended with the previous row */
		buf_reset(&r->key);
		buf_str(&r->key, key);
		return false;
	}
	(void)map_put(&r->found, row_id(r->tables[r->table], key, id), r);
	hand_over(r, r->tables[r->table], key, value);
	r->more = time_now_us() >= r->until_us;
	return true;
}

static void read_all(struct view_rows *r, struct view_version now)
{
	r->reading = true;
	r->seen = now;
	r->table = 0;
	buf_reset(&r->key);
	map_clear(&r->found);
}

static void drop_missing(struct view_rows *r)
{
	map_each(&r->prints, entry) {
		struct str id = str_n(entry->key, entry->key_len);
		if (map_find(&r->found, id))
			continue;
		r->row(r, id.p[0], str_from(id, 1), (struct str){ NULL, 0 });
		(void)map_remove(&r->prints, id);
	}
	map_fini(&r->found);
	r->reading = false;
}

/* Read one slice of the current table. */
static int read_piece(struct view_rows *r, struct kv_txn *txn, struct err *e)
{
	AUTO_BUF struct buf from = r->key;
	buf_init(&r->key, KV_KEY_MAX);
	r->more = false;
	int rc = view_each_from(txn, r->tables[r->table], buf_view(&from), on_row, r, e);
	if (rc != 0 || r->key.len > 0)
		return rc;
	r->table++;
	if (!r->tables[r->table])
		drop_missing(r);
	return 0;
}

/* ---- steps ---- */

static int read_on(struct view_rows *r, struct view_version now, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = view_begin(r->view, &txn, e);
	if (rc == 0 && r->reading)
		return read_piece(r, txn, e);
	if (rc == 0)
		rc = view_changes_until(txn, r->seen, on_change, r, &r->seen, e);
	if (rc != E_NOTFOUND)
		return rc;
	read_all(r, now);
	return 0;
}

static bool behind(const struct view_rows *r, struct view_version now)
{
	return r->reading || now.term != r->seen.term || now.seq != r->seen.seq;
}

static void on_again(struct loop_timer *t);

/* Run one slice. Returns false if the view cannot be read. */
static bool step(struct view_rows *r)
{
	struct err e = { 0 };
	struct view_version now = view_version(r->view);
	r->until_us = time_now_us() + PIECE_US;
	if (behind(r, now) && read_on(r, now, &e) != 0) {
		LOG(WARN, "cannot read the view; keeping its previous contents", "reason=%s", e.text);
		loop_timer_start(r->loop, &r->again, RETRY_US, on_again);
		return false;
	}
	if (behind(r, view_version(r->view))) {
		loop_timer_start(r->loop, &r->again, 1, on_again);      /* in the next turn */
		return true;
	}
	loop_timer_stop(&r->again);
	if (r->told.term != r->seen.term || r->told.seq != r->seen.seq)
		r->settled(r);
	r->told = r->seen;
	uint64_t round = r->round;
	r->round = 0;
	if (round > 0 && r->applied)
		r->applied(r, round);
	else if (round > 0)
		view_applied(&r->applier, round);
	return true;
}

static void on_again(struct loop_timer *t) { (void)step(container_of(t, struct view_rows, again)); }

static void on_view(struct view_watch *w)
{
	struct view_rows *r = container_of(w, struct view_rows, watch);
	if (!loop_timer_active(&r->again))
		(void)step(r);
}

static void on_ask(struct view_applier *a, uint64_t round)
{
	struct view_rows *r = container_of(a, struct view_rows, applier);
	r->round = round;                            /* answering a round also answers earlier ones */
	loop_timer_start(r->loop, &r->again, 1, on_again);
}

bool view_rows_deliver_some(struct view_rows *r) { return step(r) && behind(r, view_version(r->view)); }

void view_rows_catch_up(struct view_rows *r)
{
	while (view_rows_deliver_some(r))
		;
}

void view_rows_start(struct view_rows *r, const char *role)
{
	buf_init(&r->key, KV_KEY_MAX);
	view_watch(r->view, &r->watch, on_view);
	if (role)
		view_applier_start(r->view, &r->applier, role, on_ask);
}

void view_rows_stop(struct view_rows *r)
{
	if (!r->loop)
		return;
	view_watch_stop(&r->watch);
	view_applier_stop(&r->applier);
	loop_timer_stop(&r->again);
	map_fini(&r->prints);
	map_fini(&r->found);
	buf_fini(&r->key);
}
