/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a plan's processes running, detects when the cluster is ready, and reports their status. */
#include <fcntl.h>
#include <sys/statvfs.h>

#include "net/json.h"
#include "net/linux/netlink.h"
#include "roles/cli/up/up.h"
#include "roles/node/log_reason.h"
#include "roles/node/presence.h"
#include "roles/node/process.h"

#define GIVE_UP_RESTARTS 5
#define DISK_LEAST MIB

struct proc {
	struct process process;
	struct cluster_supervisor *s;
	const struct plan_node *node;
	const struct plan_proc *plan;
};

struct cluster_supervisor {
	struct loop *loop;
	struct arena arena;            /* holds the processes' start parameters */
	const struct plan *plan;
	struct proc *procs;
	size_t count;
	bool was_ready;
	void (*ready)(void *arg);
	void *ready_arg;
	void (*stopped)(void *arg);
	void *stopped_arg;
};

static bool is_master(const struct proc *p) { return p->node->kind == NODE_MASTER && strcmp(p->plan->role, "master") == 0; }

static bool is_given_up(const struct proc *p)
{
	return p->process.state != PROCESS_READY && p->process.restarts >= GIVE_UP_RESTARTS;
}

/* Does not wait for a crash-looping master if the others form a majority. */
static void check_all_ready(struct cluster_supervisor *s)
{
	size_t given_up = 0;
	if (s->was_ready)
		return;
	for (size_t i = 0; i < s->count; i++) {
		if (s->procs[i].process.state == PROCESS_READY)
			continue;
		if (!is_master(&s->procs[i]) || !is_given_up(&s->procs[i]))
			return;
		given_up++;
	}
	if (given_up > (s->plan->master_count - 1) / 2)
		return;
	s->was_ready = true;
	s->ready(s->ready_arg);
}

static void check_all_stopped(struct cluster_supervisor *s)
{
	if (!s->stopped)
		return;
	for (size_t i = 0; i < s->count; i++)
		if (s->procs[i].process.state != PROCESS_STOPPED)
			return;
	void (*stopped)(void *) = s->stopped;
	s->stopped = NULL;
	stopped(s->stopped_arg);
}

static void on_changed(struct process *process)
{
	struct proc *p = container_of(process, struct proc, process);
	check_all_ready(p->s);
	check_all_stopped(p->s);
}

static void proc_init(struct cluster_supervisor *s, struct proc *p, const struct plan_node *node, const struct plan_proc *plan)
{
	const char *safeguards = getenv("DCOS_SAFEGUARDS");
	char **env = arena_array(&s->arena, char *, 3);      /* no flags, which 0.6.0 would refuse */
	env[0] = "DCOS_SECURITY=disabled";
	env[1] = arena_printf(&s->arena, "DCOS_SAFEGUARDS=%s", safeguards ? safeguards : "releases");
	*p = (struct proc){ .s = s, .node = node, .plan = plan, .process = { .loop = s->loop, .changed = on_changed } };
	struct process_spec *spec = &p->process.spec;
	*spec = (struct process_spec){
		.node = node->name, .name = plan->role, .argv = (char *const *)plan->argv, .dir = node->dir, .netns = node->netns,
		.env = env,
	};
	isolate_cgroup_files(&s->arena, s->plan, node, spec->cgroup_procs, ARRAY_LEN(spec->cgroup_procs));
}

struct cluster_supervisor *supervisor_start(struct loop *l, const struct plan *plan, void (*ready)(void *arg), void *arg)
{
	struct cluster_supervisor *s = xcalloc(1, sizeof(*s));
	*s = (struct cluster_supervisor){ .loop = l, .arena = ARENA_INIT, .plan = plan, .ready = ready, .ready_arg = arg };
	for (size_t i = 0; i < plan->node_count; i++)
		s->count += plan->nodes[i].proc_count;
	s->procs = xcalloc(s->count, sizeof(*s->procs));
	struct proc *p = s->procs;
	for (size_t i = 0; i < plan->node_count; i++)
		for (size_t j = 0; j < plan->nodes[i].proc_count; j++)
			proc_init(s, p++, &plan->nodes[i], &plan->nodes[i].procs[j]);
	for (size_t i = 0; i < s->count; i++)
		process_start(&s->procs[i].process);
	return s;
}

void supervisor_stop(struct cluster_supervisor *s, void (*done)(void *arg), void *arg)
{
	s->stopped = done;
	s->stopped_arg = arg;
	s->was_ready = true;
	for (size_t i = 0; i < s->count; i++)
		process_stop(&s->procs[i].process);
	check_all_stopped(s);
}

static int each_of_node(struct cluster_supervisor *s, const char *node, void (*act)(struct process *p), struct err *e)
{
	bool found = false;
	for (size_t i = 0; i < s->count; i++) {
		if (strcmp(s->procs[i].node->name, node) != 0)
			continue;
		found = true;
		act(&s->procs[i].process);
	}
	return found ? 0 : err_set(e, E_NOTFOUND, "unknown node '%s'; `dcos-node status` lists the nodes", node);
}

/*
 * Simulates an agent's power switch with its link, so that masters can tell a dead machine from a
 * restarting agent.
 */
static int set_power(struct cluster_supervisor *s, const char *node, bool on, struct err *e)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct plan_node *n = s->procs[i].node;
		if (strcmp(n->name, node) == 0 && n->veth && (n->kind == NODE_AGENT || n->kind == NODE_PUBLIC_AGENT))
			return on ? nl_link_up(n->veth, e) : nl_link_down(n->veth, e);
	}
	return 0;
}

int supervisor_stop_node(struct cluster_supervisor *s, const char *node, struct err *e)
{
	int rc = set_power(s, node, false, e);
	return rc == 0 ? each_of_node(s, node, process_stop, e) : rc;
}

int supervisor_start_node(struct cluster_supervisor *s, const char *node, struct err *e)
{
	int rc = set_power(s, node, true, e);
	return rc == 0 ? each_of_node(s, node, process_start_stopped, e) : rc;
}

void supervisor_free(struct cluster_supervisor *s)
{
	for (size_t i = 0; i < s->count; i++)
		process_forget(&s->procs[i].process);
	arena_fini(&s->arena);
	free(s->procs);
	free(s);
}

static bool hangs(const struct proc *p)
{
	return p->process.state == PROCESS_READY && presence_of(p->node->dir, p->plan->role).hangs;
}

static struct proc *host_dns(const struct cluster_supervisor *s)
{
	assert(s->procs->node->kind == NODE_HOST && cstr_eq(s->procs->plan->role, "dns"));
	return s->procs;
}

bool supervisor_dns_runs(const struct cluster_supervisor *s)
{
	const struct proc *p = host_dns(s);
	return (p->process.state == PROCESS_STARTING || p->process.state == PROCESS_READY) && !hangs(p);
}

void supervisor_restart_dns(struct cluster_supervisor *s)
{
	process_stop(&host_dns(s)->process);
	process_start_stopped(&host_dns(s)->process);
}

size_t supervisor_ready_count(const struct cluster_supervisor *s, size_t *out_total)
{
	size_t n = 0;
	for (size_t i = 0; i < s->count; i++)
		n += s->procs[i].process.state == PROCESS_READY && !hangs(&s->procs[i]);
	*out_total = s->count;
	return n;
}

void supervisor_waiting_for(struct cluster_supervisor *s, struct buf *out)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct proc *p = &s->procs[i];
		if (p->process.state == PROCESS_READY)
			continue;
		buf_printf(out, "%s%s/%s", out->len > 0 ? " " : "", p->node->name, p->plan->role);
		if (p->process.restarts > 0)
			buf_printf(out, " (restarted %u times, see %s/%s.log)", p->process.restarts, p->node->dir, p->plan->role);
	}
}

/* Returns the role's readiness note or, while it is not ready, the latest problem in its log. */
static const char *note_of(const struct proc *p, struct log_reason *why)
{
	if (hangs(p))
		return PRESENCE_HANGS "; `kill -9 PID` restarts it";
	bool waits = p->process.state == PROCESS_STARTING || p->process.state == PROCESS_BACKOFF;
	if (!waits || !log_reason_read(p->node->dir, p->plan->role, why))
		return p->process.note;
	const char *reason = strstr(why->text, " reason=");
	return reason ? reason + strlen(" reason=") : why->text;
}

void supervisor_reasons(struct cluster_supervisor *s, struct buf *out)
{
	AUTO_BUF struct buf last = BUF_INIT;
	for (size_t i = 0; i < s->count; i++) {
		const struct proc *p = &s->procs[i];
		struct log_reason why;
		const char *note = p->process.state == PROCESS_READY ? "" : note_of(p, &why);
		if (!note[0] || str_eq(buf_view(&last), str_of(note)))
			continue;
		buf_printf(out, "  %s/%s: %s\n", p->node->name, p->plan->role, note);
		last.len = 0;
		buf_puts(&last, note);
	}
}

/* Appends the last error in a role's log: "dcos-node dns: cannot listen on …". */
static void last_words(const struct proc *p, struct buf *out)
{
	char text[4096];
	AUTO_FREE char *path = xasprintf("%s/%s.log", p->node->dir, p->plan->role);
	AUTO_FREE char *begin = xasprintf("dcos-node %s: ", p->plan->role);
	struct str line, last = { NULL, 0 };
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	ssize_t n = fd < 0 ? 0 : pread(fd, text, sizeof(text), MAX(size - (off_t)sizeof(text), 0));
	struct str rest = str_n(text, (size_t)MAX(n, 0));
	while (rest.p && rest.len > 0) {
		line = str_cut(&rest, '\n');
		if (str_starts(line, str_of(begin)))
			last = str_from(line, strlen(begin));
	}
	if (last.p)
		(void)buf_str(out, last);
	else
		buf_printf(out, "it exited %u times", p->process.restarts);
}

static bool is_disk_full(const char *dir)
{
	struct statvfs fs;
	return statvfs(dir, &fs) == 0 && fs.f_blocks > 0 && (uint64_t)fs.f_bavail * fs.f_frsize < DISK_LEAST;
}

bool supervisor_failure(const struct cluster_supervisor *s, struct buf *out)
{
	size_t masters = 0, others = 0;
	for (size_t i = 0; i < s->count; i++) {
		const struct proc *p = &s->procs[i];
		if (!is_given_up(p))
			continue;
		(*(is_master(p) ? &masters : &others))++;
		buf_printf(out, "  %s of node %s (%s): ", p->plan->role, p->node->name, p->node->ip);
		last_words(p, out);
		buf_printf(out, "\n    its log: %s/%s.log\n", p->node->dir, p->plan->role);
	}
	if (is_disk_full(s->plan->config->state_dir))
		buf_printf(out, "  The disk of %s is full.\n", s->plan->config->state_dir);
	return !s->was_ready && (others > 0 || masters > (s->plan->master_count - 1) / 2);
}

static void status_master(struct jw *w, const struct plan_node *n)
{
	jw_obj(w, NULL);
	jw_str(w, "node", n->name);
	jw_str(w, "ip", n->ip);
	jw_str(w, "url", n->url);
	jw_end(w);
}

/* Returns whether it is listed as ready. */
static bool status_process(struct jw *w, const struct proc *p)
{
	bool hung = hangs(p);
	struct log_reason why;
	jw_obj(w, NULL);
	jw_str(w, "node", p->node->name);
	jw_str(w, "role", p->plan->role);
	jw_str(w, "ip", p->node->ip);
	jw_int(w, "pid", p->process.child.pid);
	jw_str(w, "state", hung ? "hung" : process_state_name(p->process.state));
	jw_int(w, "restarts", p->process.restarts);
	jw_str(w, "note", note_of(p, &why));
	jw_time(w, "since", p->process.started_unix_us);
	jw_end(w);
	return p->process.state == PROCESS_READY && !hung;
}

void supervisor_status(struct cluster_supervisor *s, struct buf *out)
{
	size_t ready = 0;
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "cluster", s->plan->config->cluster);
	jw_str(&w, "url", s->plan->masters[0].url);
	jw_bool(&w, "isolated", s->plan->config->isolate);
	jw_int(&w, "total", (int64_t)s->count);
	jw_int(&w, "supervisor_pid", getpid());
	jw_arr(&w, "masters");
	for (size_t i = 0; i < s->plan->master_count; i++)
		status_master(&w, &s->plan->masters[i]);
	jw_end(&w);
	jw_arr(&w, "processes");
	for (size_t i = 0; i < s->count; i++)
		ready += status_process(&w, &s->procs[i]);
	jw_end(&w);
	jw_int(&w, "ready", (int64_t)ready);
	jw_end(&w);
}
