/* SPDX-License-Identifier: Apache-2.0 */
/* The job's side of the messages that ../jobs.c describes. */
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>

#include "net/base/file.h"
#include "roles/master/git/job/job.h"

#define MOMENT_MS   500
#define PIECE_BYTES ((size_t)(16 * KIB))

static int dismissed(struct err *e)
{
	return err_set(e, E_CLOSED, "the leading master has ended this work; try again");
}

/* A leader that has gone is noticed at the next wait. */
static void tell(const struct git_job *j, const char *kind, const char *json)
{
	AUTO_FREE char *line = xasprintf("{\"%s\":%s}\n", kind, json);
	(void)file_write_all(j->leader_fd, str_of(line));
}

static int read_answer(struct git_job *j, yyjson_val **out, struct err *e)
{
	AUTO_BUF struct buf line = BUF_INIT;
	while (!str_ends(buf_view(&line), STR("\n"))) {
		uint8_t *room = buf_room(&line, PIECE_BYTES);
		const ssize_t got = room ? read(j->leader_fd, room, PIECE_BYTES) : -1;
		if (got <= 0)
			return dismissed(e);
		buf_grew(&line, (size_t)got);
	}
	return json_parse_in(&j->arena, buf_view(&line), out, e);
}

static const char *state_text(struct git_job *j)
{
	return dom_json_text(&j->arena, dom_open(j->record, "state", DOM_MAP));
}

int git_leader_read_record(struct git_job *j, struct err *e)
{
	yyjson_val *answer = NULL;
	tell(j, "read", "true");
	if (read_answer(j, &answer, e) != 0)
		return e->code;
	j->record = dom_json_read(&j->arena, json_at(answer, "record"));
	j->stored_state = state_text(j);
	j->read_unix_us = json_int(answer, "time", 0);
	j->asks = json_int(answer, "asks", 0);
	j->has_pushes = json_int(answer, "pushes", 0) > 0;
	if (j->id)
		return 0;
	j->id = dom_text(j->record, "id", "");
	j->cluster_url = json_str(answer, "url", "");
	j->caches = json_str(answer, "directory", "");
	j->pusher_token = json_str(answer, "token", NULL);
	j->reader_token = json_str(answer, "readerToken", NULL);
	return 0;
}

int git_leader_peek(struct git_job *j, yyjson_val **out, struct err *e)
{
	tell(j, "peek", "true");
	return read_answer(j, out, e);
}

int git_leader_save(struct git_job *j, struct err *e)
{
	const char *state = state_text(j);
	yyjson_val *answer;
	assert(j->turn_fd >= 0);
	if (cstr_eq(state, j->stored_state))
		return 0;
	j->stored_state = state;
	tell(j, "state", state);
	return read_answer(j, &answer, e);
}

int git_leader_save_recipe(struct git_job *j, const char *recipe, struct err *e)
{
	struct dom *settings = dom_open(j->record, "settings", DOM_MAP);
	yyjson_val *answer;
	assert(j->turn_fd >= 0);
	if (cstr_eq(recipe, dom_text(settings, "recipe", NULL)) ||
	    (!recipe && !dom_find(settings, "recipe")))
		return 0;
	dom_remove(settings, dom_find(settings, "recipe"));
	const struct dom *stored = dom_put_text(settings, "recipe", recipe);
	tell(j, "recipe", stored ? dom_json_text(&j->arena, stored) : "null");
	return read_answer(j, &answer, e);
}

void git_leader_send_band(enum git_band band, struct str data)
{
	AUTO_BUF struct buf packets = BUF_INIT;
	git_wire_write_band(&packets, band, data);
	(void)file_write_all(STDOUT_FILENO, buf_view(&packets)); /* as in tell() */
}

void git_leader_begin_log(struct git_job *j, const char *row)
{
	tell(j, "begin", dom_json_text(&j->arena, dom_from(j->record, DOM_TEXT, row)));
}

void git_leader_say(struct git_job *j, const char *fmt, ...)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	AUTO_FREE char *raw = NULL;
	va_list args;
	va_start(args, fmt);
	const int len = vasprintf(&raw, fmt, args);
	va_end(args);
	if (len < 0)
		return;
	const char *text = arena_printf(&a, "%s\n", git_wire_text(&a, str_of(raw), (size_t)len));
	if (j->has_pusher)
		git_leader_send_band(GIT_BAND_TEXT, str_of(text));
	buf_json_cstr(&json, text);
	tell(j, "log", buf_cstr(&json));
}

void git_leader_end(struct git_job *j, const struct err *outcome)
{
	struct dom *end = dom_new(&j->arena, DOM_MAP);
	dom_put_text(end, "trouble", outcome->code != 0 ? outcome->text : NULL);
	dom_put_number(end, "code", outcome->code);
	dom_put_bool(end, "again", j->has_more);
	tell(j, "end", dom_json_text(&j->arena, end));
	j->has_pusher = false;
	(void)shutdown(STDOUT_FILENO, SHUT_WR); /* a pusher need not wait for the tidying */
}

int git_leader_wait(struct git_job *j, const int fds[2], struct err *e)
{
	struct pollfd watched[] = {
		{ .fd = j->leader_fd },
		{ .fd = j->has_pusher ? STDOUT_FILENO : -1 },
		{ .fd = fds[0], .events = POLLIN },
		{ .fd = fds[1], .events = POLLIN },
	};
	if (poll(watched, ARRAY_LEN(watched), MOMENT_MS) == 0 && j->has_pusher)
		git_leader_send_band(GIT_BAND_REPORT, STR(""));
	if (watched[1].revents != 0)
		return err_set(e, E_CLOSED, "the push was interrupted; push again");
	return watched[0].revents != 0 ? dismissed(e) : 0;
}
