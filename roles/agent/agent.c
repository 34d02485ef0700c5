/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent role: runs containers on a node. Starts its components in this order: identity,
 * supervisor socket, recovery, HTTP, master connection. SIGTERM stops only the agent; its tasks
 * keep running and the next agent process recovers them.
 */
#include "roles/agent/agent.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/http/both.h"
#include "net/limits.h"
#include "net/linux/nft_watch.h"
#include "roles/agent/api/http_auth.h"
#include "roles/agent/api/supervisor_api.h"
#include "roles/agent/build_caches.h"
#include "roles/agent/checkpoint.h"
#include "roles/agent/copiers.h"
#include "roles/agent/cut_off.h"
#include "roles/agent/no_outbound.h"
#include "roles/agent/pools.h"
#include "roles/agent/pulls.h"
#include "roles/agent/trial_room.h"
#include "roles/node/machine/pkgpanda.h"
#include "roles/runtime/command.h"
#include "roles/agent/executors.h"
#include "roles/agent/gc.h"
#include "roles/agent/gpus.h"
#include "roles/agent/host/detect.h"
#include "roles/agent/host/disk_guard.h"
#include "roles/agent/host/mapped_ports.h"
#include "roles/agent/host/protect.h"
#include "roles/agent/host/withheld.h"
#include "roles/agent/fetch/fetch.h"
#include "roles/agent/nested/attach.h"
#include "roles/agent/image_gc.h"
#include "roles/agent/interim.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/layer_share.h"
#include "roles/agent/layer_watch.h"
#include "roles/agent/statsd.h"
#include "roles/agent/usage.h"
#include "roles/agent/volume_report.h"
#include "roles/node/access/access.h"
#include "roles/node/access/exposure.h"
#include "roles/roles.h"
#include "roles/runtime/network/forwarding.h"

/* ---- start ---- */

static void default_string(char **at, const char *fmt, const char *dir)
{
	if (!*at)
		*at = xasprintf(fmt, dir);
}

static int check_config(struct agent *a, struct err *e)
{
	struct agent_config *c = &a->config;
	char self[4096];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	if (n <= 0)
		return err_sys(e, "find this executable through /proc/self/exe");
	self[n] = '\0';
	a->self = xstrdup(self);
	default_string(&c->run_dir, "%s/run", c->common.state_dir);
	default_string(&c->store_dir, "%s/store", c->work_dir);
	default_string(&c->own_registry, "%s:5000", a->node.ip);
	if (c->isolate)
		default_string(&c->dns, "%s\n198.51.100.2\n198.51.100.3", "198.51.100.1");
	if (c->executor_env && command_defaults(&a->arena, c->executor_env, &a->executor_env, e) != 0)
		return e->code;
	if (forwarding_check(&(struct forwarding_access){ c->host_ports_from, c->public_host_ports }, e) != 0)
		return err_wrap(e, "--host-ports-from, --public-host-ports");
	if (c->isolate && geteuid() != 0)
		return err_set(e, E_DENIED, "task isolation requires root; run as root or pass --no-isolate");
	if (c->common.cgroup[0] != '/' || strstr(c->common.cgroup, "..") || strcmp(c->common.cgroup, "/") == 0)
		return err_set(e, E_USAGE, "--cgroup: expected a path such as /dcos, got '%s'", c->common.cgroup);
	return node_master_count(&a->node) > 0
		       ? 0
		       : err_set(e, E_USAGE,
				 "an agent needs a master; specify one with --masters IP");
}

/*
 * Executors get their own leaf: in cgroup v2, a group that limits its children cannot hold
 * processes.
 */
static int prepare_cgroups(struct agent *a, struct err *e)
{
	AUTO_FREE char *executors = xasprintf("%s/executors", a->config.common.cgroup);
	struct err slow = { 0 };
	if (!a->config.isolate)
		return 0;
	int rc = cgroup_detect("/proc/self/mountinfo", &a->cgroups, e);
	if (rc == 0 && !cgroup_present(&a->cgroups))
		rc = err_set(e, E_UNSUPPORTED,
			     "no cgroups are mounted on this machine; mount them or pass "
			     "--no-isolate");
	if (rc == 0 && a->config.favor_moves && cgroup_favor_moves(&a->cgroups, &slow) != 0)
		LOG(INFO, "cannot enable favordynmods; containers start about 10 ms slower", "reason=%s", slow.text);
	return rc != 0 ? rc : cgroup_create(&a->cgroups, executors, e);
}

static void prepare_runtime(struct agent *a)
{
	a->runtime = (struct runtime_host){
		.self = a->self,
		.work_dir = a->config.work_dir,
		.seccomp_dir = a->config.seccomp_dir,
		.seccomp_profile = a->config.seccomp_profile,
		.container_users = a->config.container_users,
		.cgroup_v2 = a->cgroups.v2[0] != '\0',
		.users_fd = -1,
	};
}

static int prepare(struct agent *a, struct err *e)
{
	AUTO_FREE char *roots = xasprintf("%s/provisioner/containers", a->config.work_dir);
	AUTO_FREE char *checkpoint = node_path(&a->node, "checkpoint");
	int rc = check_config(a, e);
	gc_reserve(a->config.common.state_dir);
	if (rc == 0)
		rc = acls_read(a->config.acls, &a->acls, e);
	if (rc == 0)
		rc = agent_auth_read(a, e);
	if (rc == 0)
		rc = node_mkdirs(roots, 0755, e);
	if (rc == 0)
		rc = node_mkdirs(a->config.store_dir, 0755, e);
	if (rc == 0)
		rc = node_mkdirs(checkpoint, 0700, e);
	if (rc == 0)
		rc = fetch_prepare(a, e);
	if (rc == 0)
		rc = prepare_cgroups(a, e);
	if (rc == 0)
		rc = detect_info(a, e);
	if (rc == 0)
		rc = gpus_detect(a, e);
	if (rc == 0)
		rc = checkpoint_open(a->node.loop, checkpoint, &a->checkpoint, e);
	if (rc == 0)
		rc = withheld_apply(a, e);
	if (rc == 0)
		rc = node_open_view(&a->node, e);
	if (rc == 0)
		(void)view_try_lock(a->node.view);   /* share our master connection with this node's dns and lb */
	return rc;
}

static const struct route *guard_calls(void *agent, struct http_req *r)
{
	const struct route *refusal = agent_auth_guard(agent, r);
	return refusal ? refusal : attach_input_route(agent, r);
}

static int listen_http(struct agent *a, struct err *e)
{
	struct sock_addr at;
	http_routes_add(&a->routes, files_routes, a);
	a->routes.rows[a->routes.count - 1].guard = agent_auth_guard;
	http_routes_add(&a->routes, pkgpanda_change_routes, NULL);
	a->layer_share = layer_share_new(a);
	http_routes_add(&a->routes, layer_share_routes, a->layer_share);
	http_routes_add(&a->routes, statsd_routes, a);
	a->routes.rows[a->routes.count - 1].guard = agent_auth_guard;
	http_routes_add(&a->routes, agent_routes, a);
	a->routes.rows[a->routes.count - 1].guard = guard_calls;
	driver_serve(a);
	a->door = access_attach(&a->node, &a->routes, "mesos-agent");
	exposure_watch(a->door->access, 0);
	access_use_acls(a->door->access, a->acls);
	access_use_principals(a->door->access, agent_auth_principal, a);
	int rc = sock_addr_parse(&at, a->node.ip, a->config.port, e);
	if (rc == 0)
		rc = http_listen(a->node.loop, &at, NULL, &a->routes, &a->http, e);
	if (rc != 0)
		return rc;
	http_server_take_tls(a->http, a->node.identity.server);
	driver_call_back(a);
	return 0;
}

/* Starts the remaining components once the node has its certificate. */
static void on_identity(struct node *n)
{
	struct agent *a = container_of(n, struct agent, node);
	struct err e = { 0 };
	a->gc = gc_start(a);
	usage_start(a);
	disk_guard_start(a);
	build_caches_start(a);
	pulls_pin_stored(a);
	a->image_gc = image_gc_start(a);
	pools_start(a);
	kept_layers_start(a);
	int rc = supervisors_listen(a, &e);
	if (rc == 0)
		rc = recover_all(a, &e);
	if (rc == 0)
		rc = listen_http(a, &e);
	if (rc == 0)
		a->statsd = statsd_start(a);
	if (rc != 0)
		exit(node_die("agent", &e));     /* a supervisor restarts us; tasks keep running */
	copiers_recover(a);
	a->volume_reporter = volume_report_start(a);
	trial_room_start(a);
	interim_start(a);
	register_start(a);
	a->cut_off = cut_off_start(a);
	a->layer_watch = layer_watch_start(a);
}

int agent_main(int argc, char **argv)
{
	static const struct flag *const tables[] = { node_flags, agent_flags, NULL };
	struct agent *a = xcalloc(1, sizeof(*a));
	struct err e = { 0 };
	int code = 0;
	arena_init(&a->arena, ARENA_MAX_DEFAULT);
	list_init(&a->tasks);
	list_init(&a->opening);
	list_init(&a->completed);
	list_init(&a->exits);
	list_init(&a->external);
	list_init(&a->ended_sessions);
	if (!node_init(&a->node, "agent", tables, &a->config, argc, argv,
		       "Run tasks in containers on this machine, for the masters given with --masters.\n"
		       "--all-roles also runs the side roles: `dcos-node help roles`.", &code))
		return code;
	(void)umask(022);        /* all users of a container must be able to enter its volumes */
	measure_start(a);
	struct no_outbound *no_outbound = NULL;
	if (prepare(a, &e) != 0 || no_outbound_start(a, &no_outbound, &e) != 0)
		return node_die("agent", &e);
	prepare_runtime(a);
	protect_host(a);
	identity_start(&a->node, on_identity);
	code = node_run(&a->node);
	copiers_stop(a);
	cut_off_stop(MOVE(a->cut_off));
	layer_watch_stop(MOVE(a->layer_watch));
	kept_layers_stop(a);
	statsd_stop(MOVE(a->statsd));
	pulls_fini(a);
	layer_share_free(a->layer_share);
	image_gc_stop(a->image_gc);
	leader_stop(a->leader);
	nft_watch_free(a->group_rules);
	no_outbound_free(no_outbound);
	mapped_ports_free(a->mapped_ports);
	node_fini(&a->node);
	runtime_host_fini(&a->runtime);
	acls_free(a->acls);
	agent_auth_free(a);
	checkpoint_close(a->checkpoint);
	return code;
}
