/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves growing sandbox files, driven by inotify without polling:
 *   /files/download         the current contents
 *   /files/follow           an endless stream
 *   /files/read?follow=N    the next piece, waiting up to N seconds
 *
 * Logs rotate by renaming: `stdout` becomes `stdout.1` and is atomically replaced by an empty file
 * (log_file.c). A reader finishes its open file and then moves to the one with the next lower
 * number. Nothing is lost or repeated unless the reader falls so far behind that its files are
 * deleted.
 */
#include "roles/agent/api/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/inotify.h>

#include "net/http/send_file.h"
#include "net/json.h"
#include "net/limits.h"

#define PIECE_BYTES (32 * 1024)
#define ABSENT_MAX 3         /* a number can be missing during rotation; this many in a row end the search */

/* ---- watches: one inotify descriptor for all readers of this process ---- */

struct file_follower {
	struct list link;                /* in files.readers */
	struct http_req *req;
	struct str path;                 /* in the request's arena */
	int fd, wd;                      /* wd -1: not watched */
	bool renamed;                    /* the path may now name another file */
	int64_t offset;
	void (*changed)(struct file_follower *o);
	/* follow, download */
	int64_t end;                     /* -1: follow */
	uint8_t *piece;
	/* read?follow */
	int64_t length;
	struct loop_timer timeout;
};

struct files {
	struct list readers;
	struct loop_fd *watch;
	int fd;
};

static void on_inotify(struct loop_fd *w, int events UNUSED)
{
	struct files *f = loop_fd_arg(w);
	alignas(struct inotify_event) char buf[4096];
	ssize_t n;
	while ((n = read(f->fd, buf, sizeof(buf))) > 0)
		for (char *at = buf; at < buf + n; ) {
			const struct inotify_event *ev = (const struct inotify_event *)at;
			at += sizeof(*ev) + ev->len;
			list_each_safe(&f->readers, it) {
				struct file_follower *o = list_entry(it, struct file_follower, link);
				if (o->wd != ev->wd && !(ev->mask & IN_Q_OVERFLOW))     /* after an overflow, wake all readers */
					continue;
				o->renamed |= (ev->mask & ~(uint32_t)IN_MODIFY) != 0;
				o->changed(o);
			}
		}
}

static struct files *files_of(struct agent *a)
{
	if (!a->files) {
		a->files = xcalloc(1, sizeof(*a->files));
		list_init(&a->files->readers);
	}
	struct files *f = a->files;
	if (!f->watch && (f->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK)) >= 0)
		f->watch = loop_fd_new(a->node.loop, f->fd, LOOP_READ, on_inotify, f);
	return f;
}

static void unwatch(struct files *f, struct file_follower *o)
{
	bool shared = false;
	int wd = o->wd;
	o->wd = -1;
	list_each(&f->readers, it)
		shared |= list_entry(it, struct file_follower, link)->wd == wd;
	if (wd >= 0 && !shared)
		(void)inotify_rm_watch(f->fd, wd);
}

static bool watch(struct files *f, struct file_follower *o)
{
	char link[64];
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", o->fd);
	o->wd = inotify_add_watch(f->fd, link, IN_MODIFY | IN_ATTRIB | IN_DELETE_SELF | IN_MOVE_SELF);
	return o->wd >= 0;
}

static void reader_free(struct file_follower *o)
{
	struct files *f = files_of(o->req->arg);
	unwatch(f, o);
	list_remove(&o->link);
	loop_timer_stop(&o->timeout);
	(void)close(o->fd);
	free(o->piece);
	free(o);
}

static void on_gone(struct http_req *r)
{
	reader_free(r->user);
}

static struct file_follower *reader_new(struct http_req *r, struct str path, int fd)
{
	struct file_follower *o = xcalloc(1, sizeof(*o));
	*o = (struct file_follower){ .req = r, .path = path, .fd = fd, .wd = -1, .end = -1, .renamed = true };
	list_push(&files_of(r->arg)->readers, &o->link);
	r->user = o;
	r->gone = on_gone;
	return o;
}

/* ---- rotation ---- */

static bool same_file(const struct stat *a, const struct stat *b) { return a->st_dev == b->st_dev && a->st_ino == b->st_ino; }

static int open_number(struct file_follower *o, size_t number, struct stat *st)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (number == 0)
		return files_open(o->req, &arena, o->path, st);
	char name[LIMIT_FILES_PATH_BYTES + 8];
	int len = snprintf(name, sizeof(name), STR_FMT ".%zu", STR_ARG(o->path), number);
	return files_open(o->req, &arena, str_n(name, (size_t)len), st);
}

/*
 * Open the file that follows `now`, or the oldest remaining one if `now` was deleted. Returns -1 if
 * `now` is still the current file or the path is gone.
 */
static int open_next(struct file_follower *o, const struct stat *now, struct stat *out)
{
	AUTO_FD int newer = open_number(o, 0, out);
	if (newer < 0 || same_file(now, out))
		return -1;
	for (size_t n = 1, absent = 0; n <= LIMIT_LOG_FILES && absent < ABSENT_MAX; n++) {
		struct stat st;
		AUTO_FD int older = open_number(o, n, &st);
		absent = older < 0 ? absent + 1 : 0;
		if (older < 0)
			continue;
		if (same_file(now, &st))
			break;
		(void)close(newer);
		newer = MOVE_FD(older);
		*out = st;
	}
	return MOVE_FD(newer);
}

/*
 * At end of file, move to the next file if there was a rotation. Returns whether there may be more
 * to read.
 */
static bool turn_over(struct file_follower *o)
{
	struct files *f = files_of(o->req->arg);
	struct stat now, next;
	AUTO_FD int fd = o->renamed && fstat(o->fd, &now) == 0 ? open_next(o, &now, &next) : -1;
	o->renamed = fd >= 0;    /* it may be renamed before we watch it */
	if (fd < 0 || !S_ISREG(next.st_mode))
		return false;
	if (fstat(o->fd, &now) == 0 && now.st_size > o->offset)
		return true;     /* written just before the rotation; no more will follow */
	unwatch(f, o);
	(void)close(o->fd);
	o->fd = MOVE_FD(fd);
	o->offset = 0;
	(void)watch(f, o);       /* worked before; else the next request reports it */
	return true;
}

/* ---- follow and download ---- */

/* Send the rest of the file. Returns false if the stream is full or closed. */
static bool send_rest(struct file_follower *o)
{
	struct stat st;
	if (o->end < 0 && fstat(o->fd, &st) == 0 && st.st_size < o->offset)
		o->offset = 0;               /* truncated by its writer */
	for (;;) {
		int64_t want = o->end < 0 ? PIECE_BYTES : MIN(o->end - o->offset, (int64_t)PIECE_BYTES);
		ssize_t n = want > 0 ? pread(o->fd, o->piece, (size_t)want, o->offset) : 0;
		if (n <= 0)
			return true;
		o->offset += n;
		if (!http_stream_write(o->req, o->piece, (size_t)n))
			return false;
	}
}

static void pump(struct file_follower *o)
{
	struct http_req *r = o->req;
	struct stat st;
	do {
		if (!send_rest(o))
			return;
	} while (o->end < 0 && turn_over(o));
	bool unlinked = fstat(o->fd, &st) == 0 && st.st_nlink == 0;
	if (o->end < 0 && !unlinked)
		return;
	bool whole = o->end < 0 || o->offset >= o->end;
	reader_free(o);
	if (whole)
		http_stream_end(r);
	else
		http_stream_abort(r);
}

static void on_drained(struct http_req *r) { pump(r->user); }

static struct file_follower *streamer_new(struct http_req *r, struct str path, int fd)
{
	struct file_follower *o = reader_new(r, path, fd);
	o->piece = xmalloc(PIECE_BYTES);
	o->changed = pump;
	r->drained = on_drained;
	return o;
}

void files_get_download(struct http_req *r)
{
	struct str path;
	struct stat st;
	int fd = files_open_asked(r, &path, &st);
	if (fd < 0)
		return;
	ssize_t slash = str_rfind(path, '/');
	struct str name = str_from(path, (size_t)(slash + 1));
	struct file_follower *o = streamer_new(r, path, fd);
	o->end = st.st_size;
	http_set_attachment(r, name);
	http_stream_start(r, 200, "application/octet-stream", st.st_size);
	pump(o);
}

static void refuse_watch(struct file_follower *o)
{
	struct http_req *r = o->req;
	struct str path = o->path;
	int error = errno;
	reader_free(o);
	r->gone = NULL;
	http_reply_text(r, 503, "Cannot watch '" STR_FMT "': %s.\n", STR_ARG(path), strerror(error));
}

/* Open a path to follow; it must be short enough to append rotation numbers. */
static int open_followed(struct http_req *r, struct str *out_path, struct stat *st)
{
	int fd = files_open_asked(r, out_path, st);
	if (fd < 0 || out_path->len <= LIMIT_FILES_PATH_BYTES)
		return fd;
	(void)close(fd);
	http_reply_text(r, 400, "The path is too long.\n");
	return -1;
}

void files_get_follow(struct http_req *r)
{
	struct str path;
	struct stat st;
	int64_t offset;
	if (!file_query_number(r, "offset", -1, &offset))
		return;
	int fd = open_followed(r, &path, &st);
	if (fd < 0)
		return;
	struct file_follower *o = streamer_new(r, path, fd);
	o->offset = offset < 0 ? st.st_size : offset;
	if (!watch(files_of(r->arg), o)) {
		refuse_watch(o);
		return;
	}
	http_stream_start(r, 200, "application/octet-stream", -1);
	pump(o);
}

/* ---- read, waiting for data ---- */

/* The number of bytes at the end of `data` that only start a UTF-8 character. JSON cannot carry them. */
static size_t unfinished(struct str data)
{
	for (size_t back = 1; back <= MIN(data.len, (size_t)3); back++) {
		uint8_t c = (uint8_t)data.p[data.len - back];
		if ((c & 0xc0) != 0x80)
			return back < (c >= 0xf0 ? 4U : c >= 0xe0 ? 3U : c >= 0xc0 ? 2U : 1U) ? back : 0;
	}
	return 0;
}

/* The file's size without a last character that its writer may still complete. */
static int64_t settled_size(struct file_follower *o, const struct stat *st)
{
	char tail[3];
	int64_t want = MIN((int64_t)st->st_size, (int64_t)sizeof(tail));
	bool got = pread(o->fd, tail, (size_t)want, st->st_size - want) == want;
	size_t held = got ? unfinished(str_n(tail, (size_t)want)) : 0;
	struct stat current;
	AUTO_FD int fd = held > 0 ? open_number(o, 0, &current) : -1;
	return fd >= 0 && same_file(st, &current) ? st->st_size - (int64_t)held : st->st_size;
}

static void answer_read(struct file_follower *o)
{
	struct http_req *r = o->req;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct stat st = { 0 };
	(void)fstat(o->fd, &st);     /* an open file: cannot fail */
	int64_t left = MAX(settled_size(o, &st) - o->offset, (int64_t)0);
	int64_t most = MIN(o->length, (int64_t)LIMIT_FILES_READ_BYTES);
	int64_t want = MIN(left, most);
	char *data = arena_alloc(&r->arena, (size_t)want + 1);
	ssize_t got = want > 0 ? pread(o->fd, data, (size_t)want, o->offset) : 0;
	struct str text = str_n(data, (size_t)MAX(got, (ssize_t)0));
	if (want < left && unfinished(text) < text.len)
		text.len -= unfinished(text);
	jw_obj(&w, NULL);
	jw_strn(&w, "data", text);
	jw_int(&w, "offset", o->offset);
	jw_int(&w, "next", o->offset + (int64_t)text.len);
	jw_str(&w, "file", arena_printf(&r->arena, "%llx.%llx", (unsigned long long)st.st_dev, (unsigned long long)st.st_ino));
	jw_end(&w);
	reader_free(o);
	r->gone = NULL;
	http_reply_json(r, 200, &out);
}

/* Whether there is data after the offset. */
static bool has_data(struct file_follower *o)
{
	struct stat st;
	do {
		if (fstat(o->fd, &st) != 0)
			return false;
		if (st.st_size < o->offset)
			o->offset = 0;
		if (settled_size(o, &st) > o->offset)
			return true;
	} while (turn_over(o));
	return false;
}

static void read_step(struct file_follower *o)
{
	struct stat st;
	if (has_data(o) || (fstat(o->fd, &st) == 0 && st.st_nlink == 0))
		answer_read(o);
}

static void on_read_timeout(struct loop_timer *t) { answer_read(container_of(t, struct file_follower, timeout)); }

/*
 * Find the file that the client last read (`told`), whatever its number is now. If it is gone,
 * start with the oldest one.
 */
static void find_told(struct file_follower *o, struct str told)
{
	unsigned long long dev, ino;
	char text[40];
	struct stat st, want = { 0 };
	if (!str_put(text, sizeof(text), told) || sscanf(text, "%llx.%llx", &dev, &ino) != 2)
		return;
	want.st_dev = (dev_t)dev;
	want.st_ino = (ino_t)ino;
	if (fstat(o->fd, &st) != 0 || same_file(&want, &st))
		return;
	for (size_t n = 1, absent = 0; n <= LIMIT_LOG_FILES && absent < ABSENT_MAX; n++) {
		AUTO_FD int fd = open_number(o, n, &st);
		absent = fd < 0 ? absent + 1 : 0;
		if (fd < 0)
			continue;
		(void)close(o->fd);
		o->fd = MOVE_FD(fd);
		if (same_file(&want, &st))
			return;
	}
	o->offset = 0;
}

void files_get_read_follow(struct http_req *r)
{
	struct str path, told = http_query(r, "file");
	struct stat st;
	int64_t offset, length, seconds;
	if (!file_query_number(r, "offset", -1, &offset) || !file_query_number(r, "length", -1, &length) ||
	    !file_query_number(r, "follow", 0, &seconds))
		return;
	int fd = open_followed(r, &path, &st);
	if (fd < 0)
		return;
	struct file_follower *o = reader_new(r, path, fd);
	o->changed = read_step;
	o->length = length < 0 ? LIMIT_FILES_READ_BYTES : length;
	o->offset = offset < 0 ? settled_size(o, &st) : offset;
	if (offset >= 0 && told.p)
		find_told(o, told);
	if (offset < 0 || o->length == 0 || has_data(o)) {
		answer_read(o);
		return;
	}
	if (o->wd < 0 && !watch(files_of(r->arg), o)) {
		refuse_watch(o);
		return;
	}
	o->renamed = true;   /* it may have rotated before the watch began */
	loop_timer_start(r->loop, &o->timeout, MIN(MAX(seconds, (int64_t)0) * SEC, LIMIT_FILES_FOLLOW_US), on_read_timeout);
	read_step(o);
}
