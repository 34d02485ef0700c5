/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/causes.h"

#include <stdio.h>

#include "net/base/array.h"
#include "roles/mesos/words.h"

#define ON_SOME   " on {count} of {total} [agents|servers]"
#define IS_SILENT "[machine|server] {host} does not answer"
#define MUST(for_dcos, for_compose)                                                                \
	"[{count} of {total} instance{s} {has} to " for_dcos "|" for_compose "{some}]"

#define CAUSE_ROW(name, code, part, joint, template) { code, CAUSES_##part, joint, template },
static const struct cause_row {
	const char *code;
	enum cause_part part;
	const char *joint, *template;
} table[] = { CAUSE_TABLE(CAUSE_ROW) };

/* clang-format off */
#define TEXT(member)   { #member, "{" #member "}", offsetof(struct cause, member), true }
#define NUMBER(member) { #member, "{" #member "}", offsetof(struct cause, member), false }
static const struct cause_argument {
	const char *key, *hole;
	size_t offset;
	bool is_text;
} arguments[] = {
	TEXT(app), TEXT(task), TEXT(host), TEXT(resource), TEXT(name), TEXT(detail), TEXT(output),
	NUMBER(count), NUMBER(total), NUMBER(needed), NUMBER(free), NUMBER(number), NUMBER(seconds), NUMBER(delay),
};
/* clang-format on */

static const char **text_in(struct cause *c, const struct cause_argument *argument)
{
	return (void *)((char *)c + argument->offset);
}

static double *number_in(struct cause *c, const struct cause_argument *argument)
{
	return (void *)((char *)c + argument->offset);
}

void causes_append(struct causes *list, struct cause cause)
{
	assert(cause.code < DUE_COUNT);
	for (size_t i = 0; i < ARRAY_LEN(arguments); i++)
		if (arguments[i].is_text)
			*text_in(&cause, &arguments[i]) =
				arena_strdup(list->arena, *text_in(&cause, &arguments[i]));
	ARRAY_GROW_IN(list->arena, list->rows, list->count, list->cap, 4);
	list->rows[list->count++] = cause;
}

/* ---- sentences ---- */

const char *causes_name(const struct dom *names, const char *app_id)
{
	return dom_text(dom_find(names, app_id), "", app_id);
}

/* Fills the hole with which `text` begins. Returns its length, or 0 if there is none. */
static size_t fill_hole(struct buf *out, const char *text, struct cause *c, double *last_number)
{
	char some[64] = "";
	if (c->total > 1)
		(void)snprintf(some, sizeof(some), " (%.0f of %.0f containers)", c->count,
			       c->total);
	const char *const forms[][2] = {
		{ "{some}", some },
		{ "{s}", *last_number == 1 ? "" : "s" },
		{ "{is}", c->count == 1 ? "is" : "are" },
		{ "{has}", c->count == 1 ? "has" : "have" },
	};
	for (size_t i = 0; i < ARRAY_LEN(forms); i++)
		if (cstr_starts(text, forms[i][0])) {
			buf_puts(out, forms[i][1]);
			return strlen(forms[i][0]);
		}
	for (const struct cause_argument *x = arguments; x < arguments + ARRAY_LEN(arguments);
	     x++) {
		if (!cstr_starts(text, x->hole))
			continue;
		if (x->is_text) {
			buf_str(out, str_of(*text_in(c, x)));
		} else {
			*last_number = *number_in(c, x);
			buf_printf(out, number_in(c, x) == &c->delay ? "%.1f" : "%.15g",
				   *last_number);
		}
		return strlen(x->hole);
	}
	return 0;
}

void causes_fill(struct buf *out, const char *template, const struct cause *c,
		 const struct dom *names)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct cause shown = *c;
	double last_number = 0;
	shown.app = c->app ? causes_name(names, c->app) : NULL;
	for (const char *p = words_choose(&a, names ? WORDS_OF_COMPOSE : WORDS_OF_DCOS, template);
	     *p;) {
		const size_t filled = *p == '{' ? fill_hole(out, p, &shown, &last_number) : 0;
		if (filled == 0)
			buf_putc(out, *p++);
		p += filled;
	}
}

const char *causes_say(const struct causes *list, unsigned parts, const struct dom *names)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < list->count; i++) {
		const struct cause_row *row = &table[list->rows[i].code];
		if (!(row->part & parts))
			continue;
		buf_puts(&out, out.len > 0 ? row->joint : "");
		causes_fill(&out, row->template, &list->rows[i], names);
	}
	return arena_strdup(list->arena, buf_cstr(&out));
}

/* ---- JSON ---- */

static void write_cause(struct jw *w, struct cause c)
{
	jw_obj(w, NULL);
	jw_str(w, "code", table[c.code].code);
	for (const struct cause_argument *x = arguments; x < arguments + ARRAY_LEN(arguments);
	     x++) {
		if (!strstr(table[c.code].template, x->hole))
			continue;
		if (x->is_text)
			jw_str(w, x->key, *text_in(&c, x));
		else
			jw_num(w, x->key, *number_in(&c, x));
	}
	jw_end(w);
}

void causes_write(struct jw *w, const char *key, const struct causes *list)
{
	jw_arr(w, key);
	for (size_t i = 0; i < list->count; i++)
		write_cause(w, list->rows[i]);
	jw_end(w);
}

/* An unknown code gives DUE_COUNT. */
static struct cause read_cause(yyjson_val *v)
{
	struct cause c = { 0 };
	while (c.code < DUE_COUNT && !cstr_eq(table[c.code].code, json_str(v, "code", "")))
		c.code++;
	for (const struct cause_argument *x = arguments; x < arguments + ARRAY_LEN(arguments); x++)
		if (x->is_text)
			*text_in(&c, x) = json_str(v, x->key, NULL);
		else
			*number_in(&c, x) = json_num(v, x->key, 0);
	return c;
}

static const char *say_sent(struct arena *a, yyjson_val *app, unsigned parts,
			    const struct dom *names, const char *otherwise)
{
	struct causes list = { .arena = a };
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "waiting.causes"), i, n, row) {
		const struct cause c = read_cause(row);
		if (c.code == DUE_COUNT)
			return otherwise;
		causes_append(&list, c);
	}
	return n > 0 ? causes_say(&list, parts, names) : otherwise;
}

const char *causes_waiting(struct arena *a, yyjson_val *app, const struct dom *names)
{
	return say_sent(a, app, CAUSES_ALL, names, json_str(app, "waitingFor", NULL));
}

const char *causes_failing_or_waiting(struct arena *a, yyjson_val *app, const struct dom *names)
{
	const char *failing = json_str(app, "failing", NULL);
	return failing ? say_sent(a, app, CAUSES_FAILURE, names, failing)
		       : causes_waiting(a, app, names);
}

const char *causes_since_retry(struct arena *a, yyjson_val *app, const struct dom *names)
{
	return say_sent(a, app, CAUSES_WAIT | CAUSES_DETAIL, names, "it was started again");
}

/* ---- progress ---- */

/* Whether the cause adds nothing to the words "starting" or "stopping". */
static bool goes_without_saying(const struct cause *c)
{
	if (c->code == DUE_LAUNCH || c->code == DUE_RUNNING || c->code == DUE_TERMINATION)
		return c->total <= 1;
	return c->code == DUE_UNLAUNCHED || c->code == DUE_OFFER || c->code == DUE_VISIBILITY;
}

const char *causes_action(struct arena *a, yyjson_val *action, const struct dom *names,
			  const char **out_why)
{
	const char *kind = json_str(action, "action", "");
	bool is_plain = !json_at(action, "failing"), stops = cstr_starts(kind, "Stop");
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(action, "waiting.causes"), i, n, row) {
		const struct cause c = read_cause(row);
		is_plain &= goes_without_saying(&c);
		stops |= c.code == DUE_TERMINATION;
	}
	*out_why = is_plain && n > 0 ? NULL : causes_failing_or_waiting(a, action, names);
	if (cstr_starts(kind, "Restart"))
		return "Updating";
	return stops ? "Stopping" : "Starting";
}
