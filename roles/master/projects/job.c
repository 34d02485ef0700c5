/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/job.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/dom_json.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/quorum/own_client.h"

#define LINE_BYTES   ((size_t)(4 * KIB)) /* a longer one is broken up */
#define PIPE_BYTES   ((size_t)(64 * KIB))
#define RESULT_BYTES ((size_t)MIB)
#define CLEAR_UP_US  (2 * MINUTE)

struct job_output {
	int fd;
	struct loop_fd *watch;
	struct buf unended; /* the beginning of a line */
};

struct project_job {
	struct child client;
	bool is_running;
	int result_fd;
	struct job_output outputs[2]; /* standard output and error */
	struct err failure;           /* for a job that leaves no result */
	struct loop_timer deadline;
	struct loop *loop;
	void (*said)(void *arg, struct str line, bool is_aside);
	project_job_done *done;
	void *arg;
};

/* ---- lines ---- */

/* What a terminal would show of a line with carriage returns. */
static struct str visible(struct str line)
{
	line.len -= str_ends(line, STR("\r"));
	return str_from(line, (size_t)(str_rfind(line, '\r') + 1));
}

struct str project_job_awaits(const struct project_job *j)
{
	const struct str text = buf_view(&j->outputs[1].unended);
	return str_ends(text, STR("\r")) ? visible(text) : STR("");
}

static void pass_lines_on(struct project_job *j, struct job_output *o)
{
	for (;;) {
		const struct str text = buf_view(&o->unended);
		const ssize_t end = str_find(str_head(text, MIN(text.len, LINE_BYTES)), '\n');
		if (end < 0 && text.len < LINE_BYTES && (o->watch || text.len == 0))
			return;
		const size_t len = end >= 0 ? (size_t)end : MIN(text.len, LINE_BYTES);
		if (j->said && (end >= 0 || !memchr(text.p, '\r', len)))
			j->said(j->arg, visible(str_head(text, len)), o == &j->outputs[1]);
		buf_drop(&o->unended, len + (end >= 0));
	}
}

static void read_outputs(struct project_job *j)
{
	for (struct job_output *o = j->outputs; o < j->outputs + ARRAY_LEN(j->outputs); o++) {
		uint8_t *room = o->watch ? buf_room(&o->unended, PIPE_BYTES) : NULL;
		const ssize_t got = room ? read(o->fd, room, PIPE_BYTES) : -1;
		if (got > 0)
			buf_grew(&o->unended, (size_t)got);
		if (got == 0 || !j->is_running)
			loop_fd_free(MOVE(o->watch));
		pass_lines_on(j, o);
	}
}

static void job_on_output(struct loop_fd *w, int events UNUSED)
{
	read_outputs(loop_fd_arg(w));
}

/* Returns the end for the job, or -1. */
static int open_output(struct project_job *j, struct job_output *o)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	o->fd = ends[0];
	(void)fcntl(o->fd, F_SETFL, O_NONBLOCK); /* it cannot fail for a new pipe */
	o->watch = loop_fd_new(j->loop, o->fd, LOOP_READ, job_on_output, j);
	return ends[1];
}

/* ---- the end ---- */

void project_job_cancel(struct project_job *j)
{
	if (!j)
		return;
	if (j->is_running) {
		(void)kill(j->client.pid, SIGKILL);
		child_forget(&j->client);
	}
	for (size_t i = 0; i < ARRAY_LEN(j->outputs); i++) {
		loop_fd_free(j->outputs[i].watch);
		(void)close(j->outputs[i].fd);
		buf_fini(&j->outputs[i].unended);
	}
	loop_timer_stop(&j->deadline);
	(void)close(j->result_fd);
	free(j);
}

static void finish(struct project_job *j)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = { .max = RESULT_BYTES };
	project_job_done *done = j->done;
	void *arg = j->arg;
	project_Result result;
	yyjson_val *json = NULL;
	read_outputs(j);
	if (lseek(j->result_fd, 0, SEEK_SET) != 0 || read_whole(j->result_fd, &text) != 0 ||
	    pb_json_parse(&a, &project_Result_json, buf_cstr(&text), text.len, &result,
			  &(struct err){ 0 }) != 0)
		result = (project_Result){ .error = arena_strdup(&a, j->failure.text) };
	(void)json_parse_in(&a, str_of(result.found), &json, NULL); /* most have none */
	struct dom *found = dom_json_read(&a, yyjson_is_obj(json) ? json : NULL);
	dom_put_text(found, "error", result.error);
	project_job_cancel(j);
	done(arg, &result, found);
}

static void job_on_exit(struct child *c, int wait_status UNUSED)
{
	struct project_job *j = container_of(c, struct project_job, client);
	j->is_running = false;
	finish(j);
}

static void job_on_deadline(struct loop_timer *t)
{
	finish(container_of(t, struct project_job, deadline));
}

void project_job_interrupt(struct project_job *j)
{
	if (!j->is_running)
		return;
	(void)err_set(&j->failure, E_CLOSED, "the operation was interrupted");
	(void)kill(j->client.pid, SIGINT);
	loop_timer_start(j->loop, &j->deadline, CLEAR_UP_US, job_on_deadline);
}

/* ---- the start ---- */

/* The process reads its order from standard input. Its arguments are the descriptors for its result and output. */
static int start_client(struct project_job *j, struct master *m, const struct project_job_order *o,
			struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = { .max = 4 * LIMIT_RELEASE_BYTES };
	AUTO_FD int in_fd = memfd_create("order", MFD_CLOEXEC);
	AUTO_FD int out_fd = open_output(j, &j->outputs[0]),
		    err_fd = open_output(j, &j->outputs[1]);
	project_Operation wanted = o->wanted;
	struct child_spec spec = CHILD_SPEC_INIT;
	if (o->record) {
		wanted.name = (char *)o->record->name;
		wanted.group = (char *)path_parent(&a, o->record->id);
	}
	j->result_fd = memfd_create("result", MFD_CLOEXEC);
	const int kept[] = { j->result_fd, o->output_fd ? *o->output_fd : -1 };
	spec.argv = (char *[]){ "dcos-node", "master-project", arena_printf(&a, "%d", kept[0]),
				o->output_fd ? arena_printf(&a, "%d", kept[1]) : NULL, NULL };
	spec.keep_fds = kept;
	spec.keep_fd_count = o->output_fd ? 2 : 1;
	spec.stdin_fd = in_fd;
	spec.stdout_fd = out_fd;
	spec.stderr_fd = err_fd;
	if (pb_json_write(&text, &project_Operation_json, &wanted) != 0 || out_fd < 0 ||
	    err_fd < 0 || j->result_fd < 0 || file_write_all(in_fd, buf_view(&text)) != 0 ||
	    lseek(in_fd, 0, SEEK_SET) != 0)
		return err_sys(e, "prepare a process on the leading master");
	return own_client_start(m, o->token, spec, &j->client, job_on_exit, e);
}

struct project_job *project_job_start(struct master *m, const struct project_job_order *order)
{
	struct project_job *j = xmalloc(sizeof(*j));
	*j = (struct project_job){ .outputs = { { -1, NULL, BUF_INIT }, { -1, NULL, BUF_INIT } },
				   .loop = m->node.loop,
				   .said = order->said,
				   .done = order->done,
				   .arg = order->arg };
	(void)err_set(&j->failure, E_CLOSED,
		      "its process on the leading master has died or run out of time; try again");
	j->is_running = start_client(j, m, order, &j->failure) == 0;
	loop_timer_start(j->loop, &j->deadline, j->is_running ? order->timeout_us : 0,
			 job_on_deadline);
	return j;
}
