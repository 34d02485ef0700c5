/* SPDX-License-Identifier: Apache-2.0 */
/* Where the files of persistent volumes are, and what is left of them. */
#include <fcntl.h>
#include <sys/stat.h>

#include "net/protobuf/pb_json.h"
#include "roles/agent/gc.h"
#include "roles/agent/operations.h"
#include "roles/runtime/host/dir_tree.h"
#include "tests/lib/test.h"

#define ROW(more) "{\"name\":\"disk\",\"type\":\"SCALAR\",\"scalar\":{\"value\":1},\"reservations\":[{\"type\":\"DYNAMIC\",\"role\":\"eng/dev\"}]," \
	"\"disk\":{\"persistence\":{\"id\":\"v\"},\"volume\":{\"container_path\":\"p\",\"mode\":\"RW\"}" more "}}"

static mesos_v1_Resource volume(struct arena *a, const char *json)
{
	mesos_v1_Resource r;
	struct err e = { 0 };
	EQ_INT(pb_json_parse(a, &mesos_v1_Resource_json, json, strlen(json), &r, &e), 0);
	return r;
}

TEST(agent_volumes, stand_where_mesos_has_them)
{
	static const struct { const char *row, *path; } rows[] = {
		{ ROW(""), "/agent/volumes/roles/eng dev/v" },
		{ ROW(",\"source\":{\"type\":\"PATH\",\"path\":{\"root\":\"/disk\"}}"), "/disk/volumes/roles/eng dev/v" },
		{ ROW(",\"source\":{\"type\":\"PATH\",\"path\":{\"root\":\"disk\"}}"), "/agent/disk/volumes/roles/eng dev/v" },
		{ ROW(",\"source\":{\"type\":\"MOUNT\",\"mount\":{\"root\":\"/disk\"}}"), "/disk" },
	};
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent a = { .config.work_dir = "/agent" };
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		mesos_v1_Resource r = volume(&arena, rows[i].row);
		AUTO_FREE char *path = NULL;
		struct err e = { 0 };
		EQ_INT(volumes_path(&a, &r, &path, &e), 0);
		EQ_STR(path, rows[i].path);
	}
}

TEST(agent_volumes, no_id_leads_out_of_the_directory)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent a = { .config.work_dir = "/agent" };
	mesos_v1_Resource r = volume(&arena, ROW(""));
	char *path = NULL;
	struct err e = { 0 };
	r.disk->persistence->id = "..";
	EQ_INT(volumes_path(&a, &r, &path, &e), E_INVALID);
	r.disk->persistence->id = "a/b";
	EQ_INT(volumes_path(&a, &r, &path, &e), E_INVALID);
}

/* ---- volumes in volumes ---- */

TEST(agent_volumes, a_path_of_the_sandbox_may_lead_to_another_volume)
{
	static const struct { const char *path, *place, *rest; } rows[] = {
		{ "pgdata", "pgdata", "." }, { "./pgdata/", "pgdata", "." }, { "pgdata/sub/x", "/pgdata", "sub/x" }, { "data//pg/x", "data/pg/", "x" },
		{ "pgdata2", "pgdata", NULL }, { "data", "data/pg", NULL }, { "x/pgdata", "pgdata", NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str rest;
		bool leads = volumes_leads_to(rows[i].path, rows[i].place, &rest);
		if (leads != (rows[i].rest != NULL) || (leads && !str_eq_c(rest, rows[i].rest)))
			FAIL("%s in %s", rows[i].path, rows[i].place);
	}
}

TEST(agent_volumes, a_relative_host_path_is_the_persistent_volume_that_it_leads_to)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ContainerMount mounts[] = {
		{ .source = "/volumes/1", .target = "/sandbox/data", .fill = true },
		{ .source = "/volumes/2", .target = "/sandbox/data/pg", .read_only = true },
		{ .source = "/volumes/3", .target = "/elsewhere/x" },
	};
	const dcos_ContainerSpec s = { .sandbox_in = "/sandbox", .mounts = mounts, .mounts_count = ARRAY_LEN(mounts) };
	dcos_ContainerMount out = { .source = "data/a/b", .within = "/host/sandbox" };
	volumes_follow(&a, &s, "data/a/b", &out);
	EQ_STR((const char *)out.within, "/volumes/1");
	EQ_STR((const char *)out.source, "a/b");
	TRUE(out.fill);
	volumes_follow(&a, &s, "data/pg", &out);         /* the deeper one */
	EQ_STR((const char *)out.within, "/volumes/2");
	TRUE(out.read_only);
	out = (dcos_ContainerMount){ .source = "x", .within = "/host/sandbox" };
	volumes_follow(&a, &s, "x", &out);
	EQ_STR((const char *)out.within, "/host/sandbox");
}

/* ---- removing ---- */

static void on_look(struct loop_timer *t)
{
	struct agent *a = container_of(t, struct agent, ending);
	if (a->metrics.gc_succeeded > 0)
		loop_stop(a->node.loop);
	else
		loop_timer_start(a->node.loop, t, MSEC, on_look);
}

static void touch(const char *dir, const char *name)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, name);
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	TRUE(fd >= 0);
}

static bool there(const char *dir, const char *name)
{
	AUTO_FREE char *path = xasprintf("%s/%s", dir, name);
	return access(path, F_OK) == 0;
}

static void remove_and_wait(struct agent *a, const mesos_v1_Resource *r, bool again)
{
	struct err e = { 0 };
	EQ_INT(volumes_remove(a, r, again, &e), 0);
	loop_timer_start(a->node.loop, &a->ending, MSEC, on_look);
	loop_run(a->node.loop);
}

TEST(agent_volumes, a_removed_one_is_gone_at_once_or_an_empty_one_in_its_place)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent a = { .config.work_dir = (char *)test_dir(), .node.loop = loop_new() };
	mesos_v1_Resource r = volume(&arena, ROW(""));
	AUTO_FREE char *path = NULL;
	struct err e = { 0 };
	a.gc = gc_start(&a);
	EQ_INT(volumes_make(&a, &r, &e), 0);
	EQ_INT(volumes_path(&a, &r, &path, &e), 0);
	touch(path, "file");
	EQ_INT(volumes_make(&a, &r, &e), 0);
	TRUE(there(path, "file"));
	remove_and_wait(&a, &r, true);
	TRUE(there(path, ""));
	FALSE(there(path, "file"));
	a.metrics.gc_succeeded = 0;
	remove_and_wait(&a, &r, false);
	FALSE(there(path, ""));
	gc_stop(a.gc);
	loop_free(a.node.loop);
}

TEST(agent_volumes, a_mounted_disk_is_emptied_and_stays)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent a = { .config.work_dir = (char *)test_dir(), .node.loop = loop_new() };
	AUTO_FREE char *disk = xasprintf("%s/disk", test_dir());
	mesos_v1_Resource r = volume(&arena, arena_printf(&arena, ROW(",\"source\":{\"type\":\"MOUNT\",\"mount\":{\"root\":\"%s\"}}"), disk));
	struct err e = { 0 };
	a.gc = gc_start(&a);
	EQ_INT(volumes_make(&a, &r, &e), 0);
	touch(disk, "file");
	touch(disk, ".hidden");
	touch(disk, "lost+found");
	remove_and_wait(&a, &r, false);
	FALSE(there(disk, "file"));
	FALSE(there(disk, ".hidden"));
	TRUE(there(disk, "lost+found"));
	EQ_INT(rmdir(disk), -1);           /* lost+found is all that is left */
	AUTO_FREE char *kept = xasprintf("%s/lost+found", disk);
	EQ_INT(unlink(kept), 0);
	EQ_INT(rmdir(disk), 0);
	gc_stop(a.gc);
	loop_free(a.node.loop);
}

/* MESOS-8830: sandboxes of agents without isolation have symlinks to volumes. */
TEST(agent_volumes, deleting_a_sandbox_leaves_what_its_links_lead_to)
{
	AUTO_FREE char *keep = xasprintf("%s/volume", test_dir()), *sandbox = xasprintf("%s/sandbox", test_dir());
	AUTO_FREE char *at = xasprintf("%s/data", sandbox);
	struct err e = { 0 };
	EQ_INT(mkdir(keep, 0755), 0);
	EQ_INT(mkdir(sandbox, 0755), 0);
	touch(keep, "file");
	EQ_INT(symlink(keep, at), 0);
	EQ_INT(dir_tree_remove(sandbox, &e), 0);
	FALSE(there(sandbox, ""));
	TRUE(there(keep, "file"));
}
