/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/site_errors.h"

#include "roles/compose/release/record.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/projects/projects.h"

static void name_release(struct master *m, struct arena *a, struct problem *p)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	const char *project = path_parent(a, p->object), *parent = path_parent(a, project);
	const struct project_record *record = projects_record(m->projects, project, &scratch);
	const struct release *release = project_record_standing(record);
	if (!release || !release->ended)
		return;
	p->cause = arena_printf(a, "%s; its project runs release %lld, of %.10s %.5s UTC", p->cause,
				(long long)release->number, release->ended,
				release->ended + strlen("YYYY-MM-DDT"));
	const struct release *previous = project_record_rollback_target(record);
	if (previous)
		p->remedy = arena_printf(a,
					 "%s; if that release is the cause, run `dcos compose -p "
					 "%s%s%s rollback %lld`",
					 p->remedy, strrchr(project, '/') + 1,
					 parent[1] ? " --group " : "", parent[1] ? parent : "",
					 (long long)previous->number);
}

void site_errors_name_releases(struct master *m, struct problem_list *l)
{
	map_each(&l->by_key, entry) {
		struct problem *p = entry->value;
		if (m->projects && p->rule == &problem_rules[PROBLEM_SITE_ERRORS] &&
		    strchr(p->object + 1, '/'))
			name_release(m, &l->arena, p);
	}
}
