/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/package_apps.h"

#include "net/dom_json.h"
#include "roles/compose/release/members.h"
#include "roles/discovery/vip_names.h"
#include "roles/master/cosmos/render.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/secrets/secrets.h"

/* A secret is open only to the apps of its group, so the copy gets the values. */
static int open_secrets(struct master *m, struct dom *app, struct err *e)
{
	const char *id = dom_text(app, "id", "");
	dom_each(dom_find(app, "secrets"), secret) {
		struct str value;
		if (secret_store_value(m->secret_store, app->arena, id,
				       dom_text(secret, "source", ""), &value, e) != 0)
			return err_wrap(e, "the package %s cannot be copied", id);
		dom_remove(secret, dom_find(secret, "source"));
		dom_put_text(secret, "value", arena_str(app->arena, value));
	}
	return 0;
}

static void add_addresses(struct master *m, struct dom *package)
{
	AUTO_BUF struct buf host = BUF_INIT;
	struct arena *a = package->arena;
	const char *id = dom_text(package, "app.id", "");
	const struct dom *port = dom_first(dom_at(package, "app.container.portMappings"));
	struct str vip = str_of(dom_text(port, "labels.VIP_0", "")), url;
	dcos_name(&host, str_cut(&vip, ':'));
	if (host.len > 0)
		dom_put_text(package, "host", arena_printf(a, "%s" VIP_DOMAIN, buf_cstr(&host)));
	if (secret_store_value(m->secret_store, a, id, arena_printf(a, "%s-url", id + 1), &url,
			       &(struct err){ 0 }) == 0)
		dom_put_text(package, "url", arena_str(a, url));
}

int package_apps_read(struct master *m, struct arena *a, const char *project, yyjson_val **out,
		      struct err *e)
{
	struct dom *packages = dom_new(a, DOM_MAP);
	size_t count = 0;
	struct app **apps = apps_within(m->marathon, a, project, &count);
	for (size_t i = 0; i < count; i++) {
		const struct spec *spec = apps[i]->spec;
		yyjson_val *app = NULL;
		if (json_parse_in(a, str_n(spec->json, spec->json_len), &app, e) != 0)
			return e->code;
		if (!members_is_package(project, app))
			continue;
		struct dom *package =
			dom_open(packages, strrchr(json_str(app, "id", "/"), '/') + 1, DOM_MAP);
		struct dom *copy = dom_put(package, "app", dom_json_read(a, app));
		dom_remove(copy, dom_find(copy, "labels"));
		if (open_secrets(m, copy, e) != 0)
			return e->code;
		add_addresses(m, package);
	}
	*out = dom_json_value(a, packages);
	return 0;
}
