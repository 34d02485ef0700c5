/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos task log`: prints the tail of a file in the sandboxes of one or more tasks; follow.c
 * continues from there. With several tasks, a header precedes each one's output.
 */
#include <stdio.h>

#include "roles/cli/follow.h"

#define LINES_DEFAULT 10
#define QUOTE_BYTES 500                        /* of each line of a failed task */
#define READ_BYTES (64 * 1024LL)               /* the most that an agent returns per request */
#define TAIL_BYTES_MAX (64 * 1024 * 1024LL)    /* read no further back than this */

/* ---- reading the tail ---- */

/* Append bytes from `from` to s->end to s->held. */
static int read_from(struct cli *c, struct source *s, int64_t from, struct err *e)
{
	AUTO_FREE char *url = source_url(s);
	while (from < s->end) {
		AUTO_ANSWER struct answer a = { 0 };
		int64_t length = MIN(s->end - from, READ_BYTES);
		AUTO_FREE char *range = xasprintf("%s&offset=%lld&length=%lld&follow=0%s%s", url,
						  (long long)from, (long long)length,
						  s->file ? "&file=" : "", s->file ? s->file : "");
		int rc = client_get(c, range, &a, e);
		if (rc != 0)
			return rc;
		yyjson_val *data = json_at(answer_json(&a), "data");
		if (yyjson_get_len(data) == 0 || json_int(answer_json(&a), "offset", from) != from)
			return 0;                        /* the file was truncated */
		buf_append(&s->held, yyjson_get_str(data), yyjson_get_len(data));
		from = json_int(answer_json(&a), "next", from + length);
	}
	return 0;
}

/* Returns the offset of the last `lines` lines. *out_enough is false if `text` has fewer. */
static size_t tail_start(struct str text, int64_t lines, bool *out_enough)
{
	size_t at = text.len;
	*out_enough = true;
	if (lines <= 0)
		return at;
	if (at > 0 && text.p[at - 1] == '\n')
		at--;
	for (; at > 0; at--)
		if (text.p[at - 1] == '\n' && --lines == 0)
			return at;
	*out_enough = false;
	return 0;
}

/*
 * Puts the end of `file` before the text in `tail`, quadrupling the read size until `tail` has
 * enough lines. *out_enough is false if it has fewer.
 */
static int prepend_tail(struct cli *c, struct source *file, int64_t lines, struct buf *tail,
			bool *out_enough, struct err *e)
{
	for (int64_t bytes = READ_BYTES;; bytes *= 4) {
		int64_t from = MAX(file->end - bytes, (int64_t)0);
		buf_reset(&file->held);
		int rc = read_from(c, file, from, e);
		if (rc != 0)
			return rc;
		buf_str(&file->held, buf_view(tail));
		size_t at = tail_start(buf_view(&file->held), lines, out_enough);
		if (*out_enough || from == 0 || bytes >= TAIL_BYTES_MAX) {
			buf_reset(tail);
			buf_str(tail, str_from(buf_view(&file->held), at));
			return 0;
		}
	}
}

/* Seeks to the end of the n-th rotated file of s; 0 is the current one. NULL if that fails. */
static struct source *seek_rotated(struct cli *c, const struct source *s, int n, struct err *e)
{
	struct source *r = xcalloc(1, sizeof(*r));
	r->agent_id = xstrdup(s->agent_id);
	r->path = n > 0 ? xasprintf("%s.%d", s->path, n) : xstrdup(s->path);
	r->held = (struct buf)BUF_INIT;
	if (source_seek(c, r, e) == 0)
		return r;
	source_free(r);
	return NULL;
}

/* Fails if the log was rotated since s was opened: then its files have other numbers. */
static int check_not_rotated(struct cli *c, const struct source *s, const struct source *older,
			     struct err *e)
{
	struct source *now = seek_rotated(c, s, 0, e);
	if (!now)
		return e->code;
	bool same = cstr_eq(now->file, s->file) && !cstr_eq(older->file, s->file);
	source_free(now);
	return same ? 0 : err_set(e, E_IO, "the log was rotated meanwhile; try again");
}

/* Extends `tail` with the rotated files of s, newest first, and warns if lines are left out. */
static void prepend_rotated(struct cli *c, const struct source *s, int64_t lines, struct buf *tail)
{
	struct err e = { 0 };
	bool enough = false;
	for (int n = 1; !enough && e.code == 0 && tail->len < TAIL_BYTES_MAX; n++) {
		struct source *older = seek_rotated(c, s, n, &e);
		if (!older)
			break;
		if (check_not_rotated(c, s, older, &e) == 0)
			(void)prepend_tail(c, older, lines, tail, &enough, &e);
		source_free(older);
	}
	if (e.code != 0 && e.code != E_NOTFOUND)
		(void)fprintf(stderr, "Older lines of %s are left out: %s\n", s->id, e.text);
}

int source_tail(struct cli *c, struct source *s, int64_t lines, struct err *e)
{
	AUTO_BUF struct buf tail = BUF_INIT;
	bool enough = false;
	bool rotates = cstr_eq(s->all->file, "stdout") || cstr_eq(s->all->file, "stderr");
	int rc = source_seek(c, s, e);
	if (rc == 0)
		rc = prepend_tail(c, s, lines, &tail, &enough, e);
	if (rc == 0 && !enough && rotates && s->file)
		prepend_rotated(c, s, lines, &tail);
	if (tail.len >= TAIL_BYTES_MAX)
		(void)fprintf(stderr, "The log of %s is cut after %zu bytes; `dcos task download` "
				      "gets all of it\n", s->id, tail.len);
	buf_reset(&s->held);
	buf_str(&s->held, buf_view(&tail));
	return rc;
}

/* ---- the command ---- */

/* Many programs log only to stderr. */
static void point_to_stderr(struct cli *c, const struct task_ref *t)
{
	struct sources all = { .cli = c, .file = "stderr" };
	struct source *s = source_new(&all, t);
	if (source_seek(c, s, &(struct err){ 0 }) == 0 && s->end > 0)
		(void)fprintf(stderr, "A task has written only to stderr: dcos task log %s%s stderr\n",
			      t->completed ? "--completed " : "", t->id);
	source_free(s);
}

static void print_tails(struct sources *all)
{
	for (size_t i = 0; i < all->count; i++) {
		struct source *s = all->rows[i];
		bool empty = s->held.len == 0;
		if (empty) {
			source_header(all, s);
			(void)fflush(stdout);
			(void)fputs("No logs for this task\n", stderr);
		} else {
			source_print(all, s, true);
		}
		if (!all->line_ended || empty)
			puts("");
		all->line_ended = true;
		buf_reset(&s->held);
	}
	(void)fflush(stdout);
}

int cli_task_log(struct cli *c, const char *filter, const char *file, struct err *e)
{
	AUTO_TASKS struct tasks t = { 0 };
	struct sources all = { .cli = c, .filter = filter, .file = file };
	int64_t lines = LINES_DEFAULT;
	if (c->flags.lines && !str_i64(str_of(c->flags.lines), &lines))
		return err_set(e, E_INVALID, "Error parsing string as int: --lines needs a number, "
			       "not '%s'", c->flags.lines);
	lines = lines < 0 ? -MAX(lines, -INT64_MAX) : lines;     /* as in DC/OS' CLI */
	int rc = cli_tasks_require(c, all.filter, &t, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *whole = cli_tasks_narrow(&t, filter);
	all.filter = whole ? whole : filter;
	struct err failed = { 0 };
	for (size_t i = 0; i < t.count; i++) {
		struct err why = { 0 };
		struct source *s = source_new(&all, &t.rows[i]);
		int got = source_tail(c, s, lines, &why);
		if (got == 0 && s->end == 0 && s->held.len == 0 && cstr_eq(file, "stdout"))
			point_to_stderr(c, &t.rows[i]);
		if (got == 0)
			sources_add(&all, s);
		else
			source_free(s);
		if (why.code == 0 || why.code == E_NOTFOUND)
			continue;
		failed = why;
		if (t.count > 1)
			(void)fprintf(stderr, "Skipping the log of %s: %s\n", t.rows[i].id, why.text);
	}
	if (all.count == 0 && failed.code != 0) {
		*e = failed;
		rc = e->code;
	} else if (all.count == 0) {
		rc = err_set(e, E_NOTFOUND, "No files exist. Exiting.\nNo matching task has the "
			     "file '%s'; `dcos task ls TASK` lists a task's files",
			     file ? file : "stdout");
	} else if (c->flags.follow) {
		rc = follow_sources(&all, e);
	} else {
		print_tails(&all);
	}
	sources_fini(&all);
	return rc;
}

/* Returns whether the file had anything to show. */
static bool quote_tail(struct cli *c, const struct task_ref *task, const char *file)
{
	struct sources all = { .cli = c, .file = file };
	struct source *s = source_new(&all, task);
	struct err ignored = { 0 };
	bool any = source_tail(c, s, LINES_DEFAULT, &ignored) == 0 && s->held.len > 0;
	if (any)
		(void)fprintf(stderr, "The %s of %s ends with:\n", file, cli_reword(c, task->id));
	for (struct str rest = buf_view(&s->held); any && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		char quote[QUOTE_BYTES + 1] = "";
		for (size_t i = 0; i < MIN(line.len, (size_t)QUOTE_BYTES); i++)
			quote[i] = (char)((unsigned char)line.p[i] < ' ' ? ' ' : line.p[i]);
		(void)fprintf(stderr, "  | %s\n", quote);
	}
	source_free(s);
	return any;
}

void cli_task_last_words(struct cli *c, const char *task_id)
{
	AUTO_TASKS struct tasks t = { 0 };
	struct err ignored = { 0 };
	int rc = cli_tasks_load_all(c, task_id, &t, &ignored);
	(void)fflush(stdout);
	for (size_t i = 0; rc == 0 && *task_id && i < t.count; i++)     /* a pod has several */
		if (!quote_tail(c, &t.rows[i], "stderr"))
			(void)quote_tail(c, &t.rows[i], "stdout");
}

static int cmd_log(struct cli *c, struct err *e)
{
	return cli_task_log(c, c->argc > 0 ? c->args[0] : NULL, c->argc > 1 ? c->args[1] : "stdout", e);
}

static const struct flag log_flags[] = { FLAG_ALL, FLAG_COMPLETED, FLAG_FOLLOW, FLAG_LINES, FLAG_END };
const struct command log_commands[] = {
	/* words      args                 min max flags      fn       help */
	{ "task log", "[<task>] [<sandbox-file>]", 0,  2,  log_flags, cmd_log, "Show the stdout of tasks, or another sandbox file" },
	CMD_END,
};
