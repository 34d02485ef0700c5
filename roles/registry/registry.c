/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The registry role; see registry.h. It runs on every node under a name that resolves to the local
 * node, so images can be shared without an external network. Its port accepts HTTP and HTTPS. By
 * default Docker trusts 127.0.0.1 with either; for other addresses it verifies the node's
 * certificate.
 */
#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include "net/base/address.h"
#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/http/both.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/access/access.h"
#include "roles/node/identity/role_identity.h"
#include "roles/node/identity/server_cert.h"
#include "roles/node/identity/own_user.h"
#include "roles/registry/registry.h"
#include "roles/roles.h"

#define PLACES_SHARE 20                  /* spend about 1/N of the time reading the node list */

#define AT(field) offsetof(struct registry_config, field)
static const struct flag registry_flags[] = {
	/* name           type           field            default   min  max       env                           help */
	{ "port",         FLAG_PORT,     AT(port),        "5000",   1,   65535,    "DCOS_REGISTRY_PORT",         FLAG_UNDER("Registry") "port of the registry, the same on all nodes" },
	{ "listen",       FLAG_LIST,     AT(listen),      NULL, ADDRESS_IP, 0,      "DCOS_REGISTRY_LISTEN",       "address to listen on (repeat); default: the node's and 127.0.0.1" },
	{ "headroom",     FLAG_DOUBLE,   AT(headroom),    "0.1",    0,   0,        "DCOS_REGISTRY_HEADROOM",     "fraction of the disk to keep free" },
	{ "keep",         FLAG_DURATION, AT(keep_us),     "1days",  SEC, 52 * WEEK, "DCOS_REGISTRY_KEEP",        "how long to keep blobs that no manifest refers to" },
	{ "tidy-every",   FLAG_DURATION, AT(tidy_us),     "6hrs",   SEC, 52 * WEEK, "DCOS_REGISTRY_TIDY_EVERY",  "how often to remove unreferenced blobs" },
	{ "copies-delay", FLAG_DURATION, AT(settle_us),   "1mins",  0,   DAY,      "DCOS_REGISTRY_COPIES_DELAY", "delay before replacing lost copies after the nodes change" },
	FLAG_OWN_USER,
	FLAG_END,
};
#undef AT
static const struct flag *const flag_tables[] = { node_flags, registry_flags, NULL };

/* ---- routes ---- */

static void get_base(struct http_req *r) { http_reply(r, 200, "application/json", STR("{}")); }

static void refuse_delete(struct http_req *r)
{
	registry_refuse(r, "UNSUPPORTED",
			"blobs cannot be deleted directly: delete the manifest, and its unused "
			"blobs are removed automatically");
}

#define ONE_NAME "/v2/{*name}/"
const struct route registry_routes[] = {
	/* method      path                                        handler          permission       body                   help */
	{ GET,         "/v2/",                                     get_base,        "registry:login", 0,                      "OCI distribution API" },
	{ GET,         "/v2/_catalog",                             list_repos,      "registry:own",   0,                      "Repositories that the caller may read; ?n= ?last=" },
	{ GET,         ONE_NAME "tags/list",                       list_tags,       "image:read",     0,                      "Tags of a repository; ?n= ?last=" },
	{ GET,         ONE_NAME "manifests/{reference}",           manifest_get,    "image:read",     0,                      "A manifest by tag or digest" },
	{ PUT,         ONE_NAME "manifests/{reference}",           manifest_put,    "image:write",    LIMIT_REGISTRY_MANIFEST_BYTES, "Store a manifest" },
	{ DELETE,      ONE_NAME "manifests/{reference}",           manifest_delete, "image:write",    0,                      "Remove a tag, or a manifest and its tags" },
	{ GET,         ONE_NAME "referrers/{digest}",              list_referrers,  "image:read",     0,                      "Manifests that refer to this one; ?artifactType=" },
	{ POST,        ONE_NAME "blobs/uploads/",                  upload_begin,    "image:write",    HTTP_BODY_STREAM,       "Begin an upload; ?mount=DIGEST ?digest=" },
	{ GET,         ONE_NAME "blobs/uploads/{id}",              upload_status,   "image:read",     0,                      "Progress of an upload" },
	{ PATCH,       ONE_NAME "blobs/uploads/{id}",              upload_patch,    "image:write",    HTTP_BODY_STREAM,       "Append to an upload" },
	{ PUT,         ONE_NAME "blobs/uploads/{id}",              upload_commit,   "image:write",    HTTP_BODY_STREAM,       "Complete an upload; ?digest=" },
	{ DELETE,      ONE_NAME "blobs/uploads/{id}",              upload_delete,   "image:write",    0,                      "Cancel an upload" },
	{ GET,         ONE_NAME "blobs/{digest}",                  blob_get,        "image:read",     0,                      "A blob, or a range of it" },
	{ DELETE,      ONE_NAME "blobs/{digest}",                  refuse_delete,   "image:write",    0,                      "Not needed" },
	{ GET,         "/dcos/registry/blobs/{digest}",            blob_get_here,   "registry:read",  0,                      "Between nodes: read a local blob" },
	{ POST,        "/dcos/registry/blobs/{digest}",            copy_take,       "registry:write", 0,                      "Between nodes: copy a blob from the node ?from=" },
	{ POST,        "/dcos/registry/hand-over",                 hand_over_start, "registry:write", 0,                      "Between nodes: copy all local blobs to other nodes" },
	ROUTE_END,
};

/* ---- the other nodes ---- */

struct master_addresses {
	uint32_t *ip4;
	size_t count;
	struct master_addresses *inactive;
};

static void add_place(struct master_addresses *f, const char *ip)
{
	struct sock_addr a;
	struct err ignored = { 0 };
	if (!ip || sock_addr_parse(&a, ip, 0, &ignored) != 0 || sock_addr_ip4(&a) == 0)
		return;
	ARRAY_GROW_ONE(f->ip4, f->count);
	f->ip4[f->count++] = sock_addr_ip4(&a);
}

static bool add_master(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster m;
	struct err ignored = { 0 };
	if (pb_read(&a, dcos_ViewMaster_fields, value, &m, &ignored) == 0)
		add_place(arg, m.ip);
	return true;
}

static bool add_agent(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct master_addresses *f = arg;
	dcos_ViewAgent m;
	struct err ignored = { 0 };
	if (pb_read(&a, dcos_ViewAgent_fields, value, &m, &ignored) == 0 && !m.from_backup)
		add_place(m.active ? f : f->inactive, m.ip);
	return true;
}

static bool add_zone(void *places, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent m;
	struct sock_addr at;
	if (pb_read(&a, dcos_ViewAgent_fields, value, &m, NULL) != 0 || !m.ip || !m.info || !m.info->domain)
		return true;
	const mesos_v1_DomainInfo_FaultDomain *in = m.info->domain->fault_domain;
	if (in && in->region && in->zone && sock_addr_parse(&at, m.ip, 0, NULL) == 0)
		places_set_zone(places, sock_addr_ip4(&at), in->region->name, in->zone->name);
	return true;
}

static void read_places(struct registry_node *d)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct master_addresses inactive = { 0 }, f = { .inactive = &inactive };
	struct places now = { 0 };
	struct err e = { 0 };
	if (view_begin(d->node.view, &txn, &e) != 0 || view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, &f, &e) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_AGENT, add_agent, &f, &e) != 0)
		LOG(WARN, "cannot read the list of nodes", "reason=%s", e.text);
	places_set(&now, f.ip4, f.count);
	free(f.ip4);
	if (e.code == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_AGENT, add_zone, &now, &e);
	places_set(&d->inactive, inactive.ip4, inactive.count);
	free(inactive.ip4);
	if (e.code != 0 || places_equal(&now, &d->places)) {
		places_fini(&now);
		return;
	}
	places_fini(&d->places);
	d->places = now;
	tidy_soon(d->tidy);
}

static int64_t cpu_time_us(void)
{
	struct timespec ts = { 0 };
	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &ts);
	return ts.tv_sec * SEC + ts.tv_nsec / 1000;
}

/* Rests by CPU time: on a busy machine, one preempted read would hide new nodes for seconds. */
static void on_places(struct loop_timer *t)
{
	struct registry_node *d = container_of(t, struct registry_node, places_timer);
	int64_t begin = cpu_time_us();
	read_places(d);
	d->places_due_us = time_now_us() + (cpu_time_us() - begin) * PLACES_SHARE;
}

/* Enables TLS once the node has joined and has a certificate. */
static void take_tls(struct registry_node *d)
{
	struct err e = { 0 };
	if (d->tls || server_cert_of_node(&d->node, &d->tls, &e) != 0)
		return;
	for (size_t i = 0; i < d->http_count; i++)
		http_server_take_tls(d->http[i], d->tls);
	access_use_tls(d->door->access, d->config.port);
}

/* Rereads the nodes at a limited rate: the view changes with every task, the nodes rarely do. */
static void on_view(struct view_watch *w)
{
	struct registry_node *d = container_of(w, struct registry_node, watch);
	take_tls(d);
	if (!loop_timer_active(&d->places_timer))
		loop_timer_start(d->node.loop, &d->places_timer, MAX(d->places_due_us - time_now_us(), (int64_t)0), on_places);
}

/* ---- start ---- */

static int listen_on(struct registry_node *d, const char *ip, struct err *e)
{
	struct sock_addr a;
	int rc = sock_addr_parse(&a, ip, d->config.port, e);
	if (rc == 0 && d->http_count == ARRAY_LEN(d->http))
		rc = err_set(e, E_TOOBIG, "more than %zu addresses to listen on", ARRAY_LEN(d->http));
	if (rc == 0)
		rc = http_listen(d->node.loop, &a, NULL, &d->routes, &d->http[d->http_count], e);
	d->http_count += rc == 0;
	return rc;
}

static int listen_all(struct registry_node *d, struct err *e)
{
	struct err taken = { 0 };
	int rc = 0;
	if (!d->config.listen) {
		rc = listen_on(d, d->node.ip, e);
		if (rc == 0 && listen_on(d, "127.0.0.1", &taken) != 0)
			LOG(WARN, "the cluster's registry cannot listen on 127.0.0.1", "reason=%s", taken.text);
	}
	for (struct str rest = str_of(d->config.listen ? d->config.listen : ""); rc == 0 && rest.p && rest.len > 0;) {
		AUTO_FREE char *ip = str_dup(str_cut(&rest, '\n'));
		rc = listen_on(d, ip, e);
	}
	return rc;
}

/* Deletes uploads left by an earlier process, which cannot be resumed. */
static void forget_uploads(const char *path)
{
	DIR *dir = opendir(path);
	struct dirent *de;
	while (dir && (de = readdir(dir)))
		if (de->d_name[0] != '.')
			(void)unlinkat(dirfd(dir), de->d_name, 0);
	if (dir)
		(void)closedir(dir);
}

static const struct own_user registry_user = { .id = REGISTRY_USER_ID, .dirs = { "registry" }, .rights.jobs = { role_identity_key_job } };

static int start(struct registry_node *d, struct err *e)
{
	d->blobs = node_path(&d->node, NAMES_BLOBS_DIR);
	d->uploads = node_path(&d->node, "registry/uploads");
	AUTO_FREE char *top = node_path(&d->node, "registry");
	list_init(&d->sessions);
	list_init(&d->arriving);
	int rc = own_user_become(&d->node, &registry_user, e);
	if (rc == 0)
		rc = node_mkdirs(d->blobs, 0755, e);
	/* The names of its files are enough to fetch any tenant's layers. Older versions used 0755. */
	if (rc == 0 && chmod(top, 0700) != 0)
		rc = err_sys(e, "restrict '%s' to its owner", top);
	if (rc == 0)
		rc = node_mkdirs(d->uploads, 0755, e);
	if (rc == 0)
		forget_uploads(d->uploads);
	if (rc != 0)
		return rc;
	d->meta = meta_new(d);
	d->tidy = tidy_new(d);
	http_routes_add(&d->routes, registry_routes, d);
	d->door = access_attach_basic(&d->node, &d->routes, "registry");
	rc = listen_all(d, e);
	if (rc != 0)
		return rc;
	take_tls(d);
	view_watch(d->node.view, &d->watch, on_view);
	node_ready(&d->node);
	return 0;
}

static void stop(struct registry_node *d)
{
	view_watch_stop(&d->watch);
	loop_timer_stop(&d->places_timer);
	for (size_t i = 0; i < d->http_count; i++)
		http_server_free(d->http[i]);
	tls_ctx_free(d->tls);
	tidy_free(d->tidy);
	copies_stop(d);
	uploads_stop(d);
	meta_free(d->meta);
	places_fini(&d->inactive);
	places_fini(&d->places);
	free(d->blobs);
	free(d->uploads);
}

int registry_main(int argc, char **argv)
{
	struct registry_node *d = xcalloc(1, sizeof(*d));
	struct err e = { 0 };
	int code;
	if (node_init(&d->node, "registry", flag_tables, &d->config, argc, argv,
		      "The cluster's image registry, used by docker push and pull, skopeo and the "
		      "agents.",
		      &code)) {
		if (start(d, &e) != 0)
			exit(node_die("registry", &e));
		code = node_run(&d->node);
		stop(d);
		node_fini(&d->node);
	}
	flag_free(flag_tables, &d->config);
	free(d);
	return code;
}
