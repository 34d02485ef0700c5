/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/task_extensions.h"

#include "roles/data/anchor_volume.h"
#include "roles/master/marathon/definition/files.h"
#include "roles/mesos/secrets.h"

void task_extend_volume(struct arena *a, yyjson_val *row, mesos_v1_Volume *v)
{
	v->dcos_sub_path = arena_strdup(a, json_str(row, "subPath", NULL));
	v->has_dcos_no_copy = v->dcos_no_copy =
		json_bool(row, "noCopy", false) || json_bool(row, "mustExist", false);
	v->has_dcos_mode = files_parse_mode(json_str(row, "fileMode", ""), &v->dcos_mode);
	v->has_dcos_uid = json_at(row, "uid") != NULL;
	v->dcos_uid = (uint32_t)json_int(row, "uid", 0);
	v->has_dcos_gid = json_at(row, "gid") != NULL;
	v->dcos_gid = (uint32_t)json_int(row, "gid", 0);
}

static void make_room(struct arena *a, mesos_v1_TaskInfo *task, size_t more)
{
	if (!task->container) {
		task->container = arena_new(a, mesos_v1_ContainerInfo);
		task->container->type = mesos_v1_ContainerInfo_Type_MESOS;
	}
	mesos_v1_ContainerInfo *c = task->container;
	mesos_v1_Volume *all = arena_array(a, mesos_v1_Volume, c->volumes_count + more);
	for (size_t i = 0; i < c->volumes_count; i++)
		all[i] = c->volumes[i];
	c->volumes = all;
}

/* Returns the volume that the files go into, or a new one of their own. */
static mesos_v1_Volume *volume_for(struct arena *a, mesos_v1_ContainerInfo *c, yyjson_val *files)
{
	const char *path = json_str(files, "containerPath", "");
	for (size_t i = 0; i < c->volumes_count; i++)
		if (volume_name_of_mount(&c->volumes[i]) &&
		    cstr_eq(c->volumes[i].container_path, path))
			return &c->volumes[i];
	mesos_v1_Volume *v = &c->volumes[c->volumes_count++];
	v->container_path = arena_strdup(a, path);
	v->mode = json_bool(files, "writable", false) ? mesos_v1_Volume_Mode_RW
						      : mesos_v1_Volume_Mode_RO;
	return v;
}

static void add_files(struct arena *a, const struct spec *s, yyjson_val *list,
		      mesos_v1_TaskInfo *task)
{
	yyjson_val *row;
	size_t i, n;
	make_room(a, task, yyjson_arr_size(list));
	yyjson_arr_foreach(list, i, n, row) {
		mesos_v1_Volume *v = volume_for(a, task->container, row);
		v->has_dcos_files = true;
		v->dcos_files = (uint32_t)i;
	}
	mesos_v1_Secret *files = task->dcos_files = arena_new(a, mesos_v1_Secret);
	files->has_type = true;
	files->type = mesos_v1_Secret_Type_REFERENCE;
	files->reference = arena_new(a, mesos_v1_Secret_Reference);
	files->reference->name = arena_printf(a, SECRET_FILES "%s", s->version);
}

static void add_named_volume(struct arena *a, const char *name, bool of_image,
			     mesos_v1_TaskInfo *task)
{
	mesos_v1_Volume_Source *source = arena_new(a, mesos_v1_Volume_Source);
	source->has_type = true;
	source->type = mesos_v1_Volume_Source_Type_DOCKER_VOLUME;
	source->docker_volume = arena_new(a, mesos_v1_Volume_Source_DockerVolume);
	source->docker_volume->driver = VOLUME_PROVIDER;
	source->docker_volume->name = arena_strdup(a, name);
	make_room(a, task, 1);
	task->container->volumes[task->container->volumes_count++] = (mesos_v1_Volume){
		/* the agent replaces the former by the image's paths */
		.container_path = of_image ? "/.image-volumes" : ANCHOR_VOLUME_ENDING,
		.mode = mesos_v1_Volume_Mode_RW,
		.source = source,
		.has_dcos_of_image = true,
		.dcos_of_image = of_image,
	};
}

void task_extend_mounts(struct arena *a, const struct spec *s, yyjson_val *app,
			mesos_v1_TaskInfo *task)
{
	if (json_at(app, "files"))
		add_files(a, s, json_at(app, "files"), task);
	task->has_dcos_keeps_image_volumes = json_at(app, "container.imageVolumes") != NULL;
	task->dcos_keeps_image_volumes = s->keeps_image_volumes;
	if (s->image_volume)
		add_named_volume(a, s->image_volume, true, task);
	if (s->anchor)
		add_named_volume(a, s->anchor, false, task);
	/* Programs such as RabbitMQ find their data by the host name. */
	if (s->irreversible && s->writes_data && s->instances <= 1 && !s->every_node &&
	    s->network_name)
		task->container->hostname = arena_printf(a, "%.63s", strrchr(s->id, '/') + 1);
}
