/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/compose_words.h"

#include "roles/master/marathon/service_names.h"

/* The job shop.report runs the service /shop/report. */
static const char *name_of_object(struct master *m, struct arena *a, const struct problem *p)
{
	if (p->rule->kind == ABOUT_APP)
		return service_names_find(m->marathon, a, p->object);
	char *id = arena_printf(a, "/%s", p->object);
	for (char *dot = id; (dot = strchr(dot, '.'));)
		*dot = '/';
	return service_names_find(m->marathon, a, id);
}

void compose_words_write(struct master *m, struct jw *w, const struct problem_list *l,
			 const struct problem *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct problem copy = *p;
	const bool is_workload = p->rule->kind == ABOUT_APP || p->rule->kind == ABOUT_JOB;
	copy.name = is_workload ? name_of_object(m, &a, p) : NULL;
	problems_write_one(w, l, &copy,
			   copy.name || !is_workload ? WORDS_OF_COMPOSE : WORDS_OF_DCOS);
}
