/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/volume_names.h"

#include "net/base/array.h"
#include "net/limits.h"
#include "roles/mesos/docker_volume.h"
#include "roles/mesos/resource_set.h"

#define DIGITS       "0123456789"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyz" DIGITS "._-/"
#define UUID_BYTES   36

static char *replaced(struct arena *a, struct str text, char from, char to)
{
	char *out = arena_str(a, text);
	for (char *p = strchr(out, from); p; p = strchr(p, from))
		*p = to;
	return out;
}

/* Returns the number of parts of a relative path, or 0 if one is empty, "." or "..". */
static size_t count_parts(const char *path)
{
	size_t count = 0;
	for (struct str rest = str_of(path); rest.p; count++) {
		struct str part = str_cut(&rest, '/');
		if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, ".."))
			return 0;
	}
	return count;
}

int volume_check_name(const char *name, struct err *e)
{
	if (strlen(name) > LIMIT_VOLUME_NAME_BYTES)
		return err_set(e, E_INVALID, "the volume name is longer than %d bytes",
			       LIMIT_VOLUME_NAME_BYTES);
	if (name[0] != '/' || name[strspn(name, NAME_LETTERS)] || count_parts(name + 1) == 0)
		return err_set(
			e, E_INVALID,
			"'%s' is not a volume name; write one like /shop/uploads, with a leading "
			"slash and only a-z, 0-9, '.', '_' and '-'",
			name);
	return 0;
}

bool volume_is_open_to(const char *name, const char *app)
{
	ssize_t slash = str_rfind(str_of(name), '/');
	return slash > 0 && strncmp(name, app, (size_t)slash + 1) == 0;
}

bool volume_is_within(const char *name, const char *group)
{
	return cstr_starts(name, group) && strcspn(name + strlen(group), "/:") == 0;
}

/* Empty for the root, and for what is no path. A mount's path may follow an app's id. */
static struct str group_of(const char *name)
{
	const struct str owner = str_n(name, name[0] == '/' ? strcspn(name, ":") : 0);
	return str_head(owner, (size_t)MAX(str_rfind(owner, '/'), (ssize_t)0));
}

bool volume_is_in(const char *name, const char *group)
{
	return name[0] == '/' && str_eq_c(group_of(name), group);
}

bool volume_projects_have(char *const *projects, const char *project)
{
	while (*projects && !cstr_eq(*projects, project))
		projects++;
	return *projects;
}

char **volume_projects(struct arena *a, const char *name, char *const *users, size_t count)
{
	char **projects = arena_array(a, char *, count + 2), **end = projects;
	for (size_t i = 0; i <= count; i++) {
		char *group = arena_str(a, group_of(i < count ? users[i] : name));
		if (group[0] && !volume_projects_have(projects, group))
			*end++ = group;
	}
	return projects;
}

char *volume_owner(struct arena *a, const char *name)
{
	return arena_str(a, name[0] == '/' ? str_n(name, strcspn(name, ":")) : STR("/"));
}

char *volume_dir_of_name(struct arena *a, const char *name)
{
	return arena_printf(a, VOLUME_DIR_NAMED "%s",
			    replaced(a, str_of(name + (name[0] == '/')), '/', '+'));
}

char *volume_dir_of_id(struct arena *a, const char *role, const char *persistence_id)
{
	return arena_printf(a, VOLUME_DIR_ROLES "%s/%s", replaced(a, str_of(role), '/', ' '),
			    persistence_id);
}

char *volume_dir_of_resource(struct arena *a, const mesos_v1_Resource *r)
{
	pb_size_t count;
	if (!r->disk || !r->disk->persistence)
		return NULL;
	const mesos_v1_Resource_ReservationInfo *all = resource_set_reservations(a, r, &count);
	const char *role = count > 0 ? all[count - 1].role : "", *id = r->disk->persistence->id;
	return cstr_eq(role, VOLUME_ROLE) && !r->disk->source
		       ? arena_printf(a, VOLUME_DIR_NAMED "%s", id)
		       : volume_dir_of_id(a, role, id);
}

const char *volume_name_of_mount(const mesos_v1_Volume *v)
{
	const mesos_v1_Volume_Source_DockerVolume *d = v->source ? v->source->docker_volume : NULL;
	return d && cstr_eq(d->driver, VOLUME_PROVIDER) ? d->name : NULL;
}

char *volume_dir_of_parameter(struct arena *a, const char *key, const char *value)
{
	struct docker_volume v;
	struct err e = { 0 };
	int rc = E_INVALID;
	if (cstr_eq(key, "mount"))
		rc = docker_mount_read(a, value, &v, &e);
	else if (cstr_eq(key, "volume") || cstr_eq(key, "v"))
		rc = docker_volume_read(a, value, &v, &e);
	if (rc != 0 || v.kind != DOCKER_VOLUME_NAME)
		return NULL;
	return arena_printf(a, VOLUME_DIR_DOCKER "%s", v.source);
}

bool volume_dir_is_valid(const char *dir)
{
	static const char *const flat[] = { VOLUME_DIR_NAMED, VOLUME_DIR_DOCKER, VOLUME_DIR_TRASH,
					    VOLUME_DIR_INCOMING };
	if (!dir)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(flat); i++)
		if (cstr_starts(dir, flat[i]))
			return count_parts(dir) == 2;
	return cstr_starts(dir, VOLUME_DIR_ROLES) && count_parts(dir) == 3;
}

bool volume_dir_split(struct arena *a, const char *dir, struct app_volume *out)
{
	if (!volume_dir_is_valid(dir) || !cstr_starts(dir, VOLUME_DIR_ROLES))
		return false;
	struct str id = str_of(dir + strlen(VOLUME_DIR_ROLES)), role = str_cut(&id, '/');
	struct str rest = id, app = str_cut(&rest, '#');
	ssize_t hash = rest.p ? str_rfind(rest, '#') : -1;
	if (hash <= 0 || rest.len - (size_t)hash - 1 != UUID_BYTES)
		return false;
	*out = (struct app_volume){
		.role = replaced(a, role, ' ', '/'),
		.id = arena_str(a, id),
		.app = arena_printf(a, "/%s", replaced(a, app, '_', '/')),
		.path = arena_str(a, str_head(rest, (size_t)hash)),
		.reservation = arena_str(a, str_from(rest, (size_t)hash + 1)),
	};
	return true;
}

char *volume_name_of_dir(struct arena *a, const char *dir)
{
	struct app_volume v;
	const char *rest = strchr(dir, '/') + 1;
	if (volume_dir_split(a, dir, &v))
		return arena_printf(a, "%s:%s", v.app, v.path);
	if (cstr_starts(dir, VOLUME_DIR_NAMED))
		return arena_printf(a, "/%s", replaced(a, str_of(rest), '+', '/'));
	return arena_printf(a, "%s:%s", cstr_starts(dir, VOLUME_DIR_DOCKER) ? "docker" : "mesos",
			    rest);
}

struct dir_list {
	struct arena *arena;
	const char **rows;
	size_t count, cap;
};

static void add_dir(struct dir_list *l, const char *dir)
{
	for (size_t i = 0; dir && i < l->count; i++)
		if (cstr_eq(l->rows[i], dir))
			return;
	ARRAY_GROW_IN(l->arena, l->rows, l->count, l->cap, 4);
	l->rows[l->count] = dir;
	l->count += dir != NULL;
}

static void add_dirs(struct dir_list *l, const mesos_v1_Resource *resources, size_t count,
		     const mesos_v1_ContainerInfo *c)
{
	for (size_t i = 0; i < count; i++)
		add_dir(l, volume_dir_of_resource(l->arena, &resources[i]));
	for (size_t i = 0; c && i < c->volumes_count; i++) {
		const char *name = volume_name_of_mount(&c->volumes[i]);
		add_dir(l, name ? volume_dir_of_name(l->arena, name) : NULL);
	}
	for (size_t i = 0; c && c->docker && i < c->docker->parameters_count; i++) {
		const mesos_v1_Parameter *p = &c->docker->parameters[i];
		add_dir(l, volume_dir_of_parameter(l->arena, p->key, p->value));
	}
}

const char **volume_dirs_of_task(struct arena *a, const mesos_v1_TaskInfo *task)
{
	struct dir_list l = { .arena = a };
	const mesos_v1_ExecutorInfo *x = task->executor;
	add_dirs(&l, task->resources, task->resources_count, task->container);
	if (x)
		add_dirs(&l, x->resources, x->resources_count, x->container);
	add_dir(&l, NULL);
	return l.rows;
}

bool volume_is_used_by(const char *dir, const mesos_v1_TaskInfo *task)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char **row = volume_dirs_of_task(&a, task);
	while (*row && !cstr_eq(*row, dir))
		row++;
	return *row;
}

bool volume_is_backup_id(const char *name)
{
	return strspn(name, DIGITS) == 8 && name[8] == 'T' && strspn(name + 9, DIGITS) == 6 &&
	       strcmp(name + 15, "Z") == 0;
}

int64_t volume_pool_bytes(int64_t bytes)
{
	return bytes + MAX(bytes / 4, (int64_t)GIB);
}
