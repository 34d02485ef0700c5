/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/unconfined.h"

#include <sys/mman.h>

#include "roles/node/notify.h"

#define PREFIX_WORDS 4
#define SAID_MAX     4096

/*
 * SELinux refuses the descriptors that `systemd-run --pipe` sends over D-Bus. So the command opens
 * the files of the waiting systemd-run by itself.
 */
static const char through_systemd[] =
	"exec /usr/bin/systemd-run --quiet --collect --wait "
	"/bin/sh -c 'exec \"$@\" <\"$0/0\" >>\"$0/1\" 2>&1' /proc/$$/fd \"$@\"";

static int start(struct loop *l, struct child *c, const char *const argv[], int input_fd, int fd,
		 void (*exited)(struct child *c, int wait_status), struct err *e)
{
	const char *words[PREFIX_WORDS + UNCONFINED_WORDS_MAX + 1] = { "sh", "-c", through_systemd,
								       "sh" };
	for (size_t i = 0; argv[i]; i++) {
		assert(i < UNCONFINED_WORDS_MAX);
		words[PREFIX_WORDS + i] = argv[i];
	}
	bool confined = systemd_runs();
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = confined ? "/bin/sh" : argv[0];
	spec.argv = (char *const *)(confined ? words : words + PREFIX_WORDS);
	spec.stdin_fd = input_fd;
	spec.stdout_fd = spec.stderr_fd = fd;
	spec.new_session = true;
	return child_start(l, c, &spec, exited, e);
}

int unconfined_start(struct loop *l, struct child *c, const char *const argv[], int fd,
		     void (*exited)(struct child *c, int wait_status), struct err *e)
{
	return start(l, c, argv, -1, fd, exited, e);
}

/* In the request's arena. */
struct unconfined_job {
	struct child child;
	struct http_req *req;
	unconfined_reply *reply;
	int said_fd;
};

static void job_on_gone(struct http_req *r)
{
	struct unconfined_job *j = r->user;
	child_forget(&j->child);
	(void)close(j->said_fd);
}

static void job_on_exit(struct child *c, int status)
{
	struct unconfined_job *j = container_of(c, struct unconfined_job, child);
	char *said = arena_alloc(&j->req->arena, SAID_MAX);
	ssize_t len = pread(j->said_fd, said, SAID_MAX, 0);
	(void)close(j->said_fd);
	while (len > 0 && said[len - 1] == '\n')
		len--;
	j->req->gone = NULL;
	j->reply(j->req, status == 0,
		 len > 0 ? str_n(said, (size_t)len) : STR("the command ended without output"));
}

void unconfined_serve(struct http_req *r, const char *const argv[], int input_fd,
		      unconfined_reply *reply)
{
	struct unconfined_job *j = arena_new(&r->arena, struct unconfined_job);
	AUTO_FD int said_fd = memfd_create("said", MFD_CLOEXEC);
	struct err e = { 0 };
	int rc = said_fd < 0 ? err_sys(&e, "make a file for the command's output")
			     : start(r->loop, &j->child, argv, input_fd, said_fd, job_on_exit, &e);
	if (rc != 0) {
		reply(r, false, str_of(arena_strdup(&r->arena, e.text)));
		return;
	}
	j->req = r;
	j->reply = reply;
	j->said_fd = MOVE_FD(said_fd);
	r->user = j;
	r->gone = job_on_gone;
}
