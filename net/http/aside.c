/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The child writes its reply into a file in memory and ends, so a slow client holds no fork.
 * The file has a struct aside_head, the header lines, and the body.
 */
#include "net/http/aside.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/http/http_int.h"
#include "net/http/send_file.h"
#include "net/http/util.h"
#include "net/loop/queues.h"

#define FORKS_MAX 2 /* each may come to copy all pages that its parent writes */
#define CHILD_S   120
#define REPLY_FD  3

struct aside_head {
	int status;
	uint64_t query_read;
	size_t headers_len;
};

/* In its request's arena. The request has no `gone` meanwhile, so it lives until it is answered. */
struct aside {
	struct list link; /* in `waiting` */
	struct loop_defer again;
	struct http_req *r;
	struct child child;
	int fd;
};

/* Only a process's main loop forks. */
static struct list waiting = { &waiting, &waiting };
static size_t running;

/* ---- the child ---- */

static void write_reply(struct http_req *r, int status, const char *content_type, struct str body)
{
	struct buf *headers = &r->conn->headers;
	if (content_type && body.len > 0 && !r->conn->has_content_type)
		http_head_add(headers, STR("Content-Type"), str_of(content_type));
	const struct aside_head head = { status, r->query_read, headers->len };
	_exit(file_write_all(REPLY_FD, str_n((const char *)&head, sizeof(head))) != 0 ||
	      file_write_all(REPLY_FD, buf_view(headers)) != 0 ||
	      file_write_all(REPLY_FD, body) != 0);
}

/* Its copy of a socket or a lock would keep that open. */
static void become_child(struct http_req *r, int fd)
{
	sigset_t blocked;
	sigfillset(&blocked);
	sigdelset(&blocked, SIGALRM);
	if (sigprocmask(SIG_SETMASK, &blocked, NULL) != 0 ||
	    prctl(PR_SET_PDEATHSIG, (long)SIGKILL) != 0 || dup2(fd, REPLY_FD) < 0 ||
	    syscall(SYS_close_range, REPLY_FD + 1, ~0u, 0) != 0)
		_exit(1);
	(void)alarm(CHILD_S);
	r->conn->reply_instead = write_reply;
}

/* ---- the parent ---- */

static bool read_head(struct aside *a, struct aside_head *out, int64_t *out_body_bytes)
{
	struct http_req *r = a->r;
	struct stat st;
	if (fstat(a->fd, &st) != 0 || lseek(a->fd, 0, SEEK_SET) != 0 ||
	    read(a->fd, out, sizeof(*out)) != sizeof(*out))
		return false;
	char *headers = arena_alloc(&r->arena, out->headers_len + 1);
	if (read(a->fd, headers, out->headers_len) != (ssize_t)out->headers_len)
		return false;
	buf_reset(&r->conn->headers);
	buf_str(&r->conn->headers, str_n(headers, out->headers_len));
	r->query_read = out->query_read;
	*out_body_bytes = st.st_size - (int64_t)(sizeof(*out) + out->headers_len);
	return true;
}

static void call_next(void);

static void aside_on_turn(struct loop_defer *d)
{
	struct http_req *r = container_of(d, struct aside, again)->r;
	http_req_dispatch(r, r->route->body_max, r->route->fn);
	call_next();
}

static void call_next(void)
{
	if (running >= FORKS_MAX || list_empty(&waiting))
		return;
	struct aside *next = list_entry(list_pop(&waiting), struct aside, link);
	loop_put_off(next->r->loop, &next->again, aside_on_turn);
}

static void aside_on_exit(struct child *c, int wait_status)
{
	struct aside *a = container_of(c, struct aside, child);
	struct aside_head head;
	int64_t body_bytes;
	running--;
	call_next();
	if (wait_status == 0 && !http_client_left(a->r) && read_head(a, &head, &body_bytes)) {
		http_reply_file_part(a->r, head.status, a->fd, body_bytes);
		return;
	}
	(void)close(a->fd);
	http_reply_message(a->r, 503, "the process that writes this answer has ended; try again");
}

bool aside_takes(struct http_req *r, void (*prepare)(void))
{
	if (r->conn->reply_instead)
		return false;
	struct aside *a = arena_new(&r->arena, struct aside);
	a->r = r;
	if (running >= FORKS_MAX) {
		list_push(&waiting, &a->link);
		return true;
	}
	AUTO_FD int fd = memfd_create("answer", MFD_CLOEXEC);
	const pid_t pid = fd >= 0 ? fork() : -1;
	if (pid == 0) {
		become_child(r, MOVE_FD(fd));
		prepare();
	}
	if (pid <= 0)
		return false;
	if (child_adopt(r->loop, &a->child, pid, aside_on_exit, &(struct err){ 0 }) != 0) {
		(void)kill(pid, SIGKILL);
		(void)waitpid(pid, NULL, 0);
		return false;
	}
	a->fd = MOVE_FD(fd);
	running++;
	return true;
}
