/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/trial_rules.h"

#include "net/dom_json.h"

const char *trial_rules_pin(yyjson_val *release, const struct dom *only, struct dom *pins)
{
	dom_each(dom_json_read(pins->arena, json_at(release, "services")), row) {
		const char *name = dom_text(row, "name", NULL), *image = dom_text(row, "image", "");
		if (!name || (only && !dom_lists(only, row->key)) ||
		    dom_number(row, "instances", 1) == 0)
			continue;
		if (!strchr(image, '@') && dom_find(row, "digest"))
			image = arena_printf(pins->arena, "%s@%s", image,
					     dom_text(row, "digest", ""));
		if (!strchr(image, '@') ||
		    !cstr_eq(dom_text(dom_find(pins, name), "", image), image))
			return name;
		dom_put_text(pins, name, image);
	}
	return NULL;
}

int64_t trial_rules_release_at(yyjson_val *releases, const char *iso_time)
{
	int64_t number = 0;
	yyjson_val *release;
	size_t i, n;
	yyjson_arr_foreach(releases, i, n, release) {
		if (strcmp(json_str(release, "created", ""), iso_time) > 0)
			break;
		if (!json_at(release, "ended") ||
		    strcmp(json_str(release, "ended", ""), iso_time) > 0)
			return 0;
		if (json_bool(release, "restorable", false))
			number = json_int(release, "number", 0);
	}
	return number;
}

static yyjson_val *find_writer(const char *id, yyjson_val *volumes)
{
	yyjson_val *volume;
	size_t i, n;
	yyjson_arr_foreach(volumes, i, n, volume)
		if (cstr_eq(json_str(volume, "writer.project", NULL), id))
			return json_at(volume, "writer");
	return NULL;
}

int64_t trial_rules_writer(const char *id, yyjson_val *volumes)
{
	return json_int(find_writer(id, volumes), "release", 0);
}

int64_t trial_rules_release_of(const char *id, yyjson_val *releases, yyjson_val *volumes,
			       const char *iso_time)
{
	yyjson_val *writer = find_writer(id, volumes), *release;
	size_t i, n;
	if (!writer)
		return trial_rules_release_at(releases, iso_time);
	yyjson_arr_foreach(releases, i, n, release)
		if (json_int(release, "number", 0) == json_int(writer, "release", 0) &&
		    cstr_eq(json_str(release, "created", NULL), json_str(writer, "created", "")))
			return json_int(release, "number", 0);
	return 0;
}

const char *trial_rules_other_image(const struct release *now, const struct release *then)
{
	dom_each(now &&then ? now->services : NULL, service)
		if (!cstr_eq(dom_text(service, "digest", ""),
			     dom_text(dom_find(then->services, service->key), "digest", "")))
			return service->key;
	return NULL;
}

bool trial_rules_looks_emptied(int64_t restored, int64_t in_production)
{
	return 2 * restored < in_production;
}
