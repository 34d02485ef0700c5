/* SPDX-License-Identifier: Apache-2.0 */
/* See iam.h. After each applied batch, the settings row shows whether nodes need a new policy. */
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/workload.h"

#include "net/base/log.h"
#include "net/http/html.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/records.pb.h"
#include "roles/master/iam/first_admin.h"
#include "roles/master/quorum/leadership.h"
#include "roles/master/quorum/quorum.h"
#include "roles/node/access/facts_view.h"
#include "roles/node/access/strangers.h"

#define CATCH_UP_US (500 * MSEC)         /* for each attempt, and between them */

struct access *iam_access(const struct iam *iam) { return iam->access; }

/* Masters forward requests to each other, and call their own Admin Router, over HTTP. */
static bool is_master(const struct access_door *door, const char *address)
{
	const struct master *m = container_of(access_node(door->access), struct master, node);
	struct quorum_master rows[STORE_MEMBERS_MAX];
	size_t count = quorum_masters(m->quorum, rows);
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(address, rows[i].host))
			return true;
	return false;
}

void iam_has_tls(struct iam *iam, uint16_t port)
{
	const struct master_config *c = &iam->master->config;
	const uint16_t ports[IAM_PORTS] = { [IAM_ADMINROUTER] = port, [IAM_MESOS] = c->mesos_port,
					    [IAM_MARATHON] = c->marathon_port, [IAM_METRONOME] = c->metronome_port };
	for (enum iam_port p = 0; p < IAM_PORTS; p++) {
		iam->doors[p].tls_port = ports[p];
		iam->doors[p].is_master = is_master;
	}
	iam->doors[IAM_ADMINROUTER].https_only = c->https_only;
}

void iam_on_policy(struct iam *iam, void (*fn)(void *arg), void *arg)
{
	iam->on_policy = fn;
	iam->on_policy_arg = arg;
}

void iam_know_principals(struct iam *iam, const char *(*principal)(void *arg, struct http_req *r), void *arg)
{
	if (!iam)
		return;
	iam->doors[IAM_MESOS].principal = principal;
	iam->doors[IAM_MESOS].principal_arg = arg;
}

void iam_show_apps(struct iam *iam, const struct route *(*apps_only)(const struct route *row, const struct http_req *r))
{
	if (iam)
		iam->doors[IAM_MESOS].apps_only = apps_only;
}

bool iam_is_strict(const struct iam *iam) { return iam && access_mode(iam->access) == iam_Mode_STRICT; }
const struct access_door *iam_door(const struct iam *iam, enum iam_port port) { return iam ? &iam->doors[port] : NULL; }

/* ---- the access policy ---- */

static void make_authority(struct loop_timer *t)
{
	struct iam *iam = container_of(t, struct iam, authority);
	struct err e = { 0 };
	struct str cert;
	if (iam->master->leads && workload_proof(iam, "authority", NULL, "", "", &cert, &e) != 0)
		LOG(WARN, "cannot create the authority for services", "reason=%s", e.text);
}

/* In a closed cluster, agents put the CA for services into sandboxes. */
static void publish_authority(struct iam *iam)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct node *n = &iam->master->node;
	struct err ignored = { 0 };
	iam_Authority row;
	if (store_read(iam->master->store, &txn, &ignored) == 0 &&
	    iam_get(txn, &iam_authority, IAM_AUTHORITY, iam_Authority_fields, &a, &row, &ignored) == 0)
		view_put(n->view, dcos_ViewTable_VIEW_ACCESS, STR("authority"), str_of(row.cert));
	else if (access_mode(iam->access) != iam_Mode_DISABLED)
		loop_timer_start(n->loop, &iam->authority, 0, make_authority);
}

/*
 * A new master, or one that fetches its state again, passes through the time when the cluster was
 * open. It must not admit everybody then: the leader would carry out what it forwards.
 */
static bool opens_by_old_state(const struct iam *iam)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err ignored = { 0 };
	iam_Settings settings;
	return iam->may_lag && !iam->master->leads && store_read(iam->master->store, &txn, &ignored) == 0 &&
	       iam_get_settings(txn, &a, &settings, &ignored) == 0 && settings.mode == iam_Mode_DISABLED;
}

static int refresh(struct iam *iam, struct err *e)
{
	struct master *m = iam->master;
	bool changed;
	if (opens_by_old_state(iam))
		return 0;
	int rc = policy_source_read(&iam->source, m->store, access_facts(iam->access), &changed, e);
	if (rc != 0 || (!changed && iam->published == m->leads))
		return rc;
	if (m->leads)
		facts_publish_staged(access_facts(iam->access), m->node.view);
	access_commit(iam->access);
	if (m->leads)
		publish_authority(iam);
	if (m->leads && !iam->published)
		facts_publish_all(access_facts(iam->access), m->node.view);
	iam->published = m->leads;
	if (iam->on_policy)
		iam->on_policy(iam->on_policy_arg);
	keys_check(iam->keys);
	nodes_check(iam->nodes);
	return 0;
}

static void on_applied(void *arg, uint64_t index UNUSED)
{
	struct err e = { 0 };
	if (refresh(arg, &e) != 0)
		LOG(ERROR, "cannot read the access policy; keeping the previous one", "reason=%s", e.text);
}

static void catch_up(struct loop_timer *t);

static void on_caught_up(struct store_fresh *f, const struct err *e)
{
	struct iam *iam = container_of(f, struct iam, catch_up);
	iam->may_lag = e->code != 0;
	if (iam->may_lag)
		loop_timer_start(iam->master->node.loop, &iam->catch_up_again, CATCH_UP_US, catch_up);
	else
		on_applied(iam, 0);
}

static void catch_up(struct loop_timer *t)
{
	struct iam *iam = container_of(t, struct iam, catch_up_again);
	store_freshen(iam->master->store, CATCH_UP_US, &iam->catch_up, on_caught_up);
}

void iam_start(struct iam *iam)
{
	iam->may_lag = access_is_closed(&iam->doors[IAM_ADMINROUTER]);
	/* `install` closes a new cluster before it has an administrator, which a stored mode needs. */
	iam->source.first_mode = iam->may_lag ? iam_Mode_STRICT : iam_Mode_DISABLED;
	if (iam->may_lag)
		catch_up(&iam->catch_up_again);
	store_on_applied(iam->master->store, on_applied, iam);
	policy_applier_start(iam);
	on_applied(iam, 0);
}

void iam_lead(struct iam *iam, bool leads)
{
	iam->published = false;
	if (!leads)
		return;
	on_applied(iam, 0);
	first_admin_create(iam);
	if (access_mode(iam->access) == iam_Mode_DISABLED)
		LOG(WARN, "the cluster is open: every client that it admits has full access", "close=\"%s\"", "dcos security enable");
}

/* ---- the service ---- */

static const char *const port_names[IAM_PORTS] = {
	[IAM_ADMINROUTER] = "adminrouter", [IAM_MESOS] = "mesos-master", [IAM_MARATHON] = "marathon", [IAM_METRONOME] = "metronome",
	[IAM_EXHIBITOR] = "exhibitor",
};

struct iam *iam_new(struct master *m)
{
	struct iam *iam = xcalloc(1, sizeof(*iam));
	iam->master = m;
	iam->access = access_new(&m->node);
	access_strangers(iam->access)->invited = m->config.allowed_networks;
	for (enum iam_port p = 0; p < IAM_PORTS; p++)
		iam->doors[p] = (struct access_door){ .access = iam->access, .name = port_names[p], .front = p == IAM_ADMINROUTER };
	list_init(&iam->asks);
	list_init(&iam->foreign);
	iam->logins = logins_new(iam);
	iam->keys = keys_new(iam);
	iam->workloads = workloads_new(iam);
	iam->nodes = nodes_new(iam);
	iam->login_policy = html_policy(login_page());
	if (identity_derive(&m->node, IDENTITY_CLUSTER, "iam", iam->key, &iam->trouble) != 0)
		LOG(ERROR, "nobody can log in", "reason=%s", iam->trouble.text);
	iam_table_register(m->store);
	return iam;
}

void iam_free(struct iam *iam)
{
	if (!iam)
		return;
	loop_timer_stop(&iam->authority);
	loop_timer_stop(&iam->catch_up_again);
	store_fresh_cancel(&iam->catch_up);
	iam_commit_cancel(&iam->first_admin);
	policy_applier_stop(iam);
	logins_free(iam->logins);
	keys_free(iam->keys);
	workloads_free(iam->workloads);
	nodes_free(iam->nodes);
	node_certs_fini(&iam->certs);
	free(iam->login_policy);
	iam_changes_cancel(iam);
	policy_source_fini(&iam->source);
	access_free(iam->access);
	explicit_bzero(iam->key, sizeof(iam->key));
	free(iam);
}
