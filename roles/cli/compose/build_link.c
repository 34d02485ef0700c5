/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/build_link.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>

#include "net/base/time.h"
#include "roles/cli/client_int.h"
#include "roles/cli/progress.h"

#define LOOK_US        (20 * MSEC)
#define REPORT_US      SEC
#define CALL_US        (10 * SEC)
#define OUTAGE_US      (2 * MINUTE) /* of the masters */
#define VERDICT_US     (10 * SEC)   /* for the leader to say why a builder has ended */
#define QUIET_US       (2 * SEC)    /* before it says what the build waits for */
#define READ_BYTES     ((size_t)(64 * KIB))
#define LINE_BYTES_MAX ((size_t)(4 * KIB))

static const char *status_text(const struct build_link *l, const char *member)
{
	return json_str(answer_json(&l->status), member, NULL);
}

char *build_link_path(const struct build_link *l, const char *route, const char *more)
{
	AUTO_FREE char *above = xasprintf(COMPOSE_API "/build-%s", route);
	AUTO_FREE char *query = xasprintf("?key=%s%s", l->key, more);
	return client_path(above, l->project->to.group, query);
}

/* ---- the builder's output ---- */

static bool take_output(struct build_output *o)
{
	uint8_t *room = buf_room(&o->unread, READ_BYTES);
	const ssize_t n = room ? pread(o->fd, room, READ_BYTES, o->taken) : 0;
	if (n <= 0)
		return false;
	buf_grew(&o->unread, (size_t)n);
	o->taken += n;
	(void)fallocate(o->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
			o->taken); /* saves memory */
	return true;
}

static void print_log(struct build_link *l, size_t len)
{
	if (len == 0)
		return;
	(void)fwrite(l->log.unread.data, 1, len, stderr);
	buf_append(&l->tail, l->log.unread.data, len);
	buf_drop(&l->tail, l->tail.len - MIN(l->tail.len, LIMIT_BUILD_LOG_BYTES));
	buf_drop(&l->log.unread, len);
	l->log_bytes += (int64_t)len;
}

/* Whole lines, so that no reader of the log gets half a character. */
static void print_lines(struct build_link *l)
{
	while (take_output(&l->log)) {
		const struct str unread = buf_view(&l->log.unread);
		const size_t lines = (size_t)(str_rfind(unread, '\n') + 1);
		print_log(l, unread.len - lines > LINE_BYTES_MAX ? unread.len : lines);
	}
}

/* ---- the leader ---- */

/* Returns 1 with a new l->status, 0 if the masters may still return, or an error. */
static int ask_leader(struct build_link *l, const char *path, struct str body, struct err *e)
{
	static const int any[] = { ANY_STATUS, 0 };
	AUTO_ANSWER struct answer a = { 0 };
	struct cli *c = l->project->cli;
	AUTO_FREE char *master = xstrdup(c->urls[0]);
	const int64_t timeout_us = c->timeout_us;
	struct err why = { 0 };
	c->timeout_us = CALL_US;
	c->body_len = body.len;
	int rc = client_call(c, PUT, path, body.len > 0 ? body.p : NULL, any, &a, &why);
	c->timeout_us = timeout_us;
	c->body_len = 0;
	l->asked_us = time_now_us();
	if (rc == 0 && a.status != 200)
		rc = client_explain(a.status, a.body, &why);
	l->lost |= a.status == 404 && l->status.doc;
	if (rc != 0 && (a.status == 0 || a.status > 501) && !c->interrupted &&
	    l->asked_us - l->answered_us < OUTAGE_US)
		return 0;
	if (rc != 0)
		return err_set(e, rc, "%s", why.text);

	/* A master that has lost power closes no connection. */
	if (l->session &&
	    (!cstr_eq(master, c->urls[0]) ||
	     !cstr_eq(status_text(l, "leader"), json_str(answer_json(&a), "leader", ""))))
		attached_reconnect(l->session);
	answer_fini(&l->status);
	l->status = a;
	a = (struct answer){ 0 };
	l->answered_us = l->asked_us;
	return 1;
}

static int tell_leader(struct build_link *l, const char *path, const struct dom *body,
		       struct err *e)
{
	int rc;
	while ((rc = ask_leader(l, path, str_of(project_json(body)), e)) == 0)
		client_pause(l->project->cli, REPORT_US);
	return MIN(rc, 0);
}

static size_t unreported_bytes(const struct build_link *l)
{
	const int64_t lacking = l->log_bytes - json_int(answer_json(&l->status), "logBytes", 0);
	return MIN((size_t)MAX(lacking, (int64_t)0), l->tail.len);
}

static int report(struct build_link *l, struct err *e)
{
	const size_t len = unreported_bytes(l);
	AUTO_FREE char *offset =
		xasprintf("&offset=%lld", (long long)l->log_bytes - (long long)len);
	AUTO_FREE char *path = build_link_path(l, "logs", offset);
	return ask_leader(l, path, str_from(buf_view(&l->tail), l->tail.len - len), e) < 0 ? e->code
											   : 0;
}

static int check_status(struct build_link *l, struct err *e)
{
	if (l->project->cli->interrupted)
		return err_set(e, E_CLOSED, "its client was interrupted");
	if (!status_text(l, "reason"))
		return 0;
	l->lost = json_bool(answer_json(&l->status), "lost", false);
	return err_set(e, E_CONFLICT, "%s", status_text(l, "reason"));
}

/* ---- waiting ---- */

static int explain_early_end(struct build_link *l, struct err *e)
{
	struct err why = { .text = "it has ended" };
	(void)attached_finish(MOVE(l->session), &(struct attached_end){ 0 }, &why);
	for (const int64_t end_us = time_now_us() + VERDICT_US; time_now_us() < end_us;) {
		if (report(l, e) != 0 || check_status(l, e) != 0)
			return e->code;
		client_pause(l->project->cli, REPORT_US / 5);
	}
	l->lost = why.code != E_DENIED && why.code != E_UNAUTHORIZED;
	return err_set(e, E_CLOSED, "the builder does not answer: %s", why.text);
}

static int attend(struct build_link *l, struct err *e)
{
	print_lines(l);
	if (check_status(l, e) != 0 ||
	    (time_now_us() - l->asked_us >= REPORT_US && report(l, e) != 0))
		return e->code;
	return attached_is_over(l->session) ? explain_early_end(l, e) : 0;
}

int build_link_pause(struct build_link *l, int64_t delay_us, struct err *e)
{
	client_pause(l->project->cli, delay_us);
	return attend(l, e);
}

int build_link_send(struct build_link *l, struct str bytes, struct err *e)
{
	while (bytes.len > 0) {
		const ssize_t n = write(l->input_fd, bytes.p, bytes.len);
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return err_sys(e, "write to the builder");
		if (n > 0)
			bytes = str_from(bytes, (size_t)n);
		else if (build_link_pause(l, MSEC, e) != 0)
			return e->code;
	}
	return 0;
}

int build_link_receive(struct build_link *l, struct arena *a, yyjson_val **out, struct err *e)
{
	struct buf *unread = &l->questions.unread;
	ssize_t end;
	while ((end = str_find(buf_view(unread), '\n')) < 0) {
		if (!buf_ok(unread))
			return err_set(e, E_TOOBIG, "the builder has sent a line without an end");
		if (!take_output(&l->questions) && build_link_pause(l, LOOK_US, e) != 0)
			return e->code;
	}
	print_lines(l);
	const int rc = json_parse_in(a, str_head(buf_view(unread), (size_t)end), out, e);
	buf_drop(unread, (size_t)end + 1);
	return rc;
}

/* ---- beginning and end ---- */

static int await_builder(struct build_link *l, struct err *e)
{
	AUTO_PROGRESS struct progress progress;
	const int64_t quiet_until_us = time_now_us() + QUIET_US;
	progress_init(&progress);
	while (!status_text(l, "container")) {
		const bool lasts = time_now_us() > quiet_until_us;
		if (lasts && status_text(l, "progress"))
			progress_say(&progress, status_text(l, "progress"));
		client_pause(l->project->cli, lasts ? REPORT_US / 2 : LOOK_US);
		if (report(l, e) != 0 || check_status(l, e) != 0)
			return e->code;
	}
	return 0;
}

static int attach(struct build_link *l, struct err *e)
{
	int ends[2];
	l->fds[STDOUT_FILENO] = l->questions.fd = memfd_create("questions", MFD_CLOEXEC);
	l->fds[STDERR_FILENO] = l->log.fd = memfd_create("log", MFD_CLOEXEC);
	if (l->questions.fd < 0 || l->log.fd < 0 || pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
		return err_sys(e, "connect to the builder");
	l->fds[STDIN_FILENO] = ends[0];
	l->input_fd = ends[1];
	l->container.value = arena_strdup(&l->project->facts, status_text(l, "container"));
	l->spec = (struct attached_spec){ .agent_id = arena_strdup(&l->project->facts,
								   status_text(l, "agent")),
					  .container = &l->container,
					  .attends = true,
					  .typed = true,
					  .fds = l->fds };
	l->session = attached_start(l->project->cli, &l->spec);
	return 0;
}

int build_link_open(struct build_link *l, struct project *p, struct dom *request, struct err *e)
{
	AUTO_FREE char *path = client_path(COMPOSE_API "/builds", p->to.group, "");
	*l = (struct build_link){
		.project = p,
		.answered_us = time_now_us(),
		.fds = { -1, -1, -1 },
		.input_fd = -1,
		.questions = { .fd = -1, .unread.max = LIMIT_IMAGE_JSON_BYTES },
		.log = { .fd = -1, .unread = BUF_INIT },
		.tail = BUF_INIT,
	};
	rnd_uuid4(l->key);
	dom_put_text(request, "key", arena_strdup(request->arena, l->key));
	client_catch_interrupt(p->cli);
	if (tell_leader(l, path, request, e) != 0 || await_builder(l, e) != 0)
		return e->code;
	(void)fprintf(stderr, "Build %lld runs on %s\n",
		      (long long)json_int(answer_json(&l->status), "number", 0),
		      status_text(l, "node"));
	return attach(l, e);
}

/* At the end of its input, a builder that has finished clears its outbox and exits. */
static void dismiss_builder(struct build_link *l)
{
	struct cli *c = l->project->cli;
	const int64_t end_us = time_now_us() + QUIET_US;
	if (l->input_fd >= 0)
		(void)close(MOVE_FD(l->input_fd));
	while (l->session && !attached_is_over(l->session) && !c->interrupted &&
	       time_now_us() < end_us)
		client_pause(c, LOOK_US / 4);
	if (l->session)
		(void)attached_finish(MOVE(l->session), &(struct attached_end){ 0 },
				      &(struct err){ 0 });
	print_lines(l);
	print_log(l, l->log.unread.len);
	for (size_t i = 0; i < ARRAY_LEN(l->fds); i++)
		if (l->fds[i] >= 0)
			(void)close(l->fds[i]);
}

static void tell_result(struct build_link *l, const char *digest, const struct err *failure)
{
	AUTO_FREE char *path = build_link_path(l, "results", "");
	struct cli *c = l->project->cli;
	struct dom *result = dom_new(&l->project->facts, DOM_MAP);
	const bool interrupted = c->interrupted;
	struct err e = { 0 };
	dom_put_text(result,
		     digest        ? "digest"
		     : interrupted ? "cancelled"
				   : "failed",
		     digest ? digest : failure->text);
	c->interrupted = false;
	/* A new leader's first answer only says how much of the log it lacks. */
	for (int tries = 2; tries > 0 && unreported_bytes(l) > 0; tries--)
		(void)report(l, &e);
	if (tell_leader(l, path, result, &e) != 0 && !l->lost)
		(void)fprintf(stderr, "Warning: the build's end was not recorded: %s\n", e.text);
	c->interrupted |= interrupted;
}

int build_link_close(struct build_link *l, const char *digest, struct err *e)
{
	dismiss_builder(l);
	if (l->status.doc)
		tell_result(l, digest, e);
	/* The leader knows better if a limit has ended the build. */
	const int rc = check_status(l, e) != 0 || !digest ? e->code : 0;
	answer_fini(&l->status);
	buf_fini(&l->questions.unread);
	buf_fini(&l->log.unread);
	buf_fini(&l->tail);
	return rc;
}
