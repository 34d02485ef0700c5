/* SPDX-License-Identifier: Apache-2.0 */
/* Validates an app's secrets: aliases for stored secrets, used by env, volumes and pullConfig. */
#include "net/base/map.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/secrets/secret.h"

static yyjson_mut_val *get(yyjson_mut_val *obj, const char *key) { return yyjson_mut_obj_get(obj, key); }

static struct str text_of(yyjson_mut_val *v) { return str_n(yyjson_mut_get_str(v), yyjson_mut_get_len(v)); }

static bool defined(const struct map *names, yyjson_mut_val *name)
{
	return yyjson_mut_is_str(name) && map_find(names, text_of(name)) != NULL;
}

static void check_variables(yyjson_mut_val *app, const struct map *names, struct faults *f)
{
	yyjson_mut_val *env = get(app, "env"), *key;
	yyjson_mut_obj_iter it;
	if (!env)
		return;
	yyjson_mut_obj_iter_init(env, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		yyjson_mut_val *name = get(yyjson_mut_obj_iter_get_val(key), "secret");
		if (name && !defined(names, name))
			fault_add(f, arena_printf(f->arena, "/env/%s/secret", yyjson_mut_get_str(key)), "references an undefined secret");
	}
}

/* Only services in or below a secret's directory may use it; otherwise the launch would fail. */
static void check_sources(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *secrets = get(app, "secrets"), *key;
	const char *id = yyjson_mut_get_str(get(app, "id"));
	yyjson_mut_obj_iter it;
	struct err e;
	if (!secrets || !id)
		return;
	yyjson_mut_obj_iter_init(secrets, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		const char *source = yyjson_mut_get_str(get(yyjson_mut_obj_iter_get_val(key), "source"));
		if (source && secret_check_space(secret_key(f->arena, str_of(source)), id, &e) != 0)
			fault_add(f, arena_printf(f->arena, "/secrets/%s/source", yyjson_mut_get_str(key)), "%s", e.text);
	}
}

void app_check_secrets(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *container = get(app, "container"), *pull = get(get(container, "docker"), "pullConfig"), *row;
	yyjson_mut_val *key;
	struct map names = { .borrows = true };
	size_t i, n;
	yyjson_mut_obj_foreach(get(app, "secrets"), i, n, key, row)
		(void)map_put(&names, text_of(key), row);
	if (get(get(app, "secrets"), ""))
		fault_add(f, "/secrets", "must not be empty");
	check_sources(app, f);
	check_variables(app, &names, f);
	yyjson_mut_arr_foreach(get(container, "volumes"), i, n, row)
		if (get(row, "secret") && !defined(&names, get(row, "secret")))
			fault_add(f, arena_printf(f->arena, "/container/volumes(%zu)", i), "volume.secret must refer to an existing secret");
	if (pull && !defined(&names, get(pull, "secret")))
		fault_add(f, "/container/docker/pullConfig", "pullConfig.secret must refer to an existing secret");
	map_fini(&names);
}
