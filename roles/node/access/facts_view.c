/* SPDX-License-Identifier: Apache-2.0 */
/* See facts_view.h. The keys of facts start with a capital letter, those of other rows do not. */
#include "roles/node/access/facts_view.h"

#include "proto/cluster.pb.h"

#define TABLE dcos_ViewTable_VIEW_ACCESS
#define SUM_KEY STR("sum")

static struct str sum_of(const struct fact_set *f) { return str_n((const char *)&f->sum, sizeof(f->sum)); }

void facts_publish_staged(const struct fact_set *f, struct view *v)
{
	map_each(&f->staged, it) {
		const struct fact_row *fact = it->value;
		if (fact->value.p)
			view_put(v, TABLE, fact->key, fact->value);
		else
			view_del(v, TABLE, fact->key);
	}
	view_put(v, TABLE, SUM_KEY, sum_of(f));
}

void facts_publish_all(const struct fact_set *f, struct view *v)
{
	for (size_t i = 0; i < f->count; i++)
		view_put(v, TABLE, f->rows[i]->key, f->rows[i]->value);
	view_put(v, TABLE, SUM_KEY, sum_of(f));
	view_sweep(v, TABLE);
}

static bool on_row(void *facts, struct str key, struct str value)
{
	if (key.p[0] >= 'A' && key.p[0] <= 'Z')
		facts_stage(facts, key, value);
	return true;
}

static void on_change(void *facts, int table, struct str key, struct str value)
{
	if (table == TABLE)
		(void)on_row(facts, key, value);
}

bool facts_follow(struct fact_set *f, struct view *v, struct view_version *seen)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err ignored = { 0 };
	struct str sum;
	if (view_begin(v, &txn, &ignored) != 0)
		return false;
	if (view_changes(txn, *seen, on_change, f, seen, &ignored) != 0) {
		facts_stage_clear(f);
		if (view_each(txn, TABLE, on_row, f, &ignored) != 0)
			return false;
		*seen = view_version_in(txn);
	}
	return view_get(txn, TABLE, SUM_KEY, &sum, &ignored) == 0 && str_eq(sum, sum_of(f));
}

bool facts_differ_from_view(const struct fact_set *f, struct view *v)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err ignored = { 0 };
	struct str sum;
	return view_begin(v, &txn, &ignored) == 0 && view_get(txn, TABLE, SUM_KEY, &sum, &ignored) == 0 && !str_eq(sum, sum_of(f));
}
