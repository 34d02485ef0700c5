/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/trial_rules.h"

#include "net/dom_json.h"
#include "roles/compose/translate/target.h"

static const char *site_label(const struct dom *app, unsigned index, const char *name)
{
	return dom_text(app, arena_printf(app->arena, "labels.HAPROXY_%u_%s", index, name), "");
}

static const char *first_word(struct arena *a, const char *list)
{
	return arena_str(a, str_n(list, strcspn(list, ", ")));
}

static bool speaks_plain_http(const struct dom *app, unsigned index)
{
	static const char *const others[] = { "TLS_PASSTHROUGH", "BACKEND_TLS", "BACKEND_CA",
					      "BACKEND_PROTO", "BACKEND_SEND_PROXY" };
	for (size_t i = 0; i < ARRAY_LEN(others); i++) {
		const char *value = site_label(app, index, others[i]);
		if (value[0] && !cstr_eq(value, "false"))
			return false;
	}
	return true;
}

static void add_site(struct dom *sites, const struct dom *app, unsigned index, const char *port)
{
	struct arena *a = sites->arena;
	const char *host = first_word(a, site_label(app, index, "VHOST"));
	const char *path = first_word(a, site_label(app, index, "PATH"));
	if (!host[0] || !speaks_plain_http(app, index))
		return;
	host = host[0] == '*' ? arena_printf(a, "www%s", host + 1) : host;
	path = path[0] == '/' ? path : "/";
	struct dom *site = dom_open(sites, arena_printf(a, "%s%s", host, path), DOM_MAP);
	dom_put_text(site, "service", dom_text(app, "labels." COMPOSE_SERVICE_LABEL, ""));
	dom_put_text(site, "port", port);
	dom_put_text(site, "host", host);
	dom_put_text(site, "path", path);
}

struct dom *trial_rules_sites(struct arena *a, const struct dom *apps)
{
	struct dom *sites = dom_new(a, DOM_MAP);
	dom_each(apps, app) {
		unsigned index = 0;
		dom_each(dom_at(app, "container.portMappings"), mapping)
			add_site(sites, app, index++, dom_text(mapping, "containerPort", ""));
	}
	return sites;
}

/* An API may have no front page, and a site may ask for a login. */
bool trial_rules_site_works(int before, int now)
{
	return now > 0 && now < (before > 0 && before < 400 ? 400 : 500);
}

int64_t trial_rules_patience_us(int status)
{
	return status == 0 || status > 500 ? 3 * MINUTE : status == 404 ? MINUTE : 10 * SEC;
}

bool trial_rules_app_works(yyjson_val *app)
{
	const int64_t wanted = json_int(app, "tasksWanted", json_int(app, "instances", 0));
	return json_int(app, "ended.exitCode", 0) == 0 && json_int(app, "tasksUnhealthy", 0) == 0 &&
	       json_int(app, "tasksRunning", 0) >= wanted;
}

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

bool trial_rules_looks_emptied(int64_t restored, int64_t in_production)
{
	return 2 * restored < in_production;
}
