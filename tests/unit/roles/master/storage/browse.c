/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/browse.h"

#include "tests/lib/test.h"

/* "VOLUME PATH", or "-". */
static const char *find(struct arena *a, const char *word)
{
	static volume_Volume volumes[] = {
		{ .name = "/shop/up" },
		{ .name = "/shop/uploads" },
		{ .name = "/shop/thumbs" },
		{ .name = "/shop/local.data", .is_wrapped = true },
		{ .name = "/shop/local.old", .file = "old.tar" },
		{ .name = "/shop/db:data" },
		{ .name = "/shop/host.srv", .server_path = "/srv" },
		{ .name = "/common" },
	};
	static const volume_Mount mounts[] = {
		{ .service = "web", .path = "/app/uploads/thumbs", .source = "/shop/thumbs" },
		{ .service = "web", .path = "/app/uploads/", .source = "/shop/uploads" },
		{ .service = "web", .path = "/app/uploads/nfs", .source = "unsaved" },
		{ .service = "web",
		  .path = "/data",
		  .source = "/shop/local.data",
		  .subpath = "files" },
		{ .service = "web", .path = "/photos", .source = "/srv/photos", .of_server = true },
		{ .service = "db", .path = "/var/lib/db", .source = "/shop/db:data" },
	};
	const struct browse_place place = browse_find(
		a, "/shop", (struct browse_mounts){ mounts, ARRAY_LEN(mounts) },
		&(struct volume_list){ .rows = volumes, .count = ARRAY_LEN(volumes) }, word);
	return place.volume ? arena_printf(a, "%s %s", place.volume->name, place.path) : "-";
}

TEST(browse, a_path_of_a_service_lies_in_its_deepest_mount)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(find(&a, "web:/app/uploads"), "/shop/uploads .");
	EQ_STR(find(&a, "web:/app//uploads/./a:/b/"), "/shop/uploads ./a:/b");
	EQ_STR(find(&a, "web:/app/uploads/thumbs/a"), "/shop/thumbs ./a");
	EQ_STR(find(&a, "web:/app/uploads/thumbsup"), "/shop/uploads ./thumbsup");
	EQ_STR(find(&a, "web:/data/a"), "/shop/local.data ./files/a");
	EQ_STR(find(&a, "web:/photos/a"), "/shop/host.srv ./photos/a");
	EQ_STR(find(&a, "db:/var/lib/db/a"), "/shop/db:data ./a");
	EQ_STR(find(&a, "web:/app/uploads/nfs/a"), "-");
	EQ_STR(find(&a, "web:/app"), "-");
	EQ_STR(find(&a, "db:/app/uploads"), "-");
}

TEST(browse, a_volume_is_named_with_or_without_its_group)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(find(&a, "uploads/a"), "/shop/uploads ./a");
	EQ_STR(find(&a, "/shop/uploads"), "/shop/uploads .");
	EQ_STR(find(&a, "local.data/a"), "/shop/local.data ./files/a");
	EQ_STR(find(&a, "local.old/a"), "/shop/local.old ./files/a");
	EQ_STR(find(&a, "db:data/a"), "/shop/db:data ./a");
	EQ_STR(find(&a, "/srv/photos"), "/shop/host.srv ./photos");
	EQ_STR(find(&a, "/common/a"), "/common ./a");
}

TEST(browse, no_path_leads_above_what_is_mounted)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(find(&a, "uploads/../../../etc/passwd"), "-");
	EQ_STR(find(&a, "web:/data/../.dcos-files"), "-");
	EQ_STR(find(&a, "local.data/a/../b"), "/shop/local.data ./files/b");
}
