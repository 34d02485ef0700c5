/* SPDX-License-Identifier: Apache-2.0 */
/* Calls Hadoop's client as Mesos' fetcher does. It writes a temporary file, which we then copy. */
#include "roles/agent/fetch/hadoop.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/buf.h"
#include "net/base/rnd.h"
#include "net/limits.h"

#define PIECE_BYTES 4096
#define COPY_BYTES (1 << 30)
#define NOT_FOUND 127                        /* the shell's status for "command not found" */

[[noreturn]] static void run_client(const char *program, const char *uri, const char *to, int out_fd)
{
	char *const argv[] = { (char *)program, "fs", "-copyToLocal", (char *)uri, (char *)to, NULL };
	int null_fd = open("/dev/null", O_RDONLY | O_CLOEXEC);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)signal(SIGPIPE, SIG_DFL);
	if (dup2(null_fd, STDIN_FILENO) >= 0 && dup2(out_fd, STDOUT_FILENO) >= 0 && dup2(out_fd, STDERR_FILENO) >= 0)
		(void)execvp(program, argv);
	_exit(errno == ENOENT ? NOT_FOUND : 126);
}

/* Forwards the client's output until EOF and keeps its tail in *out. */
static void listen_to(int fd, struct buf *out, void (*said)(void *arg, struct str text), void *arg)
{
	char piece[PIECE_BYTES];
	ssize_t n;
	while ((n = read(fd, piece, sizeof(piece))) > 0 || (n < 0 && errno == EINTR)) {
		if (n < 0)
			continue;
		said(arg, str_n(piece, (size_t)n));
		buf_append(out, piece, (size_t)n);
		buf_drop(out, out->len > PIECE_BYTES ? out->len - PIECE_BYTES : 0);
	}
}

/* Returns the last non-empty line. Earlier lines are warnings and stack traces. */
static struct str last_words(struct str text)
{
	for (;;) {
		ssize_t end = str_rfind(text, '\n');
		struct str line = str_trim(str_from(text, (size_t)(end + 1)));
		if (line.len > 0 || end < 0)
			return line;
		text.len = (size_t)end;
	}
}

static int take(const char *from, int fd, struct err *e)
{
	struct stat st;
	ssize_t n;
	AUTO_FD int in = open(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (in < 0 || fstat(in, &st) != 0)
		return err_sys(e, "open the file that hadoop fetched");
	if (!S_ISREG(st.st_mode))
		return err_set(e, E_INVALID, "it is not a regular file");
	if (st.st_size > LIMIT_FETCH_BYTES)
		return err_set(e, E_TOOBIG, "the file is larger than %lld bytes", LIMIT_FETCH_BYTES);
	while ((n = sendfile(fd, in, NULL, COPY_BYTES)) > 0)
		;
	return n < 0 ? err_sys(e, "write the fetched file") : 0;
}

static int call(const char *program, const char *uri, const char *to, void (*said)(void *arg, struct str text), void *arg, struct err *e)
{
	AUTO_BUF struct buf words = BUF_INIT;
	int out[2], status = 0;
	if (pipe2(out, O_CLOEXEC) != 0)
		return err_sys(e, "open a pipe");
	(void)fflush(stdout);
	pid_t pid = fork();
	if (pid == 0)
		run_client(program, uri, to, out[1]);
	(void)close(out[1]);
	if (pid > 0)
		listen_to(out[0], &words, said, arg);
	(void)close(out[0]);
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	if (pid < 0)
		return err_sys(e, "start '%s'", program);
	struct str last = last_words(buf_view(&words));
	if (WIFEXITED(status) && WEXITSTATUS(status) == NOT_FOUND && last.len == 0)
		return err_set(e, E_UNSUPPORTED,
			       "this URI needs Hadoop's client, but '%s' was not found: install "
			       "it, or set the agent's --hadoop-home",
			       program);
	if (status != 0)
		return err_set(e, E_NOTFOUND, "hadoop failed: " STR_FMT,
			       STR_ARG(str_head(last, MIN(last.len, (size_t)300))));
	return 0;
}

int fetch_hadoop(const char *uri, const char *home, const char *sandbox, int fd, void (*said)(void *arg, struct str text), void *arg,
		 struct err *e)
{
	char id[37];
	rnd_uuid4(id);
	if (home && home[0])
		(void)setenv("HADOOP_HOME", home, 1);
	const char *found = getenv("HADOOP_HOME");
	AUTO_FREE char *program = found && found[0] ? xasprintf("%s/bin/hadoop", found) : xstrdup("hadoop");
	AUTO_FREE char *to = xasprintf("%s/.fetch-%s", sandbox, id);
	int rc = call(program, uri, to, said, arg, e);
	if (rc == 0)
		rc = take(to, fd, e);
	(void)unlink(to);
	return rc;
}
