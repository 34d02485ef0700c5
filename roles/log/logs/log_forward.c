/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See log_forward.h. A worker thread reads the files and sends plain syslog; the loop sends the rest.
 *
 *   IDLE --timer--> READING --a batch--> SENDING --accepted--> READING --nothing new--> IDLE
 *                                          `--failed--> IDLE, then retry the same lines
 *
 * A file is identified by inode and creation time, because inodes are reused and rotation changes
 * names. The worker owns the positions while it reads; otherwise the loop does.
 */
#include "roles/log/logs/log_forward.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/xattr.h>
#include <unistd.h>
#include <zlib.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/log/logs/syslog_tls.h"
#include "roles/log/log_int.h"
#include "roles/node/access/permissions.h"
#include "roles/node/keeper.h"
#include "roles/node/log_marks.h"

#define PERIOD_US (2 * SEC)
#define BACKOFF_US_MIN (2 * SEC)
#define BACKOFF_US_MAX (30 * SEC)        /* short, because logs are rotated in the meantime */
#define RETRY_SEC_MAX 300                /* of a collector's Retry-After */
#define PAUSE_US (500 * MSEC)            /* between two batches, while a rotation waits */
#define TIMEOUT_SEC 10
#define BATCH_BYTES (512 * KIB)          /* read per batch */
#define BODY_BYTES_MAX (3 * MIB)         /* sent per batch: short lines grow a hundredfold in OTLP */
#define BODY_BYTES_MIN (16 * KIB)
#define LINE_BYTES_MAX LIMIT_LOG_LINE_BYTES
#define ENDED_SEC 30                     /* idle time that completes an unterminated line */
#define BUFFERED_US (30 * MINUTE)        /* a program may write a line this long after its time */
#define ALL_EVERY_US (10 * MINUTE)       /* full scan, to forget deleted files */

/*
 * This key is in `positions` once task logs have been scanned, which needs the agent. On that first
 * scan, logs created before this role started are forwarded from their ends.
 */
#define TASKS_BEGUN "tasks"

struct position {
	int64_t sent, next;              /* next: `sent` once the batch is accepted */
	int64_t size, changed_sec;       /* at the last scan that found the file */
	int64_t caught_up_sec;           /* all that was written until then is sent; 0: unknown */
	uint32_t stream;                 /* stream_of() while a task writes to the file; else 0 */
	bool seen, missed;               /* by this scan; by an earlier one */
};

struct log_forward {
	struct logs *lg;
	struct log_collector to;
	struct syslog_tls secure;
	struct map positions;            /* key_of -> struct position; TASKS_BEGUN */
	bool fresh;                      /* first start: skip existing component lines */
	int64_t started_sec;
	struct loop_timer timer;
	struct work work;
	struct http_call *call;
	bool reading, failing, unsaved, stopped;
	struct err failure;              /* the last one, if failing */
	bool awaited;                    /* a rotation waits for the end of this batch */
	int64_t backoff_us;              /* doubles with each failure in a row */
	int64_t refused;                 /* lines, since the last fully accepted batch */

	/* owned by the worker */
	int64_t since_us, all_us;        /* files older than since_us are done; all_us: last full scan */
	int64_t now_us, newest_us;       /* newest_us: the latest mtime in this scan */
	bool all, all_again, more;       /* all_again: a full scan has missed a file once */
	const char *work_dir;            /* of the agent; NULL while it is unknown */
	bool changed;                    /* the positions differ from the saved ones */
	bool begun;                      /* this pass was the first to scan task logs */
	int64_t lost;                    /* bytes deleted before they were read */
	size_t overtaken;                /* logs that were rotated away between two scans */
	size_t lines;
	struct buf batch;
	size_t body_bytes;               /* the batch is full at this size; shrinks after HTTP 413 */
	struct err err;
};

/* ---- positions ---- */

/* The kernel's struct statx. This musl lacks it, and linux/stat.h conflicts with sys/stat.h. */
struct made {
	uint32_t mask, unused[7];
	uint64_t inode, unused_too[5];
	int64_t made_sec;
	uint32_t made_nsec, padding;
	uint8_t rest[160];
};
static_assert(offsetof(struct made, inode) == 32 && offsetof(struct made, made_sec) == 80 &&
		      sizeof(struct made) == 256,
	      "must match struct statx");
#define WANTS_INODE 0x100u
#define WANTS_MADE 0x800u

/*
 * Builds a file's key. kind: 'c' component, 't' task. *out_made_sec: creation time, 0 if unknown.
 */
static bool key_of(int fd, const char *path, char kind, char out[64], int64_t *out_made_sec)
{
	struct made m = { .mask = 0 };
	if (syscall(SYS_statx, fd, path, path[0] ? AT_SYMLINK_NOFOLLOW : AT_EMPTY_PATH, WANTS_INODE | WANTS_MADE, &m) != 0)
		return false;
	bool known = m.mask & WANTS_MADE;
	*out_made_sec = known ? m.made_sec : 0;
	(void)snprintf(out, 64, "%c%llu.%lld%09u", kind, (unsigned long long)m.inode, (long long)*out_made_sec, known ? m.made_nsec : 0);
	return true;
}

/* Returns the length of a file's path without the number that rotation appends. */
static size_t stem_len(const struct log_source *source)
{
	struct str path = str_of(source->path);
	return source->age > 0 ? (size_t)str_rfind(path, '.') : path.len;
}

/* Identifies a container's stdout or stderr across rotations and restarts. Never 0. */
static uint32_t stream_of(const struct log_source *source)
{
	return (uint32_t)crc32(0, (const uint8_t *)source->path, (unsigned)stem_len(source)) | 1;
}

static struct position *position_of(struct log_forward *f, const char *key)
{
	struct position *p = map_find_c(&f->positions, key);
	if (!p) {
		p = xcalloc(1, sizeof(*p));
		(void)map_put_c(&f->positions, key, p);
	}
	return p;
}

static void load(struct log_forward *f, const char *path)
{
	AUTO_FREE char *text = NULL;
	struct err e = { 0 };
	f->fresh = keeper_read(path, &text, &e) != 0;
	struct str rest = str_of(text);
	while (rest.p && rest.len > 0) {
		struct str line = str_cut(&rest, '\n'), key = str_cut(&line, ' ');
		AUTO_FREE char *name = str_dup(key);
		int64_t sent, unsent = 0, stream = 0;
		if (!line.p || !str_i64(str_cut(&line, ' '), &sent))
			continue;
		(void)str_i64(str_cut(&line, ' '), &unsent);
		(void)str_i64(line, &stream);
		*position_of(f, name) = (struct position){ .sent = sent, .size = sent + unsent,
							   .stream = (uint32_t)stream };
	}
}

/* Writes a line "KEY SENT [UNSENT STREAM]" for each file. */
static int save(struct log_forward *f, struct err *e)
{
	AUTO_FREE char *path = node_path(&f->lg->node, "log-forward");
	AUTO_BUF struct buf out = BUF_INIT;
	map_each(&f->positions, entry) {
		const struct position *p = entry->value;
		buf_printf(&out, "%s %lld", entry->key, (long long)p->sent);
		if (p->size > p->sent || p->stream != 0)
			buf_printf(&out, " %lld %u", (long long)(p->size - p->sent), p->stream);
		buf_putc(&out, '\n');
	}
	int rc = keeper_write(path, 0600, buf_view(&out), e);
	f->changed = rc != 0;
	return rc;
}

/* Whether the last scan would have found the file. */
static bool was_sought(const struct log_forward *f, const char *key, const struct position *p)
{
	if (key[0] != 'c' && (!f->work_dir || strcmp(key, TASKS_BEGUN) == 0))
		return false;
	return f->all || p->changed_sec >= f->since_us / SEC;
}

/* Whether the last scan found a file to which this stream is written. */
static bool continues(struct log_forward *f, uint32_t stream)
{
	map_each(&f->positions, entry) {
		const struct position *p = entry->value;
		if (p->seen && p->stream == stream)
			return true;
	}
	return false;
}

/*
 * Drops the positions of deleted files and counts their unsent bytes as lost. A scan can miss a
 * file that is being renamed, so a file counts as deleted only after two scans.
 */
static void forget_gone(struct log_forward *f)
{
	map_each(&f->positions, entry) {
		struct position *p = entry->value;
		if (p->seen || !was_sought(f, entry->key, p))
			continue;
		if (!p->missed) {
			p->missed = true;
			f->all_again |= f->all;
			continue;
		}
		f->lost += MAX(p->size - p->sent, (int64_t)0);
		f->overtaken += p->stream != 0 && continues(f, p->stream);
		f->changed = true;
		free(map_remove_c(&f->positions, entry->key));
	}
}

/*
 * Whether rotation deleted the files before this new one unseen. forget_gone reports the streams
 * that an earlier scan has found.
 */
static bool lacks_beginning(struct log_forward *f, const char *top, const struct log_source *source,
			    int fd)
{
	if (!source->task || fgetxattr(fd, LOG_MARK_SUCCESSOR, NULL, 0) <= 0)
		return false;
	for (unsigned age = source->age + 1; age <= source->age + 2; age++) {   /* a rotation skips one */
		AUTO_FREE char *path = xasprintf("%.*s.%u", (int)stem_len(source), source->path, age);
		AUTO_FD int older = log_file_below(top, path);
		if (older >= 0)
			return false;
	}
	uint32_t stream = stream_of(source);
	map_each(&f->positions, entry)
		if (((const struct position *)entry->value)->stream == stream)
			return false;
	return true;
}

/* ---- reading ---- */

static bool batch_full(const struct log_forward *f) { return f->batch.len >= f->body_bytes; }

/* A task's service is its app or job. */
static void begin_service(const struct log_forward *f, const char *task, struct jw *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *app = permission_app_of_task(&a, str_of(task));
	if (app && permission_app_is_run(app))
		*strrchr(app, '/') = '\0';
	log_otlp_service(w, f->lg->node.hostname, app ? app : "dcos");
}

static int64_t take_lines(struct log_forward *f, const struct log_source *source, struct jw *w, struct str text, bool whole,
			  int64_t shift_us, int64_t earliest_us)
{
	const char *host = f->lg->node.hostname;
	int64_t changed_us = (int64_t)source->st.st_mtim.tv_sec * SEC, at_us = changed_us;
	size_t done = 0;
	if (!f->to.syslog_host && source->task)
		begin_service(f, source->task, w);
	while (done < text.len && !batch_full(f)) {
		struct str rest = str_from(text, done);
		ssize_t newline = str_find(rest, '\n');
		if (newline < 0 && !whole && rest.len < LINE_BYTES_MAX)
			break;
		struct str line = str_head(rest, MIN(newline >= 0 ? (size_t)newline : rest.len, (size_t)LINE_BYTES_MAX));
		done += line.len + (newline >= 0 && line.len == (size_t)newline);
		/* else keep the previous line's time */
		(void)scan_time_shifted(line, changed_us, shift_us, &at_us);
		if (at_us < earliest_us)         /* a date in its text; collectors refuse old lines */
			at_us = changed_us;
		if (line.len == 0)
			continue;
		if (f->to.syslog_host)
			log_syslog(&f->batch, f->to.framing, host, source, at_us, line);
		else
			log_otlp_record(w, source, at_us, line);
		f->lines++;
	}
	return (int64_t)done;
}

/* Adds up to `room` bytes of new lines to the batch. Returns the number of bytes read. */
static size_t read_source(struct log_forward *f, const char *top, const struct log_source *source, struct jw *w, size_t room)
{
	AUTO_FD int fd = log_file_below(top, source->path);
	struct stat st;
	int64_t made_sec;
	char key[64];
	if (fd < 0 || fstat(fd, &st) != 0 || !key_of(fd, "", source->task ? 't' : 'c', key, &made_sec))
		return 0;
	bool old = source->task ? !map_find_c(&f->positions, TASKS_BEGUN) && made_sec < f->started_sec : f->fresh;
	if (!old && !map_find_c(&f->positions, key))
		f->overtaken += lacks_beginning(f, top, source, fd);
	struct position *p = position_of(f, key);
	p->seen = true;
	p->missed = false;
	p->stream = source->task && source->age == 0 ? stream_of(source) : 0;
	f->changed |= p->size != st.st_size;
	p->size = st.st_size;
	p->changed_sec = st.st_mtim.tv_sec;
	f->newest_us = MAX(f->newest_us, p->changed_sec * SEC);
	p->next = p->sent = old ? st.st_size : p->sent > st.st_size ? 0 : p->sent;
	if (p->sent == st.st_size)
		return 0;
	if (room == 0 || batch_full(f)) {
		f->more = true;
		return 0;
	}
	AUTO_FREE char *text = xmalloc(room);
	ssize_t n = pread(fd, text, room, p->sent);
	bool ended = source->age > 0 || f->now_us / SEC - st.st_mtim.tv_sec > ENDED_SEC;
	if (n <= 0)
		return 0;
	p->next = p->sent + take_lines(f, source, w, str_n(text, (size_t)n), ended && p->sent + n == st.st_size,
				       log_file_zone_shift(fd), p->caught_up_sec * SEC - BUFFERED_US);
	f->more |= p->next < st.st_size && ((size_t)n == room || batch_full(f));
	return (size_t)n;
}

/* Rotated files come first. */
static int oldest_first(const void *a, const void *b)
{
	const struct log_source *x = a, *y = b;
	return x->age != y->age ? (x->age > y->age ? -1 : 1) : x->st.st_mtim.tv_sec < y->st.st_mtim.tv_sec ? -1 : x->st.st_mtim.tv_sec > y->st.st_mtim.tv_sec;
}

static size_t read_all(struct log_forward *f, const char *top, struct log_files *files, struct jw *w, size_t room)
{
	if (files->count > 0)
		qsort(files->rows, files->count, sizeof(*files->rows), oldest_first);
	for (size_t i = 0; i < files->count; i++)
		room -= MIN(read_source(f, top, &files->rows[i], w, room), room);
	return room;
}

/* ---- syslog ---- */

static int connect_to(const struct log_forward *f, struct err *e)
{
	struct addrinfo want = { .ai_socktype = SOCK_STREAM }, *found = NULL;
	const struct timeval limit = { .tv_sec = TIMEOUT_SEC };
	char port[16];
	int fd = -1;
	(void)snprintf(port, sizeof(port), "%u", f->to.syslog_port);
	if (getaddrinfo(f->to.syslog_host, port, &want, &found) != 0)
		return err_set(e, E_NOTFOUND, "cannot resolve '%s'", f->to.syslog_host);
	for (const struct addrinfo *at = found; at && fd < 0; at = at->ai_next) {
		fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
		if (fd < 0)
			continue;
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
		if (connect(fd, at->ai_addr, at->ai_addrlen) != 0)
			(void)close(MOVE_FD(fd));
	}
	freeaddrinfo(found);
	return fd >= 0 ? fd : err_sys(e, "connect to %s", f->to.url);
}

/*
 * Sends the batch. Syslog has no acknowledgements; a server that closes after our shutdown has read
 * everything.
 */
static int send_syslog(const struct log_forward *f, struct err *e)
{
	AUTO_FD int fd = connect_to(f, e);
	struct str rest = buf_view(&f->batch);
	char reply[64];
	ssize_t n = 0;
	if (fd < 0)
		return e->code;
	while (rest.len > 0 && (n = send(fd, rest.p, rest.len, MSG_NOSIGNAL)) > 0)
		rest = str_from(rest, (size_t)n);
	if (rest.len > 0 || shutdown(fd, SHUT_WR) != 0)
		return err_sys(e, "send to %s", f->to.url);
	while ((n = recv(fd, reply, sizeof(reply), 0)) > 0)
		;
	return n == 0 ? 0 : err_sys(e, "wait for %s to read the batch", f->to.url);
}

static void on_worker(struct work *work)
{
	struct log_forward *f = container_of(work, struct log_forward, work);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct log_files components = { .arena = &arena }, tasks = { .arena = &arena };
	struct jw w = { .depth = 0 };
	int64_t since = f->all ? 0 : f->since_us;
	map_each(&f->positions, entry)
		((struct position *)entry->value)->seen = false;
	if (!f->to.syslog_host)
		w = log_otlp_begin(&f->batch, f->lg->node.hostname);
	log_files_of_components(f->lg->config.common.state_dir, since, &components);
	if (f->work_dir)
		log_files_of_tasks(f->work_dir, since, &tasks);
	size_t room = read_all(f, f->lg->config.common.state_dir, &components, &w, BATCH_BYTES);
	if (f->work_dir) {
		(void)read_all(f, f->work_dir, &tasks, &w, room);
		f->begun |= !map_find_c(&f->positions, TASKS_BEGUN);
		(void)position_of(f, TASKS_BEGUN);
	}
	if (!f->to.syslog_host)
		log_otlp_end(&w);
	forget_gone(f);
	if (f->to.syslog_host && !f->to.tls && f->lines > 0)
		(void)send_syslog(f, &f->err);
}

/* ---- forwarding cycle ---- */

static void on_timer(struct loop_timer *t);

static void rest(struct log_forward *f, int64_t delay_us) { loop_timer_start(f->lg->node.loop, &f->timer, delay_us, on_timer); }

/* Warns once, not at each batch, while the disk is full. */
static void save_or_warn(struct log_forward *f)
{
	struct err e = { 0 };
	bool failed = save(f, &e) != 0;
	if (failed && !f->unsaved)
		LOG(WARN, "some lines will be forwarded twice after a restart", "reason=\"%s\"", e.text);
	f->unsaved = failed;
}

static void on_taken(struct log_forward *f)
{
	map_each(&f->positions, entry) {
		struct position *p = entry->value;
		if (p->seen)
			p->sent = p->next;
		if (p->seen && p->sent == p->size)
			p->caught_up_sec = p->changed_sec;
	}
	if (f->failing)
		LOG(INFO, "logs are forwarded again", "to=%s", f->to.url);
	f->failing = false;
	if (f->lines > 0 || f->changed)
		save_or_warn(f);
	if (!f->more) {
		/*
		 * A last line may be incomplete, and the clock may be ahead of the file system's.
		 */
		f->since_us = MIN(f->now_us, f->newest_us) - MINUTE;
		f->all_us = f->all ? f->now_us : f->all_us;
	}
	rest(f, !f->more ? PERIOD_US : f->awaited ? PAUSE_US : 0);
}

/* Returns the next pause. Up to a quarter is random, so that the nodes do not retry together. */
static int64_t back_off(struct log_forward *f)
{
	uint32_t chance;
	rnd_bytes(&chance, sizeof(chance));
	f->backoff_us = f->failing ? MIN(2 * f->backoff_us, BACKOFF_US_MAX) : BACKOFF_US_MIN;
	return f->backoff_us - chance % (f->backoff_us / 4);
}

/* asked_us: the pause that the collector asks for, or 0 */
static void on_failed(struct log_forward *f, const struct err *e, int64_t asked_us)
{
	int64_t own_us = back_off(f), retry_us = asked_us > 0 ? asked_us : own_us;
	if (!f->failing)
		LOG(WARN, "logs wait until they can be forwarded", "to=%s reason=\"%s\" retry_secs=%d",
		    f->to.url, e->text, (int)(retry_us / SEC));
	f->failing = true;
	f->failure = *e;
	if (f->changed)
		save_or_warn(f);         /* the sizes, to report a loss even after a restart */
	rest(f, retry_us);
}

static int64_t retry_after(const struct http_answer *a)
{
	uint64_t seconds;
	if (!str_u64(http_header_get(&a->headers, "Retry-After"), &seconds))
		return 0;
	return MAX((int64_t)MIN(seconds, (uint64_t)RETRY_SEC_MAX), (int64_t)1) * SEC;
}

/* Logs the first refusal and, later, the total: a warning per batch would itself be forwarded. */
static void count_refused(struct log_forward *f, int64_t lines)
{
	if (lines > 0 && f->refused == 0)
		LOG(WARN, "the collector refuses log lines; they are not sent again, see its log",
		    "lines=%lld to=%s", (long long)lines, f->to.url);
	if (lines == 0 && f->refused > 0)
		LOG(INFO, "the collector accepts all log lines again", "refused_lines=%lld to=%s",
		    (long long)f->refused, f->to.url);
	f->refused = lines > 0 ? f->refused + lines : 0;
}

/* Returns the count of OTLP's partial success, which JSON may carry as a string. */
static int64_t rejected_in(const struct log_forward *f, struct str reply)
{
	static const char path[] = "partialSuccess.rejectedLogRecords";
	AUTO_JSON yyjson_doc *doc = yyjson_read(reply.p, reply.len, 0);
	yyjson_val *root = yyjson_doc_get_root(doc);
	int64_t lines;
	if (!str_i64(str_of(json_str(root, path, "")), &lines))
		lines = json_int(root, path, 0);
	return MIN(MAX(lines, (int64_t)0), (int64_t)f->lines);
}

static void post(struct log_forward *f, struct str body,
		 void (*done)(struct http_call *c, const struct http_answer *a, const struct err *e))
{
	struct http_call_spec spec = {
		.method = POST, .url = f->to.url, .headers = f->to.headers, .body = body,
		.tls = f->to.tls, .proxy = f->to.tls ? http_proxy_for(f->to.url) : NULL,
		.timeout_us = TIMEOUT_SEC * SEC, .connect_timeout_us = TIMEOUT_SEC * SEC,
	};
	const struct http_call_events events = { .done = done };
	f->call = http_call_start(f->lg->node.loop, &spec, &events, f);
}

/*
 * OTLP forbids retrying a batch after HTTP 400, and it would block all later lines. But a wrong URL
 * can cause that status too, and then the lines must wait. An empty request tells the two apart.
 */
static void on_probed(struct http_call *call, const struct http_answer *a, const struct err *e)
{
	struct log_forward *f = http_call_arg(call);
	struct err refused = { 0 };
	f->call = NULL;
	if (e->code == 0 && (a->status < 300 || a->status == 422)) {     /* 422: no lines */
		count_refused(f, (int64_t)f->lines);
		on_taken(f);
		return;
	}
	(void)err_set(&refused, E_IO, "the collector answered HTTP 400; does it take OTLP as JSON?");
	on_failed(f, &refused, 0);
}

static void on_sent(struct http_call *call, const struct http_answer *a, const struct err *e)
{
	struct log_forward *f = http_call_arg(call);
	struct err refused = { 0 };
	f->call = NULL;
	if (e->code == 0 && a->status == 400) {
		post(f, STR("{\"resourceLogs\":[]}"), on_probed);
		return;
	}
	if (e->code == 0 && a->status == 413 && f->body_bytes > BODY_BYTES_MIN) {
		f->body_bytes = MAX(MIN(f->body_bytes, f->batch.len) / 2, (size_t)BODY_BYTES_MIN);
		rest(f, 0);
		return;
	}
	if (e->code != 0) {
		on_failed(f, e, 0);
	} else if (a->status >= 300) {                   /* a redirect delivers nothing */
		(void)err_set(&refused, E_IO, "the collector answered HTTP %d", a->status);
		on_failed(f, &refused, retry_after(a));
	} else {
		count_refused(f, rejected_in(f, a->body));
		on_taken(f);
	}
}

static void on_sent_securely(struct syslog_tls *s, const struct err *e)
{
	struct log_forward *f = container_of(s, struct log_forward, secure);
	if (e->code != 0)
		on_failed(f, e, 0);
	else
		on_taken(f);
}

static void log_forward_free(struct log_forward *f)
{
	map_each(&f->positions, entry)
		free(entry->value);
	map_fini(&f->positions);
	buf_fini(&f->batch);
	collector_fini(&f->to);
	free(f);
}

static void on_read(struct work *work)
{
	struct log_forward *f = container_of(work, struct log_forward, work);
	struct err e = { 0 };
	f->reading = false;
	if (f->stopped) {
		log_forward_free(f);
		return;
	}
	if (f->lost > 0)
		LOG(WARN, "log lines were removed before they could be forwarded", "bytes=%lld to=%s", (long long)f->lost, f->to.url);
	if (f->overtaken > 0)
		LOG(WARN, "task logs were rotated away before they could be forwarded",
		    "files=%zu to=%s", f->overtaken, f->to.url);
	f->lost = 0;
	f->overtaken = 0;
	/* Save the starting positions now, so that a restart cannot skip later lines. */
	if ((f->fresh || f->begun) && save(f, &e) != 0)
		LOG(WARN, "cannot save the forwarding positions", "reason=\"%s\"", e.text);
	f->fresh = f->begun = false;
	if (f->err.code != 0)
		on_failed(f, &f->err, 0);
	else if (f->lines > 0 && !f->to.syslog_host)
		post(f, buf_view(&f->batch), on_sent);
	else if (f->lines > 0 && f->to.tls)
		syslog_tls_start(&f->secure, f->lg->node.loop, &f->to, buf_view(&f->batch), on_sent_securely);
	else
		on_taken(f);
}

static void on_timer(struct loop_timer *t)
{
	struct log_forward *f = container_of(t, struct log_forward, timer);
	int64_t now_us = loop_unix_us(t->loop);
	/* Scan all files if the agent's are new to us, or if the clock has jumped back. */
	if (f->all_again || f->work_dir != f->lg->work_dir || now_us < f->now_us)
		f->all_us = 0;
	f->work_dir = f->lg->work_dir;
	f->now_us = now_us;
	f->all = f->all_us == 0 || now_us - f->all_us >= ALL_EVERY_US;
	f->all_again = f->more = f->awaited = false;
	f->newest_us = 0;
	f->lines = 0;
	f->err = (struct err){ 0 };
	buf_reset(&f->batch);
	f->reading = true;
	work_submit(t->loop, &f->work, on_worker, on_read);
}

const char *log_forward_failure(const struct log_forward *f) { return f && f->failing ? f->failure.text : NULL; }

bool log_forward_busy(struct log_forward *f)
{
	if (f)
		f->awaited = f->reading || f->call || f->secure.to;
	return f && f->awaited;
}

int log_forward_copied(struct log_forward *f, const char *path, const char *copy, struct err *e)
{
	char from[64], to[64];
	int64_t made_sec;
	struct stat st;
	if (!f)
		return 0;
	if (!key_of(AT_FDCWD, path, 'c', from, &made_sec) ||
	    !key_of(AT_FDCWD, copy, 'c', to, &made_sec) || stat(copy, &st) != 0)
		return err_sys(e, "stat '%s' and '%s'", path, copy);
	struct position *p = position_of(f, from), before = *p;
	*position_of(f, to) = (struct position){ .sent = p->sent, .size = st.st_size,
						 .changed_sec = st.st_mtim.tv_sec };
	*p = (struct position){ .sent = 0 };
	if (save(f, e) == 0)
		return 0;
	*p = before;
	free(map_remove_c(&f->positions, to));
	return e->code;
}

/* ---- start ---- */

int log_forward_start(struct logs *lg, const char *url, struct log_forward **out, struct err *e)
{
	AUTO_FREE char *path = node_path(&lg->node, "log-forward");
	*out = NULL;
	if (!url || !url[0])
		return 0;
	struct log_forward *f = xcalloc(1, sizeof(*f));
	f->lg = lg;
	f->body_bytes = BODY_BYTES_MAX;
	f->started_sec = loop_unix_us(lg->node.loop) / SEC;
	buf_init(&f->batch, BUF_MAX_DEFAULT);
	if (collector_init(&f->to, url, lg->config.forward_headers, lg->config.forward_ca, e) != 0) {
		log_forward_free(f);
		return e->code;
	}
	load(f, path);
	rest(f, 0);
	*out = f;
	return 0;
}

void log_forward_stop(struct log_forward *f)
{
	if (!f)
		return;
	loop_timer_stop(&f->timer);
	http_call_cancel(f->call);
	syslog_tls_cancel(&f->secure);
	f->stopped = true;
	if (!f->reading || work_cancel(&f->work))
		log_forward_free(f);
}
