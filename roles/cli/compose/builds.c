/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose builds` and its verbs. They need only the project's name. */
#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/cli/compose/build_remote.h"
#include "roles/cli/compose/rows.h"
#include "roles/terminal/amounts.h"

static int open_builds(struct project *p, struct cli *c, struct answer *out, struct err *e)
{
	uint64_t number = 0;
	if (c->argc > 0 && !str_u64(str_of(c->args[0]), &number))
		return err_set(e, E_USAGE,
			       "'%s' is not the number of a build; `dcos compose builds` lists "
			       "them, and -p names the project",
			       c->args[0]);
	if (project_open(p, c, NEEDS_NAME, 0, e) != 0 || project_ask_stored(p, false, e) != 0 ||
	    project_require_stored(p, e) != 0)
		return e->code;
	AUTO_FREE char *path = client_path(COMPOSE_API "/builds", p->to.group, "");
	if (client_get(c, path, out, e) != 0)
		return e->code;
	if (!c->flags.json && !json_at(answer_json(out), "builds.0"))
		return err_set(e, E_NOTFOUND,
			       "%s has no builds on the cluster; `dcos compose build --builder "
			       "cluster` makes one",
			       p->to.group);
	return 0;
}

static bool runs_image(yyjson_val *release, const char *image)
{
	yyjson_val *name, *service;
	size_t i, n;
	yyjson_obj_foreach(json_at(release, "services"), i, n, name, service)
		if (cstr_eq(json_str(service, "image", ""), image))
			return true;
	return false;
}

/* The releases that run the image: "3-5,8". */
static const char *releases_of(struct project *p, const char *image)
{
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *all = json_at(answer_json(&p->stored), "releases"), *release;
	bool follows = false;
	size_t i, n;
	yyjson_arr_foreach(all, i, n, release) {
		const long long number = json_int(release, "number", 0);
		const bool runs = runs_image(release, image);
		if (runs && !follows)
			buf_printf(&text, "%s%lld", text.len > 0 ? "," : "", number);
		else if (runs && !runs_image(yyjson_arr_get(all, i + 1), image))
			buf_printf(&text, "-%lld", number);
		follows = runs;
	}
	return arena_strdup(&p->facts, buf_cstr(&text));
}

/* The present, if the build has not got that far. */
static int64_t time_of(yyjson_val *build, const char *member)
{
	int64_t unix_us;
	return time_parse_iso(str_of(json_str(build, member, "")), &unix_us) ? unix_us
									     : time_unix_us();
}

static void add_build(struct table *t, struct project *p, yyjson_val *b)
{
	struct arena *a = &p->facts;
	const int64_t age_us = MAX(time_unix_us() - time_of(b, "created"), (int64_t)0);
	const int64_t took_us = MAX(time_of(b, "ended") - time_of(b, "started"), (int64_t)0);
	const char *const cells[] = {
		arena_printf(a, "%lld", (long long)json_int(b, "number", 0)),
		json_str(b, "service", ""),
		json_str(b, "state", ""),
		arena_printf(a, "%s ago", amounts_age(a, age_us)),
		json_at(b, "started") ? amounts_age(a, took_us) : "",
		releases_of(p, json_str(b, "image", NULL)),
		json_str(b, "reason", json_str(b, "progress", "")),
	};
	table_add(t, cells);
}

int compose_cmd_builds(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer all = { 0 };
	if (rows_check_format(c, NULL, e) != 0 || open_builds(&p, c, &all, e) != 0)
		return e->code;
	yyjson_val *builds = json_at(answer_json(&all), "builds");
	if (c->flags.json) {
		print_json(builds);
		return 0;
	}
	struct table *t = table_new("<BUILD|<SERVICE|<STATE|<CREATED|<TOOK|<RELEASES|~NOTE");
	for (size_t i = yyjson_arr_size(builds); i-- > 0;)
		add_build(t, &p, yyjson_arr_get(builds, i));
	table_print(t);
	table_free(t);
	return 0;
}

int compose_cmd_builds_log(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer all = { 0 };
	if (open_builds(&p, c, &all, e) != 0)
		return e->code;
	const long long number =
		c->argc > 0 ? strtoll(c->args[0], NULL, 10)
			    : json_int(yyjson_arr_get_last(json_at(answer_json(&all), "builds")),
				       "number", 0);
	for (long long offset = 0;; client_pause(c, SEC)) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_FREE char *query = xasprintf("?number=%lld&offset=%lld", number, offset);
		AUTO_FREE char *path = client_path(COMPOSE_API "/build-logs", p.to.group, query);
		if (client_get(c, path, &a, e) != 0)
			return e->code;
		yyjson_val *log = answer_json(&a);
		if (json_int(log, "skipped", 0) > 0)
			(void)fprintf(stderr, "%s of the log were not kept\n",
				      amounts_bytes(&p.facts, json_int(log, "skipped", 0)));
		(void)fwrite(json_str(log, "text", ""), 1, yyjson_get_len(json_at(log, "text")),
			     stdout);
		(void)fflush(stdout);
		offset = json_int(log, "next", 0);
		if (!c->flags.follow || json_bool(log, "ended", true))
			return 0;
	}
}

int compose_cmd_builds_cancel(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer all = { 0 }, a = { 0 };
	if (open_builds(&p, c, &all, e) != 0)
		return e->code;
	AUTO_FREE char *path =
		client_path(COMPOSE_API "/builds", p.to.group,
			    c->argc > 0 ? arena_printf(&p.facts, "?number=%s", c->args[0]) : "");
	if (client_call(c, DELETE, path, NULL, NULL, &a, e) != 0)
		return e->code;
	const long long count = json_int(answer_json(&a), "cancelled", 0);
	if (count == 0)
		return err_set(e, E_CONFLICT,
			       "no such build waits or runs; see `dcos compose builds`");
	printf("Cancelled %lld %s\n", count, count == 1 ? "build" : "builds");
	return 0;
}

int compose_cmd_builds_settings(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer all = { 0 };
	struct dom *changes = dom_new(&a, DOM_MAP);
	for (int i = 0; i < c->argc; i++) {
		struct str value = str_of(c->args[i]);
		const char *name = arena_str(&a, str_cut(&value, '='));
		if (!value.p)
			return err_set(
				e, E_USAGE,
				"'%s' has no value; write NAME=VALUE, or NAME= for the default",
				name);
		dom_put(changes, name,
			value.len > 0 ? dom_from(changes, DOM_TEXT, value.p)
				      : dom_new(&a, DOM_NULL));
	}
	if (client_call(c, c->argc > 0 ? PUT : GET, COMPOSE_API "/build-settings",
			c->argc > 0 ? project_json(changes) : NULL, NULL, &all, e) != 0)
		return e->code;
	dom_each(dom_json_read(&a, answer_json(&all)), setting)
		printf("%s=%s\n", setting->key, dom_text(setting, "", ""));
	return 0;
}
