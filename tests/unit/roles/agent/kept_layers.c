/* SPDX-License-Identifier: Apache-2.0 */
/* What an agent finds in a container's layer, and which layers leave its trash. */
#include <fcntl.h>
#include <libgen.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/agent/layer_scan.h"
#include "roles/agent/layer_trash.h"
#include "roles/agent/process_scan.h"
#include "roles/node/node.h"
#include "tests/lib/test.h"

static void put(const char *path, const char *text)
{
	AUTO_FREE char *file = xasprintf("%s%s", test_dir(), path), *directory = xstrdup(file);
	EQ_INT(node_mkdirs(dirname(directory), 0755, &(struct err){ 0 }), 0);
	EQ_INT(file_write_text(file, 0644, text, &(struct err){ 0 }), 0);
}

/* Directories as "PATH FILES BYTES[ code][ pile]", and then databases as "PATH in HOLDER". */
static const char *scan(struct arena *a, int64_t ready_unix_us, volume_Layer layer)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FD int fd = open(arena_printf(a, "%s/upper", test_dir()), O_PATH | O_CLOEXEC);
	char *image = arena_printf(a, "%s/image", test_dir());
	layer.image = &image;
	layer.image_count = 1;
	layer_scan(a, (struct layer_scan){ fd, ready_unix_us, MINUTE }, &layer);
	for (const volume_Written *d = layer.directories;
	     d < layer.directories + layer.directories_count; d++)
		buf_printf(&out, "%s %lld %lld%s%s\n", d->path, (long long)d->files,
			   (long long)d->bytes, d->has_code ? " code" : "",
			   d->piles_up ? " pile" : "");
	for (const volume_Written *d = layer.databases; d < layer.databases + layer.databases_count;
	     d++)
		buf_printf(&out, "%s in %s\n", d->path, d->holder ? d->holder : "code");
	return arena_strdup(a, buf_cstr(&out));
}

TEST(layer_scan, a_directory_without_code_takes_in_all_below_it)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	put("/image/app/main.py", "code");
	put("/image/app/storage/.keep", "x");
	put("/upper/app/settings", "1");
	put("/upper/app/storage/a/b/one", "1234");
	put("/upper/app/storage/a/two", "1234");
	put("/upper/app/storage/three", "1234");
	put("/upper/var/lib/shop/a/rows", "12");
	put("/upper/etc/hosts", "the runtime's");
	put("/upper/tmp/scratch", "temporary");
	put("/upper/app/__pycache__/main.pyc", "a cache");
	put("/upper/app/thumbnails/a", "no data");
	const volume_Layer layer = { .no_data = "/app/thumbnails" };
	EQ_STR(scan(&a, 0, layer), "/app/storage 3 12\n/var/lib/shop 1 2\n/app 1 1 code\n");
	HAS(scan(&a, 1, layer), "/app/storage 3 12 pile\n/var/lib/shop 1 2\n");
}

TEST(layer_scan, only_a_database_that_the_container_has_written_counts)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	put("/image/app/main.py", "code");
	put("/upper/app/db.sqlite3", "SQLite format 3");
	put("/upper/app/cache/pages.db", "SQLite format 3 ");
	EQ_INT(symlink("/etc", arena_printf(&a, "%s/upper/app/link", test_dir())), 0);
	EQ_STR(scan(&a, 0, (volume_Layer){ 0 }),
	       "/app/cache 1 16\n/app 1 15 code\n/app/db.sqlite3 in code\n");
	EQ_STR(scan(&a, 0, (volume_Layer){ .since_us = time_unix_us() + MINUTE }),
	       "/app/cache 1 16\n/app 1 15 code\n");
	put("/upper/data/pg/global/pg_control", "1");
	HAS(scan(&a, 0, (volume_Layer){ 0 }), "/data/pg in /data\n");
}

static ssize_t choose(volume_Copy *copies, size_t count, int64_t free_bytes)
{
	return layer_trash_choose(&(volume_Report){ .copies = copies,
						    .copies_count = (pb_size_t)count,
						    .free_bytes = free_bytes,
						    .total_bytes = 20 * GIB });
}

TEST(layer_trash, small_layers_go_before_data_and_the_newest_only_from_a_full_disk)
{
	volume_Copy copies[7] = { { .dir = "cluster/shop+rows", .used_bytes = 5 * GIB } };
	for (int i = 1; i < 7; i++)
		copies[i] = (volume_Copy){ .dir = "cluster/shop+web.discarded",
					   .of_layer = true,
					   .removed_us = i,
					   .used_bytes = i == 1 ? 100 * MIB : KIB };
	EQ_INT(choose(copies, 7, 10 * GIB), 2);
	EQ_INT(choose(copies, 6, 10 * GIB), -1);
	EQ_INT(choose(copies, 6, GIB), 1);
	copies[1].used_bytes = 2 * GIB;
	EQ_INT(choose(copies, 3, 10 * GIB), 1);
	EQ_INT(choose(copies, 2, GIB), -1);
	EQ_INT(choose(copies, 2, 100 * MIB), 1);
	EQ_INT(choose(copies, 1, 0), -1);
}

static bool has_clients(const char *values)
{
	AUTO_FREE char *snmp =
		xasprintf("Ip: Forwarding\nIp: 1\n"
			  "Tcp: MaxConn ActiveOpens PassiveOpens AttemptFails CurrEstab\n"
			  "Tcp: -1 %s\n",
			  values);
	return process_scan_has_clients(str_of(snmp));
}

TEST(process_scan, a_health_check_is_no_client)
{
	EQ_INT(has_clients("0 0 0 0"), false);
	EQ_INT(has_clients("12 10 2 0"), false);
	EQ_INT(has_clients("12 11 2 0"), true);
	EQ_INT(has_clients("3 1 0 1"), true);
	EQ_INT(process_scan_has_clients(STR("")), true);
}

TEST(layer_scan, a_full_disk_takes_only_logs_and_temporary_files)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *upper = arena_printf(&a, "%s/upper", test_dir());
	struct layer_sweep how = { .no_data = "/app/thumbnails", .log_bytes = 1 };
	char *text = memset(arena_array(&a, char, 4001), 'a', 4000);
	put("/image/app/main.py", "code");
	put("/upper/app/db/000003.log", "rows");
	EQ_INT(truncate(arena_printf(&a, "%s/app/db/000003.log", upper), 2000), 0);
	put("/upper/app/export.csv", text);
	put("/upper/app/uploads/one", "picture");
	EQ_INT(layer_scan_waste(upper, how), 0);
	put("/upper/app/logs/web.log", "a line");
	put("/upper/app/server.log", text);
	put("/upper/app/log/current", text);
	put("/upper/app/thumbnails/a/one", "no data");
	put("/upper/tmp/a/b", "temporary");
	how.deletes = true;
	(void)layer_scan_waste(upper, how);
	EQ_INT(access(arena_printf(&a, "%s/tmp/a/b", upper), F_OK), -1);
	EQ_STR(scan(&a, 0, (volume_Layer){ 0 }),
	       "/app 1 4000 code\n/app/db 1 2000\n/app/uploads 1 7\n");
}
