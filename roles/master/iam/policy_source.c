/* SPDX-License-Identifier: Apache-2.0 */
/* See policy_source.h. The store's feed names the rows that changed; without it all are read again. */
#include "roles/master/iam/policy_source.h"

#include "net/protobuf/pb_util.h"
#include "roles/node/access/policy.h"

static const struct source_table {
	const struct kv_table *table;
	uint8_t tag;                 /* of the field of iam.Policy that holds such rows */
} tables[] = {
	{ &iam_users,     iam_Policy_users_tag },
	{ &iam_groups,    iam_Policy_groups_tag },
	{ &iam_resources, iam_Policy_resources_tag },
	{ &iam_keys,      iam_Policy_keys_tag },
	{ &iam_revoked,   iam_Policy_revoked_tag },
};

struct source_reading {
	struct policy_source *source;
	struct fact_set *facts;
	uint8_t tag;                 /* of the table being read */
	struct err *e;
	int rc;
};

/* Copy a list into one allocation. */
static struct str *list_new(struct str bytes)
{
	struct str *list = xmalloc(sizeof(*list) + bytes.len);
	*list = str_n(memcpy(list + 1, bytes.p, bytes.len), bytes.len);
	return list;
}

void policy_source_fini(struct policy_source *s)
{
	map_each(&s->lists, it)
		free(it->value);
	map_fini(&s->lists);
	*s = (struct policy_source){ .first_mode = s->first_mode };
}

static void replace_list(struct source_reading *r, struct str name, const iam_Policy *part)
{
	AUTO_BUF struct buf after = BUF_INIT;
	AUTO_FREE struct str *before = map_remove(&r->source->lists, name);
	policy_list_facts(part, &after);
	facts_stage_lists(r->facts, before ? *before : STR(""), buf_view(&after));
	if (after.len > 0)
		(void)map_put(&r->source->lists, name, list_new(buf_view(&after)));
}

/* row.p NULL: it was removed. */
static bool on_row(void *arg, struct str key, struct str row)
{
	struct source_reading *r = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf encoded = BUF_INIT;
	char name[1 + KV_KEY_MAX] = { (char)r->tag };
	iam_Policy part;
	memcpy(name + 1, key.p, key.len);
	if (row.p)
		pb_put_encoded(&encoded, r->tag, row);
	r->rc = pb_read(&a, iam_Policy_fields, buf_view(&encoded), &part, r->e);
	if (r->rc == 0)
		replace_list(r, str_n(name, 1 + key.len), &part);
	return r->rc == 0;
}

static bool on_change(void *arg, const struct feed_change *c)
{
	struct source_reading *r = arg;
	for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
		r->tag = tables[i].tag;
		if (str_eq_c(c->table, tables[i].table->name))
			return on_row(r, c->key, c->value);
	}
	return true;
}

static int read_all(struct source_reading *r, struct kv_txn *txn)
{
	int rc = r->rc = r->e->code = 0;
	policy_source_fini(r->source);
	facts_stage_clear(r->facts);
	for (size_t i = 0; rc == 0 && r->rc == 0 && i < ARRAY_LEN(tables); i++) {
		r->tag = tables[i].tag;
		rc = kv_each(txn, tables[i].table, STR(""), on_row, r, r->e);
	}
	return rc != 0 ? rc : r->rc;
}

int policy_source_read(struct policy_source *s, struct store *store, struct fact_set *facts,
		       bool *out_changed, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct source_reading r = { .source = s, .facts = facts, .e = e };
	iam_Settings settings;
	uint64_t reached;
	int rc = store_read(store, &txn, e);
	if (rc == 0)
		rc = iam_get_settings(txn, &a, &settings, e);
	if (rc != 0)
		return rc;
	bool follows = s->loaded && s->replaced == store_replaced(store);
	*out_changed = !follows || settings.changes != s->changes;
	if (*out_changed) {
		if (!follows || store_feed(txn, s->index, on_change, &r, &reached, e) != 0 || r.rc != 0)
			rc = read_all(&r, txn);
		iam_Mode mode = settings.has_mode ? settings.mode : s->first_mode;
		replace_list(&r, STR("mode"), &(iam_Policy){ .has_mode = true, .mode = mode });
	}
	s->loaded = rc == 0;
	s->index = store_applied(store);
	s->replaced = store_replaced(store);
	s->changes = settings.changes;
	return rc;
}
