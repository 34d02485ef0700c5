/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/job.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/dom_json.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/quorum/own_client.h"

/* Both go into the project's record. */
#define LOG_BYTES    (8 * KIB)
#define RESULT_BYTES (256 * KIB)

struct project_job {
	struct child client;
	bool is_running;
	int result_fd, log_fd;
	struct err failure;
	struct loop_timer deadline;
	void (*done)(void *arg, const struct dom *result);
	void *arg;
};

static struct str read_end(struct arena *a, int fd, off_t bytes_max)
{
	struct stat st;
	if (fstat(fd, &st) != 0)
		return STR("");
	const off_t bytes = MIN(st.st_size, bytes_max);
	char *text = arena_alloc(a, (size_t)bytes + 1);
	const ssize_t got = pread(fd, text, (size_t)bytes, st.st_size - bytes);
	return str_n(text, got > 0 ? (size_t)got : 0);
}

const char *project_job_log(const struct project_job *j, struct arena *a)
{
	return arena_str(a, read_end(a, j->log_fd, LOG_BYTES));
}

void project_job_cancel(struct project_job *j)
{
	if (!j)
		return;
	if (j->is_running) {
		(void)kill(j->client.pid, SIGKILL);
		child_forget(&j->client);
	}
	loop_timer_stop(&j->deadline);
	(void)close(j->result_fd);
	(void)close(j->log_fd);
	free(j);
}

static void finish(struct project_job *j)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	void (*done)(void *, const struct dom *) = j->done;
	void *arg = j->arg;
	yyjson_val *json = NULL;
	(void)json_parse_in(&a, read_end(&a, j->result_fd, RESULT_BYTES), &json, NULL);
	struct dom *result = dom_json_read(&a, yyjson_is_obj(json) ? json : NULL);
	if (!yyjson_is_obj(json))
		dom_put_text(result, "error",
			     j->failure.code != 0
				     ? arena_strdup(&a, j->failure.text)
				     : "the leading master's client has died or run out of time");
	dom_put_text(result, "log", project_job_log(j, &a));
	project_job_cancel(j);
	done(arg, result);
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

static int start_client(struct project_job *j, struct master *m, const struct project_job_order *o,
			struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int input_fd = memfd_create("input", MFD_CLOEXEC);
	char *argv[] = { "dcos",
			 "__project",
			 (char *)o->verb,
			 (char *)path_parent(&a, o->record->id),
			 (char *)o->record->name,
			 NULL };
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.argv = argv;
	spec.stdin_fd = input_fd;
	spec.stdout_fd = j->result_fd = memfd_create("result", MFD_CLOEXEC);
	spec.stderr_fd = j->log_fd = memfd_create("log", MFD_CLOEXEC);
	if (input_fd < 0 || j->result_fd < 0 || j->log_fd < 0 ||
	    file_write_all(input_fd, str_of(o->input ? o->input : "{}")) != 0 ||
	    lseek(input_fd, 0, SEEK_SET) != 0)
		return err_sys(e, "prepare the leading master's client");
	return own_client_start(m, o->token, spec, &j->client, job_on_exit, e);
}

struct project_job *project_job_start(struct master *m, const struct project_job_order *order)
{
	struct project_job *j = xmalloc(sizeof(*j));
	*j = (struct project_job){ .done = order->done, .arg = order->arg };
	j->is_running = start_client(j, m, order, &j->failure) == 0;
	loop_timer_start(m->node.loop, &j->deadline, j->is_running ? order->timeout_us : 0,
			 job_on_deadline);
	return j;
}
