/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/sealed_spec.h"

#include "net/protobuf/pb_util.h"
#include "roles/agent/build_spec.h"
#include "roles/agent/host/destroy.h"

#define MEMORY_BYTES GIB
#define PROCESSES    512 /* with threads, of which an idle MongoDB 8 has about 60 */

static int confine(struct agent *a, struct arena *arena, const struct image *image,
		   dcos_ContainerSpec *s, struct err *e)
{
	static const struct runtime_tenancy strictest = { .confined = true, .separated = true };
	const mesos_v1_TaskInfo task = { .task_id = &(mesos_v1_TaskID){ s->container_id } };
	struct docker_run run;
	if (runtime_read(arena, NULL, &image, &run, e) != 0)
		return e->code;
	run.no_new_privileges = true;
	if (runtime_build(&a->runtime, arena, &task, image, &run, &strictest, s, e) != 0)
		return e->code;
	s->rights->bounding = 0;
	s->limits->has_pids_max = true;
	s->limits->pids_max = PROCESSES;
	return 0;
}

static void add_own_command(struct arena *arena, const struct image *image, dcos_ContainerSpec *s)
{
	const struct image_strings parts[] = { image->config.entrypoint, image->config.cmd };
	s->argv = arena_array(arena, char *, parts[0].count + parts[1].count + 1);
	s->argv_count = 0;
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		for (size_t k = 0; k < parts[i].count; k++)
			s->argv[s->argv_count++] = parts[i].rows[k];
}

int sealed_spec_write(struct agent *a, struct arena *arena, volume_Ask *ask, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	AUTO_FREE char *cgroup = container_cgroup(a, ask->session);
	struct image image;
	char *ref;
	if (ask->paths_count == 0 || !ask->image)
		return err_set(e, E_MALFORMED, "a volume and an image must be named");
	if (!cgroup)
		return err_set(e, E_UNSUPPORTED, "an agent without isolation runs no images");
	if (image_ref_normalize(arena, str_of(ask->image), &ref, e) != 0)
		return e->code;
	if (!image_store_known(arena, a->config.store_dir, ref, &image))
		return err_set(e, E_UNSUPPORTED, "the image %s is not available", ask->image);
	dcos_ContainerSpec s = {
		.container_id = ask->session,
		.cgroup = cgroup,
		.has_mem_bytes = true,
		.mem_bytes = MEMORY_BYTES,
		.layers = image.layers.rows,
		.layers_count = (pb_size_t)image.layers.count,
		.has_forgets = true,
		.forgets = true,
		.env = image.config.env.rows,
		.env_count = (pb_size_t)image.config.env.count,
		.workdir = "/",
		.mounts = &(dcos_ContainerMount){ .source = ask->paths[0], .target = "/staged" },
		.mounts_count = 1,
	};
	if (confine(a, arena, &image, &s, e) != 0)
		return e->code;
	if (ask->upgrade)
		add_own_command(arena, &image, &s);
	if (ask->background)
		build_spec_give_way(&s);
	if (pb_write(dcos_ContainerSpec_fields, &s, &bytes, e) != 0)
		return e->code;
	ask->spec = pb_bytes_put(arena, buf_view(&bytes));
	return 0;
}

int sealed_spec_write_both(struct agent *a, struct arena *arena, volume_Ask *ask, struct err *e)
{
	if (!ask->upgrade || !ask->upgrade->mount)
		return err_set(e, E_MALFORMED, "the upgrade is not described");
	ask->image = ask->upgrade->old_image;
	if (sealed_spec_write(a, arena, ask, e) != 0)
		return e->code;
	ask->old_spec = ask->spec;
	ask->image = ask->upgrade->image;
	return sealed_spec_write(a, arena, ask, e);
}
