/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos compose up --from-docker`:
 *
 *     look -> check -> send images -> stop Docker's containers -> copy -> up -> is all seen?
 *                                     `------ on failure: remove ours, start Docker's ------'
 *
 * Whatever can be refused comes before the stop. Docker's volumes and the project's directories are
 * only read. A relative directory that is small enough travels with the release, as in every `up`.
 */
#include <signal.h>

#include "roles/cli/compose/docker.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/piped.h"
#include "roles/cli/compose/prepare.h"
#include "roles/cli/image_build.h"
#include "roles/cli/volumes.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/volume_names.h"

struct docker_container {
	yyjson_val *facts; /* of `docker inspect` */
	const char *id, *name, *service;
	bool runs, stopped_by_us;
};

/* A volume of the cluster, and what fills it. */
struct docker_copy {
	const char *volume;
	struct docker_source *sources;
	struct docker_copy *next;
};

/* A service must find the copied files of `volume` at `target`. */
struct docker_view {
	const char *service, *target;
	const char *volume, *place; /* place: "." or a relative path */
	bool is_confirmed;
	struct docker_view *next;
};

struct docker_move {
	struct project *project;
	struct arena *arena;
	struct docker_container *containers; /* in the order of their starts */
	size_t count;
	struct docker_copy *copies;
	struct docker_view *views;
	struct dom *earlier_volumes; /* the cluster's, which a failure must leave alone */
};

/* ---- what Docker has ---- */

/* `verb` is "container" or "volume". */
static int list_own(struct project *p, const char *verb, struct dom **out, struct err *e)
{
	struct arena *a = &p->compose.arena;
	const bool containers = cstr_eq(verb, "container");
	struct dom *command = DOCKER_WORDS(
		a, verb, "ls",
		arena_printf(a, "--filter=label=" DOCKER_PROJECT_LABEL "=%s", p->name));
	dom_put_text(command, NULL, containers ? "--all" : NULL);
	return docker_ask(command, containers ? ".Names" : ".Name", out, e);
}

static bool runs_here(const struct project *p)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app)
		if (project_service_of(p, app) && !project_is_one_off(app))
			return true;
	return false;
}

static bool is_in_group(const struct project *p, const char *volume)
{
	return cstr_starts(volume, p->to.group) &&
	       strrchr(volume, '/') == volume + strlen(p->to.group);
}

/* The volumes that the cluster has now, apart from the trash. */
static struct dom *list_volumes(struct project *p)
{
	struct dom *names = dom_new(&p->compose.arena, DOM_LIST);
	yyjson_val *volume;
	size_t i, n;
	yyjson_arr_foreach(p->to.volumes, i, n, volume)
		if (!cstr_eq(json_str(volume, "state", ""), "TRASH"))
			dom_put_text(names, NULL,
				     arena_strdup(names->arena, json_str(volume, "name", "")));
	return names;
}

static bool gets_new_volume(struct project *p, const struct dom *service)
{
	dom_each(dom_find(service, "volumes"), mount) {
		const struct dom *declared = dom_find(dom_find(p->compose.model, "volumes"),
						      dom_text(mount, "source", NULL));
		if (declared && !dom_true(declared, "external") &&
		    !dom_find(declared, "driver_opts") &&
		    !compose_has_volume(&p->to, compose_volume_name(&p->compose, &p->to, declared)))
			return true;
	}
	return false;
}

/* After a move, Docker keeps its older copy. That is no news while the data is here. */
static bool starts_empty(struct project *p)
{
	dom_each(p->services, service)
		if (!project_app(p, service->key) &&
		    (!p->to.services || dom_lists(p->to.services, service->key)) &&
		    gets_new_volume(p, service))
			return true;
	dom_each(list_volumes(p), name)
		if (is_in_group(p, name->text) && !volume_is_anchor(name->text))
			return false;
	return !runs_here(p);
}

void from_docker_notice(struct project *p)
{
	struct dom *containers = NULL, *volumes = NULL;
	struct err ignored = { 0 }; /* this user may have no access to Docker */
	if (!docker_is_present() || !starts_empty(p) ||
	    list_own(p, "volume", &volumes, &ignored) != 0 ||
	    (!volumes->first && list_own(p, "container", &containers, &ignored) != 0))
		return;
	const struct dom *example = volumes->first ? volumes->first : containers->first;
	if (example)
		(void)fprintf(
			stderr,
			"Warning: Docker on this machine has the project %s too, with the %s %s. "
			"This `up` does not take Docker's data. To move the project here, run "
			"`dcos compose down`, and then `dcos compose up -d --from-docker "
			"--force`\n",
			p->name, volumes->first ? "volume" : "container", example->text);
}

static const char *label_of(yyjson_val *container, const char *name)
{
	return yyjson_get_str(yyjson_obj_get(json_at(container, "Config.Labels"), name));
}

static int by_start(const void *a, const void *b)
{
	const struct docker_container *x = a, *y = b;
	return strcmp(json_str(x->facts, "State.StartedAt", ""),
		      json_str(y->facts, "State.StartedAt", ""));
}

static int find_containers(struct docker_move *m, struct err *e)
{
	struct dom *names = NULL;
	if (list_own(m->project, "container", &names, e) != 0)
		return e->code;
	m->containers = arena_array(m->arena, struct docker_container, names->count + 1);
	dom_each(names, name) {
		yyjson_val *facts = docker_inspect(m->arena, "container", name->text);
		if (!facts)
			return err_set(e, E_IO, "`docker inspect %s` failed; try again",
				       name->text);
		bool one_off = cstr_eq(label_of(facts, "com.docker.compose.oneoff"), "True");
		m->containers[m->count++] = (struct docker_container){
			.facts = facts,
			.id = json_str(facts, "Id", ""),
			.name = name->text,
			.service = one_off ? NULL : label_of(facts, "com.docker.compose.service"),
			.runs = json_bool(facts, "State.Running", false),
		};
	}
	qsort(m->containers, m->count, sizeof(*m->containers), by_start);
	return 0;
}

/* The service's newest container; NULL after `docker compose down`. */
static yyjson_val *container_of_service(const struct docker_move *m, const char *service)
{
	for (size_t i = m->count; i-- > 0;)
		if (cstr_eq(m->containers[i].service, service))
			return m->containers[i].facts;
	return NULL;
}

/* ---- what is copied ---- */

/* Returns the source that fills this place, which is an earlier one if another service mounts the same. */
static const struct docker_source *add_source(struct docker_move *m, const char *volume,
					      struct docker_source source)
{
	struct docker_copy **copy = &m->copies;
	while (*copy && !cstr_eq((*copy)->volume, volume))
		copy = &(*copy)->next;
	if (!*copy) {
		*copy = arena_new(m->arena, struct docker_copy);
		(*copy)->volume = volume;
	}
	struct docker_source **end = &(*copy)->sources;
	for (; *end; end = &(*end)->next)
		if (cstr_eq((*end)->place, source.place))
			return *end;
	*end = arena_new(m->arena, struct docker_source);
	**end = source;
	return *end;
}

static void add_view(struct docker_move *m, struct docker_view view)
{
	view.next = m->views;
	m->views = arena_new(m->arena, struct docker_view);
	*m->views = view;
}

/* RabbitMQ and others name their files after the host, which in Docker is the container's id. */
static void keep_host_name(struct docker_move *m, const struct dom *service)
{
	struct project *p = m->project;
	yyjson_val *container = container_of_service(m, service->key);
	const char *name = json_str(container, "Config.Hostname", "");
	if (!name[0] || !cstr_starts(json_str(container, "Id", ""), name))
		return;
	p->host_names = p->host_names ? p->host_names : dom_new(m->arena, DOM_MAP);
	dom_put_text(p->host_names, service->key, name);
}

static const struct dom *entry_at(struct compose *c, const struct dom *list, const char *key,
				  const char *target)
{
	dom_each(list, entry)
		if (cstr_eq(compose_path(c, "/", dom_text(entry, key, "")),
			    compose_path(c, "/", target)))
			return entry;
	return NULL;
}

static yyjson_val *mounted_at(yyjson_val *container, const char *target)
{
	yyjson_val *mount;
	size_t i, n;
	yyjson_arr_foreach(json_at(container, "Mounts"), i, n, mount)
		if (cstr_eq(json_str(mount, "Destination", ""), target))
			return mount;
	return NULL;
}

/* What a container really mounts counts, as it may have been started from another checkout. */
static void plan_mount(struct docker_move *m, const struct dom *service, const struct dom *app,
		       const struct dom *row)
{
	struct compose *c = &m->project->compose;
	const char *target = dom_text(row, "containerPath", ""),
		   *volume = dom_text(row, "external.name", "");
	const struct dom *mount = entry_at(c, dom_find(service, "volumes"), "target", target);
	yyjson_val *actual = mounted_at(container_of_service(m, service->key), target);
	const char *given = dom_text(mount, "source", NULL);
	if (!mount || !cstr_eq(dom_text(row, "external.provider", ""), "dcos"))
		return;
	const bool is_bind = cstr_eq(dom_text(mount, "type", ""), "bind");
	struct docker_source source = { .place = is_bind ? dom_text(row, "subPath", ".") : "." };
	if (actual && json_at(actual, "Name"))
		source.volume = json_str(actual, "Name", NULL);
	else if (actual || is_bind)
		source.path = json_str(actual, "Source", given);
	else
		source.volume =
			dom_text(dom_find(dom_find(c->model, "volumes"), given), "name", NULL);
	const bool travels =
		is_bind && source.path &&
		cstr_eq(compose_path(c, "/", source.path), compose_path(c, "/", given)) &&
		entry_at(c, dom_find(app, "files"), "containerPath", target);
	const bool exists =
		actual ||
		(source.path ? access(source.path, F_OK) == 0
			     : source.volume && docker_inspect(m->arena, "volume", source.volume));
	if (exists && !travels) {
		(void)add_source(m, volume, source);
		add_view(m, (struct docker_view){ .service = service->key,
						  .target = target,
						  .volume = volume,
						  .place = dom_text(row, "subPath", ".") });
	}
	if (exists && !cstr_eq(dom_text(row, "mode", ""), "RO"))
		keep_host_name(m, service);
}

/* As the agent names the directories of an image's VOLUMEs: "var+lib+data". */
static const char *flat_name(struct compose *c, const char *path)
{
	char *name = arena_strdup(&c->arena, compose_path(c, "/", path) + 1);
	for (char *slash = name; (slash = strchr(slash, '/'));)
		*slash = '+';
	return name;
}

static bool image_declares(struct docker_move *m, yyjson_val *container, const char *target)
{
	struct compose *c = &m->project->compose;
	yyjson_val *image = docker_inspect(m->arena, "image", json_str(container, "Image", "-"));
	yyjson_val *path, *unused;
	size_t i, n;
	yyjson_obj_foreach(json_at(image, "Config.Volumes"), i, n, path, unused)
		if (cstr_eq(flat_name(c, yyjson_get_str(path)), flat_name(c, target)))
			return true;
	return false;
}

/* The app's innermost mount above `target`, or NULL. */
static const struct dom *mount_above(const struct dom *app, const char *target)
{
	const struct dom *found = NULL;
	dom_each(dom_at(app, "container.volumes"), row) {
		const char *path = dom_text(row, "containerPath", "");
		if (cstr_starts(target, path) && target[strlen(path)] == '/' &&
		    strlen(path) > strlen(dom_text(found, "containerPath", "")))
			found = row;
	}
	return found;
}

/*
 * Finds the volume and the place in it that the service will see at `target`, where its file mounts
 * nothing. As in roles/runtime/runtime.c, a VOLUME below another mount is a part of that mount.
 * Returns NULL if the service would see no volume there.
 */
static const char *find_place(struct docker_move *m, const struct dom *app, yyjson_val *container,
			      const char *target, const char **out_place)
{
	struct compose *c = &m->project->compose;
	const struct dom *outer = mount_above(app, target);
	if (!outer) {
		*out_place = flat_name(c, target);
		return image_declares(m, container, target)
			       ? arena_printf(m->arena, "%s" COMPOSE_IMAGE_VOLUME,
					      dom_text(app, "id", ""))
			       : NULL;
	}
	const char *top = dom_text(outer, "subPath", NULL);
	*out_place = arena_printf(m->arena, "%s%s", top ? top : ".",
				  target + strlen(dom_text(outer, "containerPath", "")));
	return cstr_eq(dom_text(outer, "external.provider", ""), "dcos")
		       ? dom_text(outer, "external.name", NULL)
		       : NULL;
}

/* Nothing is copied to a place that the service would not see, or that another volume fills. */
static int plan_other_volume(struct docker_move *m, const struct dom *service,
			     const struct dom *app, yyjson_val *mount, struct err *e)
{
	const char *target = json_str(mount, "Destination", "");
	struct docker_source source = { .volume = json_str(mount, "Name", "") };
	const char *volume =
		find_place(m, app, container_of_service(m, service->key), target, &source.place);
	if (!volume || !cstr_eq(add_source(m, volume, source)->volume, source.volume))
		return err_set(e, E_CONFLICT,
			       "%s has its %s in Docker's volume %s, and would not see those files "
			       "here; add the line '- %s' to its volumes",
			       service->key, target, source.volume, target);
	add_view(m, (struct docker_view){ .service = service->key,
					  .target = target,
					  .volume = volume,
					  .place = source.place });
	keep_host_name(m, service);
	return 0;
}

/* Docker makes an anonymous volume for each VOLUME of an image, also below another mount. */
static int plan_other_volumes(struct docker_move *m, const struct dom *service,
			      const struct dom *app, struct err *e)
{
	struct compose *c = &m->project->compose;
	const bool keeps_them = dom_number(app, "instances", 1) <= 1 && !dom_true(app, "runOnce") &&
				!dom_true(app, "everyNode");
	yyjson_val *mount;
	size_t i, n;
	yyjson_arr_foreach(json_at(container_of_service(m, service->key), "Mounts"), i, n, mount) {
		const char *target = json_str(mount, "Destination", "");
		if (!json_at(mount, "Name") ||
		    entry_at(c, dom_find(service, "volumes"), "target", target))
			continue;
		if (!keeps_them || cstr_eq(target, "/tmp") || cstr_eq(target, "/run"))
			printf("Not copied: %s of %s, which is new at each start here\n", target,
			       service->key);
		else if (plan_other_volume(m, service, app, mount, e) != 0)
			return e->code;
	}
	return 0;
}

static int plan_copies(struct docker_move *m, const struct dom *apps, struct err *e)
{
	dom_each(apps, app) {
		const struct dom *service = dom_find(
			m->project->services, dom_text(app, "labels." COMPOSE_SERVICE_LABEL, ""));
		dom_each(dom_at(app, "container.volumes"), row)
			plan_mount(m, service, app, row);
		if (plan_other_volumes(m, service, app, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- checks ---- */

static bool is_ours(const struct docker_move *m, const char *container)
{
	for (size_t i = 0; i < m->count; i++)
		if (cstr_eq(m->containers[i].name, container))
			return true;
	return false;
}

/* A copy of files that are being written is worthless. */
static int check_unshared(const struct docker_move *m, const char *volume, struct err *e)
{
	struct dom *users = NULL;
	if (docker_ask(DOCKER_WORDS(m->arena, "ps",
				    arena_printf(m->arena, "--filter=volume=%s", volume)),
		       ".Names", &users, e) != 0)
		return e->code;
	dom_each(users, user)
		if (!is_ours(m, user->text))
			return err_set(
				e, E_CONFLICT,
				"Docker's container %s of another project uses the volume %s; "
				"stop it first",
				user->text, volume);
	return 0;
}

/* A volume that projects share has moved with the first of them, and stays as it is. */
static int check_copies(struct docker_move *m, struct err *e)
{
	struct project *p = m->project;
	for (struct docker_copy **link = &m->copies, *copy; (copy = *link);) {
		if (!is_in_group(p, copy->volume) && compose_has_volume(&p->to, copy->volume)) {
			printf("The volume %s is here already, and is not copied\n", copy->volume);
			*link = copy->next;
			continue;
		}
		for (const struct docker_source *s = copy->sources; s; s = s->next)
			if (s->volume && check_unshared(m, s->volume, e) != 0)
				return e->code;
		link = &copy->next;
	}
	return 0;
}

static int remove_volume(struct cli *c, const char *name, struct err *e)
{
	const volume_Operation removal = { .type = volume_Operation_Type_REMOVE,
					   .volume = (char *)name };
	return cli_volumes_run(c, &removal, -1, NULL, e);
}

/* Volumes of an earlier `up` may be newer than Docker's, so only --force gives them up. */
static int clear_earlier_volumes(struct docker_move *m, bool removes, struct err *e)
{
	struct project *p = m->project;
	dom_each(m->earlier_volumes, name) {
		if (!is_in_group(p, name->text) || volume_is_anchor(name->text))
			continue;
		if (!p->cli->flags.force)
			return err_set(
				e, E_CONFLICT,
				"the cluster has the volume %s already, which may be newer than "
				"Docker's; --force moves the project's volumes to the trash, and "
				"takes Docker's",
				name->text);
		if (!removes)
			continue;
		if (remove_volume(p->cli, name->text, e) != 0)
			return e->code;
		dom_remove(m->earlier_volumes, name);
	}
	return removes ? project_survey(p, e) : 0;
}

static int look(struct docker_move *m, struct dom **out_apps, struct err *e)
{
	struct project *p = m->project;
	struct compose_target moving = p->to;
	if (p->named->first)
		return err_set(e, E_USAGE, "--from-docker moves a whole project; name no service");
	if (runs_here(p))
		return err_set(
			e, E_CONFLICT,
			"the project %s runs here already; leave out --from-docker, or start "
			"over with `dcos compose down`",
			p->name);
	if (find_containers(m, e) != 0)
		return e->code;
	for (size_t i = 0; i < m->count; i++)
		if (m->containers[i].runs && m->containers[i].service &&
		    !dom_find(p->services, m->containers[i].service))
			return err_set(e, E_CONFLICT,
				       "Docker runs the service %s, which would not run here; give "
				       "its --profile or file, or run `docker stop %s`",
				       m->containers[i].service, m->containers[i].name);
	moving.is_moving = true;
	moving.several_nodes &= !prepare_own_agent(p);
	if (!(*out_apps = prepare_try(p, &moving, true)))
		return err_set(e, E_INVALID, "%s", "");
	if (plan_copies(m, *out_apps, e) != 0)
		return e->code;
	if (m->count == 0 && !m->copies)
		return err_set(
			e, E_NOTFOUND,
			"Docker has no project %s; `docker compose ls -a` lists the names, and "
			"-p chooses one",
			p->name);
	return check_copies(m, e) != 0 ? e->code : clear_earlier_volumes(m, false, e);
}

/* ---- images ---- */

/* NAME@DIGEST if the tag still means Docker's image in its registry; otherwise NULL. */
static const char *pin_if_current(struct docker_move *m, yyjson_val *image, const char *name)
{
	const char *pinned = NULL;
	yyjson_val *digest;
	size_t i, n;
	if (!json_at(image, "RepoDigests.0") ||
	    image_pin(m->project->cli, m->arena, name, &pinned, &(struct err){ 0 }) != 0)
		return NULL;
	yyjson_arr_foreach(json_at(image, "RepoDigests"), i, n, digest)
		if (str_ends(str_of(yyjson_get_str(digest)), str_of(strchr(pinned, '@'))))
			return pinned;
	return NULL;
}

/* A service goes on with the image that it has run, as a database's files need that version. */
static int take_image(struct docker_move *m, const struct dom *service, struct err *e)
{
	struct project *p = m->project;
	const struct cli_flags *f = &p->cli->flags;
	const char *name = compose_image_name(&p->compose, service), *pinned = NULL;
	const char *built = project_built_name(p, service);
	const bool is_renewed = built ? f->compose.build : cstr_eq(f->compose.pull, "always");
	if (is_renewed || strchr(name, '@') || dom_find(p->given_images, name))
		return 0;
	yyjson_val *image = docker_inspect(m->arena, "image", name);
	if (!image)
		return 0;
	if (built)
		return prepare_push_image(p, name, built, &pinned, e);
	pinned = pin_if_current(m, image, name);
	dom_put_text(p->given_images, name, pinned);
	return pinned ? 0 : prepare_local_image(p, service, e);
}

/* ---- the move ---- */

static int stop_containers(struct docker_move *m, struct err *e)
{
	for (size_t i = m->count; i-- > 0 && !m->project->cli->interrupted;) {
		struct docker_container *c = &m->containers[i];
		if (!c->runs)
			continue;
		(void)fprintf(stderr, "Stopping Docker's %s\n", c->name);
		c->stopped_by_us = true;
		if (docker_do(DOCKER_WORDS(m->arena, "stop", c->id), e) != 0)
			return e->code;
	}
	return 0;
}

static void print_copy(const struct docker_copy *copy, const char *verb)
{
	for (const struct docker_source *s = copy->sources; s; s = s->next)
		printf("%s %s%s to %s\n", verb, s->volume ? "Docker's volume " : "",
		       s->volume ? s->volume : s->path, copy->volume);
}

static int import(struct cli *c, const struct docker_copy *copy, const char *agent, struct err *e)
{
	const volume_Operation operation = { .type = volume_Operation_Type_IMPORT,
					     .volume = (char *)copy->volume,
					     .node = (char *)agent };
	struct piped packer = { .fd = -1 };
	struct err packing = { 0 };
	print_copy(copy, "Copying");
	if (piped_start(&packer, docker_pack, copy->sources, true, e) != 0)
		return e->code;
	int rc = cli_volumes_run(c, &operation, packer.fd, NULL, e);
	if (piped_wait(&packer, &packing) != 0 && (rc == 0 || packing.code != E_CLOSED))
		*e = packing;
	return rc != 0 || packing.code != 0 ? e->code : 0;
}

static const char *agent_of_volume(struct project *p, const char *name)
{
	yyjson_val *volume;
	size_t i, n;
	yyjson_arr_foreach(p->to.volumes, i, n, volume)
		if (cstr_eq(json_str(volume, "name", ""), name) &&
		    cstr_eq(json_str(volume, "state", ""), "READY"))
			return arena_strdup(&p->compose.arena, json_str(volume, "agent_id", NULL));
	return NULL;
}

/* The volumes of the directories that travel with the release. */
static int create_seeded(struct project *p, const struct dom *app, const char *agent, struct err *e)
{
	dom_each(dom_at(app, "container.volumes"), row) {
		const volume_Operation create = { .type = volume_Operation_Type_CREATE,
						  .volume = (char *)dom_text(row, "external.name",
									     NULL),
						  .node = (char *)agent };
		if (create.volume && !compose_has_volume(&p->to, create.volume) &&
		    entry_at(&p->compose, dom_find(app, "files"), "containerPath",
			     dom_text(row, "containerPath", "")) &&
		    (cli_volumes_run(p->cli, &create, -1, NULL, e) != 0 ||
		     project_survey(p, e) != 0))
			return e->code;
	}
	return 0;
}

/* All go to one node, as a service can mount only the volumes of its own node. */
static int copy_volumes(struct docker_move *m, const struct dom *apps, struct err *e)
{
	struct project *p = m->project;
	const char *agent = prepare_own_agent(p);
	for (const struct docker_copy *copy = m->copies; copy && !p->cli->interrupted;
	     copy = copy->next) {
		if (import(p->cli, copy, agent, e) != 0 || project_survey(p, e) != 0)
			return e->code;
		agent = agent ? agent : agent_of_volume(p, copy->volume);
	}
	dom_each(p->cli->interrupted ? NULL : apps, app)
		if (create_seeded(p, app, agent, e) != 0)
			return e->code;
	return 0;
}

static bool is_copied(const struct docker_move *m, const char *volume)
{
	for (const struct docker_copy *copy = m->copies; copy; copy = copy->next)
		if (cstr_eq(copy->volume, volume))
			return true;
	return false;
}

/* The plan rests on Docker's images, so the kernel is asked what each new container really has. */
static int check_view(struct docker_move *m, const struct service_instance *one,
		      struct docker_view *v, struct err *e)
{
	struct project *p = m->project;
	const struct tool_call call = { .words = { "origin", v->target } };
	const char *origin = "";
	if (instances_run_tool(p, one, &call, &origin, &(struct err){ 0 }) != 0)
		return 0; /* say_moved names it */
	const char *dir = strchr(volume_dir_of_name(m->arena, v->volume), '/');
	const char *wanted = compose_path(&p->compose, dir, v->place);
	v->is_confirmed = str_ends(str_of(origin), str_of(wanted));
	if (v->is_confirmed)
		return 0;
	return err_set(e, E_CONFLICT,
		       "%s does not see the files that were copied for its %s; add the line '- %s' "
		       "to its volumes",
		       v->service, v->target, v->target);
}

static int check_views(struct docker_move *m, struct err *e)
{
	if (project_fetch(m->project, &(struct err){ 0 }) != 0)
		return 0; /* the project already takes writes, so a doubt must not remove it */
	for (const struct service_instance *one = instances_running(m->project); one;
	     one = one->next)
		for (struct docker_view *v = m->views; v && one->number == 1; v = v->next)
			if (cstr_eq(v->service, one->service) && is_copied(m, v->volume) &&
			    check_view(m, one, v, e) != 0)
				return e->code;
	return 0;
}

/* A one-time step cannot be asked, but another service may mount the same files. */
static bool is_seen(const struct docker_move *m, const struct docker_view *v)
{
	for (const struct docker_view *other = m->views; other; other = other->next)
		if (other->is_confirmed && cstr_eq(other->volume, v->volume) &&
		    cstr_eq(other->place, v->place))
			return true;
	return false;
}

static void say_moved(const struct docker_move *m)
{
	bool is_certain = true;
	for (const struct docker_view *v = m->views; v; v = v->next) {
		if (!is_copied(m, v->volume) || is_seen(m, v))
			continue;
		is_certain = false;
		(void)fprintf(stderr,
			      "Warning: %s could not be asked whether it sees the files that were "
			      "copied for its %s\n",
			      v->service, v->target);
	}
	printf("Moved. Docker's containers are stopped, and its volumes are as they were; %s\n",
	       is_certain ? "`docker compose down -v` deletes both"
			  : "keep them until you have seen those files here");
}

/* A release that is still on its way would bring the services back. */
static int cancel_release(struct project *p, struct err *e)
{
	static const int none[] = { 404, 0 };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(COMPOSE_API "/releases", p->to.group, "");
	return p->is_stored ? client_call(p->cli, DELETE, path, NULL, none, &a, e) : 0;
}

static int remove_ours(struct docker_move *m, struct err *e)
{
	struct project *p = m->project;
	struct dom *ids = dom_new(m->arena, DOM_LIST);
	yyjson_val *app;
	size_t i, n;
	if (cancel_release(p, e) != 0 || project_fetch(p, e) != 0)
		return e->code;
	yyjson_arr_foreach(p->to.apps, i, n, app)
		if (project_service_of(p, app))
			dom_put_text(ids, NULL, arena_strdup(m->arena, json_str(app, "id", "")));
	if (project_remove(p, ids, e) != 0 || project_survey(p, e) != 0)
		return e->code;
	dom_each(list_volumes(p), name)
		if ((is_in_group(p, name->text) || is_copied(m, name->text)) &&
		    !dom_lists(m->earlier_volumes, name->text) &&
		    remove_volume(p->cli, name->text, e) != 0)
			return e->code;
	return 0;
}

/* Returns the move's error. Docker's containers start even if the cluster does not answer. */
static int go_back(struct docker_move *m, struct err *e)
{
	struct cli *c = m->project->cli;
	struct err why = { 0 };
	const char *outcome = "the project stays with Docker, as it was";
	(void)fflush(stdout);
	(void)fprintf(stderr, "%s%sGoing back to Docker\n", e->text, e->text[0] ? "\n" : "");
	c->interrupted = false;
	c->wait_end_us = 0;
	if (remove_ours(m, &why) != 0)
		(void)fprintf(stderr, "Warning: %s; remove the rest with `dcos compose down`\n",
			      why.text);
	for (size_t i = 0; i < m->count; i++) {
		if (!m->containers[i].stopped_by_us)
			continue;
		(void)fprintf(stderr, "Starting Docker's %s\n", m->containers[i].name);
		if (docker_do(DOCKER_WORDS(m->arena, "start", m->containers[i].id), &why) == 0)
			continue;
		(void)fprintf(stderr, "%s\n", why.text);
		outcome = "Docker has not started again; run `docker compose start`";
	}
	return err_set(e, E_CONFLICT, "the move failed, and %s", outcome);
}

/* After a reboot, Docker would start these again, beside the project that runs here. */
static void keep_stopped(struct docker_move *m)
{
	for (const struct docker_container *c = m->containers; c < m->containers + m->count; c++) {
		struct err why = { 0 };
		if (!cstr_eq(json_str(c->facts, "HostConfig.RestartPolicy.Name", ""), "always"))
			continue;
		if (docker_do(DOCKER_WORDS(m->arena, "update", "--restart=unless-stopped", c->id),
			      &why) == 0)
			printf("Docker's %s now has restart: unless-stopped, so a reboot does not "
			       "start it\n",
			       c->name);
		else
			(void)fprintf(stderr, "Warning: %s; remove %s before the next reboot\n",
				      why.text, c->name);
	}
}

static void on_hangup(struct loop *l, int signo UNUSED, void *cli)
{
	((struct cli *)cli)->interrupted = true;
	loop_stop(l);
}

static int move(struct docker_move *m, const struct dom *apps, struct err *e)
{
	struct project *p = m->project;
	struct cli *c = p->cli;
	client_catch_interrupt(c);
	loop_signal(c->loop, SIGHUP, on_hangup, c);
	loop_signal(c->loop, SIGTERM, on_hangup, c);
	c->flags.force = false; /* here it means the volumes, and must override no other refusal */
	p->to.replaces = false;
	int rc = prepare_host_paths(p, apps, e);
	if (rc == 0)
		rc = stop_containers(m, e);
	if (rc == 0)
		rc = copy_volumes(m, apps, e);
	if (rc == 0 && !c->interrupted)
		rc = project_up(p, e);
	if (rc == 0 && !c->interrupted && c->exit_code == 0)
		rc = check_views(m, e);
	if (rc != 0 || c->interrupted || c->exit_code != 0)
		return go_back(m, e);
	keep_stopped(m);
	say_moved(m);
	return 0;
}

int from_docker_up(struct project *p, struct err *e)
{
	struct docker_move m = { .project = p,
				 .arena = &p->compose.arena,
				 .earlier_volumes = list_volumes(p) };
	struct dom *apps = NULL;
	if (look(&m, &apps, e) != 0)
		return e->code;
	dom_each(p->services, service)
		if (take_image(&m, service, e) != 0)
			return e->code;
	if (!p->cli->flags.dry_run)
		return prepare_builds(p, e) != 0 || clear_earlier_volumes(&m, true, e) != 0
			       ? e->code
			       : move(&m, apps, e);
	for (size_t i = m.count; i-- > 0;)
		if (m.containers[i].runs)
			printf("Would stop Docker's %s\n", m.containers[i].name);
	for (const struct docker_copy *copy = m.copies; copy; copy = copy->next)
		print_copy(copy, "Would copy");
	dom_each(apps, app)
		printf("+ %s\n",
		       dom_text(app, p->prints_ids ? "id" : "labels." COMPOSE_SERVICE_LABEL, ""));
	return 0;
}
