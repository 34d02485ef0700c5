/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/data_list.h"

#include "net/base/parse.h"
#include "roles/compose/translate/package_names.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/volume_names.h"

static bool is_within(const char *path, struct str directory)
{
	directory.len -= str_ends(directory, STR("/"));
	return str_starts(str_of(path), directory) && strchr("/", path[directory.len]);
}

bool data_list_is_within(const char *path, const char *directory)
{
	return is_within(path, str_of(directory));
}

bool data_list_label_excludes(const char *label, const char *path)
{
	for (struct str rest = str_of(label ? label : ""), item; parse_item(&rest, &item);)
		if (item.len > 0 && is_within(path, item))
			return true;
	return false;
}

bool data_list_excludes(const struct dom *app, const char *path)
{
	return data_list_label_excludes(dom_text(app, "labels." DATA_LIST_LABEL, NULL), path);
}

const struct data_entry *data_list_find(const struct data_entry *list, const char *name)
{
	while (list && !cstr_eq(list->name, name))
		list = list->next;
	return list;
}

struct data_entry *data_list_add(struct arena *a, struct data_entry **list, enum data_place place,
				 const char *name)
{
	for (; *list; list = &(*list)->next)
		if (cstr_eq((*list)->name, name))
			return *list;
	*list = arena_new(a, struct data_entry);
	**list = (struct data_entry){ .place = place, .name = name };
	return *list;
}

bool data_list_is_of_system(const char *path)
{
	static const char *const places[] = {
		"/dev",  "/etc/localtime", "/etc/ssl/certs", "/etc/timezone",       "/lib/modules",
		"/proc", "/run",           "/sys",           "/usr/share/zoneinfo", "/var/run"
	};
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (is_within(path, str_of(places[i])))
			return true;
	return str_ends(str_of(path), STR(".sock"));
}

bool data_list_is_system_directory(const char *path)
{
	static const char *const trees[] = {
		"/bin",           "/boot", "/lib", "/lib64", "/sbin", "/usr", "/var/lib/containerd",
		"/var/lib/docker"
	};
	static const char *const tops[] = { "",        "/etc",       "/home",    "/media",
					    "/mnt",    "/opt",       "/root",    "/tmp",
					    "/var",    "/var/cache", "/var/lib", "/var/log",
					    "/var/tmp" };
	struct str bare = str_of(path);
	bare.len -= str_ends(bare, STR("/"));
	for (size_t i = 0; i < ARRAY_LEN(tops); i++)
		if (str_eq_c(bare, tops[i]))
			return true;
	for (size_t i = 0; i < ARRAY_LEN(trees); i++)
		if (is_within(path, str_of(trees[i])))
			return true;
	return data_list_is_of_system(path);
}

static const char *source_of(const struct dom *mount)
{
	return dom_text(mount, "external.name", dom_text(mount, "hostPath", ""));
}

/* Whether a service's label lists its mount of the volume or path, and no other service writes there. */
static bool is_no_data(const struct dom *apps, const char *name)
{
	bool is_listed = false;
	dom_each(apps, app)
		dom_each(dom_at(app, "container.volumes"), mount) {
			if (!cstr_eq(source_of(mount), name))
				continue;
			if (data_list_excludes(app, dom_text(mount, "containerPath", "")))
				is_listed = true;
			else if (cstr_eq(dom_text(mount, "mode", ""), "RW"))
				return false;
		}
	return is_listed;
}

bool data_list_is_of(const struct dom *volume, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct dom *list = dom_find(volume, "users");
	char **users = arena_array(&a, char *, (list ? list->count : 0) + 1);
	size_t count = 0;
	dom_each(list, user)
		users[count++] = (char *)dom_text(user, "", "");
	return !dom_find(volume, "standby_of") &&
	       volume_projects_have(volume_projects(&a, dom_text(volume, "name", ""), users, count),
				    project);
}

static bool has_other_users(const char *group, const struct dom *volume)
{
	dom_each(dom_find(volume, "users"), user)
		if (!volume_is_in(user->text, group))
			return true;
	return false;
}

static enum data_place place_of_volume(const char *group, const struct dom *apps,
				       const struct dom *volume)
{
	const struct dom *users = dom_find(volume, "users");
	const bool is_named = cstr_eq(dom_text(volume, "kind", "NAMED"), "NAMED");
	if (is_named && has_other_users(group, volume))
		return DATA_SHARED_VOLUME;
	dom_each(apps, app)
		if (dom_lists(users, dom_text(app, "id", "")) &&
		    is_named != (dom_at(app, "labels." COMPOSE_PACKAGE_LABEL) != NULL))
			return is_named ? DATA_OWN_VOLUME : DATA_PACKAGE;
	return is_named && !dom_first(users) ? DATA_OWN_VOLUME : DATA_OTHER_APP;
}

static enum data_place place_outside(const char *group, const struct dom *volumes, const char *name)
{
	dom_each(volumes, v)
		if (cstr_eq(dom_text(v, "name", ""), name) && has_other_users(group, v))
			return DATA_SHARED_VOLUME;
	return DATA_NAMED_VOLUME;
}

static void add_mount(struct data_entry **list, const char *group, const struct dom *volumes,
		      const struct dom *app, const struct dom *mount)
{
	const char *name = source_of(mount);
	if (!dom_find(mount, "external")) {
		if (name[0] == '/' && !data_list_is_of_system(name))
			data_list_add(mount->arena, list, DATA_SERVER_PATH, name)->app =
				dom_text(app, "id", "");
	} else if (!cstr_eq(dom_text(mount, "external.provider", "dcos"), "dcos")) {
		data_list_add(mount->arena, list, DATA_EXTERNAL, name);
	} else if (!volume_is_in(name, group)) {
		data_list_add(mount->arena, list, place_outside(group, volumes, name), name);
	}
}

struct data_entry *data_list(const char *group, const struct dom *apps, const struct dom *volumes)
{
	struct data_entry *list = NULL;
	dom_each(volumes, v) {
		const char *name = dom_text(v, "name", ""), *state = dom_text(v, "state", "");
		const bool is_live = cstr_eq(state, "READY") || cstr_eq(state, "UNREACHABLE") ||
				     cstr_eq(state, "MISSING");
		if (is_live && volume_is_in(name, group) && !volume_is_anchor(name) &&
		    !dom_find(v, "standby_of") && !is_no_data(apps, name))
			data_list_add(apps->arena, &list, place_of_volume(group, apps, v), name);
	}
	dom_each(apps, app)
		dom_each(dom_at(app, "container.volumes"), mount)
			if (cstr_eq(dom_text(mount, "mode", ""), "RW") &&
			    !data_list_excludes(app, dom_text(mount, "containerPath", "")))
				add_mount(&list, group, volumes, app, mount);
	return list;
}

const char *data_list_left_out(struct arena *a, const struct data_entry *list,
			       bool (*covers)(enum data_place place))
{
	AUTO_BUF struct buf names = BUF_INIT;
	for (; list; list = list->next)
		if (!covers(list->place))
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", list->name);
	return names.len > 0 ? arena_str(a, buf_view(&names)) : NULL;
}
