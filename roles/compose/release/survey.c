/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/survey.h"

#include <ctype.h>

#include "roles/compose/release/members.h"

const char *compose_survey_quote(struct arena *a, const char *id)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const unsigned char *p = (const unsigned char *)id; *p; p++)
		if (isalnum(*p) || strchr("/.-_", *p))
			buf_putc(&out, (char)*p);
		else
			buf_printf(&out, "%%%02X", *p);
	return arena_strdup(a, buf_cstr(&out));
}

const char *compose_survey_apps(struct arena *a, const char *group)
{
	return arena_printf(a,
			    COMPOSE_MARATHON "/v2/apps?embed=waiting&embed=apps.tasks"
					     "&embed=apps.lastTaskFailure&id=%s",
			    compose_survey_quote(a, group));
}

const char *compose_survey_scope(struct compose *c, const struct compose_target *to)
{
	dom_each(dom_find(c->model, "networks"), network)
		if (dom_true(network, "external"))
			return compose_path(c, to->group, "..");
	return to->group;
}

static const char *ask_apps(const struct compose_survey *s)
{
	return compose_survey_apps(&s->compose->arena, compose_survey_scope(s->compose, s->to));
}

static bool take_apps(struct compose_survey *s, yyjson_val *answer)
{
	s->to->apps = json_at(answer, "apps");
	return answer;
}

static const char *ask_quotas(const struct compose_survey *s UNUSED)
{
	return "/dcos/v1/quotas";
}

/* An open cluster has no tenants, and refuses the question. */
static bool take_quotas(struct compose_survey *s, yyjson_val *answer)
{
	s->to->tenant = compose_is_of_tenant(s->to->group, json_at(answer, "array"));
	return true;
}

static bool may_mount_host_paths(const struct dom *model)
{
	dom_each(dom_find(model, "services"), service)
		dom_each(dom_find(service, "volumes"), mount) {
			const struct dom *source = dom_find(mount, "source");
			if (cstr_starts(dom_text(source, "", ""), "/") &&
			    !(source->marks & COMPOSE_LOCAL))
				return true;
		}
	dom_each(dom_find(model, "volumes"), volume)
		if (dom_find(volume, "driver_opts"))
			return true;
	return false;
}

/* That list can be long, and not everybody may read it. */
static const char *ask_agents(const struct compose_survey *s)
{
	return s->more_mounts || may_mount_host_paths(s->compose->model) ? "/mesos/slaves" : NULL;
}

static bool take_agents(struct compose_survey *s, yyjson_val *answer)
{
	s->to->several_nodes = yyjson_arr_size(json_at(answer, "slaves")) != 1;
	return true;
}

static const char *ask_volumes(const struct compose_survey *s UNUSED)
{
	return "/dcos/v1/volumes";
}

static bool take_volumes(struct compose_survey *s, yyjson_val *answer)
{
	s->to->volumes = json_at(answer, "volumes");
	if (!s->to->volumes) /* an empty list is left out */
		(void)json_parse_in(&s->compose->arena, STR("[]"), &s->to->volumes, NULL);
	return answer;
}

static const struct {
	const char *(*ask)(const struct compose_survey *s); /* NULL: not needed */
	bool (*take)(struct compose_survey *s, yyjson_val *answer);
} questions[] = {
	{ ask_quotas, take_quotas },
	{ ask_agents, take_agents },
	{ ask_volumes, take_volumes },
	{ ask_apps, take_apps }, /* last, because they change fastest */
};

const char *compose_survey_next(struct compose_survey *s)
{
	for (; s->asked < ARRAY_LEN(questions); s->asked++) {
		const char *path = questions[s->asked].ask(s);
		if (path)
			return path;
	}
	return NULL;
}

bool compose_survey_take(struct compose_survey *s, yyjson_val *answer)
{
	assert(s->asked < ARRAY_LEN(questions));
	return questions[s->asked++].take(s, answer);
}
