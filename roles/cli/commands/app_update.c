/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos marathon app update`. Marathon replaces env and labels as a whole. This command can change
 * a single member or nested field, keeps the app's package labels, and warns about members that
 * are removed.
 */
#include <stdio.h>

#include "net/base/parse.h"
#include "roles/cli/marathon.h"

struct app_edit {
	yyjson_mut_doc *doc;
	yyjson_mut_val *body;            /* the request to Marathon */
	yyjson_val *app;                 /* the current definition */
	struct buf removed;              /* "env.A, labels.b" */
};

/* "env.NAME=value" -> out_map "env", rest "NAME=value". Other pairs set a whole property. */
static bool is_member(const char *pair, const char **out_map, const char **out_rest)
{
	static const char *const maps[] = { "env", "labels" };
	for (size_t i = 0; i < ARRAY_LEN(maps); i++) {
		size_t length = strlen(maps[i]);
		if (cstr_starts(pair, maps[i]) && pair[length] == '.') {
			*out_map = maps[i];
			*out_rest = pair + length + 1;
			return true;
		}
	}
	return false;
}

static yyjson_mut_val *copy_of(yyjson_mut_doc *doc, yyjson_val *v) { return v ? yyjson_val_mut_copy(doc, v) : yyjson_mut_obj(doc); }

static bool is_from_secret(yyjson_val *v) { return yyjson_obj_size(v) == 1 && yyjson_obj_get(v, "secret"); }

/*
 * Sets a member to a string, even if it looks like JSON. Exceptions: null removes the member, and
 * {"secret": …} stays an object.
 */
static int set_member(struct app_edit *u, const char *map, const char *pair, struct err *e)
{
	struct str value = str_of(pair), name = str_cut(&value, '=');
	if (!value.p || name.len == 0)
		return err_set(e, E_USAGE,
			       "'%s.%s' is incomplete: write %s.NAME=value, or %s.NAME=null to "
			       "remove it",
			       map, pair, map, map);
	AUTO_JSON yyjson_doc *read = yyjson_read(value.p, value.len, 0);
	yyjson_val *given = yyjson_doc_get_root(read);
	yyjson_mut_val *members = yyjson_mut_obj_get(u->body, map), *key = yyjson_mut_strncpy(u->doc, name.p, name.len);
	if (!members) {
		members = copy_of(u->doc, yyjson_obj_get(u->app, map));
		(void)yyjson_mut_obj_add_val(u->doc, u->body, map, members);
	}
	if (yyjson_is_null(given))
		(void)yyjson_mut_obj_remove(members, key);
	else
		(void)yyjson_mut_obj_put(members, key,
					 is_from_secret(given) ? yyjson_val_mut_copy(u->doc, given) : yyjson_mut_strncpy(u->doc, value.p, value.len));
	return 0;
}

/* Whether the pair names a field inside an object, as "container.docker.image=nginx" does. */
static bool is_nested(const char *pair) { return pair[strcspn(pair, ".=")] == '.'; }

/* Sets a nested field, or removes it if the value is null. Its neighbours keep their values. */
static int set_nested(struct app_edit *u, const char *pair, struct err *e)
{
	struct str value = str_of(pair), path = str_cut(&value, '='), name = str_cut(&path, '.');
	yyjson_mut_val *parent = u->body;
	if (!value.p)
		return err_set(e, E_USAGE, "'%s' has no value: write %s=value", pair, pair);
	for (; path.p; name = str_cut(&path, '.')) {
		yyjson_mut_val *child = yyjson_mut_obj_getn(parent, name.p, name.len);
		if (!child) {
			yyjson_val *now = yyjson_obj_getn(u->app, name.p, name.len);
			yyjson_mut_val *key = yyjson_mut_strncpy(u->doc, name.p, name.len);
			child = copy_of(u->doc, parent == u->body ? now : NULL);
			(void)yyjson_mut_obj_add(parent, key, child);
		}
		if (!yyjson_mut_is_obj(child))
			return err_set(e, E_USAGE, "cannot set '%s': " STR_FMT " is not an object; "
				       "give its whole value as JSON", pair, STR_ARG(name));
		parent = child;
	}
	AUTO_JSON yyjson_doc *read = yyjson_read(value.p, value.len, 0);
	yyjson_val *given = yyjson_doc_get_root(read);
	yyjson_mut_val *key = yyjson_mut_strncpy(u->doc, name.p, name.len);
	if (yyjson_is_null(given))
		(void)yyjson_mut_obj_remove(parent, key);
	else if (given)
		(void)yyjson_mut_obj_put(parent, key, copy_of(u->doc, given));
	else
		(void)yyjson_mut_obj_put(parent, key, yyjson_mut_strcpy(u->doc, value.p));
	return 0;
}

/* Whether the label records the app's package or limits the app to a single instance. */
static bool is_of_package(const char *label) { return cstr_starts(label, "DCOS_PACKAGE_") || cstr_eq(label, "MARATHON_SINGLE_INSTANCE_APP"); }

/* Copies the package labels into the new labels, unless these already contain one. */
static void keep_package_labels(struct app_edit *u)
{
	yyjson_mut_val *labels = yyjson_mut_obj_get(u->body, "labels"), *given, *unused;
	yyjson_val *now = yyjson_obj_get(u->app, "labels"), *key, *value;
	size_t i, n;
	if (!yyjson_mut_is_obj(labels) || !yyjson_obj_get(now, "DCOS_PACKAGE_NAME"))
		return;
	yyjson_mut_obj_foreach(labels, i, n, given, unused)
		if (is_of_package(yyjson_mut_get_str(given)))
			return;
	yyjson_obj_foreach(now, i, n, key, value)
		if (is_of_package(yyjson_get_str(key)))
			(void)yyjson_mut_obj_add(labels, yyjson_val_mut_copy(u->doc, key), yyjson_val_mut_copy(u->doc, value));
}

/* Records the members that the new env or labels would remove. */
static void note_removed(struct app_edit *u, const char *map)
{
	yyjson_mut_val *next = yyjson_mut_obj_get(u->body, map);
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(yyjson_mut_is_obj(next) ? yyjson_obj_get(u->app, map) : NULL, i, n, key, value)
		if (!yyjson_mut_obj_get(next, yyjson_get_str(key)))
			buf_printf(&u->removed, "%s%s.%s", u->removed.len > 0 ? ", " : "", map, yyjson_get_str(key));
}

/* Converts a size with a unit, as in mem=1g, to Marathon's MiB. A bare number already is in MiB. */
static void convert_size(struct app_edit *u, const char *field)
{
	yyjson_mut_val *value = yyjson_mut_obj_get(u->body, field);
	const char *text = yyjson_mut_get_str(value);
	int64_t bytes;
	if (text && strpbrk(text, "kKmMgGtT") && parse_size(str_of(text), &bytes))
		(void)yyjson_mut_set_real(value, (double)bytes / (1 << 20));
}

/* Builds the body from the name=value pairs, or from `text` if there are none. */
static int make_body(struct app_edit *u, char *const *pairs, int count, const char *text, struct err *e)
{
	AUTO_FREE char **whole = xcalloc((size_t)count + 1, sizeof(*whole));
	AUTO_BUF struct buf object = BUF_INIT;
	AUTO_JSON yyjson_doc *read = NULL;
	const char *map, *rest;
	int wholes = 0, rc = 0;
	for (int i = 0; i < count; i++)
		if (!is_nested(pairs[i]))
			whole[wholes++] = pairs[i];
	if (!text)
		rc = object_of_pairs(whole, wholes, &object, e);
	if (rc == 0)
		rc = json_parse(text ? text : buf_cstr(&object), text ? strlen(text) : object.len, &read, e);
	if (rc != 0)
		return rc;
	u->body = yyjson_val_mut_copy(u->doc, yyjson_doc_get_root(read));
	convert_size(u, "mem");
	convert_size(u, "disk");
	keep_package_labels(u);
	note_removed(u, "env");
	note_removed(u, "labels");
	for (int i = 0; i < count && rc == 0; i++)
		if (is_member(pairs[i], &map, &rest))
			rc = set_member(u, map, rest, e);
		else if (is_nested(pairs[i]))
			rc = set_nested(u, pairs[i], e);
	return rc;
}

static int send_body(struct cli *c, struct app_edit *u, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", c->args[0], marathon_force(c));
	AUTO_FREE char *body = yyjson_mut_val_write(u->body, 0, NULL);
	int rc = client_call(c, PUT, path, body, NULL, &a, e);
	if (rc != 0)
		return rc;
	if (u->removed.len > 0)
		(void)fprintf(stderr,
			      "Warning: this removes %s, because a new env or labels replaces the "
			      "old one entirely. Use env.NAME=value or labels.NAME=value to change "
			      "one member and keep the others\n",
			      buf_cstr(&u->removed));
	print_edge_warnings(c, c->args[0], body);
	return tell_app_outcome(c, &a, c->args[0], e);
}

int cmd_app_update(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	AUTO_ANSWER struct answer before = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct app_edit u = { .doc = json_new_in(&a), .removed = BUF_INIT };
	int rc = c->argc > 1 ? 0 : definition_read(c, NULL, "application", &d, e);
	if (rc == 0)
		rc = app_get(c, &before, e);     /* PUT would create a missing app */
	u.app = json_at(answer_json(&before), "app");
	if (rc == 0)
		rc = make_body(&u, c->args + 1, c->argc - 1, d.text, e);
	if (rc == 0)
		rc = send_body(c, &u, e);
	buf_fini(&u.removed);
	return rc;
}
