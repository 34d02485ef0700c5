/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos backup files`, `get` and `dump`: take something small out of a project's past. */
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "net/base/read_whole.h"
#include "net/base/time.h"
#include "roles/cli/commands/backup.h"
#include "roles/cli/compose/operation.h"
#include "roles/cli/compose/piped.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/volumes.h"
#include "roles/runtime/container/parcel.h"
#include "roles/terminal/amounts.h"

/* ---- files ---- */

static int find_point(struct cli *c, struct arena *a, char **out_id, struct err *e)
{
	AUTO_ANSWER struct answer record = { 0 };
	AUTO_FREE char *path = client_path(COMPOSE_API "/projects", c->args[0], "");
	yyjson_val *release;
	size_t i, n;
	if (client_get(c, path, &record, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(answer_json(&record), "releases"), i, n, release)
		if (json_int(release, "number", 0) == c->flags.compose.before &&
		    (*out_id = arena_strdup(a, json_str(release, "point.id", NULL))))
			return 0;
	return err_set(e, E_NOTFOUND,
		       "release %lld has no restore point; see `dcos backup list %s`",
		       (long long)c->flags.compose.before, c->args[0]);
}

static int fetch(struct cli *c, volume_Part_Form form, int fd, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Part part = { .path = c->argc > 1 ? c->args[1] : NULL, .form = form };
	volume_Operation o = { .type = volume_Operation_Type_BACKUP_FILES,
			       .project = c->args[0],
			       .part = &part,
			       .backup = c->flags.backup,
			       .store = c->flags.backup_store };
	if (c->flags.compose.before > 0 && find_point(c, &a, &o.point, e) != 0)
		return e->code;
	return cli_volumes_run(c, &o, fd, NULL, e);
}

static const char *mode_text(struct arena *a, uint32_t mode)
{
	char *text = arena_strdup(a, "-rwxrwxrwx");
	for (int bit = 0; bit < 9; bit++)
		if (!(mode & (S_IRUSR >> bit)))
			text[1 + bit] = '-';
	text[0] = S_ISDIR(mode) ? 'd' : S_ISLNK(mode) ? 'l' : S_ISREG(mode) ? '-' : '?';
	return text;
}

static const char *size_text(struct arena *a, int64_t bytes)
{
	return bytes < KIB ? arena_printf(a, "%lld B", (long long)bytes) : amounts_bytes(a, bytes);
}

static void add_file(struct table *t, struct arena *a, const volume_Entry *entry)
{
	char changed[32];
	time_iso(MIN(MAX(entry->mtime_s, (int64_t)0), (int64_t)UINT32_MAX) * SEC, changed);
	table_add(t,
		  (const char *[]){
			  mode_text(a, entry->mode),
			  S_ISREG(entry->mode) ? size_text(a, entry->size) : "",
			  arena_printf(a, "%.19sZ", changed),
			  entry->symlink ? arena_printf(a, "%s -> %s", entry->name, entry->symlink)
					 : arena_printf(a, "%s%s", entry->name,
							S_ISDIR(entry->mode) ? "/" : ""),
		  });
}

static void add_volume(struct table *t, struct arena *a, const volume_Entry *entry)
{
	AUTO_BUF struct buf mounts = BUF_INIT;
	for (size_t i = 0; i < entry->mounts_count; i++)
		buf_printf(&mounts, "%s%s", i > 0 ? ", " : "", entry->mounts[i]);
	table_add(t, (const char *[]){ entry->name, size_text(a, entry->size), buf_cstr(&mounts) });
}

static int add_lines(const struct cli *c, struct str lines, struct table *t, struct json_list *json,
		     struct err *e)
{
	while (lines.len > 0) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		volume_Entry entry;
		yyjson_val *row;
		if (json_parse_in(&a, str_cut(&lines, '\n'), &row, e) != 0 ||
		    pb_json_read(&a, &volume_Entry_json, row, &entry, e) != 0)
			return e->code;
		if (c->flags.json)
			json_list_add(json, row);
		else
			(c->argc > 1 ? add_file : add_volume)(t, &a, &entry);
	}
	return 0;
}

static int cmd_files(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf lines = { .max = SIZE_MAX / 2 };
	AUTO_FD int fd = memfd_create("entries", MFD_CLOEXEC);
	struct json_list json = JSON_LIST_INIT;
	if (fd >= 0 && fetch(c, volume_Part_Form_ENTRIES, fd, e) != 0)
		return e->code;
	if (lseek(fd, 0, SEEK_SET) != 0 || read_whole(fd, &lines) != 0)
		return err_sys(e, "keep the list in memory");
	struct table *t =
		table_new(c->argc > 1 ? "<MODE|<SIZE|<CHANGED|<NAME" : "<VOLUME|<SIZE|<MOUNTED AT");
	const int rc = add_lines(c, buf_view(&lines), t, &json, e);
	if (rc == 0 && c->flags.json)
		json_list_print(&json);
	else if (rc == 0)
		table_print(t);
	table_free(t);
	buf_fini(&json.out);
	return rc;
}

/* The archive may have padding after its end. */
static int unpack_here(const void *path, int fd, struct err *e)
{
	char rest[4 * KIB];
	if (parcel_unpack(fd, &(struct parcel_target){ .path = path }, e) != 0)
		return e->code;
	while (read(fd, rest, sizeof(rest)) > 0)
		;
	return 0;
}

/* The last name of the path; "" if it has none. */
static const char *last_name(struct arena *a, const char *word)
{
	const char *colon = strstr(word, ":/");
	struct str path = str_of(colon ? colon + 1 : word);
	while (str_ends(path, STR("/")))
		path.len--;
	return arena_str(a, str_from(path, (size_t)(str_rfind(path, '/') + 1)));
}

static int cmd_get(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *name = last_name(&a, c->args[1]), *to = c->argc > 2 ? c->args[2] : name;
	struct err there = { 0 }, here = { 0 };
	struct piped local;
	struct stat st;
	if (cstr_eq(to, "-") && c->argc > 2)
		return fetch(c, volume_Part_Form_CONTENTS, STDOUT_FILENO, e);
	if (c->argc < 3 && (!name[0] || lstat(name, &st) == 0))
		return err_set(e, E_CONFLICT,
			       "'%s' exists here; add a path for the copy, or `.` to replace files",
			       name[0] ? name : ".");
	const bool is_inside = stat(to, &st) == 0 && S_ISDIR(st.st_mode);
	if (piped_start(&local, unpack_here, to, false, e) != 0)
		return e->code;
	(void)fetch(c, volume_Part_Form_ARCHIVE, local.fd, &there);
	(void)piped_wait(&local, &here);
	if (piped_first_cause(&there, &here, e) != 0)
		return e->code;
	(void)fprintf(stderr, "Copied %s %s %s\n", c->args[1], is_inside ? "into" : "to", to);
	return 0;
}

/* ---- databases ---- */

static int write_dump(struct cli *c, int fd, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct cli_flags *f = &c->flags;
	char *id = arena_printf(&a, "/%s", c->args[0] + (c->args[0][0] == '/'));
	char *slash = strrchr(id, '/');
	project_Dump dump = { .service = f->name,
			      .database = f->git.databases,
			      .table = f->items,
			      .backup = f->backup,
			      .before = f->compose.before };
	const project_Operation o = {
		.type = project_Operation_Type_DUMP,
		.name = slash + 1,
		.group = slash > id ? arena_str(&a, str_n(id, (size_t)(slash - id))) : "/",
		.dump = &dump,
	};
	if (f->at && backup_read_time(f->at, &dump.at_us, NULL, e) != 0)
		return e->code;
	return operation_fetch(c, &o, fd, e);
}

static int cmd_dump(struct cli *c, struct err *e)
{
	if (cli_volumes_write(c, write_dump, e) != 0)
		return e->code;
	if (cli_volumes_file(c))
		(void)fprintf(stderr, "Wrote %s\n", cli_volumes_file(c));
	return 0;
}

/* clang-format off */
#define FLAG_BEFORE { "before", FLAG_INT,    FLAG_AT(compose.before), NULL, 1, INT32_MAX, NULL, "take the restore point from before this release" }
#define FLAGS_ORIGIN \
	{ "backup", FLAG_STRING, FLAG_AT(backup),       NULL, 0, 0, NULL, "id of the backup (default: the newest that has the path)" }, \
	FLAG_BEFORE, \
	{ "store",  FLAG_STRING, FLAG_AT(backup_store), NULL, 0, 0, NULL, "[NODE:]DIRECTORY of backups, or off-site" }
static const struct flag files_flags[] = { FLAGS_ORIGIN, FLAG_JSON, FLAG_END };
static const struct flag get_flags[] = { FLAGS_ORIGIN, FLAG_END };
static const struct flag dump_flags[] = {
	{ "at",       FLAG_STRING, FLAG_AT(at),            NULL, 0, 0, NULL, "a time of the saved WAL, with its zone" },
	{ "backup",   FLAG_STRING, FLAG_AT(backup),        NULL, 0, 0, NULL, "id of the backup (default: the newest)" },
	FLAG_BEFORE,
	{ "database", FLAG_STRING, FLAG_AT(git.databases), NULL, 0, 0, NULL, "which one, if the server has several" },
	{ "service",  FLAG_STRING, FLAG_AT(name),          NULL, 0, 0, NULL, "which one, unless exactly one runs a database" },
	{ "table",    FLAG_STRING, FLAG_AT(items),         NULL, 0, 0, NULL, "only this table" },
	FLAG_END,
};
const struct command browse_commands[] = {
	{ "backup dump",  "<project> [<file>]",        1, 2, dump_flags,  cmd_dump,  "Dump a database or one table as it was" },
	{ "backup files", "<project> [<place>]",       1, 2, files_flags, cmd_files, "List saved volumes, or the directory SERVICE:/PATH" },
	{ "backup get",   "<project> <place> [<file>]", 2, 3, get_flags,  cmd_get,   "Copy SERVICE:/PATH out of a backup or restore point" },
	CMD_END,
};
/* clang-format on */
