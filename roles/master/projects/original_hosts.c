/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/original_hosts.h"

#include "net/base/parse.h"
#include "roles/master/marathon/model.h"
#include "roles/master/master.h"

static void add_hosts(const struct spec *spec, struct map *hosts, struct arena *a)
{
	yyjson_val *app, *name, *value;
	size_t i, n;
	if (json_parse_in(a, str_n(spec->json, spec->json_len), &app, &(struct err){ 0 }) != 0)
		return;
	yyjson_obj_foreach(json_at(app, "labels"), i, n, name, value) {
		if (!str_ends(str_of(yyjson_get_str(name)), STR("_VHOST")))
			continue;
		for (struct str rest = str_of(yyjson_get_str(value)), host;
		     parse_item(&rest, &host);)
			(void)map_put(hosts, host, arena_str(a, host));
	}
}

static int compare_hosts(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

const char *original_hosts_of(const struct master *m, const char *project, struct arena *a)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	const char *set = arena_printf(&scratch, "compose:%s", project);
	struct map hosts = { 0 };
	map_each(&m->marathon->apps, entry) {
		const struct spec *spec = ((const struct app *)entry->value)->spec;
		if (spec && cstr_eq(spec->managed_by, set))
			add_hosts(spec, &hosts, &scratch);
	}
	const char **sorted = arena_array(&scratch, const char *, map_count(&hosts) + 1);
	size_t count = 0;
	map_each(&hosts, entry) {
		sorted[count++] = entry->value;
	}
	map_fini(&hosts);
	qsort(sorted, count, sizeof(*sorted), compare_hosts);
	for (size_t i = 0; i < count; i++)
		buf_printf(&text, "%s%s", i > 0 ? "," : "", sorted[i]);
	return count > 0 ? arena_strdup(a, buf_cstr(&text)) : NULL;
}
