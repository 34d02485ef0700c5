/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/problems.h"

#include <stdarg.h>

#include "net/base/format.h"

#define CAUSE_BYTES 600

void problems_init(struct problem_list *l, int64_t unix_us)
{
	*l = (struct problem_list){ .arena = ARENA_INIT,
				    .unix_us = unix_us,
				    .leader = "leader.mesos",
				    .by_key.borrows = true };
}

void problems_fini(struct problem_list *l)
{
	map_fini(&l->by_key);
	map_fini(&l->maintenance);
	arena_fini(&l->arena);
}

static char *remedy_for(struct arena *a, const char *pattern, const char *object)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *hole; (hole = strstr(pattern, "{}")); pattern = hole + 2)
		buf_printf(&out, "%.*s%s", (int)(hole - pattern), pattern, object);
	buf_puts(&out, pattern);
	return arena_str(a, buf_view(&out));
}

/* Causes quote what tasks wrote, and end up in terminals and headers. */
char *problems_line(struct problem_list *l, const char *text)
{
	char *line = arena_str(&l->arena, str_n(text, strnlen(text, CAUSE_BYTES - 1)));
	for (size_t at = 0, end = strlen(line); at < end;) {
		size_t len = str_utf8_len(str_n(line + at, end - at));
		if (len == 0 || (unsigned char)line[at] < ' ' || line[at] == 0x7f)
			line[at] = ' ';
		at += MAX(len, (size_t)1);
	}
	return line;
}

char *problem_key(struct arena *a, const struct problem_rule *rule, const char *object)
{
	return arena_printf(a, "%s %s %s", problem_kind_name(rule->kind), rule->topic, object);
}

bool problem_is_in_group(const struct problem *p, const char *group)
{
	if (p->rule->kind != ABOUT_APP && p->rule->kind != ABOUT_JOB)
		return false;
	struct str wanted = str_of(group + strspn(group, "/"));
	struct str own = str_of(p->object + strspn(p->object, "/"));
	char separator = p->rule->kind == ABOUT_JOB ? '.' : '/';
	while (wanted.p && wanted.len > 0)
		if (!own.p || !str_eq(str_cut(&wanted, '/'), str_cut(&own, separator)))
			return false;
	return true;
}

PRINTF(3, 0)
static char *format_cause(struct problem_list *l, enum words words, const char *cause, va_list ap)
{
	char text[CAUSE_BYTES]; /* a long cause is cut */
	(void)format_list(text, sizeof(text), words_choose(&l->arena, words, cause), ap);
	return problems_line(l, text);
}

struct problem *problems_add(struct problem_list *l, enum problem_code code, const char *object,
			     const char *cause, ...)
{
	assert(code < PROBLEM_NONE);
	struct arena *a = &l->arena;
	struct problem *p = arena_new(a, struct problem);
	p->rule = &problem_rules[code];
	p->object = problems_line(l, object);
	p->key = problem_key(a, p->rule, p->object);

	va_list ap;
	va_start(ap, cause);
	p->cause = format_cause(l, WORDS_OF_DCOS, cause, ap);
	va_end(ap);
	va_start(ap, cause);
	p->cause_for_compose =
		strchr(cause, '|') ? format_cause(l, WORDS_OF_COMPOSE, cause, ap) : NULL;
	va_end(ap);

	p->remedy = remedy_for(a, p->rule->remedy, p->object);
	p->remedies = remedies_of(a, code, p->object, l->leader);
	p->since_us = p->rule_since_us = l->unix_us;
	(void)map_put_c(&l->by_key, p->key, p);
	return p;
}

void problems_restate(struct problem_list *l, struct problem *p, const char *cause)
{
	p->cause = words_choose(&l->arena, WORDS_OF_DCOS, cause);
	p->cause_for_compose = words_choose(&l->arena, WORDS_OF_COMPOSE, cause);
}

void problems_offer(struct problem_list *l, struct problem *p, struct remedy r)
{
	remedies_insert(&l->arena, &p->remedies, r);
}

void problems_offer_instead(struct problem_list *l, struct problem *p, struct remedy r)
{
	while (p->remedies && !p->remedies->loses)
		p->remedies = p->remedies->next;
	problems_offer(l, p, r);
}

struct problem *problems_find(struct problem_list *l, enum problem_code code, const char *object)
{
	return map_find_c(&l->by_key, problem_key(&l->arena, &problem_rules[code], object));
}

bool problems_had(struct problem_list *l, enum problem_code code, const char *object)
{
	const char *key = problem_key(&l->arena, &problem_rules[code], object);
	return l->previous && map_find_c(&l->previous->by_key, key);
}

void problems_excuse_node(struct problem_list *l, const char *node)
{
	(void)map_put_c(&l->maintenance, node, (void *)problem_rules); /* any value but NULL */
}

static void inherit(struct problem *p, const struct problem *before)
{
	p->since_us = MIN(p->since_us, before->since_us);
	p->listed_us = before->listed_us;
	p->breaks_promise |= before->breaks_promise;
	p->planned_us = before->planned_us;
	if (p->rule == before->rule)
		p->rule_since_us = MIN(p->rule_since_us, before->rule_since_us);
}

/* What a lost node takes with it is listed together with that node. */
static int64_t patience_us(const struct problem *p)
{
	if (p->node && p->rule->kind == ABOUT_APP)
		return problem_rules[PROBLEM_NODE_LOST].patience_us;
	return p->rule->patience_us;
}

static bool is_planned(const struct problem_list *l, const struct problem *p)
{
	if (p->node)
		return map_find_c(&l->maintenance, p->node) != NULL;
	return p->lacks_room && map_count(&l->maintenance) > 0;
}

static int worst_first(const void *left, const void *right)
{
	const struct problem *a = *(struct problem *const *)left;
	const struct problem *b = *(struct problem *const *)right;
	int order = problem_rule_order(a->rule, b->rule);
	return order != 0 ? order : strcmp(a->key, b->key);
}

void problems_settle(struct problem_list *l, const struct problem_list *previous)
{
	l->previous = NULL;
	l->listed = arena_array(&l->arena, struct problem *, map_count(&l->by_key) + 1);
	map_each(&l->by_key, entry) {
		struct problem *p = entry->value;
		const struct problem *before = map_find_c(&previous->by_key, p->key);
		if (before)
			inherit(p, before);
		if (is_planned(l, p))
			p->planned_us = l->unix_us;
		if (p->listed_us == 0 && l->unix_us - p->rule_since_us >= patience_us(p))
			p->listed_us = l->unix_us;
		if (p->listed_us != 0 || p->breaks_promise)
			l->listed[l->count++] = p;
	}
	qsort(l->listed, l->count, sizeof(struct problem *), worst_first);
}

void problems_write_one(struct jw *w, const struct problem_list *l, const struct problem *p,
			enum words words)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	jw_obj(w, NULL);
	jw_str(w, "code", p->rule->code);
	jw_str(w, "severity", severity_name(p->rule->severity));
	jw_str(w, "kind", problem_kind_name(p->rule->kind));
	jw_str(w, "object", p->object);
	if (p->name)
		jw_str(w, "name", p->name);
	jw_time(w, "since", p->since_us);
	jw_str(w, "cause",
	       words == WORDS_OF_COMPOSE && p->cause_for_compose ? p->cause_for_compose : p->cause);
	jw_str(w, "remedy", words_choose(&a, words, p->remedy));
	remedies_write(w, "remedies", p->remedies, words);
	if (p->node)
		jw_str(w, "node", p->node);
	jw_bool(w, "planned", p->planned_us == l->unix_us);
	jw_end(w);
}
