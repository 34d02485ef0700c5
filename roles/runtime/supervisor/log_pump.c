/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a task's output to disk, see log_pump.h. */
#include "roles/runtime/supervisor/log_pump.h"

#include <errno.h>
#include <fcntl.h>

#include "net/base/time.h"
#include "roles/runtime/supervisor/log_file.h"

#define PIECE_US (5 * SEC)           /* how long the buffer is kept, so that a burst of output leaves nothing */
#define PIECE_BYTES (256 * KIB)      /* read size per stream and turn; large writes are also faster */
#define PIPE_BYTES (64 * KIB)        /* default pipe capacity */
#define PIPE_BYTES_MAX (1 * MIB)     /* maximum pipe capacity */
#define LAST_BYTES (PIPE_BYTES_MAX + 1)

struct pumped {
	struct log_pump *owner;
	int fd;
	struct loop_fd *watch;
	struct log_file file;
	bool held;                   /* paused by the tee */
	bool wide;
};

struct log_pump {
	struct loop *loop;
	log_pump_tee *tee;
	void *arg;
	int dir_fd;                  /* -1: no files */
	struct pumped streams[2];
	char *piece;                 /* PIECE_BYTES; pages are touched only as needed; NULL: no recent output */
	struct loop_timer release;
};

static void end_stream(struct pumped *s)
{
	loop_fd_free(MOVE(s->watch));
	if (s->fd >= 0)
		(void)close(MOVE_FD(s->fd));
}

static void hand_on(struct pumped *s, struct str piece)
{
	struct log_pump *p = s->owner;
	if (p->dir_fd >= 0)
		log_file_write(&s->file, piece);
	s->held = !p->tee(p->arg, s == &p->streams[1], piece);
	if (s->held && s->watch)
		loop_fd_set(s->watch, 0);
}

/* Enlarges the pipe, so that programs with much output block less. */
static void widen(struct pumped *s)
{
	(void)fcntl(s->fd, F_SETPIPE_SZ, PIPE_BYTES_MAX);        /* best effort */
	s->wide = true;
}

static void on_release(struct loop_timer *t) { free(MOVE(container_of(t, struct log_pump, release)->piece)); }

static char *piece_of(struct log_pump *p)
{
	if (!p->piece) {
		p->piece = xmalloc(PIECE_BYTES);
		loop_timer_start_lazy(p->loop, &p->release, PIECE_US, on_release);
	}
	return p->piece;
}

/* Reads and forwards chunks until it has `bytes`. A terminal gives only 4 KiB at a time. */
static void pump(struct pumped *s, ssize_t bytes)
{
	char *piece = piece_of(s->owner);
	assert(s->fd >= 0);
	ssize_t n = 1;
	for (ssize_t left = bytes; left > 0 && n > 0 && !s->held; left -= n) {
		n = read(s->fd, piece, PIECE_BYTES);
		if (n >= PIPE_BYTES && !s->wide)
			widen(s);
		if (n > 0)
			hand_on(s, str_n(piece, (size_t)n));
	}
	if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
		end_stream(s);
}

static void on_output(struct loop_fd *w, int events UNUSED) { pump(loop_fd_arg(w), 1); }

static void watch(struct pumped *s)
{
	(void)fcntl(s->fd, F_SETFL, O_NONBLOCK);         /* cannot fail on our own pipe */
	s->watch = loop_fd_new(s->owner->loop, s->fd, LOOP_READ, on_output, s);
}

void log_pump_resume(struct log_pump *p, bool is_stderr)
{
	struct pumped *s = &p->streams[is_stderr];
	s->held = false;
	if (s->watch)
		loop_fd_set(s->watch, LOOP_READ);
}

void log_pump_terminal(struct log_pump *p, int fd)
{
	for (size_t i = 0; i < ARRAY_LEN(p->streams); i++)
		end_stream(&p->streams[i]);
	p->streams[0].fd = fd;
	watch(&p->streams[0]);
}

bool log_pump_drained(struct log_pump *p)
{
	bool held = false;
	for (size_t i = 0; p && i < ARRAY_LEN(p->streams); i++) {
		struct pumped *s = &p->streams[i];
		if (s->watch && !s->held)
			pump(s, LAST_BYTES);
		held |= s->held;
	}
	return !held;
}

static int open_files(struct log_pump *p, const dcos_ContainerSpec *s, struct err *e)
{
	static const char *const names[] = { "stdout", "stderr" };
	const dcos_ContainerLog *rules[] = { s->log_stdout, s->log_stderr };
	p->dir_fd = open(s->sandbox, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (p->dir_fd < 0)
		return err_sys(e, "open sandbox '%s'", s->sandbox);
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(names) && rc == 0; i++)
		rc = log_file_open(&p->streams[i].file, p->dir_fd, names[i], rules[i] ? rules[i]->max_bytes : 0,
				   rules[i] ? rules[i]->files : 0, e);
	return rc;
}

int log_pump_start(struct loop *l, const dcos_ContainerSpec *s, int fds[2], log_pump_tee *tee, void *arg, struct log_pump **out,
		   struct err *e)
{
	struct log_pump *p = xcalloc(1, sizeof(*p));
	*p = (struct log_pump){ .loop = l, .tee = tee, .arg = arg, .dir_fd = -1 };
	for (size_t i = 0; i < ARRAY_LEN(p->streams); i++)
		p->streams[i] = (struct pumped){ .owner = p, .fd = MOVE_FD(fds[i]), .file = { .fd = -1 } };
	if (!s->session && open_files(p, s, e) != 0) {
		log_pump_finish(p);
		return e->code;
	}
	for (size_t i = 0; i < ARRAY_LEN(p->streams); i++)
		watch(&p->streams[i]);
	*out = p;
	return 0;
}

void log_pump_finish(struct log_pump *p)
{
	if (!p)
		return;
	for (size_t i = 0; i < ARRAY_LEN(p->streams); i++) {
		struct pumped *s = &p->streams[i];
		s->held = false;
		if (s->watch)
			pump(s, LAST_BYTES);
		end_stream(s);
		log_file_close(&s->file);
	}
	if (p->dir_fd >= 0)
		(void)close(p->dir_fd);
	loop_timer_stop(&p->release);
	free(p->piece);
	free(p);
}
