/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/reported.h"

#include <stdio.h>

#include "net/limits.h"
#include "roles/node/kept_flags.h"
#include "roles/node/masters/problem_report.h"

#define KEPT_US (PROBLEM_REPORT_US * 5 / 2) /* one report may be lost */

struct reported_problem {
	enum problem_code code;
	char object[256], cause[256];
	char role[16];                /* with `kept` */
	const struct kept_flag *kept; /* the flag that is unsafe, or NULL */
	int64_t heard_us;             /* loop time */
};

static enum problem_code code_of(const char *name)
{
	static const enum problem_code of_nodes[] = {
		PROBLEM_COMPONENT_DOWN, PROBLEM_LOGS_WAITING, PROBLEM_IMAGE_AT_RISK,
		PROBLEM_IMAGE_LOST,     PROBLEM_PORT_TAKEN,   PROBLEM_MASTER_REMOVED,
		PROBLEM_DISK_FAILED,    PROBLEM_LINK_BROKEN,  PROBLEM_APP_OUT_OF_MEMORY,
		PROBLEM_NAMES_FAIL,     PROBLEM_PORTS_PUBLIC, PROBLEM_TUNNEL_BLOCKED,
		PROBLEM_FLAG_UNSAFE,
	};
	for (size_t i = 0; i < ARRAY_LEN(of_nodes); i++)
		if (cstr_eq(problem_rules[of_nodes[i]].code, name))
			return of_nodes[i];
	return PROBLEM_NONE;
}

static const char *subject_of(struct arena *a, const struct reported_problem *p)
{
	return p->kept ? arena_printf(a, "%s.%s@%s", p->role, p->kept->flag, p->object) : p->object;
}

/* Skips what it does not understand, such as the rules of a later release. */
static void take(struct reported_problems *all, yyjson_val *row, struct http_req *r)
{
	struct reported_problem p = { .code = code_of(json_str(row, "code", "")),
				      .heard_us = loop_now_us(r->loop) };
	if (p.code == PROBLEM_NONE ||
	    !str_put(p.object, sizeof(p.object), str_of(json_str(row, "object", ""))))
		return;
	(void)snprintf(p.cause, sizeof(p.cause), "%s", json_str(row, "cause", ""));
	(void)str_put(p.role, sizeof(p.role), str_of(json_str(row, "role", "")));
	p.kept = kept_flags_find(p.role, json_str(row, "flag", ""));
	if ((p.code == PROBLEM_FLAG_UNSAFE) != (p.kept && p.kept->safe))
		return;
	const char *key = problem_key(&r->arena, &problem_rules[p.code], subject_of(&r->arena, &p));
	struct reported_problem *known = map_find_c(&all->by_key, key);
	if (!known && map_count(&all->by_key) < LIMIT_REPORTED_PROBLEMS) {
		known = xmalloc(sizeof(*known));
		(void)map_put_c(&all->by_key, key, known);
	}
	if (known)
		*known = p;
}

static void post_report(struct http_req *r)
{
	yyjson_val *rows, *row;
	struct err e = { 0 };
	size_t i, n;
	if (json_parse_in(&r->arena, r->body, &rows, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	yyjson_arr_foreach(rows, i, n, row)
		take(r->arg, row, r);
	http_reply(r, 204, NULL, STR(""));
}

/* clang-format off */
const struct route reported_routes[] = {
	/* method  path                 handler      permission        body max   help */
	{ POST,    PROBLEM_REPORT_PATH, post_report, "traffic:report", 128 * KIB, "For nodes: problems that only they see" },
	ROUTE_END,
};
/* clang-format on */

static void add_unsafe_flag(struct problem_list *l, const struct reported_problem *told)
{
	const struct kept_flag *kept = told->kept;
	const char *setting = arena_printf(&l->arena, "%s=%s", kept->flag, kept->safe);
	const char *run =
		arena_printf(&l->arena, "dcos-node install --role-flag %s.%s", told->role, setting);
	struct problem *p = problems_add(l, PROBLEM_FLAG_UNSAFE, subject_of(&l->arena, told),
					 "as before the upgrade, %s", kept->effect);
	p->remedy =
		arena_printf(&l->arena, "run `%s` on that [node|server], or start its %s with --%s",
			     run, told->role, setting);
	problems_offer(l, p,
		       (struct remedy){ .summary = "give the flag its safe value",
					.steps = { { run, arena_strdup(&l->arena, told->object) } },
					.loses = kept->loses });
}

void reported_find_problems(struct reported_problems *all, int64_t now_us, struct problem_list *l)
{
	map_each(&all->by_key, entry) {
		const struct reported_problem *told = entry->value;
		if (now_us - told->heard_us > KEPT_US) {
			free(map_remove_c(&all->by_key, entry->key));
			continue;
		}
		if (told->code == PROBLEM_FLAG_UNSAFE) {
			add_unsafe_flag(l, told);
			continue;
		}
		const bool is_exposure = told->code == PROBLEM_PORTS_PUBLIC;
		if ((problem_rules[told->code].kind == ABOUT_APP || is_exposure) &&
		    problems_find(l, told->code, told->object))
			continue; /* the leader knows of this, or of something worse */
		struct problem *p = problems_add(l, told->code, told->object, "%s", told->cause);
		if (p->rule->kind == ABOUT_NODE)
			p->node = p->object;
		else if (p->rule->kind == ABOUT_CLUSTER && !is_exposure)
			p->lacks_room = true; /* a drained node may have the other copy */
	}
}

void reported_fini(struct reported_problems *all)
{
	map_each(&all->by_key, entry)
		free(entry->value);
	map_fini(&all->by_key);
}
