/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/compose_words.h"

#include "roles/compose/release/wording.h"
#include "roles/master/marathon/problems.h"

static const char *name_of_app(struct master *m, struct arena *a, const char *id)
{
	const char *service = marathon_service_of(m, a, id);
	return service ? wording_full_name(a, id, service) : NULL;
}

/* The job shop.report runs the service /shop/report. */
static const char *name_of_object(struct master *m, struct arena *a, const struct problem *p)
{
	if (p->rule->kind == ABOUT_APP)
		return name_of_app(m, a, p->object);
	char *id = arena_printf(a, "/%s", p->object);
	for (char *dot = id; (dot = strchr(dot, '.'));)
		*dot = '/';
	return name_of_app(m, a, id);
}

static const char *reworded(struct master *m, struct arena *a, unsigned traits, const char *text)
{
	struct dom *names = dom_new(a, DOM_MAP);
	if (!text)
		return NULL;
	dom_each(wording_ids(a, text), id)
		dom_put_text(names, id->text, name_of_app(m, a, id->text));
	return wording_sentence_as(a, names, traits | WORDING_ACROSS_PROJECTS, text);
}

static void reword(struct master *m, struct arena *a, struct problem *p)
{
	const unsigned of_advice = WORDING_OF_VOLUMES | WORDING_QUOTES_NOBODY;
	p->cause = reworded(m, a, p->name ? 0 : WORDING_OF_VOLUMES, p->cause);
	p->remedy = reworded(m, a, of_advice, p->remedy);
	for (struct remedy **link = &p->remedies; *link; link = &(*link)->next) {
		struct remedy *copy = arena_new(a, struct remedy);
		*copy = **link;
		copy->summary = reworded(m, a, of_advice, copy->summary);
		copy->loses = reworded(m, a, of_advice, copy->loses);
		*link = copy;
	}
}

void compose_words_write(struct master *m, struct jw *w, const struct problem_list *l,
			 const struct problem *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct problem copy = *p;
	const bool is_workload = p->rule->kind == ABOUT_APP || p->rule->kind == ABOUT_JOB;
	copy.name = is_workload ? name_of_object(m, &a, p) : NULL;
	if (copy.name || !is_workload)
		reword(m, &a, &copy);
	problems_write_one(w, l, &copy);
}
