/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Searches this machine's logs on worker threads and returns the newest matching lines in time
 * order. Files are read most recently modified first, until no remaining file can hold a newer
 * match. Clients query each node with their own credentials.
 *
 *   list_files -> read_files on each thread -> the last to finish writes the reply
 */
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/discovery/edge_logs.h"
#include "roles/log/logs/events.h"
#include "roles/log/logs/log_files.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/log_times.h"
#include "roles/log/node_agent.h"
#include "roles/log/logs/scan.h"
#include "roles/node/access/app_sight.h"
#include "roles/node/machine/components.h"

#define LINES_DEFAULT 1000
#define PIECE_BYTES (256 * KIB)          /* fits a core's cache between pread and scan */
#define READERS 2                        /* the number of worker threads of a loop */
#define MESSAGE_BYTES_MAX (16 * KIB)
#define LOOK_BACK_BYTES (8 * KIB)        /* searched for a multi-line message's time */
#define SAME_MESSAGE_US (2 * MINUTE)     /* precision of the times from log_times.h */
#define BEFORE_MATCH_BYTES 200           /* context kept before the match in a long line */

/* EVENTS: component lines as event sentences. REQUESTS: the edges' lines about apps. */
enum kind { COMPONENTS, EVENTS, TASKS, REQUESTS };

struct hit {
	int64_t at_us, offset;
	const struct log_source *source;
	char *text;
	bool cut, approximate;
	const char *event_kind;          /* static, or NULL */
};

/* One worker's state; it reads one file at a time. */
struct search_reader {
	struct work work;
	struct log_search *s;
	const struct log_source *source;
	struct str piece;                /* the file's bytes at offset piece_at */
	int64_t piece_at;
	size_t ahead;                    /* time_after has found no time in `piece` up to here */
	int fd;
	int64_t shift_us;                /* see scan_zone_shift; set at the first match */
	bool shift_known;
	bool approximate;                /* the last result of time_of is from log_times.h */
};

struct log_search {
	struct work work;                /* lists the files */
	struct search_reader readers[READERS];
	int running;                     /* work items whose callback has not run yet */
	struct http_req *r;
	struct logs *lg;
	enum kind kind;
	struct log_query query;
	int64_t since_us, until_us;
	size_t limit;
	struct str only;                 /* filter on the task or component name; empty: all */
	struct str event_kinds;          /* separated by commas; empty: all events */
	struct app_sight sight;
	atomic_bool stop;                /* the client disconnected */

	/* used by the workers */
	struct arena arena;
	struct log_files files;
	atomic_size_t next;              /* index of the next unclaimed file */
	atomic_int reading;              /* readers that have not finished */
	_Atomic int64_t oldest_us;       /* older lines cannot make it into `limit` */
	atomic_size_t searched;          /* files that passed the name filter */
	_Atomic int64_t bytes;           /* bytes read */
	pthread_mutex_t lock;            /* guards the rest while readers run */
	struct log_times times;
	bool times_loaded, more;
	struct hit *hits;
	size_t count, cap;
	struct buf answer;
};

/* ---- hits ---- */

static int by_time(const void *a, const void *b)
{
	const struct hit *x = a, *y = b;
	if (x->at_us != y->at_us)
		return x->at_us < y->at_us ? -1 : 1;
	if (x->source != y->source)      /* rotated files first */
		return x->source->age != y->source->age ? (x->source->age > y->source->age ? -1 : 1) : x->source < y->source ? -1 : 1;
	return x->offset < y->offset ? -1 : x->offset > y->offset;
}

/* Drops all but the newest `limit` hits. */
static void thin_out(struct log_search *s)
{
	if (s->count <= s->limit)
		return;
	size_t gone = s->count - s->limit;
	qsort(s->hits, s->count, sizeof(*s->hits), by_time);
	for (size_t i = 0; i < gone; i++)
		free(s->hits[i].text);
	memmove(s->hits, s->hits + gone, s->limit * sizeof(*s->hits));
	s->count = s->limit;
	s->oldest_us = s->hits[0].at_us;
	s->more = true;
}

/* Returns a heap copy of the line, or of the part around the match. NULs become spaces. */
static char *excerpt(struct str line, const struct log_query *q)
{
	ssize_t at = line.len > MESSAGE_BYTES_MAX ? scan_find(line, q->text, q->fold) : 0;
	if (at > BEFORE_MATCH_BYTES && (size_t)at + q->text.len > MESSAGE_BYTES_MAX)
		line = str_from(line, (size_t)at - BEFORE_MATCH_BYTES);
	line.len = MIN(line.len, (size_t)MESSAGE_BYTES_MAX);
	char *text = xcalloc(1, line.len + 1);
	for (size_t i = 0; i < line.len; i++)
		text[i] = line.p[i] ? line.p[i] : (char)' ';
	return text;
}

static void keep(struct search_reader *d, int64_t at_us, int64_t offset, struct str line, const char *kind)
{
	struct log_search *s = d->s;
	char *text = excerpt(line, &s->query);
	pthread_mutex_lock(&s->lock);
	ARRAY_GROW(s->hits, s->count, s->cap, 256);
	s->hits[s->count++] = (struct hit){ at_us, offset, d->source, text,
					    line.len > MESSAGE_BYTES_MAX, d->approximate, kind };
	if (s->count >= 2 * s->limit)
		thin_out(s);
	pthread_mutex_unlock(&s->lock);
}

/* ---- dating lines ---- */

/* Finds the timestamp of the nearest line before `offset` that has one. */
static bool time_before(const struct search_reader *d, size_t offset, int64_t latest_us, int64_t *out)
{
	struct str before = str_head(d->piece, offset);
	for (size_t left = LOOK_BACK_BYTES; before.len > 0;) {
		before.len--;                    /* the newline */
		ssize_t newline = str_rfind(before, '\n');
		struct str line = str_from(before, (size_t)(newline + 1));
		if (scan_time_shifted(line, latest_us, d->shift_us, out))
			return true;
		if (line.len >= left)
			return false;
		left -= line.len;
		before = str_head(before, (size_t)(newline + 1));
	}
	return false;
}

/* Finds the timestamp of a line shortly after `end`, which grows from call to call. */
static bool time_after(struct search_reader *d, size_t end, int64_t latest_us, int64_t *out)
{
	for (d->ahead = MAX(d->ahead, end); d->ahead < MIN(d->piece.len, end + LOOK_BACK_BYTES);) {
		struct str rest = str_from(d->piece, d->ahead), line = str_cut(&rest, '\n');
		if (scan_time_shifted(line, latest_us, d->shift_us, out))
			return true;
		d->ahead += line.len + 1;
	}
	return false;
}

static int64_t time_written(const struct search_reader *d, size_t end)
{
	struct log_search *s = d->s;
	pthread_mutex_lock(&s->lock);
	if (!s->times_loaded && s->kind == TASKS)
		log_times_load(s->lg->config.common.state_dir, &s->times);
	s->times_loaded = true;
	int64_t at = log_times_of(&s->times, &d->source->st, d->piece_at + (int64_t)end);
	pthread_mutex_unlock(&s->lock);
	return at;
}

/*
 * Returns a line's time. A line without a timestamp takes that of the previous message if it
 * continues that message, as in a stack trace: it is indented, or was written at about the same
 * time.
 */
static int64_t time_of(struct search_reader *d, size_t offset, struct str line)
{
	int64_t at, changed_us = (int64_t)d->source->st.st_mtim.tv_sec * SEC;
	if (!d->shift_known)
		d->shift_us = log_file_zone_shift(d->fd);
	d->shift_known = true;
	d->approximate = false;
	if (scan_time_shifted(line, changed_us, d->shift_us, &at))
		return at;
	bool follows = time_before(d, offset, changed_us, &at);
	if (follows && (d->s->kind != TASKS || str_trim(line).p != line.p))
		return at;
	int64_t written_us = time_written(d, offset + line.len);
	if (follows && written_us - at < SAME_MESSAGE_US)
		return at;
	/*
	 * Without a note, written_us is the file's mtime, which is right only for its last lines.
	 */
	bool noted = written_us < changed_us;
	int64_t next_us = 0;
	bool precedes = time_after(d, offset + line.len, changed_us, &next_us);
	d->approximate = !follows || noted || !precedes;
	/* A note comes up to a minute late, which would sort the line behind its successors. */
	if (precedes && (!noted || written_us - next_us < SAME_MESSAGE_US))
		written_us = MIN(written_us, next_us);
	return d->approximate ? written_us : at;
}

/* A tenant sees an event only if all that it names is theirs. */
static bool shows_event(const struct app_sight *sight, struct str line)
{
	if (!sight->policy)
		return true;
	struct event_owner owner = event_owner_of(line);
	if (owner.job.len > 0)
		return app_sight_has_job(sight, owner.job);
	bool shown = owner.ids.len > 0;
	while (shown && owner.ids.p)
		shown = app_sight_has(sight, str_trim(str_cut(&owner.ids, ',')));
	return shown;
}

/* The line begins "TIME app=ID ". `only` is an app or a group. */
static bool shows_request(const struct log_search *s, struct str line)
{
	(void)str_cut(&line, '=');
	const struct str app = line.p ? str_cut(&line, ' ') : STR("");
	return str_starts(app, STR("/")) && str_starts(app, s->only) &&
	       (app.len == s->only.len || app.p[s->only.len] == '/') && app_sight_has(&s->sight, app);
}

static bool wants_kind(struct str wanted, const char *kind)
{
	bool found = wanted.len == 0;
	while (kind && !found && wanted.p)
		found = str_eq_c(str_cut(&wanted, ','), kind);
	return found;
}

static bool on_line(void *arg, size_t offset, struct str line)
{
	struct search_reader *d = arg;
	struct log_search *s = d->s;
	AUTO_BUF struct buf sentence = BUF_INIT;
	if (s->kind == EVENTS && !(event_is_about(line, s->only) && event_read(line, &sentence) &&
				   shows_event(&s->sight, line)))
		return true;
	const char *kind = s->kind == EVENTS ? event_kind(line) : NULL;
	if (s->kind == EVENTS && !wants_kind(s->event_kinds, kind))
		return true;
	if (s->kind == REQUESTS && !shows_request(s, line))
		return true;
	int64_t at = time_of(d, offset, line) / MSEC * MSEC;     /* clients see and query milliseconds */
	if (at >= s->since_us && at <= s->until_us && at >= atomic_load(&s->oldest_us))
		keep(d, at, d->piece_at + (int64_t)offset, s->kind == EVENTS ? buf_view(&sentence) : line, kind);
	return !atomic_load_explicit(&s->stop, memory_order_relaxed);
}

/* ---- files ---- */

static void scan_file(struct search_reader *d, const char *top, char *piece)
{
	AUTO_FD int fd = log_file_below(top, d->source->path);
	d->fd = fd;
	d->shift_known = false;
	atomic_fetch_add(&d->s->searched, 1);
	for (d->piece_at = 0; fd >= 0 && !atomic_load(&d->s->stop);) {
		ssize_t n = pread(fd, piece, PIECE_BYTES, d->piece_at);
		if (n <= 0)
			return;
		d->piece = str_n(piece, (size_t)n);
		ssize_t newline = n == PIECE_BYTES ? str_rfind(d->piece, '\n') : -1;
		if (newline >= 0)
			d->piece.len = (size_t)newline + 1;      /* start the next piece at a line boundary */
		d->ahead = 0;
		scan_lines(d->piece, &d->s->query, on_line, d);
		d->piece_at += (int64_t)d->piece.len;
		atomic_fetch_add_explicit(&d->s->bytes, (int64_t)d->piece.len, memory_order_relaxed);
	}
}

static int newest_first(const void *a, const void *b)
{
	const struct log_source *x = a, *y = b;
	return x->st.st_mtim.tv_sec != y->st.st_mtim.tv_sec ? (x->st.st_mtim.tv_sec > y->st.st_mtim.tv_sec ? -1 : 1) : 0;
}

/* Whether `name` is a part of the task's id, or the id of its app, group or job. */
static bool names_task(struct str name, struct str task)
{
	if (name.len > 1 && str_ends(name, STR("/")))
		return event_is_about(task, str_head(name, name.len - 1));
	if (str_find(name, '/') >= 0)
		return event_is_about(task, name);
	/* The tasks of the job nightly.backup have ids such as nightly_backup_RUN.UUID. */
	size_t same = 0;
	while (same < MIN(name.len, task.len) &&
	       task.p[same] == (name.p[same] == '.' ? '_' : name.p[same]))
		same++;
	return (same == name.len && str_starts(str_from(task, same), STR("_"))) ||
	       scan_find(task, name, false) >= 0;
}

static bool wanted(const struct log_search *s, const struct log_source *f)
{
	if (s->kind == REQUESTS)
		return cstr_eq(f->component, EDGE_REQUESTS_LOG);
	if (s->only.len == 0 || s->kind == EVENTS)
		return true;
	if (f->task)
		return names_task(s->only, str_of(f->task));
	return scan_find(str_of(f->component), s->only, false) >= 0;
}

/* ---- the reply ---- */

static void write_hit(const struct log_search *s, struct jw *w, const struct hit *h)
{
	const struct log_source *f = h->source;
	jw_obj(w, NULL);
	jw_time(w, "time", h->at_us);
	if (s->kind == EVENTS) {
		jw_str(w, "event", h->text);
		if (h->event_kind)
			jw_str(w, "kind", h->event_kind);
		jw_end(w);
		return;
	}
	if (f->task) {
		jw_str(w, "task", f->task);
		jw_str(w, "framework_id", f->framework);
		jw_str(w, "container_id", f->container);
	} else {
		jw_str(w, "component", f->component);
	}
	jw_str(w, "file", f->file);
	jw_str(w, "message", h->text);
	jw_int(w, "offset", h->offset);
	if (h->approximate)
		jw_bool(w, "approximate", true);
	if (h->cut)
		jw_bool(w, "cut", true);
	jw_end(w);
}

static void write_answer(struct log_search *s)
{
	struct jw w = jw_start(&s->answer);
	jw_obj(&w, NULL);
	jw_arr(&w, "lines");
	for (size_t i = 0; i < s->count; i++)
		write_hit(s, &w, &s->hits[i]);
	jw_end(&w);
	jw_bool(&w, "more", s->more);            /* older lines match, too */
	jw_int(&w, "files", (int64_t)s->files.count);
	jw_int(&w, "searched", (int64_t)atomic_load(&s->searched));
	jw_int(&w, "bytes", atomic_load(&s->bytes));
	jw_end(&w);
}

static const char *top_of(const struct log_search *s) { return s->kind == TASKS ? s->lg->work_dir : s->lg->config.common.state_dir; }

static void drop_hidden_tasks(struct log_search *s)
{
	size_t count = 0;
	for (size_t i = 0; i < s->files.count; i++)
		if (app_sight_has(&s->sight, str_of(s->files.rows[i].task)))
			s->files.rows[count++] = s->files.rows[i];
	s->files.count = count;
}

static void list_files(struct work *work)
{
	struct log_search *s = container_of(work, struct log_search, work);
	s->files.arena = &s->arena;
	(s->kind == TASKS ? log_files_of_tasks : log_files_of_components)(top_of(s), s->since_us, &s->files);
	if (s->kind == TASKS)
		drop_hidden_tasks(s);
	if (s->files.count > 0)
		qsort(s->files.rows, s->files.count, sizeof(*s->files.rows), newest_first);
}

static void read_files(struct work *work)
{
	struct search_reader *d = container_of(work, struct search_reader, work);
	struct log_search *s = d->s;
	AUTO_FREE char *piece = xmalloc(PIECE_BYTES);
	for (size_t i; (i = atomic_fetch_add(&s->next, 1)) < s->files.count && !atomic_load(&s->stop);) {
		d->source = &s->files.rows[i];
		if (((int64_t)d->source->st.st_mtim.tv_sec + 1) * SEC < atomic_load(&s->oldest_us))
			break;                   /* the remaining files are even older */
		if (wanted(s, d->source))
			scan_file(d, top_of(s), piece);
	}
	if (atomic_fetch_sub(&s->reading, 1) > 1)
		return;
	thin_out(s);
	if (s->count > 0)
		qsort(s->hits, s->count, sizeof(*s->hits), by_time);
	write_answer(s);
}

/* ---- requests ---- */

static void search_free(struct log_search *s)
{
	s->lg->searches--;
	for (size_t i = 0; i < s->count; i++)
		free(s->hits[i].text);
	free(s->hits);
	log_times_fini(&s->times);
	app_sight_fini(&s->sight);
	buf_fini(&s->answer);
	arena_fini(&s->arena);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

static void work_ended(struct log_search *s)
{
	if (--s->running > 0)
		return;
	if (s->r) {
		s->r->gone = NULL;
		http_reply_json(s->r, 200, &s->answer);
	}
	search_free(s);
}

static void read_done(struct work *work) { work_ended(container_of(work, struct search_reader, work)->s); }

static void list_done(struct work *work)
{
	struct log_search *s = container_of(work, struct log_search, work);
	atomic_store(&s->reading, READERS);
	for (size_t i = 0; i < READERS && s->r; i++) {
		s->readers[i].s = s;
		s->running++;
		work_submit(s->lg->node.loop, &s->readers[i].work, read_files, read_done);
	}
	work_ended(s);
}

static void search_gone(struct http_req *r)
{
	struct log_search *s = r->user;
	struct work *all[] = { &s->work, &s->readers[0].work, &s->readers[1].work };
	int dropped = 0;
	s->r = NULL;
	atomic_store(&s->stop, true);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		dropped += all[i]->fn && work_cancel(all[i]);
	while (dropped-- > 0)
		work_ended(s);                   /* the last call frees s; running work stops soon */
}

static bool read_when(struct http_req *r, const char *name, int64_t fallback, int64_t *out)
{
	struct str text = http_query(r, name);
	*out = fallback;
	return text.len == 0 || time_parse_when(text, loop_unix_us(r->loop), out);
}

/* Parses each ?field=NAME=VALUE. Returns false if one is malformed or there are too many. */
static bool read_fields(struct log_search *s, struct http_req *r)
{
	struct log_query *q = &s->query;
	for (struct str field; (field = http_query_n(r, "field", q->field_count)).len > 0;) {
		struct str value = str_of(arena_str(&s->arena, field)), name = str_cut(&value, '=');
		if (!value.p || name.len == 0 || q->field_count == LOG_QUERY_FIELDS)
			return false;
		q->fields[q->field_count].name = name;
		q->fields[q->field_count++].value = value;
		if (q->text.len == 0) {          /* a text search is faster than testing each line */
			q->text = scan_plain_part(value);
			q->fold = false;
		}
	}
	return true;
}

/* Maps "marathon", "dcos-marathon" or "dcos-marathon.service" to the role that logs for it. */
static struct str role_named(struct arena *a, struct str name)
{
	const char *before = str_starts(name, STR("dcos-")) ? "" : "dcos-";
	const char *behind = str_ends(name, STR(".service")) ? "" : ".service";
	const char *role = component_role(arena_printf(a, "%s" STR_FMT "%s", before, STR_ARG(name), behind));
	return role ? str_of(role) : name;
}

/* Parses the query parameters. Returns NULL or an error message. */
static const char *read_query(struct log_search *s, struct http_req *r)
{
	struct str level = http_query(r, "level"), limit = http_query(r, "limit");
	uint64_t lines = LINES_DEFAULT;
	s->query.text = str_of(arena_str(&s->arena, http_query(r, "text")));
	s->query.fold = scan_folds(s->query.text);
	s->only = str_of(arena_str(&s->arena, http_query(r, "name")));
	s->event_kinds = str_of(arena_str(&s->arena, http_query(r, "kind")));
	s->query.severity = scan_severity_of(level);
	if (s->kind == COMPONENTS)
		s->only = role_named(&s->arena, s->only);
	if (!read_fields(s, r))
		return "field must be NAME=VALUE, such as status=500, and may be given at most 8 times";
	if (level.len > 0 && s->query.severity == SEVERITY_NONE)
		return "level must be one of debug, info, warn, error";
	if (limit.len > 0 && (!str_u64(limit, &lines) || lines == 0 || lines > LIMIT_LOG_SEARCH_LINES))
		return "limit must be a number of lines from 1 to 10000";
	s->limit = (size_t)lines;
	if (!read_when(r, "since", 0, &s->since_us) || !read_when(r, "until", INT64_MAX, &s->until_us))
		return "since and until must be times such as 2026-01-31T12:00:00Z, or ages such as 1h";
	return NULL;
}

static void start(struct http_req *r, enum kind kind)
{
	struct logs *lg = r->arg;
	if (lg->searches >= LIMIT_LOG_SEARCHES) {
		http_set_header(r, "Retry-After", "1");
		http_reply_message(r, 503,
				   "This node is already running %d searches; try again in a "
				   "moment",
				   LIMIT_LOG_SEARCHES);
		return;
	}
	struct log_search *s = xcalloc(1, sizeof(*s));
	s->lg = lg;
	s->kind = kind;
	if (kind == TASKS || kind == REQUESTS)
		s->sight = app_sight_of(access_door_of(&lg->routes), r, "agent:files", "task:files");
	else if (kind == EVENTS)
		s->sight = app_sight_of(access_door_of(&lg->routes), r, "logs:read", "task:metrics");
	s->answer = (struct buf)BUF_INIT;
	arena_init(&s->arena, ARENA_MAX_DEFAULT);
	pthread_mutex_init(&s->lock, NULL);
	lg->searches++;
	const char *wrong = read_query(s, r);
	if (wrong) {
		http_reply_message(r, 400, "%s", wrong);
		search_free(s);
		return;
	}
	s->r = r;
	r->user = s;
	r->gone = search_gone;
	s->running = 1;
	work_submit(r->loop, &s->work, list_files, list_done);
}

static void search_components(struct http_req *r) { start(r, COMPONENTS); }
static void search_requests(struct http_req *r) { start(r, REQUESTS); }
static void search_events(struct http_req *r) { start(r, EVENTS); }

/* ---- task search: needs the agent's work directory ---- */

static void search_tasks_here(struct http_req *r)
{
	struct logs *lg = r->arg;
	AUTO_FREE char *agent_log = node_path(&lg->node, "agent.log");
	bool master, agent;
	units_where(lg, &master, &agent);
	if (lg->work_dir)
		start(r, TASKS);
	else if (agent || access(agent_log, F_OK) == 0)
		http_reply_message(r, 503, "The agent of this node does not answer, so the logs of its "
				   "tasks cannot be found; start the agent");
	else
		http_reply(r, 200, "application/json", STR("{\"lines\":[],\"more\":false,\"files\":0,\"bytes\":0}"));
}

static void search_tasks(struct http_req *r)
{
	if (((struct logs *)r->arg)->work_dir)
		start(r, TASKS);
	else
		logs_refresh_agent(r, search_tasks_here);
}

#define HELP " that match ?text= ?level= ?field=NAME=VALUE ?name= ?since= ?until= ?limit="
const struct route search_routes[] = {
	/* method path                      handler            permission     body help */
	{ GET, "/v2/search/components",     search_components, "logs:read",   0,   "Lines of this node's components" HELP },
	{ GET, "/v2/search/tasks",          search_tasks,      "logs:tasks",  0,   "Lines of this node's tasks, including ended ones," HELP },
	{ GET, "/v2/search/requests",       search_requests,   "logs:tasks",  0,   "Lines of this node's edges about apps" HELP },
	{ GET, "/v2/events",                search_events,     "logs:events", 0,   "Events on this node ?name=APP,NODE,… ?kind= ?since= ?until= ?limit=" },
	ROUTE_END,
};
