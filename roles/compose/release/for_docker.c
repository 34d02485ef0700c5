/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/for_docker.h"

#include "net/dom_json.h"
#include "roles/compose/load/exposed.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/release/members.h"
#include "roles/compose/translate/translate.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/kept_files.h"
#include "roles/data/volume_names.h"
#include "roles/discovery/vip_names.h"

#define OWN_REGISTRY "master.mesos:5000/"

static void drop(struct dom *map, const char *key)
{
	dom_remove(map, dom_find(map, key));
}

/* ---- names ---- */

struct dom *for_docker_apps(struct compose *c, const struct compose_target *to, const char *name)
{
	struct dom *apps = dom_new(&c->arena, DOM_MAP);
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(to->apps, i, n, app) {
		const char *service = members_is_package(to->group, app)
					      ? strrchr(json_str(app, "id", "/"), '/') + 1
					      : members_service(to->group, name, app);
		if (service && !members_is_one_off(app))
			dom_put(apps, arena_strdup(&c->arena, service),
				dom_json_read(&c->arena, app));
	}
	return apps;
}

/* A package's persistent volume lies in its sandbox, and a second row mounts it into the image. */
const char *for_docker_volume_of(struct compose *c, const struct dom *app, const struct dom *row)
{
	const char *name = dom_text(row, "external.name", NULL),
		   *path = dom_text(row, "hostPath", "/");
	if (path[0] != '/')
		return arena_printf(&c->arena, "%s:%s", dom_text(app, "id", ""), path);
	return name &&
			       cstr_eq(dom_text(row, "external.provider", VOLUME_PROVIDER),
				       VOLUME_PROVIDER) &&
			       !volume_is_anchor(name)
		       ? name
		       : NULL;
}

const char *for_docker_data_path(struct compose *c, const char *group, const char *volume)
{
	char *name = arena_strdup(&c->arena,
				  volume_is_in(volume, group) ? strrchr(volume, '/') + 1 : volume);
	for (char *p = name; (p = strpbrk(p, "/:"));)
		*p = '+';
	return arena_printf(&c->arena, FOR_DOCKER_DATA "/%s", name);
}

const char *for_docker_file_path(struct arena *a, const char *relative)
{
	const char *rest = relative;
	while (cstr_starts(rest, "../") || cstr_eq(rest, ".."))
		rest += rest[2] ? 3 : 2;
	return arena_printf(a, "%s/%s", rest == relative ? FOR_DOCKER_PROJECT : "outside", rest);
}

bool for_docker_is_own_image(const char *image)
{
	return cstr_starts(image, OWN_REGISTRY);
}

/* ---- mounts ---- */

static struct dom *find_mount(const struct dom *service, const char *target, struct compose *c)
{
	dom_each(dom_find(service, "volumes"), mount)
		if (cstr_eq(compose_path(c, "/", dom_text(mount, "target", "")), target))
			return mount;
	return NULL;
}

/* The directory does not exist yet when Docker creates the container, so Docker must not insist on it. */
static void mount_data(struct for_docker *d, struct dom *service, const char *target,
		       const char *volume, const char *below, bool is_read_only)
{
	struct compose *c = d->compose;
	dom_remove(dom_find(service, "volumes"), find_mount(service, target, c));
	struct dom *mount = dom_open(dom_open(service, "volumes", DOM_LIST), NULL, DOM_MAP);
	const char *path = for_docker_data_path(c, d->to->group, volume);
	dom_put_text(mount, "type", "bind");
	dom_put_text(mount, "source",
		     arena_printf(&c->arena, "./%s%s%s", path, below[0] ? "/" : "", below));
	dom_put_text(mount, "target", target);
	if (is_read_only)
		dom_put_bool(mount, "read_only", true);
	dom_put_bool(dom_open(mount, "bind", DOM_MAP), "create_host_path", true);
	dom_put_text(dom_open(mount, "bind", DOM_MAP), "selinux", "z");
	dom_put_text(dom_open(dom_open(service, "depends_on", DOM_MAP), FOR_DOCKER_UNPACK, DOM_MAP),
		     "condition", "service_completed_successfully");
}

/* The archive of a ./directory has only what is below VOLUME_SEEDED_DIR. */
static const char *place_in_archive(const char *volume, const struct dom *row)
{
	struct str rest = str_of(dom_text(row, "subPath", ""));
	const char *whole = rest.p, *last = strrchr(volume, '/') + 1;
	const bool is_of_directory = cstr_starts(last, "local.") || cstr_starts(last, "home.");
	if (!is_of_directory || !str_eq_c(str_cut(&rest, '/'), VOLUME_SEEDED_DIR))
		return whole;
	return rest.p ? rest.p : "";
}

/* As in roles/runtime/container/fill.c. Docker has no such link, so the service gets an image with it. */
static void link_sqlite(struct for_docker *d, const struct dom *service, const char *target)
{
	struct arena *a = &d->compose->arena;
	const struct str whole = str_of(target), ending = STR(KEPT_SQLITE_ENDING);
	if (!str_ends(whole, ending))
		return;
	const char *file = arena_str(a, str_head(whole, whole.len - ending.len));
	dom_put_text(dom_open(dom_open(d->builds, service->key, DOM_MAP), "links", DOM_MAP), file,
		     arena_printf(a, "%s%s", target, strrchr(file, '/')));
}

static void keep_server_path(struct for_docker *d, struct dom *service, const char *target,
			     const char *path)
{
	struct dom *mount = find_mount(service, target, d->compose);
	if (!mount || data_list_is_of_system(path))
		return;
	if (cstr_eq(dom_text(mount, "type", ""), "bind"))
		dom_put_bool(dom_open(mount, "bind", DOM_MAP), "create_host_path", false);
	compose_warn(
		d->compose, NULL,
		"%s mounts %s of its server, which was not copied; on another machine, put it at "
		"the same path",
		service->key, path);
}

/* As the agent names the directories of an image's VOLUMEs: "var+lib+data". */
static void mount_image_volumes(struct for_docker *d, struct dom *service, const struct dom *app)
{
	struct compose *c = d->compose;
	const char *volume =
		arena_printf(&c->arena, "%s" COMPOSE_IMAGE_VOLUME, dom_text(app, "id", ""));
	dom_each(dom_find(d->archives, volume), directory) {
		char *target = arena_printf(&c->arena, "/%s", directory->text);
		for (char *p = target; (p = strchr(p, '+'));)
			*p = '/';
		if (!find_mount(service, target, c))
			mount_data(d, service, target, volume, directory->text, false);
	}
}

static void convert_mounts(struct for_docker *d, struct dom *service, const struct dom *app)
{
	struct compose *c = d->compose;
	struct dom *of_server = dom_new(&c->arena, DOM_LIST);
	dom_each(dom_at(app, "container.volumes"), row)
		if (dom_text(row, "hostPath", "")[0] == '/')
			dom_put_text(of_server, NULL, dom_text(row, "containerPath", ""));
	dom_each(dom_find(service, "volumes"), mount) {
		const char *source = dom_text(mount, "source", "");
		if (!cstr_eq(dom_text(mount, "type", ""), "bind") ||
		    dom_lists(of_server, compose_path(c, "/", dom_text(mount, "target", ""))))
			continue;
		dom_put_text(mount, "source",
			     arena_printf(&c->arena, "./%s",
					  for_docker_file_path(
						  &c->arena, compose_relative(c, c->cwd, source))));
		dom_put_bool(dom_open(mount, "bind", DOM_MAP), "create_host_path", true);
	}
	dom_each(dom_at(app, "container.volumes"), row) {
		const char *volume = for_docker_volume_of(c, app, row);
		const char *target = dom_text(row, "containerPath", "");
		if (dom_find(d->archives, volume)) {
			mount_data(d, service, target, volume, place_in_archive(volume, row),
				   cstr_eq(dom_text(row, "mode", ""), "RO"));
			link_sqlite(d, service, target);
		} else if (dom_lists(of_server, target)) {
			keep_server_path(d, service, target, dom_text(row, "hostPath", ""));
		}
	}
	mount_image_volumes(d, service, app);
}

/* ---- images ---- */

/* A tag may have moved since the data was written. Images that were loaded are in no registry. */
static const char *pinned_image(struct for_docker *d, const char *service, const struct dom *app)
{
	const char *image = dom_text(app, "container.docker.image", "");
	const char *digest = json_str(yyjson_obj_get(d->released, service), "digest", NULL);
	if (!digest || strchr(image, '@'))
		return image;
	if (for_docker_is_own_image(image) ||
	    !cstr_eq(json_str(yyjson_obj_get(d->loaded, image), "digest", ""), digest))
		return arena_printf(app->arena, "%s@%s", image, digest);
	compose_warn(
		d->compose, NULL,
		"%s runs the image %s from its server; unless a registry has that image, bring it "
		"along with `dcos-node image save` and `docker load`",
		service, image);
	return image;
}

static void build_here(struct for_docker *d, struct dom *service)
{
	struct compose *c = d->compose;
	const char *name =
		strrchr(compose_id(c, "/", arena_printf(&c->arena, "%s-%s", d->name, service->key)),
			'/') +
		1;
	dom_put_text(service, "image", arena_printf(&c->arena, "%s:%s", name, d->tag));
	dom_put_text(service, "build",
		     arena_printf(&c->arena, "./" FOR_DOCKER_IMAGES "/%s", service->key));
	dom_put_text(service, "pull_policy", "never");
}

static void convert_image(struct for_docker *d, struct dom *service, const struct dom *app)
{
	const char *image = pinned_image(d, service->key, app);
	dom_put_text(service, "image", image);
	if (!for_docker_is_own_image(image) && !dom_find(d->builds, service->key))
		return;
	dom_put_text(dom_open(d->builds, service->key, DOM_MAP), "from", image);
	build_here(d, service);
}

/* ---- secrets ---- */

static const char *read_text(struct for_docker *d, const char *secret)
{
	return arena_str(&d->compose->arena, d->read_secret(d->arg, secret));
}

/* Docker mounts the file itself, so every user of a container must be able to read it. */
static void convert_declared(struct for_docker *d, const char *section, struct dom *declared)
{
	struct compose *c = d->compose;
	struct compose_entry *file = arena_new(&c->arena, struct compose_entry);
	const char *name = compose_path(c, d->to->group, dom_text(declared, "name", "")) + 1;
	*file = (struct compose_entry){
		.path = arena_printf(&c->arena, FOR_DOCKER_SECRETS "/%s.%s", section,
				     declared->key),
		.content = dom_true(declared, "external") ? d->read_secret(d->arg, name)
							  : compose_read_declared(c, declared),
		.next = d->secrets,
	};
	d->secrets = file;
	dom_replace(declared, dom_new(&c->arena, DOM_MAP));
	dom_put_text(declared, "file", arena_printf(&c->arena, "./%s", file->path));
}

static bool is_used(const struct compose *c, const char *section, const char *name)
{
	dom_each(dom_find(c->model, "services"), service)
		dom_each(dom_find(service, section), use)
			if (cstr_eq(dom_text(use, "source", ""), name))
				return true;
	return false;
}

static void convert_sections(struct for_docker *d)
{
	static const char *const sections[] = { "configs", "secrets", "volumes" };
	struct compose *c = d->compose;
	for (size_t i = 0; i < ARRAY_LEN(sections); i++) {
		struct dom *section = dom_find(c->model, sections[i]);
		dom_each(section, declared)
			if (!is_used(c, sections[i], declared->key))
				dom_remove(section, declared);
			else if (!cstr_eq(sections[i], "volumes"))
				convert_declared(d, sections[i], declared);
		if (!dom_first(section))
			drop(c->model, sections[i]);
	}
	dom_each(dom_find(c->model, "networks"), network) {
		if (!dom_true(network, "external"))
			continue;
		compose_warn(c, NULL,
			     "the network %s was shared with other projects, and is now the "
			     "project's own",
			     network->key);
		dom_replace(network, dom_new(&c->arena, DOM_MAP));
	}
}

/* ---- packages ---- */

static void add_package_process(struct for_docker *d, struct dom *service, const struct dom *app)
{
	struct dom *environment = dom_open(service, "environment", DOM_MAP);
	dom_each(dom_find(app, "env"), variable) {
		const struct dom *secret =
			dom_find(dom_find(app, "secrets"), dom_text(variable, "secret", NULL));
		dom_put_text(environment, variable->key,
			     secret ? read_text(d, dom_text(secret, "source", ""))
				    : variable->text);
	}
	/* Some packages size their memory by it. */
	dom_put_text(environment, "MARATHON_APP_RESOURCE_MEM", dom_text(app, "mem", NULL));
	if (dom_text(app, "cmd", NULL)) {
		struct dom *words = dom_open(service, "entrypoint", DOM_LIST);
		dom_put_text(words, NULL, "/bin/sh");
		dom_put_text(words, NULL, "-c");
		dom_put_text(words, NULL, dom_text(app, "cmd", ""));
	} else if (dom_first(dom_find(app, "args"))) {
		dom_put(service, "command", dom_copy(dom_find(app, "args")));
	}
	dom_put_text(service, "user", dom_text(app, "user", NULL));
	dom_each(dom_at(app, "container.docker.parameters"), parameter)
		if (cstr_eq(dom_text(parameter, "key", ""), "init"))
			dom_put_bool(service, "init",
				     cstr_eq(dom_text(parameter, "value", ""), "true"));
		else if (cstr_eq(dom_text(parameter, "key", ""), "shm-size"))
			dom_put_text(service, "shm_size", dom_text(parameter, "value", ""));
}

/* It answers to the address that its clients know. */
static void add_package(struct for_docker *d, struct dom *services, const struct dom *app)
{
	AUTO_BUF struct buf host = BUF_INIT;
	struct compose *c = d->compose;
	struct str vip = str_of(
		dom_text(dom_first(dom_at(app, "container.portMappings")), "labels.VIP_0", ""));
	struct dom *service = dom_open(services, app->key, DOM_MAP);
	dcos_name(&host, str_cut(&vip, ':'));
	dom_put_text(service, "restart", "always");
	add_package_process(d, service, app);
	dom_each(dom_find(c->model, "networks"), network)
		dom_put_text(dom_open(dom_open(dom_open(service, "networks", DOM_MAP), network->key,
					       DOM_MAP),
				      "aliases", DOM_LIST),
			     NULL, arena_printf(&c->arena, "%s" VIP_DOMAIN, buf_cstr(&host)));
}

static void add_package_urls(struct for_docker *d, struct dom *service)
{
	dom_each(dom_at(service, "x-dcos.packages"), variable) {
		const char *package = dom_text(variable, "", "");
		dom_put_text(dom_open(service, "environment", DOM_MAP), variable->key,
			     read_text(d, arena_printf(service->arena, "%s/%s-url",
						       d->to->group + 1, package)));
		dom_put_text(dom_open(dom_open(service, "depends_on", DOM_MAP), package, DOM_MAP),
			     "condition", "service_started");
	}
}

/* ---- services ---- */

/* Docker would open a port to everybody that the cluster has kept on 127.0.0.1, or closed. */
static void confine_ports(struct dom *service, const struct dom *app)
{
	dom_each(dom_find(service, "ports"), port) {
		const char *published = dom_text(port, "published", "0");
		bool is_open =
			cstr_eq(published, "80") || cstr_eq(published, "443"); /* by the edge */
		dom_each(dom_at(app, "container.portMappings"), row)
			is_open |= cstr_eq(dom_text(row, "containerPort", ""),
					   dom_text(port, "target", "")) &&
				   (cstr_eq(published, "0")
					    ? dom_find(row, "hostPort") != NULL
					    : dom_lists(dom_find(row, "publish"),
							arena_str(port->arena,
								  str_n(published,
									strcspn(published, "-")))));
		if (!is_open && !dom_text(port, "host_ip", NULL))
			dom_put_text(port, "host_ip", "127.0.0.1");
	}
}

static void replace_cluster_services(struct for_docker *d, struct dom *service,
				     const struct dom *app)
{
	const char *site = dom_text(app, "labels.HAPROXY_0_VHOST", NULL);
	const char *schedule = dom_text(app, "labels." COMPOSE_SCHEDULE_LABEL, NULL);
	const double instances =
		json_num(yyjson_obj_get(d->released, service->key), "instances", 0);
	if (site)
		compose_warn(d->compose, NULL,
			     "Docker has no edge, so %s needs a reverse proxy that leads to %s",
			     site, service->key);
	if (schedule) {
		dom_put_text(dom_open(service, "profiles", DOM_LIST), NULL, "scheduled");
		compose_warn(d->compose, NULL,
			     "Docker has no schedules; let cron run `docker compose run --rm %s` "
			     "at '%s'",
			     service->key, schedule);
	}
	if (instances > 1) {
		dom_put_number(service, "scale", instances);
		drop(dom_find(service, "deploy"), "replicas");
	}
}

static void convert_service(struct for_docker *d, struct dom *service, const struct dom *app)
{
	static const char *const ended[] = { "build",       "develop", "profiles",
					     "pull_policy", "x-dcos",  EXPOSED_KEY };
	add_package_urls(d, service);
	for (size_t i = 0; i < ARRAY_LEN(ended); i++)
		drop(service, ended[i]);
	convert_mounts(d, service, app);
	convert_image(d, service, app);
	confine_ports(service, app);
	replace_cluster_services(d, service, app);
}

static void add_unpacker(struct for_docker *d, struct dom *services)
{
	struct dom *service = dom_open(services, FOR_DOCKER_UNPACK, DOM_MAP);
	build_here(d, service);
	dom_put_text(service, "network_mode", "none");
	dom_put_text(dom_open(service, "volumes", DOM_LIST), NULL, "./" FOR_DOCKER_DATA ":/data:z");
}

/* The files and the apps must agree, or Docker would run something else than the cluster does. */
static void match_services(struct for_docker *d, struct dom *services, const struct dom *apps)
{
	struct compose *c = d->compose;
	dom_each(services, service)
		if (!dom_find(apps, service->key)) {
			compose_warn(c, NULL, "%s is left out, because it is not deployed",
				     service->key);
			dom_remove(services, service);
		}
	dom_each(apps, app)
		if (!dom_at(app, "labels." COMPOSE_SERVICE_LABEL))
			add_package(d, services, app);
		else if (!dom_find(services, app->key))
			compose_warn(c, NULL,
				     "%s is left out, because the last `up` did not have it or its "
				     "profile; its data is in " FOR_DOCKER_DATA "/",
				     app->key);
}

void for_docker_convert(struct for_docker *d)
{
	struct compose *c = d->compose;
	struct dom *services = dom_find(c->model, "services");
	const struct dom *apps = for_docker_apps(c, d->to, d->name);
	d->builds = dom_new(&c->arena, DOM_MAP);
	match_services(d, services, apps);
	dom_each(services, service)
		convert_service(d, service, dom_find(apps, service->key));
	if (d->archives->first)
		add_unpacker(d, services);
	dom_each(services, service)
		dom_each(dom_find(service, "depends_on"), needed)
			if (!dom_find(services, needed->key))
				dom_remove(dom_find(service, "depends_on"), needed);
	convert_sections(d);
	drop(c->model, "x-dcos");
}
