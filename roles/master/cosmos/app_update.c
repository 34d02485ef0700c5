/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See app_update.h. All three definitions are first normalised by Marathon's rules; otherwise every
 * default would count as a change.
 */
#include "roles/master/cosmos/app_update.h"

#include "roles/master/marathon/definition/app.h"

#define OF_THE_PACKAGE "DCOS_PACKAGE_"   /* prefix of the labels that record an app's package */

static yyjson_mut_val *get(yyjson_mut_val *v, const char *name) { return yyjson_mut_obj_get(v, name); }

/* Copies the ports that Marathon assigned for service port 0, which are not edits. */
static void adopt_ports(yyjson_mut_doc *doc, yyjson_mut_val *to, yyjson_mut_val *mine, const char *member)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(to, i, n, row) {
		yyjson_mut_val *port = get(yyjson_mut_arr_get(mine, i), member);
		if (port && yyjson_mut_get_sint(get(row, member)) == 0)
			(void)yyjson_mut_obj_put(row, yyjson_mut_str(doc, member), yyjson_mut_val_mut_copy(doc, port));
	}
}

static void adopt_service_ports(yyjson_mut_doc *doc, yyjson_mut_val *app, yyjson_mut_val *mine)
{
	adopt_ports(doc, get(app, "portDefinitions"), get(mine, "portDefinitions"), "port");
	adopt_ports(doc, get(get(app, "container"), "portMappings"), get(get(mine, "container"), "portMappings"), "servicePort");
}

static yyjson_mut_val *without_own_labels(yyjson_mut_doc *doc, yyjson_mut_val *labels)
{
	yyjson_mut_val *out = yyjson_mut_obj(doc), *key, *value;
	size_t i, n;
	yyjson_mut_obj_foreach(labels, i, n, key, value)
		if (!cstr_starts(yyjson_mut_get_str(key), OF_THE_PACKAGE))
			(void)yyjson_mut_obj_add(out, yyjson_mut_val_mut_copy(doc, key), yyjson_mut_val_mut_copy(doc, value));
	return out;
}

/* Returns the app as Marathon would store it, or NULL if Marathon would reject it. */
static yyjson_mut_val *canonical(struct three_way *t, const struct app_update *u, yyjson_mut_val *app)
{
	static const char *const maps[] = { "env", "labels", "secrets" };
	struct faults f = { .arena = u->arena };
	yyjson_mut_val *given = app ? app_read(t->doc, app, "/", &f) : NULL;
	yyjson_mut_val *out = given ? app_complete(t->doc, given, NULL, &f) : NULL;
	if (!out)
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(maps); i++)             /* add empty maps, to compare by member */
		if (!get(out, maps[i]))
			(void)yyjson_mut_obj_put(out, yyjson_mut_str(t->doc, maps[i]), yyjson_mut_obj(t->doc));
	(void)yyjson_mut_obj_put(out, yyjson_mut_str(t->doc, "labels"), without_own_labels(t->doc, get(out, "labels")));
	return out;
}

static void add_own_labels(yyjson_mut_doc *doc, yyjson_mut_val *to, yyjson_mut_val *from)
{
	yyjson_mut_val *key, *value;
	size_t i, n;
	yyjson_mut_obj_foreach(from, i, n, key, value)
		if (cstr_starts(yyjson_mut_get_str(key), OF_THE_PACKAGE))
			(void)yyjson_mut_obj_put(to, yyjson_mut_val_mut_copy(doc, key), yyjson_mut_val_mut_copy(doc, value));
}

/* Copies the role that the group assigned, if the package sets none. */
static void adopt_role(yyjson_mut_doc *doc, yyjson_mut_val *app, yyjson_mut_val *mine)
{
	yyjson_mut_val *role = get(mine, "role");
	if (role && !get(app, "role"))
		(void)yyjson_mut_obj_put(app, yyjson_mut_str(doc, "role"), yyjson_mut_val_mut_copy(doc, role));
}

yyjson_mut_val *app_update_merge(struct three_way *t, const struct app_update *u)
{
	yyjson_mut_val *next = canonical(t, u, u->next), *mine = canonical(t, u, yyjson_val_mut_copy(t->doc, u->now));
	yyjson_mut_val *base = canonical(t, u, u->last);
	if (!next || !mine)
		return NULL;
	adopt_service_ports(t->doc, next, mine);
	adopt_role(t->doc, next, mine);
	if (base) {
		adopt_service_ports(t->doc, base, mine);
		adopt_role(t->doc, base, mine);
	}
	yyjson_mut_val *out = three_way_merge(t, NULL, base, mine, next);
	if (!base)
		buf_reset(&t->replaced);         /* without a base, edits cannot be identified */
	add_own_labels(t->doc, get(out, "labels"), get(u->next, "labels"));
	return out;
}
