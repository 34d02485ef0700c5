/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Most fields only have another name than their key; wording.c has those. The others have another
 * shape, so both versions of the app are described by Compose's keys, and these are compared.
 */
#include "roles/compose/release/changed_keys.h"

#include "net/dom_json.h"
#include "roles/compose/release/wording.h"
#include "roles/compose/translate/translate.h"
#include "roles/mesos/hidden.h"
#include "roles/runtime/container/tools.h"

struct described_app {
	struct arena *arena;
	const struct dom *app, *names;
	struct dom *keys;
};

static void add_item(struct described_app *d, const char *key, const char *text)
{
	dom_put_text(dom_open(d->keys, key, DOM_LIST), NULL, text);
}

/* dom_copy would fill the arena of the plan. */
static void add_value(struct described_app *d, const char *key, const struct dom *value)
{
	if (value && (value->text || value->first))
		dom_put(d->keys, key, dom_json_read(d->arena, dom_json_value(d->arena, value)));
}

static void add_seconds(struct described_app *d, const char *key, double seconds)
{
	if (seconds > 0)
		dom_put_text(d->keys, key, arena_printf(d->arena, "%.10gs", seconds));
}

/* An entrypoint's words are the first of `args`, and the app does not tell how many they are. */
static void describe_process(struct described_app *d)
{
	const struct dom *args = dom_find(d->app, "args");
	bool has_entrypoint = false;
	dom_each(dom_at(d->app, "container.docker.parameters"), row) {
		const char *key = dom_text(row, "key", ""), *value = dom_text(row, "value", "");
		if (cstr_eq(key, "entrypoint") && !value[0] && dom_first(args))
			has_entrypoint = true;
		else
			add_item(d, compose_key_of_parameter(key), value);
	}
	dom_each(d->keys, list)
		if (list->count == 1)
			dom_replace(list, list->first);
	add_value(d, has_entrypoint ? "entrypoint + command" : "command", args);
}

static void describe_ports(struct described_app *d)
{
	dom_each(dom_at(d->app, "container.portMappings"), row) {
		const char *inner =
			arena_printf(d->arena, "%s/%s", dom_text(row, "containerPort", ""),
				     dom_text(row, "protocol", "tcp"));
		dom_each(dom_find(row, "publish"), where)
			add_item(d, "ports",
				 arena_printf(d->arena, "%s:%s", dom_text(where, "", ""), inner));
		if (dom_find(row, "hostPort"))
			add_item(d, "ports", inner);
		else if (!dom_first(dom_find(row, "publish")))
			add_item(d, "expose", inner);
	}
}

static void describe_volumes(struct described_app *d)
{
	dom_each(dom_at(d->app, "container.volumes"), row) {
		const char *source =
			dom_text(row, "external.name",
				 dom_text(row, "hostPath", dom_text(row, "secret", "")));
		const char *below = dom_text(row, "subPath", "");
		if (dom_true(row, "external.shared"))
			add_item(d, "shared volumes", source);
		add_item(d, "volumes",
			 arena_printf(d->arena, "%s%s%s:%s%s", source, below[0] ? "/" : "", below,
				      dom_text(row, "containerPath", ""),
				      cstr_eq(dom_text(row, "mode", ""), "RO") ? ":ro" : ""));
	}
}

static void describe_dependencies(struct described_app *d)
{
	dom_each(dom_find(d->app, "startAfter"), row) {
		const char *id = dom_text(row, "app", "");
		add_value(d,
			  arena_printf(d->arena, "depends_on.%s",
				       dom_text(dom_find(d->names, id), "", id)),
			  dom_find(row, "condition"));
	}
}

static void describe_check(struct described_app *d)
{
	const struct dom *check = dom_first(dom_find(d->app, "healthChecks"));
	if (!check)
		dom_put_bool(d->keys, "healthcheck.disable", true);
	for (const struct dom *added = check ? check->next : NULL; added; added = added->next) {
		const char *program = dom_text(dom_first(dom_at(added, "command.argv")), "", "");
		dom_put_bool(d->keys,
			     cstr_eq(program, TOOLS_PROGRAM) ? "strict check of GET /"
							     : "healthcheck of the domain's port",
			     true);
	}
	if (!check || cstr_eq(dom_text(check, "command.image", ""), "all"))
		return;
	const double interval = dom_number(check, "intervalSeconds", 0);
	const double tries = dom_number(check, "command.retries", COMPOSE_CHECK_RETRIES) + 1;
	add_value(d, "healthcheck.test", dom_at(check, "command.argv"));
	add_value(d, "healthcheck.retries", dom_at(check, "command.retries"));
	add_seconds(d, "healthcheck.interval", interval);
	add_seconds(d, "healthcheck.timeout", dom_number(check, "timeoutSeconds", 0));
	add_seconds(d, "healthcheck.start_period",
		    dom_number(check, "gracePeriodSeconds", 0) - tries * interval);
}

static void describe_update(struct described_app *d)
{
	const struct dom *strategy = dom_find(d->app, "upgradeStrategy");
	const double over = dom_number(strategy, "maximumOverCapacity", 1);
	const double share = over > 0 ? over : 1 - dom_number(strategy, "minimumHealthCapacity", 1);
	dom_put_text(d->keys, "deploy.update_config.order",
		     over > 0 ? "start-first" : "stop-first");
	dom_put_text(d->keys, "deploy.update_config.parallelism",
		     arena_printf(d->arena, "%.0f%%", 100 * share));
	dom_put_text(d->keys, "deploy.update_config.failure_action",
		     dom_true(strategy, "rollback") ? "rollback" : "pause");
	add_seconds(d, "deploy.update_config.monitor", dom_number(strategy, "observeSeconds", 0));
}

/* clang-format off */
static const struct reshaped_field {
	const char *field, *also; /* beginnings */
	void (*describe)(struct described_app *d);
} reshaped[] = {
	{ "container.docker.parameters", "args",                         describe_process },
	{ "container.portMappings",      NULL,                           describe_ports },
	{ "container.volumes",           NULL,                           describe_volumes },
	{ "startAfter",                  NULL,                           describe_dependencies },
	{ "healthChecks",                "upgradeStrategy.readySeconds", describe_check },
	{ "upgradeStrategy",             NULL,                           describe_update },
};
static const char *const members[] = { "args", "container", "healthChecks", "startAfter", "upgradeStrategy" };
/* clang-format on */

static void keep_app_fields(struct dom *change)
{
	if (!dom_find(change, "appFields"))
		dom_put(change, "appFields", dom_copy(dom_find(change, "fields")));
}

static bool covers(const struct reshaped_field *r, const struct dom *row)
{
	const char *field = dom_text(row, "field", "");
	return cstr_starts(field, r->field) || (r->also && cstr_starts(field, r->also));
}

static void add_difference(struct dom *rows, const char *key, const struct dom *before,
			   const struct dom *after)
{
	if (before && after &&
	    cstr_eq(dom_json_text(rows->arena, before), dom_json_text(rows->arena, after)))
		return;
	struct dom *row = dom_open(rows, NULL, DOM_MAP);
	dom_put_text(row, "key", key);
	if (before)
		dom_put(row, "before", dom_copy(before));
	if (after)
		dom_put(row, "after", dom_copy(after));
}

static struct dom *compare(const struct reshaped_field *r, struct described_app before,
			   struct described_app after)
{
	struct dom *rows = dom_new(before.arena, DOM_LIST);
	before.keys = dom_new(before.arena, DOM_MAP);
	after.keys = dom_new(after.arena, DOM_MAP);
	r->describe(&before);
	r->describe(&after);
	dom_each(before.keys, old)
		add_difference(rows, old->key, old, dom_find(after.keys, old->key));
	dom_each(after.keys, added)
		if (!dom_find(before.keys, added->key))
			add_difference(rows, added->key, NULL, added);
	return rows;
}

/* If no key differs, as after a change under x-dcos.app, Marathon's rows stay. */
static void replace_rows(struct dom *change, const struct reshaped_field *r, struct dom *rows)
{
	struct dom *fields = dom_find(change, "fields");
	const char *field = NULL;
	dom_each(rows->first ? fields : NULL, row) {
		if (!covers(r, row))
			continue;
		keep_app_fields(change);
		dom_remove(fields, row);
		field = r->field;
	}
	dom_each(field ? rows : NULL, row)
		dom_put_text(dom_put(fields, NULL, row), "field", field);
}

static void reshape(struct dom *change, const struct dom *names, yyjson_val *before,
		    const struct dom *after)
{
	struct arena *a = change->arena;
	struct dom *parts = dom_new(a, DOM_MAP); /* the app's files may be large */
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		dom_put(parts, members[i], dom_json_read(a, json_at(before, members[i])));
	const struct described_app old = { a, parts, names, NULL };
	const struct described_app new = { a, after, names, NULL };
	for (size_t i = 0; i < ARRAY_LEN(reshaped); i++)
		replace_rows(change, &reshaped[i], compare(&reshaped[i], old, new));
}

/* The first variables of an app come as one row, and the last ones go as one. */
static void split_variables(struct dom *change, const struct dom *row)
{
	struct dom *fields = dom_find(change, "fields");
	const struct dom *before = dom_find(row, "before"), *after = dom_find(row, "after");
	const struct dom *all = before ? before : after;
	const char *field = dom_text(row, "field", "");
	if ((before && after) || row->key || !dom_is(all, DOM_MAP) ||
	    (!cstr_eq(field, "env") && !cstr_eq(field, "secrets")))
		return;
	keep_app_fields(change);
	dom_each(all, one) {
		struct dom *own = dom_open(fields, NULL, DOM_MAP);
		dom_put_text(own, "field", arena_printf(own->arena, "%s.%s", field, one->key));
		dom_put(own, all->key, one);
	}
	dom_remove(fields, row);
}

static void hide_edge_key(struct dom *row)
{
	static const char *const sides[] = { "before", "after" };
	const char *field = dom_text(row, "field", "");
	if (!cstr_starts(field, "labels.") || !hidden_is_edge_key(field + strlen("labels.")))
		return;
	for (size_t i = 0; i < ARRAY_LEN(sides); i++)
		if (dom_find(row, sides[i]))
			dom_put_text(row, sides[i], HIDDEN_VALUE);
}

void changed_keys_name(struct dom *change, const struct dom *names, yyjson_val *before,
		       const struct dom *after)
{
	const struct dom *fields = dom_find(change, "fields");
	dom_each(fields, row) {
		hide_edge_key(row);
		split_variables(change, row);
	}
	if (before && after && dom_is(fields, DOM_LIST))
		reshape(change, names, before, after);
	dom_each(fields, row)
		if (dom_text(row, "field", NULL) && !dom_find(row, "key"))
			dom_put_text(row, "key",
				     wording_key(change->arena, dom_text(row, "field", "")));
}
