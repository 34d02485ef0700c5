/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs an external CNI plugin with the configuration on stdin and the result on stdout. Limits its
 * output size and run time.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/runtime/network/plugins.h"

#define ERROR_BYTES 2048
#define PIECE_BYTES 4096
#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

static char *const *environment(struct arena *a, const struct cni_call *c)
{
	const char *path = getenv("PATH");
	char **env = arena_array(a, char *, 8);
	size_t n = 0;
	env[n++] = arena_printf(a, "CNI_COMMAND=%s", c->command);
	env[n++] = arena_printf(a, "CNI_CONTAINERID=%s", c->container_id);
	env[n++] = arena_printf(a, "CNI_IFNAME=%s", c->interface);
	env[n++] = arena_printf(a, "CNI_NETNS=%s", c->netns ? c->netns : "");
	env[n++] = arena_printf(a, "CNI_ARGS=%s", c->args ? c->args : "");
	env[n++] = arena_printf(a, "CNI_PATH=%s", c->path ? c->path : "");
	env[n++] = arena_printf(a, "PATH=%s", path && path[0] ? path : DEFAULT_PATH);
	return env;
}

struct plugin_program {
	pid_t pid;
	int exited_fd, out_fd, err_fd;   /* the pidfd and the read ends of its pipes */
	struct buf out, err;
};

[[noreturn]] static void become(const char *path, char *const *env, int in_fd, int out_fd, int err_fd)
{
	char *argv[] = { (char *)path, NULL };
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (dup2(in_fd, STDIN_FILENO) >= 0 && dup2(out_fd, STDOUT_FILENO) >= 0 && dup2(err_fd, STDERR_FILENO) >= 0)
		(void)execve(path, argv, env);
	(void)fprintf(stderr, "%s", strerror(errno));
	_exit(127);
}

static int start(struct plugin_program *p, const char *path, char *const *env, struct str request, struct err *e)
{
	int out[2], err[2];
	AUTO_FD int in = memfd_create("cni", MFD_CLOEXEC);
	if (in < 0 || file_write_all(in, request) != 0 || lseek(in, 0, SEEK_SET) != 0)
		return err_sys(e, "prepare its configuration");
	if (pipe2(out, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	p->out_fd = out[0];
	AUTO_FD int out_end = out[1];
	if (pipe2(err, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	p->err_fd = err[0];
	AUTO_FD int err_end = err[1];
	p->pid = fork();
	if (p->pid == 0)
		become(path, env, in, out_end, err_end);
	if (p->pid < 0)
		return err_sys(e, "fork");
	(void)fcntl(p->out_fd, F_SETFL, O_NONBLOCK);      /* cannot fail on our own pipes */
	(void)fcntl(p->err_fd, F_SETFL, O_NONBLOCK);
	p->exited_fd = (int)syscall(SYS_pidfd_open, p->pid, 0);
	return p->exited_fd >= 0 ? 0 : err_sys(e, "watch it");
}

/*
 * Read the available bytes. Closes the pipe at EOF or at the size limit, so further writes get
 * EPIPE.
 */
static void take(int *fd, struct buf *into)
{
	ssize_t n = 1;
	while (*fd >= 0 && n > 0) {
		uint8_t *room = buf_room(into, PIECE_BYTES);
		n = room ? read(*fd, room, PIECE_BYTES) : 0;
		buf_grew(into, n > 0 ? (size_t)n : 0);
	}
	if (*fd >= 0 && (n == 0 || errno != EAGAIN))
		(void)close(MOVE_FD(*fd));
}

/* Collect output until the plugin exits, without waiting for its background processes. */
static int watch(struct plugin_program *p, struct err *e)
{
	const int64_t end = time_now_us() + LIMIT_CNI_PLUGIN_US;
	bool exited = false;
	while (!exited) {
		struct pollfd fds[] = { { p->exited_fd, POLLIN, 0 }, { p->out_fd, POLLIN, 0 }, { p->err_fd, POLLIN, 0 } };
		int64_t left = end - time_now_us();
		if (left <= 0)
			return err_set(e, E_TIMEOUT, "it took longer than %lld s and was killed", LIMIT_CNI_PLUGIN_US / SEC);
		if (poll(fds, ARRAY_LEN(fds), (int)(left / MSEC) + 1) < 0 && errno != EINTR)
			return err_sys(e, "wait for it");
		exited = fds[0].revents != 0;
		take(&p->out_fd, &p->out);
		take(&p->err_fd, &p->err);
	}
	return buf_ok(&p->out) ? 0 : err_set(e, E_TOOBIG, "it printed more than %d bytes", LIMIT_CNI_BYTES);
}

/* Report the failure with the CNI error from stdout, or else with the text from stderr. */
static int failed(struct arena *a, struct plugin_program *p, int status, struct err *e)
{
	yyjson_val *said;
	struct err ignored;
	bool json = json_parse_in(a, buf_view(&p->out), &said, &ignored) == 0 && json_str(said, "msg", NULL);
	const char *details = json ? json_str(said, "details", "") : "";
	if (json)
		return err_set(e, E_IO, "%s%s%s", json_str(said, "msg", ""), details[0] ? ": " : "", details);
	if (p->err.len > 0)
		return err_set(e, E_IO, STR_FMT, STR_ARG(str_trim(buf_view(&p->err))));
	return err_set(e, E_IO, "it ended with wait status %d and no error message", status);
}

int cni_program_run(struct arena *a, const struct cni_call *c, const char *path, struct str request, struct str *out, struct err *e)
{
	struct plugin_program p = { .exited_fd = -1, .out_fd = -1, .err_fd = -1, .out = { .max = LIMIT_CNI_BYTES },
				    .err = { .max = ERROR_BYTES + PIECE_BYTES } };
	int status = -1;
	int rc = start(&p, path, environment(a, c), request, e);
	if (rc == 0)
		rc = watch(&p, e);
	if (p.pid > 0) {
		if (rc != 0)
			(void)kill(p.pid, SIGKILL);
		while (waitpid(p.pid, &status, 0) < 0 && errno == EINTR)
			;
	}
	if (rc == 0 && status != 0)
		rc = failed(a, &p, status, e);
	if (rc == 0)
		*out = str_n(arena_str(a, buf_view(&p.out)), p.out.len);
	auto_fd_(&p.exited_fd);
	auto_fd_(&p.out_fd);
	auto_fd_(&p.err_fd);
	buf_fini(&p.out);
	buf_fini(&p.err);
	return rc;
}
