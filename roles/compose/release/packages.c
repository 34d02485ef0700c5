/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/packages.h"

#include "net/dom_json.h"

/* A package's persistent volume lies in its sandbox, and a second row mounts it into the image. */
static bool mounts_data(const struct dom *row)
{
	return dom_text(row, "hostPath", "/")[0] != '/';
}

void packages_add_copies(struct dom *copies, const struct dom *packages)
{
	dom_each(packages, package)
		dom_each(dom_at(package, "app.container.volumes"), row)
			if (mounts_data(row))
				dom_put_text(dom_open(copies, package->key, DOM_MAP),
					     dom_text(row, "containerPath", ""),
					     arena_printf(copies->arena, "%s:%s",
							  dom_text(package, "app.id", ""),
							  dom_text(row, "hostPath", "")));
}

static void take(struct dom *to, const struct dom *from, const char *key)
{
	if (dom_find(from, key))
		dom_put(to, key,
			dom_json_read(to->arena, dom_json_value(to->arena, dom_find(from, key))));
}

/* What makes the program run. Its networks, its ports of the server and its placement stay behind. */
static void add_fields(struct dom *fields, const struct dom *app)
{
	static const char *const kept[] = {
		"args", "cmd", "env", "healthChecks", "secrets", "user"
	};
	struct dom *container = dom_open(fields, "container", DOM_MAP);
	struct dom *docker = dom_open(container, "docker", DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		take(fields, app, kept[i]);
	dom_each(dom_find(fields, "healthChecks"), check)
		dom_put_number(check, "intervalSeconds", 1);
	take(docker, dom_at(app, "container.docker"), "parameters");
	take(docker, dom_at(app, "container.docker"), "pullConfig");
	dom_each(dom_at(app, "container.portMappings"), row)
		take(dom_open(dom_open(container, "portMappings", DOM_LIST), NULL, DOM_MAP), row,
		     "containerPort");
	/* Some packages size their memory by it. */
	dom_put_text(dom_open(fields, "env", DOM_MAP), "MARATHON_APP_RESOURCE_MEM",
		     dom_text(app, "mem", NULL));
}

/* The package's own check sees only its port, which is open while a copy still recovers. */
static void add_recovery_check(struct dom *check)
{
	struct dom *test = dom_open(check, "test", DOM_LIST);
	dom_put_text(test, NULL, "CMD-SHELL");
	dom_put_text(
		test, NULL,
		"pg_isready -q; [ $? != 1 ] && case $(redis-cli ping) in LOADING*) false; esac");
	dom_put_text(check, "interval", "2s");
	dom_put_text(check, "start_period", "1h");
}

static void add_service(struct compose *c, struct dom *service, const struct dom *package)
{
	const struct dom *app = dom_find(package, "app");
	dom_put_text(service, "image", dom_text(app, "container.docker.image", ""));
	dom_put_text(service, "restart", "always");
	add_recovery_check(dom_open(service, "healthcheck", DOM_MAP));
	dom_each(dom_at(app, "container.volumes"), row) {
		if (!mounts_data(row))
			continue;
		struct dom *mount = dom_open(dom_open(service, "volumes", DOM_LIST), NULL, DOM_MAP);
		dom_put_text(mount, "type", "volume");
		dom_put_text(mount, "target", dom_text(row, "containerPath", ""));
	}
	dom_each(dom_find(c->model, "networks"), network) {
		struct dom *joined =
			dom_open(dom_open(service, "networks", DOM_MAP), network->key, DOM_MAP);
		dom_put_text(dom_open(joined, "aliases", DOM_LIST), NULL,
			     dom_text(package, "host", NULL));
	}
	add_fields(dom_open(dom_open(service, "x-dcos", DOM_MAP), "app", DOM_MAP), app);
}

void packages_add_services(struct compose *c, const struct dom *packages)
{
	struct dom *services = dom_find(c->model, "services");
	dom_each(packages, package) {
		/* The files may have a service for Docker in the package's place, behind a profile. */
		dom_remove(c->inactive, dom_find(c->inactive, package->key));
		if (dom_find(services, package->key))
			continue;
		dom_each(services, service)
			if (!dom_find(packages, service->key))
				dom_put_text(dom_open(dom_open(service, "depends_on", DOM_MAP),
						      package->key, DOM_MAP),
					     "condition", "service_healthy");
		add_service(c, dom_open(services, package->key, DOM_MAP), package);
	}
}
