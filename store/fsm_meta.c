/* SPDX-License-Identifier: Apache-2.0 */
/* The `meta` table: format, applied index, configuration and cluster ID of the replicated state. */
#include "store/state_int.h"

const struct kv_table fsm_meta_table = { "meta", 1, false };

#define META_FORMAT STR("format")
#define META_APPLIED STR("applied")
#define META_CONFIG STR("config")
#define META_CLUSTER_ID STR("cluster_id")
#define META_FEATURES STR("features")

struct fsm_applied {
	uint64_t index, term;
};

/* A missing key reads as empty: the state may be new. */
static int get_meta(struct kv_txn *txn, struct str key, struct str *out, struct err *e)
{
	int rc = kv_get(txn, &fsm_meta_table, key, out, e);
	if (rc != E_NOTFOUND)
		return rc;
	if (e)
		e->code = 0;
	*out = STR("");
	return 0;
}

int fsm_read_meta(struct kv_txn *txn, struct fsm_meta *out, struct err *e)
{
	struct str v;
	uint32_t format = STATE_FORMAT;
	struct fsm_applied applied = { 0, 0 };
	int rc = get_meta(txn, META_FORMAT, &v, e);
	if (rc == 0 && v.len == sizeof(format))
		memcpy(&format, v.p, sizeof(format));
	if (rc == 0 && format == 0)
		return err_set(e, E_CORRUPT,
			       "the replicated state has the invalid format 0; restore the state "
			       "directory from a backup");
	if (rc == 0 && format > STATE_FORMAT)
		return err_set(e, E_NEWER, "the replicated state was written by a newer dcos-node (format %u, this one reads %u); "
			       "start the newer one", format, STATE_FORMAT);
	if (rc == 0)
		rc = get_meta(txn, META_APPLIED, &v, e);
	if (rc == 0 && v.len == sizeof(applied))
		memcpy(&applied, v.p, sizeof(applied));
	out->format = format;
	out->index = applied.index;
	out->term = applied.term;
	if (rc == 0)
		rc = get_meta(txn, META_CONFIG, &v, e);
	buf_reset(&out->config);
	out->config_index = 0;
	if (rc == 0 && v.len > sizeof(out->config_index)) {
		memcpy(&out->config_index, v.p, sizeof(out->config_index));
		(void)buf_str(&out->config, str_from(v, sizeof(out->config_index)));
	}
	if (rc == 0)
		rc = get_meta(txn, META_CLUSTER_ID, &v, e);
	if (rc == 0)
		(void)str_put(out->cluster_id, sizeof(out->cluster_id), v);     /* meta_init has checked its length */
	if (rc == 0)
		rc = fsm_get_features(txn, &v, e);
	out->features_bytes = rc == 0 ? v.len : 0;
	return rc;
}

int fsm_get_features(struct kv_txn *txn, struct str *out, struct err *e)
{
	return get_meta(txn, META_FEATURES, out, e);
}

int fsm_put_feature(struct kv_txn *txn, struct str line, struct err *e)
{
	struct str list;
	int rc = fsm_get_features(txn, &list, e);
	if (rc != 0 || features_have(list, line))
		return rc;
	AUTO_FREE char *longer = xasprintf(STR_FMT STR_FMT "\n", STR_ARG(list), STR_ARG(line));
	return kv_put(txn, &fsm_meta_table, META_FEATURES, str_of(longer), e);
}

int fsm_put_format(struct kv_txn *txn, uint32_t format, struct err *e)
{
	return kv_put(txn, &fsm_meta_table, META_FORMAT, str_n((const char *)&format, sizeof(format)), e);
}

int fsm_put_config(struct kv_txn *txn, const struct log_entry *entry, struct err *e)
{
	AUTO_BUF struct buf b = BUF_INIT;
	(void)buf_append(&b, &entry->index, sizeof(entry->index));
	(void)buf_str(&b, entry->data);
	return kv_put(txn, &fsm_meta_table, META_CONFIG, buf_view(&b), e);
}

int fsm_put_applied(struct kv_txn *txn, uint64_t index, uint64_t term, struct err *e)
{
	struct fsm_applied applied = { index, term };
	return kv_put(txn, &fsm_meta_table, META_APPLIED, str_n((const char *)&applied, sizeof(applied)), e);
}

int fsm_put_cluster_id(struct kv_txn *txn, const char *id, struct err *e)
{
	struct str old;
	int rc = kv_get(txn, &fsm_meta_table, META_CLUSTER_ID, &old, e);
	return rc == E_NOTFOUND ? kv_put(txn, &fsm_meta_table, META_CLUSTER_ID, str_of(id), e) : rc;
}
