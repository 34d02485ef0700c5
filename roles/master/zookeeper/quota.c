/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Quotas in ZooKeeper's format. /zookeeper/quota/PATH/zookeeper_limits holds "count=N,bytes=N",
 * followed by ";byteHardLimit=N;countHardLimit=N" for hard limits; -1 means no limit. Its sibling
 * zookeeper_stats holds the current usage.
 */
#include <stdio.h>

#include "roles/master/zookeeper/change.h"

#define QUOTA STR("/zookeeper/quota")

static int64_t field(struct str data, struct str name)
{
	int64_t value;
	for (size_t i = 0; i < data.len;) {
		size_t end = i;
		while (end < data.len && data.p[end] != ',' && data.p[end] != ';')
			end++;
		struct str rest = str_n(data.p + i, end - i), key = str_cut(&rest, '=');
		if (str_eq(key, name) && rest.p && str_i64(rest, &value))
			return value;
		i = end + 1;
	}
	return -1;
}

/* Finds the nearest path with a quota at or above `path`. out->p is NULL if there is none. */
static int find_quota(struct zk_apply *a, struct str path, struct str *out)
{
	struct str value;
	*out = (struct str){ NULL, 0 };
	for (; kv_count(a->txn, &zk_quotas) > 0 && path.len > 1; path = zk_path_parent(path)) {
		int rc = path.len <= KV_KEY_MAX ? kv_get(a->txn, &zk_quotas, path, &value, a->e) : E_NOTFOUND;
		if (rc == 0)
			*out = path;
		if (rc != E_NOTFOUND)
			return rc;
	}
	return 0;
}

/* Finds /zookeeper/quota/PATH/NAME. If it is missing, *out has no data. */
static int find_node(struct zk_apply *a, struct str path, const char *name, struct znode *out)
{
	char *full = arena_printf(a->arena, "/zookeeper/quota" STR_FMT "/%s", STR_ARG(path), name);
	int rc = tree_find(a->txn, a->arena, str_of(full), out, a->e);
	if (rc == ZK_NO_NODE)
		*out = (struct znode){ .data = { NULL, 0 } };
	return rc;
}

static bool over(struct str limits, struct str name, int64_t have, int64_t more)
{
	int64_t limit = field(limits, name);
	return more > 0 && limit >= 0 && have + more > limit;
}

int quota_check(struct zk_apply *a, struct str path, int64_t bytes, int64_t count)
{
	struct str top;
	struct znode limits, stats;
	int rc = a->in.hard_quota ? find_quota(a, path, &top) : 0;
	if (rc != 0 || !a->in.hard_quota || !top.p)
		return rc;
	rc = find_node(a, top, "zookeeper_limits", &limits);
	if (rc == 0)
		rc = find_node(a, top, "zookeeper_stats", &stats);
	if (rc != 0)
		return rc == ZK_NO_NODE ? 0 : rc;
	return over(limits.data, STR("countHardLimit"), field(stats.data, STR("count")), count) ||
	       over(limits.data, STR("byteHardLimit"), field(stats.data, STR("bytes")), bytes) ? ZK_QUOTA_EXCEEDED : 0;
}

static int put_stats(struct zk_apply *a, struct znode *stats, int64_t count, int64_t bytes)
{
	char text[64];
	int len = snprintf(text, sizeof(text), "count=%lld,bytes=%lld", (long long)count, (long long)bytes);
	return tree_put_data(a->txn, stats, str_n(text, (size_t)len), a->e);
}

int quota_count(struct zk_apply *a, struct str path, int64_t bytes, int64_t count)
{
	struct str top;
	struct znode stats;
	int rc = find_quota(a, path, &top);
	if (rc != 0 || !top.p)
		return rc;
	rc = find_node(a, top, "zookeeper_stats", &stats);
	if (rc != 0)
		return rc == ZK_NO_NODE ? 0 : rc;
	return put_stats(a, &stats, field(stats.data, STR("count")) + count, field(stats.data, STR("bytes")) + bytes);
}

/* Recomputes the usage of the path's subtree. */
static int recount(struct zk_apply *a, struct str path)
{
	struct znode top, stats;
	int64_t nodes = 0, bytes = 0;
	int rc = tree_find(a->txn, a->arena, path, &top, a->e);
	if (rc == 0)
		rc = tree_weigh(a->txn, &top, &nodes, &bytes, a->e);
	if (rc == 0)
		rc = find_node(a, path, "zookeeper_stats", &stats);
	if (rc != 0)
		return rc == ZK_NO_NODE ? 0 : rc;
	return put_stats(a, &stats, nodes, bytes);
}

int quota_node(struct zk_apply *a, struct str path, bool made)
{
	struct str parent = zk_path_parent(path), name = zk_path_name(path);
	if (!str_starts(parent, QUOTA) || parent.len <= QUOTA.len + 1)
		return 0;
	struct str of = str_from(parent, QUOTA.len);
	if (str_eq(name, STR("zookeeper_stats")))
		return made ? recount(a, of) : 0;
	if (!str_eq(name, STR("zookeeper_limits")) || of.len > KV_KEY_MAX)
		return 0;
	return made ? kv_put(a->txn, &zk_quotas, of, STR(""), a->e) : kv_del(a->txn, &zk_quotas, of, a->e);
}
