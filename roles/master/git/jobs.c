/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A job sends lines of JSON, each an object with one member:
 *
 *     read    answered with {record, url, directory, token, time, asks, pushes}
 *     peek    answered with {asks, wish}
 *     state   replaces the record's state; answered with {} once that is stored
 *     recipe  replaces that setting, or removes it for null; answered likewise
 *     begin   names the row whose log follows
 *     log     a piece of that log
 *     end     {code, trouble, again}
 *
 * To dismiss a job is to close this connection.
 */
#include <fcntl.h>
#include <sys/socket.h>

#include "net/base/log.h"
#include "roles/master/git/git_int.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/projects/projects.h"
#include "roles/master/quorum/own_client.h"

struct git_worker {
	struct list link;
	struct git_order
		order; /* `project` is NULL once the end is reported; the job still tidies */
	char *token;
	struct stream *messages;
	struct git_write *write; /* borrowed; the job waits for it */
	char *row;               /* of the log, or NULL */
	struct buf log;
};

static void report_end(struct git_worker *w, const struct err *outcome, bool again)
{
	if (MOVE(w->order.project))
		w->order.ended(w->order.arg, outcome, again);
}

static void worker_free(struct git_worker *w, const struct err *why)
{
	list_remove(&w->link);
	git_record_abandon(w->write);
	stream_free(w->messages);
	report_end(w, why, false);
	buf_fini(&w->log);
	free(w->row);
	free(w->token);
	free(w);
}

static bool has_job(const struct git_project *p, const struct dom *row)
{
	list_each(&p->git->workers, it) {
		const struct git_worker *w = list_entry(it, struct git_worker, link);
		if (w->order.project == p && cstr_eq(w->row, row->key))
			return cstr_eq(dom_text(row, "state", ""), GIT_DEPLOYING) &&
			       !git_agenda_awaits_release(row);
	}
	return false;
}

void git_jobs_follow_releases(const struct git_project *p)
{
	dom_each(dom_at(p->record, "state.deployments"), row) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		if (!git_agenda_is_settled(row) && !has_job(p, row))
			git_agenda_follow(row,
					  projects_record(p->git->master->projects, row->key, &a));
	}
}

static void on_read(struct git_worker *w, yyjson_val *v UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf line = BUF_INIT;
	const struct master *m = w->order.project->git->master;
	AUTO_FREE char *directory = node_path(&m->node, "git");
	struct jw out = jw_start(&line);
	git_jobs_follow_releases(w->order.project);
	jw_obj(&out, NULL);
	jw_raw(&out, "record", str_of(dom_json_text(&a, w->order.project->record)));
	jw_str(&out, "url",
	       arena_printf(&a, "http://%s:%u", m->node.ip, m->config.adminrouter_port));
	jw_str(&out, "directory", directory);
	jw_str(&out, "token", w->token);
	AUTO_FREE char *root = w->order.only_previews
				       ? own_client_root_token(w->order.project->git->master)
				       : NULL;
	jw_str(&out, "readerToken", root);
	jw_int(&out, "time", loop_unix_us(m->node.loop));
	jw_int(&out, "asks", w->order.project->asks);
	jw_int(&out, "pushes", (int64_t)w->order.project->pushes);
	jw_end(&out);
	buf_putc(&line, '\n');
	stream_write(w->messages, line.data, line.len);
}

static void on_peek(struct git_worker *w, yyjson_val *v UNUSED)
{
	const struct git_project *p = w->order.project;
	AUTO_FREE char *line = xasprintf("{\"asks\":%lld,\"wish\":\"%s\"}\n", (long long)p->asks,
					 dom_text(p->record, "wishes.production", ""));
	stream_write(w->messages, line, strlen(line));
}

static void worker_on_stored(void *arg, const struct err *e)
{
	struct git_worker *w = arg;
	w->write = NULL;
	if (e->code != 0)
		worker_free(w, e);
	else
		stream_write(w->messages, "{}\n", strlen("{}\n"));
}

static void on_state(struct git_worker *w, yyjson_val *state)
{
	struct git_project *p = w->order.project;
	const size_t previews = git_agenda_count_previews(p->record);
	assert(!w->write);
	dom_put(p->record, "state", dom_json_read(&p->arena, state));
	git_jobs_follow_releases(p);
	if (git_agenda_count_previews(p->record) < previews)
		git_preview_tokens_drop(p, true);
	if (w->row)
		dom_put_text(dom_open(p->record, "logs", DOM_MAP), w->row, buf_cstr(&w->log));
	w->write = git_record_save(p, worker_on_stored, w);
}

static void on_recipe(struct git_worker *w, yyjson_val *text)
{
	struct git_project *p = w->order.project;
	struct dom *settings = dom_open(p->record, "settings", DOM_MAP);
	assert(!w->write);
	dom_remove(settings, dom_find(settings, "recipe"));
	dom_put_text(settings, "recipe", yyjson_get_str(text)); /* the save copies it */
	w->write = git_record_save(p, worker_on_stored, w);
}

static void on_begin(struct git_worker *w, yyjson_val *row)
{
	free(w->row);
	w->row = xstrdup(json_str(row, "", ""));
	buf_reset(&w->log);
	LOG(INFO, "git changes a project", "id=%s by=%s", w->row, w->order.verb);
}

static void on_log(struct git_worker *w, yyjson_val *text)
{
	buf_puts(&w->log, json_str(text, "", ""));
	struct str kept = buf_view(&w->log);
	while (kept.len > LIMIT_GIT_LOG_BYTES)
		(void)str_cut(&kept, '\n');
	buf_drop(&w->log, w->log.len - kept.len);
}

static void on_end(struct git_worker *w, yyjson_val *end)
{
	struct err outcome = { .code = (int)json_int(end, "code", E_IO) };
	(void)str_put(outcome.text, sizeof(outcome.text), str_of(json_str(end, "trouble", "")));
	report_end(w, &outcome, json_bool(end, "again", false));
}

static void worker_on_data(struct stream *s)
{
	static const struct {
		const char *name;
		void (*handle)(struct git_worker *w, yyjson_val *v);
	} kinds[] = {
		{ "read", on_read },     { "state", on_state }, { "begin", on_begin },
		{ "log", on_log },       { "end", on_end },     { "peek", on_peek },
		{ "recipe", on_recipe },
	};
	struct git_worker *w = stream_arg(s);
	struct buf *in = stream_in(s);
	for (ssize_t end; (end = str_find(buf_view(in), '\n')) >= 0;
	     buf_drop(in, (size_t)end + 1)) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		yyjson_val *message = NULL;
		if (json_parse_in(&a, str_head(buf_view(in), (size_t)end), &message, NULL) != 0)
			continue;
		for (size_t i = 0; i < ARRAY_LEN(kinds) && w->order.project; i++)
			if (json_at(message, kinds[i].name))
				kinds[i].handle(w, json_at(message, kinds[i].name));
	}
}

static void worker_on_closed(struct stream *s, const struct err *e UNUSED)
{
	static const struct err died = { E_IO, "the master's process for git has died; try again" };
	worker_free(stream_arg(s), &died);
}

int git_jobs_admit_push(const struct git_project *p, struct err *e)
{
	if (p->pushes >= LIMIT_GIT_PROJECT_PUSHES)
		return err_set(e, E_BUSY,
			       "%d pushes to %s are in progress, which is the most; try again when "
			       "one has ended",
			       LIMIT_GIT_PROJECT_PUSHES, p->id);
	if (git_jobs_count(p->git, true) >= LIMIT_GIT_JOBS)
		return err_set(e, E_BUSY,
			       "%d pushes to this cluster are in progress, which is the most; try "
			       "again when one has ended",
			       LIMIT_GIT_JOBS);
	return 0;
}

int git_jobs_start(const struct git_order *order, struct err *e)
{
	static const struct stream_events events = { .data = worker_on_data,
						     .closed = worker_on_closed };
	struct git *g = order->project->git;
	struct child_spec spec = CHILD_SPEC_INIT;
	struct child child = { 0 };
	AUTO_FD int own_fd = -1, its_fd = -1;
	if (git_jobs_open_pair(&own_fd, &its_fd, e) != 0)
		return e->code;
	AUTO_FREE char *number = xasprintf("%d", its_fd);
	spec.argv = (char *[]){ "dcos-node", "master-git", (char *)order->verb, number, NULL };
	spec.stdin_fd = spec.stdout_fd = order->io_fd;
	spec.stderr_fd = STDERR_FILENO;
	spec.keep_fds = &its_fd;
	spec.keep_fd_count = 1;
	if (child_start(g->master->node.loop, &child, &spec, NULL, e) != 0)
		return e->code;
	child_forget(&child);

	struct git_worker *w = xmalloc(sizeof(*w));
	*w = (struct git_worker){ .order = *order,
				  .token = order->token ? xstrdup(order->token) : NULL,
				  .log = BUF_INIT };
	w->messages = stream_accepted(g->master->node.loop, MOVE_FD(own_fd), NULL, &events, w);
	list_push(&g->workers, &w->link);
	return 0;
}

int git_jobs_open_pair(int *out_own_fd, int *out_its_fd, struct err *e)
{
	int ends[2];
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return err_sys(e, "connect to a process for git");
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK); /* cannot fail on a new socket */
	*out_own_fd = ends[0];
	*out_its_fd = ends[1];
	return 0;
}

void git_jobs_dismiss(struct git *g, const struct git_project *p)
{
	static const struct err purged = { E_CONFLICT,
					   "the project was removed meanwhile; try again" };
	list_each_safe(&g->workers, it) {
		struct git_worker *w = list_entry(it, struct git_worker, link);
		if (!p || w->order.project == p)
			worker_free(w, p ? &purged : &g->trouble);
	}
}

void git_jobs_interrupt(const struct git_project *p, const char *group)
{
	static const struct err overruled = { E_CONFLICT,
					      "another command has ended this deployment" };
	list_each_safe(&p->git->workers, it) {
		struct git_worker *w = list_entry(it, struct git_worker, link);
		if (w->order.project == p && w->row && path_within(w->row, group))
			worker_free(w, &overruled);
	}
}

size_t git_jobs_count(const struct git *g, bool of_pushes)
{
	size_t count = 0;
	map_each(&g->projects, entry) {
		const struct git_project *p = entry->value;
		count += of_pushes ? p->pushes : p->is_checking;
	}
	return count;
}

const char *git_jobs_log(const struct git_project *p, struct arena *a, const char *row)
{
	list_each(&p->git->workers, it) {
		const struct git_worker *w = list_entry(it, struct git_worker, link);
		if (w->order.project == p && cstr_eq(w->row, row))
			return arena_str(a, buf_view(&w->log));
	}
	return dom_text(dom_find(dom_find(p->record, "logs"), row), "", "");
}
