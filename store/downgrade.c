/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Offline downgrade of a state directory. A release that only adds tables and commands keeps the
 * format, so old and new masters can run together: the new commands have a higher feature level and
 * are proposed only when all masters support it. After that, the operator can go back one release,
 * offline, and only on a cluster's sole master, whose log is not replicated to anyone. Tables
 * unknown to the previous release are dropped, and a checkpoint at the end of the log keeps it from
 * replaying unknown commands.
 */
#include "store/raft_int.h"

/*
 * The tables of the previous release (feature level 2), besides fsm_tables. All others are dropped,
 * so each release must add its predecessor's new tables here.
 */
static const struct kv_table former_tables[] = {
	{ .name = "masters", .version = 1 },
	{ .name = "master_tokens", .version = 1 },
	{ .name = "kv", .version = 1, .feed = true },
	{ .name = "kv.leases", .version = 1 },
	{ .name = "mesos.agents", .version = 1 },
	{ .name = "mesos.frameworks", .version = 1 },
	{ .name = "mesos.intents", .version = 1 },
	{ .name = "mesos.counters", .version = 1 },
	{ .name = "mesos.agents.life", .version = 1 },
	{ .name = "mesos.maintenance", .version = 1 },
	{ .name = "mesos.past.frameworks", .version = 1 },
	{ .name = "mesos.past.tasks", .version = 1 },
	{ .name = "mesos.quotas", .version = 1 },
	{ .name = "mesos.weights", .version = 1 },
	{ .name = "marathon", .version = 1 },
	{ .name = "marathon_apps", .version = 1 },
	{ .name = "marathon_app_versions", .version = 1 },
	{ .name = "marathon_instances", .version = 1 },
	{ .name = "marathon_failures", .version = 1 },
	{ .name = "marathon_deployments", .version = 1 },
	{ .name = "marathon_groups", .version = 1 },
	{ .name = "marathon_homes", .version = 1 },
	{ .name = "zookeeper.nodes", .version = 1 },
	{ .name = "zookeeper.data", .version = 1 },
	{ .name = "zookeeper.ephemerals", .version = 1 },
	{ .name = "zookeeper.timed", .version = 1 },
	{ .name = "zookeeper.sessions", .version = 1 },
	{ .name = "zookeeper.quotas", .version = 1 },
};
#define OWN_TABLES_MAX 8

struct back {
	struct store *store;             /* owned; opened, not started */
	const char *dir;
	struct fsm fsm;                  /* owned */
	const struct kv_table *tables[ARRAY_LEN(former_tables) + OWN_TABLES_MAX + 1];
};

/* No-op: kv_each itself fails on a value that is too new for the previous release. */
static bool readable(void *arg, struct str key, struct str value)
{
	(void)arg, (void)key, (void)value;
	return true;
}

static int drop_new_tables(struct kv_txn *txn, void *arg, struct err *e)
{
	int rc = 0;
	(void)arg;
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(former_tables); i++)
		rc = kv_each(txn, &former_tables[i], STR(""), readable, NULL, e);
	return rc == 0 ? kv_drop_others(txn, e) : rc;
}

static int check_alone(struct back *b, struct err *e)
{
	struct raft_configuration conf;
	int rc = raft_io_decode_config(buf_view(&b->fsm.meta.config), &conf, e);
	if (rc != 0)
		return rc;
	unsigned members = conf.n;
	raft_configuration_close(&conf);
	return members == 1 ? 0 : err_set(e, E_INVALID, "the cluster has %u masters; remove the others first, and let them join again afterwards",
					  members);
}

/* Check that the whole log is applied: the previous release cannot apply every command. */
static int check_log(struct back *b, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s/log", b->dir);
	struct raft_log *log = NULL;
	int rc = raft_log_open(&disk_real, dir, 0, &log, e);
	if (rc == 0 && raft_log_last(log) != b->fsm.meta.index)
		rc = err_set(e, E_INVALID,
			     "the log in '%s' has unapplied entries; start the master again, wait "
			     "until it is the leader, and stop it",
			     b->dir);
	raft_log_close(log);
	return rc;
}

static int open_state(struct back *b, struct err *e)
{
	AUTO_FREE char *kv = xasprintf("%s/kv", b->dir);
	AUTO_FREE char *clean = xasprintf("%s/clean", b->dir);
	size_t n = 0;
	for (; fsm_tables[n]; n++) {
		assert(n < OWN_TABLES_MAX);
		b->tables[n] = fsm_tables[n];
	}
	for (size_t i = 0; i < ARRAY_LEN(former_tables); i++)
		b->tables[n++] = &former_tables[i];
	if (access(clean, F_OK) != 0)
		return err_set(e, E_INVALID,
			       "the master of '%s' was not shut down cleanly; start it again and "
			       "stop it with SIGTERM",
			       b->dir);
	int rc = fsm_open(&b->fsm, kv, b->tables, e);
	if (rc == 0)
		rc = check_alone(b, e);
	return rc == 0 ? check_log(b, e) : rc;
}

/*
 * Without the `clean` marker, startup loads the checkpoint and replays the log. So after a crash at
 * any point, one of the two releases can start on the directory.
 */
static int step_back(struct back *b, struct err *e)
{
	AUTO_FREE char *clean = xasprintf("%s/clean", b->dir);
	struct snap_head head = { .config = BUF_INIT };
	int rc = open_state(b, e);
	if (rc == 0 && unlink(clean) != 0)
		rc = err_sys(e, "remove '%s'", clean);
	if (rc == 0 && disk_real.sync_dir(NULL, b->dir) != 0)
		rc = err_sys(e, "sync directory '%s'", b->dir);
	if (rc == 0)
		rc = kv_update(b->fsm.kv, drop_new_tables, NULL, e);
	if (rc == 0)
		rc = snap_write(&disk_real, b->fsm.kv, b->tables, b->dir, &head, e);
	if (rc == 0)
		rc = kv_sync(b->fsm.kv, e);
	buf_fini(&head.config);
	return rc == 0 ? disk_write_file(&disk_real, b->dir, clean, "", 0, e) : rc;
}

int store_downgrade(struct loop *l, const char *dir, struct err *e)
{
	AUTO_FREE char *format = xasprintf("%s/format", dir);
	struct store_config c = { .dir = dir, .address = "" };
	struct back *b = xcalloc(1, sizeof(*b));
	b->dir = dir;
	int rc = access(format, F_OK) == 0 ? 0 : err_set(e, E_NOTFOUND, "'%s' is not the state directory of a master", dir);
	if (rc == 0)
		rc = store_open(l, &c, &b->store, e);
	if (rc == 0 && b->store->dir_format < STATE_DIR_FORMAT)
		rc = err_set(e, E_CONFLICT, "'%s' already has the format of an older version", dir);
	if (rc == 0)
		rc = step_back(b, e);
	fsm_close(&b->fsm);
	store_close(b->store);
	free(b);
	return rc;
}
