/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/translate/choices.h"

#include "net/dom_json.h"
#include "roles/data/kept_files.h"

#define PATH_BYTES_MAX 500

static const char *path_of(const char *subject)
{
	return subject + (cstr_starts(subject, CHOICE_SQLITE) ? strlen(CHOICE_SQLITE) : 0);
}

static bool is_plain_path(const char *path)
{
	if (path[0] != '/' || strlen(path) > PATH_BYTES_MAX)
		return false;
	for (struct str rest = str_of(path + 1); rest.p;) {
		const struct str part = str_cut(&rest, '/');
		if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, ".."))
			return false;
	}
	return true;
}

int choices_check(const char *subject, const char *choice, struct err *e)
{
	const bool keeps = cstr_eq(choice, CHOICE_KEEP);
	if (choice && !keeps && !cstr_eq(choice, CHOICE_IGNORE))
		return err_set(e, E_INVALID,
			       "'%.80s' is no choice; write " CHOICE_KEEP " or " CHOICE_IGNORE,
			       choice);
	if (is_plain_path(keeps || !choice ? path_of(subject) : subject))
		return 0;
	if (keeps)
		return err_set(
			e, E_INVALID,
			"'%.200s' cannot be kept; name a directory in the container, such as "
			"/app/uploads, or a file such as " CHOICE_SQLITE "/app/db.sqlite3",
			subject);
	if (cstr_eq(subject, CHOICE_DEVELOPMENT_SERVER) || cstr_eq(subject, CHOICE_UNUSED_DATABASE))
		return 0;
	return err_set(e, E_INVALID,
		       "'%.200s' is no path and no notice; write a path in the container, such as "
		       "/app/cache, or " CHOICE_DEVELOPMENT_SERVER " or " CHOICE_UNUSED_DATABASE,
		       subject);
}

bool choices_ignore(yyjson_val *choices, const char *service, const char *subject)
{
	yyjson_val *key, *choice;
	size_t i, n;
	yyjson_obj_foreach(yyjson_obj_get(choices, service), i, n, key, choice)
		if (yyjson_equals_str(choice, CHOICE_IGNORE) &&
		    cstr_starts(subject, yyjson_get_str(key)) &&
		    strchr("/", subject[yyjson_get_len(key)]))
			return true;
	return false;
}

const char *choices_subject_of(struct arena *a, const char *path, const char *holder)
{
	return holder ? holder : arena_printf(a, CHOICE_SQLITE "%s", path);
}

char *choices_target_of(const char *subject)
{
	const char *path = path_of(subject);
	return xasprintf("%s%s", path, path != subject ? KEPT_SQLITE_ENDING : "");
}

static void add_mount(struct compose *c, const struct compose_target *to, struct dom *service,
		      const char *subject)
{
	const char *path = path_of(subject);
	AUTO_FREE char *target = choices_target_of(subject);
	dom_each(dom_find(service, "volumes"), mount)
		if (cstr_eq(compose_path(c, "/", dom_text(mount, "target", "")), target))
			return;
	const char *name = compose_volume_for(c, compose_id(c, to->group, service->key), path + 1);
	const char *key = strrchr(name, '/') + 1;
	struct dom *mount = dom_open(dom_open(service, "volumes", DOM_LIST), NULL, DOM_MAP);
	dom_put_text(mount, "type", "volume");
	dom_put_text(mount, "source", key);
	dom_put_text(mount, "target", arena_strdup(&c->arena, target));
	dom_put_text(dom_open(dom_open(c->model, "volumes", DOM_MAP), key, DOM_MAP), "name",
		     arena_printf(&c->arena, "%s_%s", dom_text(c->model, "name", ""), key));
}

void choices_add_mounts(struct compose *c, const struct compose_target *to)
{
	dom_each(to->choices ? dom_find(c->model, "services") : NULL, service)
		dom_each(dom_json_read(&c->arena, yyjson_obj_get(to->choices, service->key)),
			 choice)
			if (cstr_eq(choice->text, CHOICE_KEEP) && compose_fits(c))
				add_mount(c, to, service, choice->key);
}
