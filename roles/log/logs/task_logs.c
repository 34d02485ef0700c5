/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dcos-log task API, version 2. A master looks up the task, preferring running ones, and
 * redirects the client to its agent, whose log role reads the file. Whole files and directories
 * come from the agent's files API. Source: dcos-log, api/v2.
 */
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/http/send_file.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/log/logs/journal.h"
#include "roles/log/logs/log_files.h"
#include "roles/log/log_int.h"
#include "roles/log/node_agent.h"

#define READ_BYTES_MAX (16 * MIB)        /* in memory at a time */

/* ---- masters: locating the task ---- */

struct task_lookup {
	struct arena arena;
	struct str id;
	const char *agent, *sandbox, *task;
	bool completed, several;
};

static bool on_task(void *arg, struct str key UNUSED, struct str value)
{
	struct task_lookup *f = arg;
	dcos_ViewTask t;
	if (pb_read(&f->arena, dcos_ViewTask_fields, value, &t, NULL) != 0 || !t.info || !t.info->task_id || !t.info->agent_id || !t.sandbox)
		return true;
	const char *id = t.info->task_id->value;
	bool whole = str_eq_c(f->id, id);
	if (!whole && !memmem(id, strlen(id), f->id.p, f->id.len))
		return true;
	if (f->task && (t.completed && !f->completed) && !whole)
		return true;             /* prefer a running task */
	f->several = f->task && t.completed == f->completed && !whole;
	f->task = id;
	f->agent = t.info->agent_id->value;
	f->sandbox = t.sandbox;
	f->completed = t.completed;
	return !whole;
}

/*
 * Redirects to the task's agent. file: NULL for the directory. verb: a files API operation, or NULL
 * to read lines.
 */
static void send_to_agent(struct http_req *r, const char *file, const char *verb)
{
	struct logs *lg = r->arg;
	struct task_lookup f = { .arena = ARENA_INIT, .id = r->params[0] };
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_BUF struct buf to = BUF_INIT;
	if (f.id.len > 0 && view_begin(lg->node.view, &txn, NULL) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_TASK, on_task, &f, NULL);
	const char *below = f.sandbox ? strstr(f.sandbox, "/frameworks/") : NULL;
	if (!below || f.several) {
		http_reply_message(r, 500, "unable to get canonical task ID: %s '" STR_FMT "'", f.several ? "several tasks match" : "no task matches",
				   STR_ARG(f.id));
	} else if (verb) {
		buf_printf(&to, "/agent/%s/files/%s?path=", f.agent, verb);
		url_encode(&to, str_of(arena_printf(&f.arena, "%s%s%s", f.sandbox, file ? "/" : "", file ? file : "")));
		http_redirect(r, 303, buf_cstr(&to));
	} else {
		buf_printf(&to, "/system/v1/agent/%s/logs/v2/task", f.agent);
		url_encode_path(&to, str_of(arena_printf(&f.arena, "%s/%s", below, file)));
		buf_printf(&to, "%s" STR_FMT, r->query.len > 0 ? "?" : "", STR_ARG(r->query));
		http_redirect(r, 303, buf_cstr(&to));
	}
	arena_fini(&f.arena);
}

static const char *file_named(struct http_req *r) { return arena_str(&r->arena, r->params[1]); }
static void get_stdout(struct http_req *r) { send_to_agent(r, "stdout", NULL); }
static void get_file(struct http_req *r) { send_to_agent(r, file_named(r), NULL); }
static void get_directory(struct http_req *r) { send_to_agent(r, NULL, "browse"); }
static void download_stdout(struct http_req *r) { send_to_agent(r, "stdout", "download"); }
static void download_file(struct http_req *r) { send_to_agent(r, file_named(r), "download"); }

/* ---- agents: lines of a file ---- */

/*
 * Returns the offset `lines` lines after `at` (before, if negative). As in dcos-log, empty lines do
 * not count.
 */
static size_t move(struct str text, size_t at, int64_t lines)
{
	while (lines != 0 && (lines > 0 ? at < text.len : at > 0)) {
		bool down = lines > 0;
		ssize_t newline = down ? str_find(str_from(text, at), '\n') : str_rfind(str_head(text, at - 1), '\n');
		size_t to = !down ? (size_t)(newline + 1) : newline < 0 ? text.len : at + (size_t)newline + 1;
		bool empty = text.p[MIN(at, to)] == '\n';
		at = to;
		lines += empty ? 0 : down ? -1 : 1;
	}
	return at;
}

static bool read_number(struct http_req *r, const char *name, int64_t *out)
{
	struct str text = http_query(r, name);
	return text.len == 0 || str_i64(text, out);
}

/* The requested range of lines. After a reconnect, it starts after the last event. */
struct log_range { int64_t from, skip, limit; bool end; };

static bool read_part(struct http_req *r, struct log_range *out)
{
	struct str cursor = http_query(r, "cursor"), last = http_req_header(r, "Last-Event-ID");
	*out = (struct log_range){ .end = str_eq(cursor, STR("END")) };
	if (last.len > 0) {
		out->end = false;
		return str_i64(last, &out->from) && out->from >= 0;
	}
	return (out->end || str_eq(cursor, STR("BEG")) || read_number(r, "cursor", &out->from)) && read_number(r, "skip", &out->skip) &&
	       read_number(r, "limit", &out->limit) && out->from >= 0;
}

/* Strips leading and trailing empty lines. */
static struct str without_empty(struct str text)
{
	while (text.len > 0 && text.p[0] == '\n')
		text = str_from(text, 1);
	while (text.len > 1 && text.p[text.len - 1] == '\n' && text.p[text.len - 2] == '\n')
		text.len--;
	return text;
}

/* Reads up to READ_BYTES_MAX from `from` to `until` into *out_bytes (heap). */
static struct str read_window(int fd, int64_t from, int64_t until, char **out_bytes)
{
	size_t len = (size_t)MIN(until - from, READ_BYTES_MAX);
	*out_bytes = xmalloc(len + 1);
	ssize_t n = pread(fd, *out_bytes, len, from);
	return str_n(*out_bytes, n > 0 ? (size_t)n : 0);
}

/* Moves *at by `lines` lines. Returns false if they are longer than READ_BYTES_MAX. */
static bool move_in_file(int fd, int64_t size, int64_t lines, int64_t *at)
{
	AUTO_FREE char *bytes = NULL;
	if (lines == 0)
		return true;
	int64_t from = lines < 0 ? MAX(*at - READ_BYTES_MAX, 0) : *at;
	struct str text = read_window(fd, from, lines < 0 ? *at : size, &bytes);
	size_t to = move(text, lines < 0 ? text.len : 0, lines);
	*at = from + (int64_t)to;
	return lines < 0 ? to > 0 || from == 0 : to < READ_BYTES_MAX || *at == size;
}

/* Takes ownership of `file`. */
static void reply_lines(struct http_req *r, int file, int64_t size, const char *path)
{
	AUTO_FD int fd = file;
	AUTO_FREE char *bytes = NULL;
	struct log_range p;
	if (!read_part(r, &p)) {
		http_reply_message(r, 400, "unable to parse cursor, skip or limit: not an integer");
		return;
	}
	bool follows = str_starts(http_req_header(r, "Accept"), STR("text/event-stream"));
	int64_t first = MIN(p.end ? size : p.from, size);
	bool near = move_in_file(fd, size, p.skip, &first), limited = p.limit > 0 && !follows;
	int64_t last = limited ? first : size;
	if (!near || (limited && !move_in_file(fd, size, p.limit, &last)))
		http_reply_message(r, 400, "skip and limit may span at most %lld MB; ask for fewer lines, "
				   "or download the file", (long long)(READ_BYTES_MAX / MIB));
	else if (follows)
		journal_follow_file(r, path, first);
	else if (last - first > READ_BYTES_MAX && lseek(fd, first, SEEK_SET) == first)
		http_reply_file_rest(r, MOVE_FD(fd), "text/plain");
	else
		http_reply(r, 200, "text/plain", without_empty(read_window(fd, first, last, &bytes)));
}

/*
 * dcos-log names the files of a pod's task …/runs/RUN/tasks/TASK/FILE. That is a symlink, which
 * log_file_below does not follow. Returns …/runs/RUN/containers/CONTAINER/FILE, or else `path`.
 */
static const char *without_task_link(struct arena *a, const char *work_dir, const char *path)
{
	const char *run = strstr(path, "/runs/"), *tasks = run ? strchr(run + strlen("/runs/"), '/') : NULL;
	const char *file = cstr_starts(tasks, "/tasks/") ? strchr(tasks + strlen("/tasks/"), '/') : NULL;
	char to[PATH_MAX] = "";
	if (!file || readlink(arena_printf(a, "%s/%.*s", work_dir, (int)(file - path), path), to,
			      sizeof(to) - 1) <= 0)
		return path;
	const char *slash = strrchr(to, '/');
	return arena_printf(a, "%.*s/containers/%s%s", (int)(tasks - path), path, slash ? slash + 1 : to, file);
}

/* Returns the descriptor of a sandbox file, or -1. Resolves the link of a pod's task in *path. */
static int open_file(struct http_req *r, const char **path)
{
	const struct logs *lg = r->arg;
	*path = without_task_link(&r->arena, lg->work_dir, *path);
	return strstr(*path, "/../") ? -1 : log_file_below(lg->work_dir, *path);
}

/* Returns `path` without the ending, or NULL if it has another. */
static const char *before(struct arena *a, const char *path, struct str ending)
{
	struct str text = str_of(path);
	return str_ends(text, ending) ? arena_str(a, str_head(text, text.len - ending.len)) : NULL;
}

static void redirect_to_directory(struct http_req *r, const char *path)
{
	const struct logs *lg = r->arg;
	AUTO_BUF struct buf to = BUF_INIT;
	buf_printf(&to, "/agent/%s/files/browse?path=", lg->agent_id);
	url_encode(&to, str_of(arena_printf(&r->arena, "%s/%s", lg->work_dir, path)));
	http_redirect(r, 303, buf_cstr(&to));
}

/* Serves FILE, FILE/download or files/browse. Returns false, without a reply, if there is none. */
static bool serve_lines(struct http_req *r)
{
	struct logs *lg = r->arg;
	struct stat st;
	const char *path = arena_printf(&r->arena, "slaves/%s/frameworks/" STR_FMT, lg->agent_id ? lg->agent_id : "", STR_ARG(r->params[0]));
	if (!lg->work_dir || strstr(path, "/../"))
		return false;
	const char *whole = before(&r->arena, path, STR("/download"));
	const char *directory = before(&r->arena, path, STR("/files/browse"));
	AUTO_FD int fd = open_file(r, &path);
	if (fd >= 0 && fstat(fd, &st) == 0)
		reply_lines(r, MOVE_FD(fd), st.st_size, path);
	else if (fd < 0 && whole && (fd = open_file(r, &whole)) >= 0)
		http_reply_file(r, MOVE_FD(fd), "application/octet-stream", strrchr(whole, '/') + 1);
	else if (directory)
		redirect_to_directory(r, directory);
	else
		return false;
	return true;
}

static void get_lines_again(struct http_req *r)
{
	if (!serve_lines(r))
		http_reply_message(r, 404, "File not found");
}

static void get_lines(struct http_req *r)
{
	if (!serve_lines(r))
		logs_refresh_agent(r, get_lines_again);
}

const struct route task_log_routes[] = {
	/* method path                                  handler          permission     body help */
	{ GET, "/v2/task/frameworks/{*file}",           get_lines,       "task:files", 0,    "Lines of a sandbox file on this node. ?cursor=BEG, END or an offset ?skip= ?limit=; as events, also follows the file. Or FILE/download, files/browse" },
	{ GET, "/v2/task/{id}",                         get_stdout,      "task:files", 0,    "Output of a task; redirects to its agent" },
	{ GET, "/v2/task/{id}/browse",                  get_directory,   "task:files", 0,    "Its files" },
	{ GET, "/v2/task/{id}/download",                download_stdout, "task:files", 0,    "Download a task's output" },
	{ GET, "/v2/task/{id}/file/{file}",             get_file,        "task:files", 0,    "Another file" },
	{ GET, "/v2/task/{id}/file/{file}/download",    download_file,   "task:files", 0,    "… as a whole" },
	ROUTE_END,
};
