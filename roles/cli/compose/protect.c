/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/protect.h"

#include "roles/cli/compose/project_int.h"
#include "roles/data/anchor_volume.h"

static bool is_used_by_selected(const struct project *p, yyjson_val *volume)
{
	yyjson_val *user, *app;
	size_t i, n, k, m;
	yyjson_arr_foreach(json_at(volume, "users"), i, n, user)
		yyjson_arr_foreach(p->to.apps, k, m, app)
			if (cstr_eq(json_str(app, "id", ""), yyjson_get_str(user)) &&
			    project_selects(p, app))
				return true;
	return false;
}

/* Such as a package that was installed into the project's group. */
static bool is_used_by_neighbour(const struct project *p, yyjson_val *volume)
{
	const char *user = json_str(volume, "users.0", ""), *slash = strrchr(user, '/');
	return !p->named->first && !json_str(volume, "standby_of", "")[0] && slash &&
	       str_eq_c(str_n(user, (size_t)(slash - user)), p->to.group);
}

static int change(struct cli *c, bool protects, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer all = { 0 };
	if (project_open_running(&p, c, NEEDS_NAME, c->argc, e) != 0 ||
	    cli_volumes_get(c, NULL, &all, e) != 0)
		return e->code;
	yyjson_val *volumes = json_at(answer_json(&all), "volumes"), *v;
	AUTO_FREE char **names = xcalloc(yyjson_arr_size(volumes) + 1, sizeof(*names));
	size_t i, n, count = 0;
	yyjson_arr_foreach(volumes, i, n, v) {
		const char *name = json_str(v, "name", "");
		if ((is_used_by_selected(&p, v) || is_used_by_neighbour(&p, v)) &&
		    !volume_is_anchor(name) &&
		    (protects || !cstr_eq(json_str(v, "protection", "NONE"), "NONE")))
			names[count++] = (char *)name;
	}
	if (count == 0)
		return err_set(e, E_NOTFOUND,
			       "these services of %s have no %svolume; see `dcos volume list`",
			       p.name, protects ? "" : "protected ");
	return protects ? cli_protect(c, names, count, true, e) : cli_unprotect(c, names, count, e);
}

int compose_cmd_protect(struct cli *c, struct err *e)
{
	return change(c, true, e);
}

int compose_cmd_unprotect(struct cli *c, struct err *e)
{
	return change(c, false, e);
}
