/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node up`: a whole cluster on this machine.
 *
 *   plan -> isolate_up -> supervisor --all ready--> ask the master for the cluster's id -> register with `dcos` -> serve
 *   SIGTERM, SIGINT, SIGHUP, `down` -> restore resolv.conf -> supervisor_stop -> isolate_down -> exit
 *
 * With --detach the parent process waits until the daemonised child reports that it serves.
 */
#include "roles/cli/up/up.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include "gen/version.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/json.h"
#include "roles/cli/cli.h"
#include "roles/cli/config.h"
#include "roles/cli/masters.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "roles/terminal/usage.h"

#define PROGRESS_US (200 * MSEC)
#define HINT_US (10 * SEC)            /* doubles after each hint */
#define RETRY_US (50 * MSEC)
#define ASK_US (2 * SEC)
#define QUORUM_US (20 * SEC)         /* wait for all masters to vote; then serve with a warning */

#define DYING_US (20 * SEC)
#define UPLINK_US (5 * SEC)           /* between looks at the uplink's rules */
#define NAMES_US SEC                  /* between looks at resolv.conf */
#define SILENCES_MAX 4                /* looks without a name server until the file is restored */

#define AT(field) offsetof(struct up_config, field)
const struct flag up_flags[] = {
	/* name            type         field              default             min  max  env  help */
	{ "config",        FLAG_STRING, AT(config),        NULL,               0,   0,   NULL, FLAG_UNDER("Cluster") "configuration file, with `name = value` lines" },
	{ "state-dir",     FLAG_STRING, AT(state_dir),     NULL,               0,   0,   "DCOS_UP_STATE_DIR", "state directory (default: /var/lib/dcos/up or ~/.dcos/up)" },
	{ "cluster",       FLAG_STRING, AT(cluster),       "dcos",             0,   0,   NULL, "name of the cluster" },
	{ "masters",       FLAG_INT,    AT(masters),       NULL,               1,   7,   NULL, "1, 3, 5 or 7 masters (default: as before, or 1)" },
	{ "agents",        FLAG_INT,    AT(agents),        "2",                0,   PLAN_AGENTS_MAX, NULL, "number of private agents" },
	{ "public-agents", FLAG_INT,    AT(public_agents), "1",                0,   30,  NULL, "number of public agents" },
	{ "detach",        FLAG_BOOL,   AT(detach),        "false",            0,   0,   NULL, "return once the cluster is ready, and leave it running" },
	{ "image-dir",     FLAG_STRING, AT(image_dir),     NULL,               0,   0,   NULL, "directory with OCI layouts and `docker save` archives" },
	{ "role-flag",     FLAG_LIST,   AT(role_flags),    NULL,               0,   0,   NULL, "ROLE.FLAG=VALUE for every process of that role (repeat)" },
	{ "resources",     FLAG_LIST,   AT(node_resources), NULL,              0,   0,   NULL, "NODE=RESOURCES of one agent, such as 'a1=cpus:2;mem:1024' (repeat)" },
	{ "resolv-conf",   FLAG_BOOL,   AT(resolv_conf),   "false",            0,   0,   NULL, FLAG_UNDER("Network") "point this machine's /etc/resolv.conf at the cluster until `down`" },
	{ "upstream",      FLAG_LIST,   AT(upstream),      NULL,               0,   0,   NULL, "upstream name server, IP[:PORT] (repeat); default: the machine's" },
	{ "uplink",        FLAG_BOOL,   AT(uplink),        "true",             0,   0,   NULL, "give nodes and tasks access to this machine's networks" },
	{ "subnet",        FLAG_STRING, AT(subnet),        SUBNET_DEFAULT,     0,   0,   NULL, "/24 network for the nodes' addresses" },
	{ "bridge",        FLAG_STRING, AT(bridge),        "dcos0",            0,   0,   NULL, "network bridge of the nodes" },
	{ "vip-cgroup",    FLAG_STRING, AT(vip_cgroup),    "/",                0,   0,   NULL, "cgroup2 path of host programs that use virtual IPs; '/': all" },
	{ "data-plane",    FLAG_STRING, AT(data_plane),    NULL,               0,   0,   NULL, "eBPF or proxy for virtual IPs (default: automatic)" },
	{ "cgroup",        FLAG_STRING, AT(cgroup),        NULL,               0,   0,   NULL, FLAG_UNDER("Isolation") "parent cgroup of the cluster (default: /dcos/CLUSTER)" },
	{ "isolate",       FLAG_BOOL,   AT(isolate),       "true",             0,   0,   NULL, "use namespaces, cgroups and virtual IPs; needs root" },
	{ "log-level",     FLAG_STRING, AT(log_level),     "info",             0,   0,   NULL, "error, warn, info or debug" },
	FLAG_END,
};
static const struct flag one_node_flags[] = {       /* not saved in up.conf */
	{ "machines",      FLAG_STRING, AT(machines),      NULL,               0,   0,   NULL, "take the nodes, their addresses and resources from a VagrantConfig.yaml" },
	{ "node",          FLAG_STRING, AT(node),          NULL,               0,   0,   NULL, "start only this node again, after `down --node`" },
	{ "stop-timeout",  FLAG_DURATION, AT(stop_timeout_us), "30s",          0,   45 * SEC, "DCOS_UP_STOP_TIMEOUT", "longest wait for the tasks when the cluster ends; 0: kill them" },
	FLAG_END,
};
const struct flag *const up_flag_tables[] = { up_flags, NULL };

struct up {
	struct up_config config;
	struct arena arena;
	struct plan plan;
	struct loop *loop;
	struct cluster_supervisor *supervisor;
	struct http_server *control;
	struct loop_timer progress, retry, names, uplink;
	char *given_upstream;   /* config.upstream without the machine's servers; in the arena */
	int silences;           /* looks in a row that found no name server */
	int64_t hint_us;        /* time from the start to the next hint */
	struct masters_ask *quorum;
	struct masters masters; /* their latest answers */
	struct http_call *id_call;
	bool closed;                     /* the cluster wants a login or HTTPS for /metadata */
	int64_t started_us, ready_us;
	int lock_fd;
	int tell_fd;            /* --detach: the waiting parent; else -1 */
	bool tty, ending;
	int exit_code;
};

/* ---- progress output ---- */

/* Writes to stdout or, with --detach, to the parent, which prints it. */
static void say(struct up *u, const char *text)
{
	int fd = u->tell_fd >= 0 ? u->tell_fd : STDOUT_FILENO;
	(void)!write(fd, text, strlen(text));    /* the reader may be gone */
}

static void show_progress(struct up *u)
{
	size_t total, ready = supervisor_ready_count(u->supervisor, &total);
	AUTO_BUF struct buf line = BUF_INIT;
	if (!u->tty)
		return;
	buf_printf(&line, "\r\033[K%zu of %zu ready", ready, total);
	if (ready < total) {
		buf_puts(&line, ", waiting for ");
		supervisor_waiting_for(u->supervisor, &line);
	}
	if (line.len > 120)
		line.len = 120;
	say(u, buf_cstr(&line));
}

/* Prints why roles are not ready, since some problems need the user's attention. */
static void hint(struct up *u)
{
	AUTO_BUF struct buf why = BUF_INIT;
	if (loop_now_us(u->loop) - u->started_us < u->hint_us)
		return;
	u->hint_us *= 2;
	supervisor_reasons(u->supervisor, &why);
	if (why.len == 0)
		return;
	AUTO_FREE char *text = xasprintf("%sstill waiting for\n%s", u->tty ? "\r\033[K" : "", buf_cstr(&why));
	say(u, text);
}

/* Caller frees. NULL for a user without a home directory. */
static char *up_default_state_dir(void)
{
	AUTO_FREE char *home = geteuid() == 0 ? NULL : file_home();
	if (geteuid() == 0)
		return xstrdup("/var/lib/dcos/up");
	return home ? xasprintf("%s/.dcos/up", home) : NULL;
}

static void say_count(struct buf *out, int64_t n, const char *what, const char *behind)
{
	buf_printf(out, "%lld %s%s%s", (long long)n, what, n == 1 ? "" : "s", behind);
}

/* Writes commands that can be pasted, with the executable's path if it is not on PATH. */
static void say_commands(const struct up *u, struct buf *out)
{
	char self[4096] = "dcos-node";
	AUTO_FREE char *dir = up_default_state_dir();
	AUTO_FREE char *flag = cstr_eq(dir, u->config.state_dir) ? xstrdup("") : xasprintf(" --state-dir %s", u->config.state_dir);
	AUTO_FREE char *node = file_program("dcos-node");
	AUTO_FREE char *dcos = file_program("dcos");
	ssize_t n = node ? 0 : readlink("/proc/self/exe", self, sizeof(self) - 1);
	if (n > 0)
		self[n] = '\0';
	buf_printf(out, "  status      %s status%s\n  stop        %s down%s\n", self, flag, self, flag);
	if (!dcos)
		buf_printf(out, "  dcos        %s dcos; `%s install-links /usr/local/bin` puts it on PATH\n", self, self);
}

static void say_serving(struct up *u)
{
	AUTO_BUF struct buf out = BUF_INIT;
	double seconds = (double)(loop_now_us(u->loop) - u->started_us) / 1e6;
	const char *url = u->plan.masters[0].url;
	buf_printf(&out, "%sCluster '%s' serves after %.2f s: ", u->tty ? "\r\033[K" : "", u->config.cluster, seconds);
	say_count(&out, u->config.masters, "master", ", ");
	say_count(&out, u->config.agents, "agent", ", ");
	say_count(&out, u->config.public_agents, "public agent", ".\n");
	buf_printf(&out, "  web page    %s/\n  Marathon    %s/service/marathon/v2/apps\n  Mesos       %s/mesos/state\n", url, url, url);
	say_commands(u, &out);
	if (!u->config.isolate)
		buf_puts(&out, "  Started without root: nodes are not isolated from each other, and there are no virtual IPs.\n");
	say(u, buf_cstr(&out));
	AUTO_BUF struct buf wrong = BUF_INIT;
	masters_warnings(&u->masters, &wrong);
	say(u, buf_cstr(&wrong));
}

/* ---- names ---- */

/* Adds the machine's current name servers to --upstream. Returns whether that has changed it. */
static bool update_upstream(struct up *u)
{
	AUTO_FREE char *now = machine_upstreams(&u->plan, u->given_upstream);
	if (!now || cstr_eq(now, u->config.upstream))
		return false;
	free(u->config.upstream);
	u->config.upstream = MOVE(now);
	return true;
}

/* Keeps resolv.conf pointed at the name server while that runs, and follows the machine to other networks. */
static void on_names(struct loop_timer *t)
{
	struct up *u = container_of(t, struct up, names);
	const bool runs = supervisor_dns_runs(u->supervisor);
	struct plan fresh;
	struct err e = { 0 };
	u->silences = runs ? 0 : u->silences + 1;
	if (u->silences == SILENCES_MAX)
		(void)resolv_conf_restore(&u->plan, &e);
	if (runs && update_upstream(u) && cluster_plan_make(&u->arena, &u->config, &fresh, &e) == 0) {
		u->plan.nodes->procs[0] = fresh.nodes->procs[0];
		supervisor_restart_dns(u->supervisor);
	} else if (runs) {
		(void)resolv_conf_point(&u->plan, &e);
	}
	if (e.code != 0)
		LOG(WARN, "cannot update resolv.conf", "reason=%s", e.text);
	loop_timer_start(u->loop, t, e.code == 0 ? NAMES_US : 60 * NAMES_US, on_names);
}

static void on_uplink(struct loop_timer *t)
{
	struct up *u = container_of(t, struct up, uplink);
	if (isolate_keep_uplink(&u->plan))
		loop_timer_start_lazy(u->loop, t, UPLINK_US, on_uplink);
}

/* ---- shutdown ---- */

static void fail(struct up *u, const struct err *e)
{
	(void)fprintf(stderr, "dcos-node up: %s\n", e->text);
	u->exit_code = 1;
}

static void on_stopped(void *arg)
{
	struct up *u = arg;
	struct err e = { 0 };
	isolate_stop_tasks(&u->plan);
	if (isolate_down(&u->plan, &e) != 0)
		fail(u, &e);
	AUTO_FREE char *control = xasprintf("%s/" CONTROL_SOCKET, u->config.state_dir);
	(void)unlink(control);
	loop_stop(u->loop);
}

static void end(void *arg)
{
	struct up *u = arg;
	struct err e = { 0 };
	if (u->ending)
		return;
	u->ending = true;
	if (resolv_conf_restore(&u->plan, &e) != 0)      /* first: a machine that shuts down may not wait */
		fail(u, &e);
	loop_timer_stop(&u->names);
	loop_timer_stop(&u->uplink);
	loop_timer_stop(&u->progress);
	loop_timer_stop(&u->retry);
	masters_ask_cancel(MOVE(u->quorum));
	http_call_cancel(MOVE(u->id_call));
	supervisor_stop(u->supervisor, on_stopped, u);
}

static void on_signal(struct loop *l, int signo, void *arg)
{
	(void)l;
	LOG(INFO, "ending the cluster", "signal=%d", signo);
	end(arg);
}

static int node_down(void *arg, const char *name, struct err *e)
{
	struct up *u = arg;
	for (size_t i = 0; i < u->plan.node_count; i++) {
		const struct plan_node *n = &u->plan.nodes[i];
		if (strcmp(n->name, name) != 0)
			continue;
		int rc = supervisor_stop_node(u->supervisor, name, e);
		return rc == 0 ? isolate_kill_node(&u->plan, n, e) : rc;
	}
	return err_set(e, E_NOTFOUND, "unknown node '%s'; `dcos-node status` lists the nodes", name);
}

static int node_up(void *arg, const char *name, struct err *e)
{
	struct up *u = arg;
	int rc = isolate_up(&u->plan, e);        /* recreate what `down --node` removed */
	return rc == 0 ? supervisor_start_node(u->supervisor, name, e) : rc;
}

/* ---- startup ---- */

/* Runs until the cluster serves. Stops the cluster if a role cannot start. */
static void on_progress(struct loop_timer *t)
{
	struct up *u = container_of(t, struct up, progress);
	AUTO_BUF struct buf why = BUF_INIT;
	hint(u);
	show_progress(u);
	if (!supervisor_failure(u->supervisor, &why)) {
		loop_timer_start(u->loop, &u->progress, PROGRESS_US, on_progress);
		return;
	}
	AUTO_FREE char *text = xasprintf("%sdcos-node up: the cluster cannot start and was stopped:\n%s", u->tty ? "\r\033[K" : "", buf_cstr(&why));
	(void)!write(STDERR_FILENO, text, strlen(text));
	u->exit_code = 1;
	end(u);
}

static void ask_quorum(struct up *u);

static void on_retry(struct loop_timer *t) { ask_quorum(container_of(t, struct up, retry)); }

static void retry(struct up *u) { loop_timer_start(u->loop, &u->retry, RETRY_US, on_retry); }

struct successor { const char *id, *name, *url; };

/* Removes the CLI's entry for an earlier cluster with the same name and address. */
static bool forget_former(void *arg, struct cluster *cl)
{
	const struct successor *now = arg;
	struct err ignored = { 0 };
	if (strcmp(cl->id, now->id) != 0 && strcmp(settings_get(&cl->settings, KEY_NAME, ""), now->name) == 0 &&
	    strcmp(settings_get(&cl->settings, KEY_URL, ""), now->url) == 0)
		/* on failure it is listed as unavailable */
		(void)cluster_remove(cl->id, &ignored);
	return true;
}

/* Registers all masters with the dcos command. The first one is the cluster's URL. */
static void attach_dcos(struct up *u, const char *id)
{
	const char *urls[PLAN_MASTERS_MAX];
	struct err e = { 0 };
	struct successor now = { id, u->config.cluster, u->plan.masters[0].url };
	(void)cluster_each(forget_former, &now, &e);
	for (size_t i = 0; i < u->plan.master_count; i++)
		urls[i] = u->plan.masters[i].url;
	int rc = config_has_tls(id, urls[0]) ? config_attach(id, &e)
					     : config_register(id, u->config.cluster, urls, u->plan.master_count, &e);
	if (rc != 0)
		LOG(WARN, "dcos is not attached to this cluster", "reason=%s", e.text);
}

static void on_id(struct http_call *c, const struct http_answer *a, const struct err *failure)
{
	struct up *u = http_call_arg(c);
	u->id_call = NULL;
	AUTO_JSON yyjson_doc *doc = failure->code == 0 && a->status == 200 ? yyjson_read(a->body.p, a->body.len, 0) : NULL;
	const char *id = json_str(doc ? yyjson_doc_get_root(doc) : NULL,
				  u->closed ? "clusterConfiguration.id" : "CLUSTER_ID", "");
	if (!id[0]) {
		u->closed |= failure->code == 0 && (a->status == 401 || a->status == 307);
		retry(u);
		return;
	}
	attach_dcos(u, id);
	loop_timer_stop(&u->progress);
	say_serving(u);
	if (u->tell_fd < 0)
		return;
	(void)!write(u->tell_fd, "", 1);     /* makes the parent exit with 0; see wait_for_child */
	(void)close(u->tell_fd);
	u->tell_fd = -1;
	AUTO_FREE char *log = xasprintf("%s/up.log", u->config.state_dir);
	AUTO_FD int fd = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	for (int std = 0; std < 3 && fd >= 0; std++)
		(void)dup2(fd, std);
}

static const char *url_of(const struct up *u, const char *ip)
{
	for (size_t i = 0; i < u->plan.master_count; i++)
		if (strcmp(u->plan.masters[i].ip, ip) == 0)
			return u->plan.masters[i].url;
	return u->plan.masters[0].url;
}

static void ask_id(struct up *u, const char *leader)
{
	static const struct http_call_events ev = { .done = on_id };
	AUTO_FREE char *url = xasprintf("%s/%s", url_of(u, leader),
					u->closed ? "dcos-metadata/ui-config.json" : "metadata");
	struct http_call_spec spec = { .method = GET, .url = url, .timeout_us = ASK_US };
	u->id_call = http_call_start(u->loop, &spec, &ev, u);
}

static void on_quorum(void *arg, const struct masters *m)
{
	struct up *u = arg;
	const struct master_seen *leads = masters_leader(m);
	bool all = true, late = loop_now_us(u->loop) - u->ready_us > QUORUM_US;
	u->quorum = NULL;
	u->masters = *m;
	for (size_t i = 0; i < m->count; i++)
		all = all && m->rows[i].answered && m->rows[i].voter;
	if (leads && (all || late))
		ask_id(u, leads->host);
	else
		retry(u);
}

static void ask_quorum(struct up *u)
{
	const char *urls[PLAN_MASTERS_MAX];
	for (size_t i = 0; i < u->plan.master_count; i++)
		urls[i] = u->plan.masters[i].url;
	u->quorum = masters_ask_start(u->loop, urls, u->plan.master_count, ASK_US, on_quorum, u);
}

static void on_all_ready(void *arg)
{
	struct up *u = arg;
	u->ready_us = loop_now_us(u->loop);
	ask_quorum(u);
}

/* Waits for the lock of a killed supervisor, which can take a while to exit on a busy machine. */
static bool locked_by_another(const struct up *u)
{
	for (int64_t waited_us = 0; flock(u->lock_fd, LOCK_EX | LOCK_NB) != 0; waited_us += RETRY_US) {
		AUTO_FREE char *status = NULL;
		struct err ignored = { 0 };
		int rc = control_request(u->config.state_dir, GET, "/status", &status, &ignored);
		if (rc == 0 || rc == E_TIMEOUT || waited_us >= DYING_US)
			return true;
		(void)usleep(RETRY_US);
	}
	return false;
}

static int lock_dir(struct up *u, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/lock", u->config.state_dir);
	char pid[16] = "";
	int rc = node_mkdirs(u->config.state_dir, 0755, e);
	if (rc != 0)
		return rc;
	u->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (u->lock_fd < 0)
		return err_sys(e, "open '%s'", path);
	if (locked_by_another(u)) {
		(void)!read(u->lock_fd, pid, sizeof(pid) - 1);
		return err_set(e, E_BUSY,
			       "a cluster is already running from '%s' (pid %s); `dcos-node status "
			       "--state-dir %s` shows it",
			       u->config.state_dir, pid, u->config.state_dir);
	}
	int n = snprintf(pid, sizeof(pid), "%d", getpid());
	if (ftruncate(u->lock_fd, 0) != 0 || pwrite(u->lock_fd, pid, (size_t)n, 0) != n)
		return err_sys(e, "write '%s'", path);
	return 0;
}

static bool master_has_state(const struct up_config *c, int64_t number)
{
	AUTO_FREE char *dir = xasprintf("%s/m%lld/master", c->state_dir, (long long)number);
	return access(dir, F_OK) == 0;
}

/*
 * Defaults and checks the number of masters. Fewer than before could be a minority that waits
 * forever. Also, an empty m1 must not found a second cluster while the others hold the first one's
 * state.
 */
static int fill_masters(struct up_config *c, struct err *e)
{
	long long before = 0;
	for (int64_t i = 1; i <= PLAN_MASTERS_MAX; i++)
		if (master_has_state(c, i))
			before = i;
	if (c->masters == 0)
		c->masters = MAX(before, 1LL);
	if (c->masters < before)
		return err_set(e, E_CONFLICT,
			       "the cluster in '%s' has %lld masters; start it with --masters "
			       "%lld, or, if m%lld was removed from the quorum, delete '%s/m%lld' "
			       "first",
			       c->state_dir, before, before, before, c->state_dir, before);
	if (before > 0 && !master_has_state(c, 1))
		return err_set(e, E_CONFLICT,
			       "the state of the first master, '%s/m1', is gone while other "
			       "masters still have theirs: put it back, or restore a backup into "
			       "an empty directory",
			       c->state_dir);
	return 0;
}

char *up_state_dir(void)
{
	const char *given = getenv("DCOS_UP_STATE_DIR");
	AUTO_BUF struct buf running = BUF_INIT;
	if (given)
		return xstrdup(given);
	control_running(&running);
	struct str rest = buf_view(&running), only = str_cut(&rest, '\n');
	return running.len > 0 && rest.len == 0 ? str_dup(only) : up_default_state_dir();
}

int up_fill_defaults(struct up_config *c, struct err *e)
{
	enum log_level level;
	if (geteuid() != 0)
		c->isolate = false;
	if (!c->state_dir)
		c->state_dir = up_default_state_dir();
	if (!c->state_dir)
		return err_set(e, E_USAGE, "you have no home directory; set HOME, or use --state-dir");
	if (c->state_dir[0] != '/') {
		char cwd[4096];
		if (!getcwd(cwd, sizeof(cwd)))
			return err_sys(e, "find the current directory");
		char *absolute = xasprintf("%s/%s", cwd, c->state_dir);
		free(c->state_dir);
		c->state_dir = absolute;
	}
	if (!c->cluster)
		return 0;               /* `status` and `down` need only the directory */
	if (!c->cgroup)
		c->cgroup = xasprintf("/dcos/%s", c->cluster);
	if (!log_level_parse(c->log_level, &level))
		return err_set(e, E_USAGE,
			       "--log-level: expected error, warn, info or debug, not '%s'",
			       c->log_level);
	log_set_level(level);
	int rc = c->machines ? up_read_machines(c, e) : 0;
	return rc == 0 ? fill_masters(c, e) : rc;
}

void up_config_free(struct up_config *c) { flag_free(up_flag_tables, c); }

/* Saves the flags, so that `down` can clean up after a killed supervisor. */
static int write_flags(const struct up_config *c, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/up.conf", c->state_dir);
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct flag *f = up_flags; f->name; f++) {
		AUTO_BUF struct buf value = BUF_INIT;
		flag_value_text(f, c, &value);
		struct str rest = buf_view(&value);
		while (rest.p && rest.len > 0) {
			struct str line = str_cut(&rest, '\n');
			buf_printf(&out, "%s = " STR_FMT "\n", f->name, STR_ARG(line));
		}
	}
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
	if (fd < 0 || file_write_all(fd, buf_view(&out)) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

static int make_plan(struct up *u, struct err *e)
{
	struct statvfs disk;
	if (statvfs(u->config.state_dir, &disk) == 0)
		u->config.disk_bytes = (int64_t)(disk.f_blocks * disk.f_frsize);
	int rc = cluster_plan_make(&u->arena, &u->config, &u->plan, e);
	if (rc == 0)
		rc = resolv_conf_restore_old(&u->plan, e);
	if (rc == 0 && u->config.resolv_conf)
		rc = resolv_conf_check(&u->plan, e);
	u->given_upstream = u->config.upstream ? arena_strdup(&u->arena, u->config.upstream) : NULL;
	return rc == 0 && update_upstream(u) ? cluster_plan_make(&u->arena, &u->config, &u->plan, e) : rc;
}

static int start(struct up *u, struct err *e)
{
	static const struct control_events control_ev = { .down = end, .node_down = node_down, .node_up = node_up };
	int rc = lock_dir(u, e);
	u->config.pid = getpid();
	if (rc == 0)
		rc = make_plan(u, e);
	if (rc == 0)
		rc = write_flags(&u->config, e);
	if (rc == 0)
		rc = isolate_up(&u->plan, e);
	if (rc != 0)
		return rc;
	u->loop = loop_new();
	u->started_us = loop_now_us(u->loop);
	u->hint_us = HINT_US;
	loop_signal(u->loop, SIGTERM, on_signal, u);
	loop_signal(u->loop, SIGINT, on_signal, u);
	if (signal(SIGHUP, SIG_IGN) != SIG_IGN)          /* as nohup leaves it */
		loop_signal(u->loop, SIGHUP, on_signal, u);
	u->supervisor = supervisor_start(u->loop, &u->plan, on_all_ready, u);
	rc = control_listen(u->loop, u->config.state_dir, u->supervisor, &control_ev, u, &u->control, e);
	if (rc != 0)
		return rc;
	loop_timer_start(u->loop, &u->progress, PROGRESS_US, on_progress);
	loop_timer_start_lazy(u->loop, &u->uplink, UPLINK_US, on_uplink);
	if (!u->config.resolv_conf)
		return 0;
	loop_timer_start(u->loop, &u->names, NAMES_US, on_names);
	return resolv_conf_point(&u->plan, e);
}

static int run(struct up *u)
{
	struct err e = { 0 };
	(void)signal(SIGPIPE, SIG_IGN);
	log_set_name("up");
	if (start(u, &e) != 0) {
		AUTO_FREE char *text = xasprintf("dcos-node up: %s\n", e.text);
		(void)!write(STDERR_FILENO, text, strlen(text));
		_exit(err_exit(e.code));    /* started roles exit with us (pdeathsig) */
	}
	loop_run(u->loop);
	http_server_free(u->control);
	supervisor_free(u->supervisor);
	loop_free(u->loop);
	arena_fini(&u->arena);
	return u->exit_code;
}

/* The parent of --detach: relays the child's output. A final NUL means that the cluster serves. */
static int wait_for_child(int fd, pid_t child)
{
	char text[1024];
	int status;
	for (ssize_t n; (n = read(fd, text, sizeof(text))) != 0;) {
		if (n < 0 && errno != EINTR)
			break;
		bool serves = n > 0 && text[n - 1] == '\0';
		if (n > 0)
			(void)!write(STDOUT_FILENO, text, (size_t)n - serves);
		if (serves)
			return 0;
	}
	if (waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) != 0)
		return WEXITSTATUS(status);
	return 1;
}

static int run_detached(struct up *u)
{
	int fds[2];
	if (pipe2(fds, O_CLOEXEC) != 0) {
		(void)fprintf(stderr, "dcos-node up: create a pipe: %s\n", strerror(errno));
		return 1;
	}
	pid_t child = fork();
	if (child < 0) {
		(void)fprintf(stderr, "dcos-node up: fork: %s\n", strerror(errno));
		return 1;
	}
	if (child > 0) {
		(void)close(fds[1]);
		return wait_for_child(fds[0], child);
	}
	(void)close(fds[0]);
	(void)setsid();
	u->tell_fd = fds[1];
	return run(u);
}

/* `up --node`: asks the running cluster's supervisor to start the node. */
static int start_node(const struct up_config *c)
{
	struct err e = { 0 };
	AUTO_FREE char *body = NULL;
	AUTO_FREE char *path = xasprintf("/node/%s/up", c->node);
	return control_request(c->state_dir, POST, path, &body, &e) == 0 ? 0 : node_die("up", &e);
}

/* Refuses to start a local cluster on an installed node by accident: `dcos` would attach to it. */
static int check_machine(const struct up_config *c, struct err *e)
{
	AUTO_FREE char *dir = up_default_state_dir();
	AUTO_FREE char *before = xasprintf("%s/up.conf", dir);
	if (c->node || !cstr_eq(dir, c->state_dir) || access(INSTALLED_ROLES, F_OK) != 0 || access(before, F_OK) == 0)
		return 0;
	return err_set(e, E_CONFLICT,
		       "this machine is installed as a node of a cluster; `dcos-node services` "
		       "shows what runs here. To start another cluster anyway, use --state-dir "
		       "DIR: `dcos` then talks to that one until you run `dcos cluster remove`");
}

int up_main(int argc, char **argv)
{
	static const struct flag *const tables[] = { up_flags, one_node_flags, NULL };
	struct up u = { .lock_fd = -1, .tell_fd = -1, .arena = ARENA_INIT };
	struct err e = { 0 };
	int argi, code;
	static const struct usage usage = { "up", NULL, "Starts a whole cluster on this machine.", tables };
	if (usage_asked(&usage, argc, argv))
		return 0;
	int rc = flag_parse(tables, &u.config, argc - 1, argv + 1, false, &argi, &e);
	if (rc == 0 && argi < argc - 1)
		rc = err_set(&e, E_USAGE,
			     "unexpected argument '%s'; `dcos-node up --help` lists the flags",
			     argv[1 + argi]);
	if (rc == 0)
		rc = up_fill_defaults(&u.config, &e);
	if (rc == 0)
		rc = check_machine(&u.config, &e);
	if (rc != 0) {
		code = node_die("up", &e);
	} else if (u.config.node) {
		code = start_node(&u.config);
	} else {
		u.tty = isatty(STDOUT_FILENO) && !cstr_eq(getenv("TERM"), "dumb");
		code = u.config.detach ? run_detached(&u) : run(&u);
	}
	flag_free(tables, &u.config);
	return code;
}
