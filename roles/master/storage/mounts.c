/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a job where the services of its project see their volumes. */
#include "net/base/array.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/storage/storage_int.h"
#include "roles/mesos/group_network.h"

/* A package mounts its persistent volume by a relative hostPath. */
static volume_Mount read_mount(struct arena *a, yyjson_val *app, yyjson_val *row)
{
	const char *id = json_str(app, "id", "/"), *host = json_str(row, "hostPath", NULL);
	const char *source = host && host[0] != '/' ? arena_printf(a, "%s:%s", id, host) : host;
	return (volume_Mount){
		.service =
			(char *)json_str(app, "labels." GROUP_LABEL_SERVICE, strrchr(id, '/') + 1),
		.path = (char *)json_str(row, "containerPath", ""),
		.source = (char *)json_str(row, "external.name", source),
		.of_server = host && host[0] == '/',
		.subpath = (char *)json_str(row, "subPath", NULL),
	};
}

int mounts_list(struct storage_op *op, volume_Answer *out, struct err *e)
{
	struct arena *a = &op->call_arena;
	const char *project = op->operation->project;
	size_t count = 0;
	pb_size_t cap = 0;
	assert(project);
	struct app **apps = apps_within(op->storage->master->marathon, a, project, &count);
	for (size_t i = 0; i < count; i++) {
		yyjson_val *app, *row;
		size_t k, n;
		if (!apps[i]->spec || !volume_is_in(apps[i]->id, project))
			continue;
		if (json_parse_in(a, str_of(apps[i]->spec->json), &app, e) != 0)
			return e->code;
		yyjson_arr_foreach(json_at(app, "container.volumes"), k, n, row) {
			const volume_Mount mount = read_mount(a, app, row);
			ARRAY_GROW_IN(a, out->mounts, out->mounts_count, cap, 8);
			if (mount.source && mount.path[0] == '/')
				out->mounts[out->mounts_count++] = mount;
		}
	}
	return 0;
}
