/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/remote.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/loop/loop.h"

#define OUTPUT_BYTES_MAX (256 * KIB)
#define SSH_WORDS_MAX 48

/*
 * One job.  WAITING --a slot is free--> RUNNING --exited, output read--> ENDED
 *                                          `--timeout: SIGTERM-------^
 */
struct remote_run {
	struct runner *all;
	struct remote_job *job;
	struct child child;
	struct loop_timer limit;
	struct loop_fd *watch;
	int fd;
	bool exited;
	int64_t started_us;
};

struct runner {
	const struct site *site;
	struct loop *loop;
	struct remote_run *runs;
	size_t count, next, running, failed;
	struct remote_watch *watch;
};

static void start_more(struct runner *r);

const char *shell_word(struct arena *a, const char *text)
{
	AUTO_BUF struct buf b = BUF_INIT;
	buf_putc(&b, '\'');
	for (const char *c = text; *c; c++) {
		if (*c == '\'')
			buf_puts(&b, "'\\''");
		else
			buf_putc(&b, *c);
	}
	buf_putc(&b, '\'');
	return arena_strdup(a, buf_cstr(&b));
}

const char *remote_as_root(struct arena *a, const char *script)
{
	const char *word = shell_word(a, script);
	return arena_printf(a, "if [ \"$(id -u)\" = 0 ]; then exec sh -c %s; else exec sudo -n sh -c %s; fi", word, word);
}

static void add_flags(struct buf *out, struct arena *a, const char *flag, struct str lines)
{
	while (lines.p && lines.len > 0)
		buf_printf(out, " --%s %s", flag, shell_word(a, arena_str(a, str_cut(&lines, '\n'))));
}

const char *remote_site_flags(struct arena *a, const struct site *s, bool founding)
{
	AUTO_BUF struct buf b = BUF_INIT;
	if (founding || json_at(yyjson_doc_get_root(s->config), "cluster_name"))
		buf_printf(&b, "--cluster %s", shell_word(a, s->cluster));
	if (founding && !s->security_is_default)
		buf_printf(&b, " --security %s", shell_word(a, s->security));
	add_flags(&b, a, "upstream", s->upstream);
	add_flags(&b, a, "role-flag", s->role_flags);
	return arena_strdup(a, buf_cstr(&b));
}

/*
 * Stdin carries one line per site file, a line with the token, and then the executable. This keeps
 * them off the command line, where other users could read them.
 */
const char *remote_with_file(struct arena *a, const struct site *s, const char *setup,
			     const char *words)
{
	AUTO_BUF struct buf b = BUF_INIT;
	/* The command of an interrupted run may still use its directory, and will remove it. */
	buf_puts(&b, "set -e; for tmp in " REMOTE_TMP_DIR ".*[0-9]; do [ -d \"/proc/${tmp##*.}\" ] || rm -rf $tmp; done; "
		     "tmp=" REMOTE_TMP_DIR ".$$; rm -rf $tmp; mkdir -p $tmp; chmod 700 $tmp; "
		     "trap \"rm -rf $tmp\" EXIT; ");
	for (size_t i = 0; s && i < SITE_FILES; i++)
		if (s->files[i])
			buf_printf(&b, "IFS= read -r line; printf %%b \"$line\" >$tmp/%s; ",
				   site_file_names[i]);
	buf_printf(&b, "IFS= read -r token; cat >$tmp/dcos-node; chmod 755 $tmp/dcos-node; %s"
		       "printf \"%%s\\n\" \"$token\" | $tmp/dcos-node %s", setup, words);
	return remote_as_root(a, buf_cstr(&b));
}

/* Append text as one line, escaped for printf's %b. */
static void add_escaped(struct buf *out, const char *text)
{
	for (const char *c = text; *c; c++) {
		if (*c == '\n' || *c == '\\')
			buf_puts(out, *c == '\n' ? "\\n" : "\\\\");
		else
			buf_putc(out, *c);
	}
	buf_putc(out, '\n');
}

int remote_input(const struct site *s, struct str token, const char *file, int *out_fd,
		 struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	for (size_t i = 0; s && i < SITE_FILES; i++)
		if (s->files[i])
			add_escaped(&lines, s->files[i]);
	buf_printf(&lines, STR_FMT "\n", STR_ARG(token));
	AUTO_FD int in = open(file, O_RDONLY | O_CLOEXEC);
	AUTO_FD int fd = memfd_create("installation", MFD_CLOEXEC);
	struct stat st;
	if (in < 0 || fd < 0 || fstat(in, &st) != 0 ||
	    file_write_all(fd, buf_view(&lines)) != 0)
		return err_sys(e, "copy '%s'", file);
	for (off_t left = st.st_size; left > 0;) {
		ssize_t n = sendfile(fd, in, NULL, (size_t)left);
		if (n <= 0)
			return err_sys(e, "copy '%s'", file);
		left -= n;
	}
	*out_fd = MOVE_FD(fd);
	return 0;
}

static void end(struct remote_run *r, int status)
{
	struct runner *all = r->all;
	loop_timer_stop(&r->limit);
	r->job->status = status;
	r->job->seconds = (double)(loop_now_us(all->loop) - r->started_us) / 1e6;
	all->running--;
	all->failed += status != 0;
	if (all->watch)
		all->watch->ended(all->watch, r->job);
	start_more(all);
}

static void close_output(struct remote_run *r)
{
	if (!r->watch)
		return;
	loop_fd_free(MOVE(r->watch));
	(void)close(r->fd);
}

/* Reads one piece. Returns whether there was one. */
static bool read_output(struct remote_run *r)
{
	char piece[4096];
	ssize_t n = read(r->fd, piece, sizeof(piece));
	if (n > 0)
		(void)buf_append(&r->job->output, piece, (size_t)n);      /* output past the limit is discarded */
	else if (n == 0 || errno != EAGAIN)
		close_output(r);
	return n > 0;
}

static void on_output(struct loop_fd *w, int events UNUSED) { (void)read_output(loop_fd_arg(w)); }

static void on_exit_of(struct child *c, int status)
{
	struct remote_run *r = container_of(c, struct remote_run, child);
	/* Do not wait for EOF: a child of ssh (ProxyCommand, ControlPersist) may hold the pipe. */
	for (bool more = r->watch; more;)
		more = read_output(r) && buf_ok(&r->job->output);
	close_output(r);
	end(r, WIFEXITED(status) ? WEXITSTATUS(status) : -1);
}

static void on_limit(struct loop_timer *t)
{
	struct remote_run *r = container_of(t, struct remote_run, limit);
	buf_printf(&r->job->output, "\nno end after %lld s (process_timeout)\n", (long long)(r->all->site->timeout_us / SEC));
	if (r->child.pid > 0)
		(void)kill(r->child.pid, SIGTERM);
}

/*
 * Build the ssh arguments. The user's options come first because ssh uses the first value of each.
 */
static void ssh_words(struct arena *a, const struct site *s, const struct remote_job *j, const char *out[SSH_WORDS_MAX])
{
	char *options = arena_strdup(a, s->ssh_options), *at = NULL;
	size_t n = 0;
	out[n++] = "ssh";
	for (char *word = strtok_r(options, " \t", &at); word && n < SSH_WORDS_MAX - 20; word = strtok_r(NULL, " \t", &at))
		out[n++] = word;
	out[n++] = "-T";                         /* beats -tt: a terminal would corrupt our stdin */
	out[n++] = "-oBatchMode=yes";
	out[n++] = "-oConnectTimeout=10";
	out[n++] = "-oStrictHostKeyChecking=accept-new";
	out[n++] = "-oServerAliveInterval=15";
	out[n++] = arena_printf(a, "-p%lld", (long long)j->host->port);
	if (s->key)
		out[n++] = arena_printf(a, "-i%s", s->key);
	if (s->user && s->user[0])               /* a bare -l would take the address for the user */
		out[n++] = arena_printf(a, "-l%s", s->user);
	out[n++] = j->host->ip;
	out[n++] = "--";
	out[n++] = j->command;
	out[n] = NULL;
}

static const char *find_ssh(struct arena *a)
{
	char *path = arena_strdup(a, getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin"), *at = NULL;
	for (char *dir = strtok_r(path, ":", &at); dir; dir = strtok_r(NULL, ":", &at)) {
		char *file = arena_printf(a, "%s/ssh", dir);
		if (access(file, X_OK) == 0)
			return file;
	}
	return "/usr/bin/ssh";
}

static int spawn(struct remote_run *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int in = -1;
	AUTO_FD int write_end = -1;
	const char *argv[SSH_WORDS_MAX];
	int fds[2];
	if (r->job->input_fd >= 0) {             /* reopen, so that each job reads from the start */
		in = open(arena_printf(&a, "/proc/self/fd/%d", r->job->input_fd), O_RDONLY | O_CLOEXEC);
		if (in < 0)
			return err_sys(e, "open the input");
	}
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0)
		return err_sys(e, "make a pipe");
	write_end = fds[1];
	(void)fcntl(write_end, F_SETFL, 0);
	r->fd = fds[0];
	r->watch = loop_fd_new(r->all->loop, r->fd, LOOP_READ, on_output, r);
	ssh_words(&a, r->all->site, r->job, argv);
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = find_ssh(&a);
	spec.argv = (char *const *)argv;
	spec.stdin_fd = in;
	spec.stdout_fd = spec.stderr_fd = write_end;
	spec.pdeathsig = SIGTERM;
	return child_start(r->all->loop, &r->child, &spec, on_exit_of, e);
}

static void start(struct remote_run *r)
{
	struct err e = { 0 };
	r->all->running++;
	r->started_us = loop_now_us(r->all->loop);
	if (spawn(r, &e) == 0) {
		r->job->pid = r->child.pid;
		if (r->all->watch && r->all->watch->started)
			r->all->watch->started(r->all->watch, r->job);
		loop_timer_start(r->all->loop, &r->limit, r->all->site->timeout_us, on_limit);
		return;
	}
	close_output(r);
	buf_printf(&r->job->output, "%s\n", e.text);
	end(r, -1);
}

static void start_more(struct runner *r)
{
	while (r->next < r->count && r->running < (size_t)r->site->parallelism) {
		struct remote_run *next = &r->runs[r->next++];
		if (next->job->command)
			start(next);
	}
	if (r->next == r->count && r->running == 0)
		loop_stop(r->loop);
}

static void on_begin(struct loop_timer *t)
{
	start_more(((struct remote_run *)container_of(t, struct remote_run, limit))->all);
}

size_t remote_run(const struct site *s, struct remote_job *jobs, size_t count, struct remote_watch *watch)
{
	struct runner r = { .site = s, .loop = loop_new(), .runs = xcalloc(count + 1, sizeof(*r.runs)), .count = count, .watch = watch };
	for (size_t i = 0; i < count; i++) {
		r.runs[i] = (struct remote_run){ .all = &r, .job = &jobs[i] };
		jobs[i].output = (struct buf){ .max = OUTPUT_BYTES_MAX };
		jobs[i].status = 0;
	}
	r.runs[count].all = &r;
	loop_timer_start(r.loop, &r.runs[count].limit, 0, on_begin);      /* loop_stop works only while the loop runs */
	loop_run(r.loop);
	for (size_t i = 0; i < count; i++)
		child_forget(&r.runs[i].child);
	loop_free(r.loop);
	free(r.runs);
	return r.failed;
}

/* ---- failure messages ---- */

/* Return the first failed check, or else the last non-empty line. */
static const char *last_line(struct arena *a, const struct buf *b)
{
	struct str rest = buf_view(b), last = STR("no output");
	while (rest.p && rest.len > 0) {
		struct str line = str_trim(str_cut(&rest, '\n'));
		if (line.len > 0 && line.p[line.len - 1] == '\r')
			line.len--;
		const char *text = arena_str(a, line);
		if (strstr(text, ": FAIL ("))
			return text;
		if (line.len > 0 && !cstr_starts(text, "Warning: Permanently added"))
			last = line;
	}
	return arena_str(a, last);
}

const char *remote_reason(struct arena *a, const struct remote_job *j)
{
	static const struct { const char *said, *remedy; } of_ssh[] = {
		{ "Permission denied (",          "check ssh_user and ssh_key_path, or load the key into ssh-agent: `ssh-add`" },
		{ "Host key verification failed", "its host key has changed; if that is expected, remove the old one with `ssh-keygen -R`" },
		{ "REMOTE HOST IDENTIFICATION",   "its host key has changed; if that is expected, remove the old one with `ssh-keygen -R`" },
		{ "Connection refused",           "no sshd listens there: check the address and ssh_port" },
		{ "timed out",                    "it does not answer: check the address and any firewalls" },
		{ "No route to host",             "it does not answer: check the address and any firewalls" },
	}, others[] = {
		{ "a password is required",       "allow ssh_user to use sudo without a password" },
		{ "authentication is required",   "allow ssh_user to use sudo without a password" }, /* sudo-rs */
		{ "must have a tty",              "remove `requiretty` for ssh_user from its /etc/sudoers" },
		{ "sudo: not found",              "install sudo there, or log in as root: ssh_user: root" },
		{ "No space left",                "make room on its disk, then repeat this command" },
	};
	const char *line = last_line(a, &j->output), *all = arena_str(a, buf_view(&j->output));

	/* A service that cannot reach a master uses the same words as ssh. */
	for (size_t i = 0; i < ARRAY_LEN(of_ssh) && (j->status == 255 || j->status < 0); i++)
		if (strstr(all, of_ssh[i].said))
			return arena_printf(a, "%s; %s", line, of_ssh[i].remedy);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (strstr(all, others[i].said))
			return arena_printf(a, "%s; %s", line, others[i].remedy);
	return line;
}
