/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies the volume sources[0] into the empty stage sources[1], and converts the database in that
 * copy to another major version. The old image serves the copy, and the new image dumps it into a
 * new data directory, which then replaces the old one in the copy.
 * Both containers are without a network, and share only a directory with their sockets. Their entry
 * points do not run, so neither do init scripts.
 *
 * REHEARSE and TRY_IMAGE work on a copy that is thrown away, while the service still runs.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/agent/copier/inside.h"
#include "roles/data/postgres.h"
#include "roles/data/volume_names.h"
#include "roles/data/wal.h"
#include "roles/trees/writer.h"
#include "roles/node/node.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/host/dir_tree.h"

#define SILENT_US     DAY /* a dump prints nothing, and can be cancelled */
#define TRY_US        (15 * MINUTE)
#define VERSION_BYTES 16

/* clang-format off */
/* Each script has its input as descriptor 3. The old server has port 1, and the new one port 2. */
static const char prelude[] =
	"set -e\n"
	"exec 3<&0 </dev/null\n"
	"export PGHOST=/shared PGDATABASE=template1 PGOPTIONS='-c statement_timeout=0\n"
	" -c default_transaction_read_only=off -c client_min_messages=error -c role=none\n"
	" -c search_path=pg_catalog'\n"
	"fail() { echo \"$*\" >&2; exit 1; }\n"
	"sql() { psql -XqAtw -v ON_ERROR_STOP=1 -v VERBOSITY=terse \"$@\"; }\n"
	"serve() {\n"
	"  IFS= read -r PGUSER </shared/user\n"
	"  export PGUSER PGPORT=$2\n"
	"  postgres -D \"$1\" --config_file=/shared/conf $3 2>/shared/$2.log &\n"
	"  until sql -c '' 2>/shared/refusal; do\n"
	"    kill -0 $! 2>/dev/null || fail \"$(cat /shared/$2.log)\"\n"
	"    ! pg_isready -q || sql -c ''\n"
	"    sleep 0.2\n"
	"  done\n"
	"}\n";

/* Extensions need these settings. A config_file that the service mounts is not here. */
static const char settings_script[] =
	"initdb -V; pg_dumpall -V; psql -V\n"
	"for word; do\n"
	"  shift\n"
	"  case ${word#--} in\n"
	"  config[_-]file=*) [ ! -r \"${word#*=}\" ] || set -- \"$@\" \"--${word#--}\" ;;\n"
	"  shared[_-]preload[_-]libraries=* | cron.database_name=*) set -- \"$@\" \"--${word#--}\" ;;\n"
	"  esac\n"
	"done\n"
	"for name in shared_preload_libraries cron.database_name; do\n"
	"  value=$(postgres -D \"$OLD\" \"$@\" -C $name 2>/dev/null) || continue\n"
	"  echo \"$name='$value'\"\n"
	"done >/shared/settings\n";

/*
 * A new version that serves beside the unchanged old files has begun an empty database. An image that
 * has the old version too may run it briefly before a conversion, or for good.
 */
static const char try_script[] =
	"unset PGHOST PGDATABASE PGOPTIONS\n"
	"rm -f \"$OLD/postmaster.pid\"\n"
	"version=$(cat \"$OLD/PG_VERSION\")\n"
	"\"$@\" >/dev/null 2>&1 &\n"
	"data=${PGDATA:-$OLD} n=0\n"
	"serves() { case $(cat \"$data/postmaster.pid\") in *ready*) ;; *) return 1 ;; esac; }\n"
	"until serves && [ \"$(cat \"$data/PG_VERSION\")\" != \"$version\" ]; do\n"
	"  ! serves || [ $((n += 1)) -lt 150 ] || exit 0\n"
	"  kill -0 $!\n"
	"  sleep 0.2\n"
	"done\n"
	"[ \"$(cat \"$OLD/PG_VERSION\")\" != \"$version\" ]\n";

/* Prints a line when it serves, and ends when it reads one. The old image may lack a new library. */
static const char old_script[] =
	"rm -f \"$OLD/postmaster.pid\"\n"
	"echo 'local all all trust' >/shared/hba\n"
	"printf '%s\\n' \"listen_addresses=''\" \"unix_socket_directories='/shared'\" \\\n"
	"  \"hba_file='/shared/hba'\" \"ident_file='/dev/null'\" dynamic_shared_memory_type=mmap \\\n"
	"  fsync=off full_page_writes=off autovacuum=off jit=off wal_level=logical \\\n"
	"  max_replication_slots=1000 max_prepared_transactions=100 \\\n"
	"  max_worker_processes=0 max_logical_replication_workers=0 max_locks_per_transaction=1024 \\\n"
	"  log_min_messages=fatal \"log_line_prefix=''\" >/shared/conf\n"
	"single() { postgres --single -D \"$OLD\" --config_file=/shared/conf template1 >/dev/null; }\n"
	"cat /shared/conf >/shared/plain\n"
	"cat /shared/settings >>/shared/conf\n"
	"single 2>/dev/null || cat /shared/plain >/shared/conf\n"
	"echo \"COPY (SELECT rolname FROM pg_authid WHERE oid = 10) TO '/shared/user'\" | single\n"
	"serve \"$OLD\" 1\n"
	"lost=$(sql -c \"SELECT 'prepared transactions' FROM pg_prepared_xacts\n"
	"  UNION SELECT 'subscriptions' FROM pg_subscription\n"
	"  UNION SELECT 'logical slots' FROM pg_replication_slots WHERE slot_type = 'logical'\n"
	"  UNION SELECT 'tablespaces' FROM pg_tablespace WHERE oid >= 16384\n"
	"  UNION SELECT 'databases that allow no connections' FROM pg_database\n"
	"    WHERE NOT datallowconn AND datname <> 'template0' LIMIT 1\")\n"
	"[ -z \"$lost\" ] || fail \"a dump cannot carry $lost; remove them first\"\n"
	"echo ready\n"
	"read -r _ <&3\n";

/* What must be equal afterwards. An extension fills its own tables. */
static const char inventory_sql[] =
	"SELECT 'database', datname, encoding, datcollate, datctype,\n"
	"  coalesce(to_jsonb(d) ->> 'datlocprovider', 'c')\n"
	"  FROM pg_database d WHERE datname = current_database();\n"
	"SELECT 'role', rolname, rolsuper, rolcanlogin, rolpassword IS NULL FROM pg_authid\n"
	"  WHERE rolname !~ '^pg_' ORDER BY 2;\n"
	"SELECT 'extension', extname FROM pg_extension ORDER BY 2;\n"
	"SELECT 'large objects', count(*) FROM pg_largeobject_metadata;\n"
	"SELECT format('SELECT %L, %s FROM ONLY %1$s', oid::regclass,\n"
	"  CASE relkind WHEN 'S' THEN 'last_value' ELSE 'count(*)' END) COLLATE \"C\"\n"
	"  FROM pg_class WHERE relkind IN ('r', 'S') AND relpersistence <> 't' AND oid >= 16384\n"
	"  AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') ORDER BY 1 \\gexec\n";

/* Its input lists the user's files. initdb has created the first superuser, so the dump must not. */
static const char new_script[] =
	"IFS= read -r PGUSER </shared/user\n"
	"export PGUSER\n"
	"old() { sql -p 1 -c \"SELECT $1 FROM pg_database d WHERE datname = 'template1'\"; }\n"
	"icu=$(old \"coalesce(to_jsonb(d) ->> 'daticulocale', to_jsonb(d) ->> 'datlocale')\")\n"
	"provider=$(old \"CASE to_jsonb(d) ->> 'datlocprovider' WHEN 'b' THEN 'builtin' ELSE 'icu' END\")\n"
	"sums=$(old \"nullif(current_setting('data_checksums'), 'off')\")\n"
	"initdb -D /new -U \"$PGUSER\" -A trust --no-sync -E \"$(old 'pg_encoding_to_char(encoding)')\" \\\n"
	"  --lc-collate=\"$(old datcollate)\" --lc-ctype=\"$(old datctype)\" ${sums:+-k} \\\n"
	"  ${icu:+--locale-provider=$provider --$provider-locale=$icu} >/dev/null\n"
	"cat /shared/settings >>/shared/conf\n"
	"serve /new 2 '--wal_level=minimal --max_wal_senders=0 --max_wal_size=128MB'\n"
	"server=$!\n"
	"exists=$(sql -c \"SELECT format('CREATE ROLE %I;', session_user)\")\n"
	"sql -p 1 -c 'SELECT datname FROM pg_database WHERE datallowconn' >/shared/databases\n"
	/* A new version may demand another schema, as pg_cron 1.5 does. The old server's files are a copy. */
	"sql -c \"SELECT format('UPDATE pg_extension SET extnamespace = n.oid FROM pg_namespace n\n"
	"  WHERE extname = %L AND nspname = %L AND extnamespace <> n.oid;', name, schema)\n"
	"  FROM pg_available_extensions JOIN pg_available_extension_versions USING (name)\n"
	"  WHERE version = default_version AND schema IS NOT NULL\" >/shared/schemas\n"
	"(while IFS= read -r PGDATABASE; do sql -p 1 -f /shared/schemas; done) </shared/databases\n"
	"{ pg_dumpall -p 1 ${REHEARSES:+--schema-only} 2>/shared/complaint && : >/shared/dumped; } | {\n"
	"  while IFS= read -r line && [ \"$line\" != \"$exists\" ]; do\n"
	"    printf '%s\\n' \"$line\"\n"
	"  done >/shared/head\n"
	"  PGOPTIONS=${PGOPTIONS% -c search_path=*}\n" /* scripts of extensions read the default */
	"  sql -f /shared/head -f - >/dev/null\n"
	"}\n"
	"[ -e /shared/dumped ] || fail \"$(cat /shared/complaint)\"\n"
	"while [ -z \"$REHEARSES\" ] && IFS= read -r PGDATABASE; do\n"
	"  sql -p 1 -f /inventory.sql -c '\\echo end' >/shared/before &\n"
	"  sql -c ANALYZE -f /inventory.sql -c '\\echo end' >/shared/after\n"
	"  wait $!\n"
	"  while read -r before; do\n"
	"    read -r after <&4\n"
	"    [ \"$before\" = \"$after\" ] || fail \"$PGDATABASE had '$before', and would have '$after'\"\n"
	"  done </shared/before 4</shared/after\n"
	"done </shared/databases\n"
	"kill -INT $server\n"
	"wait $server\n"
	"while IFS= read -r file; do\n"
	"  case $file in */) mkdir -p \"/new/$file\" ;; *) cp \"$OLD/$file\" \"/new/$file\" ;; esac\n"
	"done <&3\n"
	"postgres -D /new -C port >/dev/null 2>/shared/complaint ||\n"
	"  { read -r line </shared/complaint; fail \"correct this setting first: ${line#*:  }\"; }\n";
/* clang-format on */

struct major_upgrade {
	struct arena *arena;
	const volume_Ask *work;
	int dir;                         /* the old data directory, borrowed */
	struct stat owner;               /* of that directory */
	const char *old_path, *new_path; /* of the data directories in the volume: "" or "/a/b" */
	dcos_ContainerSpec old_spec, new_spec;
	struct cgroup_host cgroups;
	char *copy;             /* the path of the files that may be changed; NULL: none yet */
	const char *user_files; /* lines */
	unsigned long old_major, new_major;
	unsigned runs;
};

static char *in_stage(const struct major_upgrade *v, const char *name)
{
	return arena_printf(v->arena, "%s/%s", v->work->stage, name);
}

/* ---- the containers ---- */

/* A script's arguments are the image's own command, and for the settings those of the service too. */
static void set_command(const struct major_upgrade *v, const char *script, char *old,
			dcos_ContainerSpec *s)
{
	const volume_Upgrade *u = v->work->upgrade;
	const bool rehearses = v->work->verb == volume_Ask_Verb_REHEARSE;
	char *const shell[] = {
		"/bin/sh",
		"-c",
		arena_printf(v->arena, "OLD=$1 REHEARSES=$2; shift 2\n%s%s", prelude, script),
		"sh",
		old,
		rehearses ? "yes" : ""
	};
	char **argv =
		arena_array(v->arena, char *, ARRAY_LEN(shell) + s->argv_count + u->args_count);
	pb_size_t count = ARRAY_LEN(shell);
	memcpy(argv, shell, sizeof(shell));
	for (size_t i = 0; i < s->argv_count; i++)
		argv[count++] = s->argv[i];
	for (size_t i = 0; script == settings_script && i < u->args_count; i++)
		argv[count++] = u->args[i];
	s->argv = argv;
	s->argv_count = count;
}

static int start(struct major_upgrade *v, const dcos_ContainerSpec *image, const char *script,
		 struct inside_program *p, struct err *e)
{
	struct arena *a = v->arena;
	dcos_ContainerSpec s = *image;
	char *old = arena_printf(a, "%s%s", s.mounts->target, v->old_path);
	s.user = arena_printf(a, "%u:%u", (unsigned)v->owner.st_uid, (unsigned)v->owner.st_gid);
	const char *users = arena_printf(a, "postgres:x:%s::/:\n", s.user);
	dcos_ContainerMount mounts[] = {
		*s.mounts,
		{ .source = in_stage(v, "new"), .target = "/new" },
		{ .source = in_stage(v, "shared"), .target = "/shared" },
		{ .source = in_stage(v, "shared"), .target = "/var/run/postgresql" },
		{ .target = "/etc/passwd", .secret = pb_bytes_put(a, str_of(users)) },
		{ .target = "/inventory.sql", .secret = pb_bytes_put(a, str_of(inventory_sql)) },
		/* Only for the old server: the user's settings may name files that it lacks. */
		{ .target = arena_printf(a, "%s/" POSTGRES_OWN_CONF, old),
		  .secret = pb_bytes_put(a, STR("\n")) },
	};
	/* Until a conversion's stage is filled, the scripts read the volume itself. */
	mounts[0].read_only = mounts[0].has_read_only = !v->copy;
	if (v->copy && !mounts[0].within)
		mounts[0].source = v->copy;
	s.mounts = mounts;
	s.mounts_count = ARRAY_LEN(mounts) - (image != &v->old_spec);
	set_command(v, script, old, &s);
	s.has_takes_input = s.takes_input = true;
	s.writable = in_stage(v, arena_printf(a, "%u", v->runs++));
	return inside_start_sealed(p, &v->cgroups, &s, e);
}

static int finish(struct inside_program *p, struct str input, struct err *e)
{
	(void)file_write_all(p->input, input); /* if it has ended, its status says why */
	(void)close(MOVE_FD(p->input));
	for (struct str piece = STR("?"); piece.len > 0;)
		if (inside_read(p, SILENT_US, &piece, e) != 0)
			return e->code;
	return inside_wait(p, e);
}

/* ---- before the database stops ---- */

static int find_new_path(struct major_upgrade *v, struct err *e)
{
	const volume_Upgrade *u = v->work->upgrade;
	const char *data = u->data_dir;
	for (size_t i = 0; !data && i < v->new_spec.env_count; i++)
		if (cstr_starts(v->new_spec.env[i], "PGDATA="))
			data = v->new_spec.env[i] + strlen("PGDATA=");
	if (!data)
		return err_set(e, E_UNSUPPORTED, "the new image has no PGDATA; set that variable");
	if (!cstr_starts(data, u->mount) || !strchr("/", data[strlen(u->mount)]))
		return err_set(e, E_INVALID,
			       "the new image keeps its data in %s, outside of the volume at %s; "
			       "from version 18 on, mount the volume at /var/lib/postgresql",
			       data, u->mount);
	v->new_path = arena_printf(v->arena, "%s%s%s", u->subpath ? "/" : "",
				   u->subpath ? u->subpath : "", data + strlen(u->mount));
	if (strstr(v->new_path, "/.."))
		return err_set(e, E_INVALID, "PGDATA or the subpath has '..'; write a plain path");
	return 0;
}

static int make_directory(const struct major_upgrade *v, const char *name, struct err *e)
{
	const char *path = in_stage(v, name);
	if (node_mkdirs(path, 0700, e) != 0)
		return e->code;
	return chown(path, v->owner.st_uid, v->owner.st_gid) != 0 ? err_sys(e, "create '%s'", path)
								  : 0;
}

static int ask_versions(struct major_upgrade *v, struct err *e)
{
	AUTO_INSIDE struct inside_program program = { 0 };
	AUTO_BUF struct buf version = BUF_INIT;
	const pb_msgdesc_t *fields = dcos_ContainerSpec_fields;
	struct str said;
	if (fstat(v->dir, &v->owner) != 0)
		return err_sys(e, "read the data directory");
	if (data_dir_read(v->dir, "PG_VERSION", 0, VERSION_BYTES, &version, e) != 0 ||
	    pb_read(v->arena, fields, pb_bytes_view(v->work->old_spec), &v->old_spec, e) != 0 ||
	    pb_read(v->arena, fields, pb_bytes_view(v->work->spec), &v->new_spec, e) != 0 ||
	    make_directory(v, "new", e) != 0 || make_directory(v, "shared", e) != 0 ||
	    inside_seal(&v->new_spec, &v->cgroups, e) != 0 ||
	    start(v, &v->new_spec, "postgres -V", &program, e) != 0 ||
	    inside_read(&program, MINUTE, &said, e) != 0)
		return e->code;
	const char *text = arena_str(v->arena, said);
	v->old_major = strtoul(buf_cstr(&version), NULL, 10);
	v->new_major = strtoul(text + strcspn(text, "0123456789"), NULL, 10);
	return finish(&program, STR(""), e) != 0 ? err_wrap(e, "the new image") : 0;
}

static int prepare(struct major_upgrade *v, struct err *e)
{
	AUTO_INSIDE struct inside_program check = { 0 };
	AUTO_BUF struct buf files = BUF_INIT;
	if (v->new_major < v->old_major)
		return err_set(e, E_INVALID,
			       "the files are of PostgreSQL %lu, and the image has the older "
			       "version %lu; choose an image of version %lu or later",
			       v->old_major, v->new_major, v->old_major);
	if (data_dir_user_files(v->dir, &files) != 0)
		return err_set(e, E_TOOBIG,
			       "the data directory has files of your own that would be lost: large "
			       "ones, symlinks, deep directories, or too many; move them out");
	v->user_files = arena_strdup(v->arena, buf_cstr(&files));
	if (find_new_path(v, e) != 0 || start(v, &v->new_spec, settings_script, &check, e) != 0)
		return e->code;
	return finish(&check, STR(""), e) != 0 ? err_wrap(e, "the new image") : 0;
}

/* ---- an image that may convert the files itself ---- */

/* Whoever has upgraded by hand may have left the directories of both versions in the volume. */
static bool has_own_directory(struct major_upgrade *v)
{
	AUTO_FD int volume = open(v->work->paths[0], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	AUTO_BUF struct buf version = BUF_INIT;
	struct err e = { 0 };
	return find_new_path(v, &e) == 0 &&
	       data_dir_read(volume, arena_printf(v->arena, ".%s/PG_VERSION", v->new_path), 0,
			     VERSION_BYTES, &version, &e) == 0 &&
	       strtoul(buf_cstr(&version), NULL, 10) == v->new_major;
}

static char *describe_mismatch(struct major_upgrade *v)
{
	const char *remedy = "choose an image of the files' version, or undo the upgrade with "
			     "`dcos compose rollback --with-data`";
	if (v->new_major > v->old_major)
		remedy = "run `dcos compose up -d --upgrade-postgres`";
	return arena_printf(v->arena,
			    "PostgreSQL %lu cannot read the files that version %lu has written; %s",
			    v->new_major, v->old_major, remedy);
}

static void set_variable(struct arena *a, dcos_ContainerSpec *s, const char *name,
			 const char *value)
{
	if (!value || !value[0])
		return;
	char **env = arena_array(a, char *, s->env_count + 1U);
	pb_size_t count = 0;
	for (size_t i = 0; i < s->env_count; i++)
		if (!cstr_starts(s->env[i], name) || s->env[i][strlen(name)] != '=')
			env[count++] = s->env[i];
	env[count++] = arena_printf(a, "%s=%s", name, value);
	s->env = env;
	s->env_count = count;
}

static int try_image(struct major_upgrade *v, struct err *e)
{
	AUTO_INSIDE struct inside_program server = { 0 };
	const volume_Upgrade *u = v->work->upgrade;
	dcos_ContainerMount *mount = v->new_spec.mounts;
	struct str said;
	mount->target = u->mount;
	if (u->subpath && v->old_path[0] && cstr_starts(v->old_path + 1, u->subpath)) {
		mount->within = v->copy;
		mount->source = u->subpath;
		v->old_path += strlen(u->subpath) + 1;
	}
	set_variable(v->arena, &v->new_spec, "PGDATA", u->data_dir);
	set_variable(v->arena, &v->new_spec, "POSTGRES_USER", u->user);
	if (data_dir_detach(v->copy, e) != 0 ||
	    start(v, &v->new_spec, try_script, &server, e) != 0 ||
	    inside_read(&server, TRY_US, &said, e) != 0)
		return e->code;
	return finish(&server, STR(""), e);
}

/* ---- afterwards ---- */

/* Keeps holes, and shares blocks where the file system can. */
static int copy_range(int from, int to, off_t *at)
{
	const off_t end = lseek(from, *at, SEEK_HOLE);
	if (end < 0 || lseek(to, *at, SEEK_SET) < 0)
		return -1;
	const size_t bytes = (size_t)(end - *at);
	if (copy_file_range(from, at, to, NULL, bytes, 0) > 0)
		return 0;
	return sendfile(to, from, at, bytes) > 0 ? 0 : -1; /* between two file systems */
}

struct stage_fill {
	struct tree_writer writer;
	const char *wal; /* the start of the segments' paths */
};

/* PostgreSQL renames old segments for later use, and knows them by the address in their first page. */
static bool is_spare_segment(const struct walk_entry *entry, const char *wal)
{
	const off_t size = entry->st.st_size;
	uint64_t named, page[2];
	uint32_t timeline;
	return cstr_starts(entry->record.path, wal) && entry->st.st_nlink == 1 &&
	       wal_is_segment_size((uint64_t)size) &&
	       wal_segment_parse(str_of(entry->record.path + strlen(wal)), (uint32_t)size,
				 &timeline, &named) &&
	       pread(entry->fd, page, sizeof(page), 0) == sizeof(page) && page[1] < named;
}

static int stage_entry(void *arg, struct walk_entry *entry, struct err *e)
{
	struct stage_fill *fill = arg;
	struct tree_writer *w = &fill->writer;
	if (is_spare_segment(entry, fill->wal))
		return 0;
	if (tree_writer_apply(w, &entry->record, e) != 0)
		return e->code;
	if (w->file < 0)
		return 0;
	for (off_t at = 0; (at = lseek(entry->fd, at, SEEK_DATA)) >= 0;)
		if (copy_range(entry->fd, w->file, &at) != 0)
			return err_sys(e, "copy '%s'", entry->record.path);
	return errno == ENXIO ? 0 : err_sys(e, "read '%s'", entry->record.path);
}

/* Nothing is synced yet, as most of the copy is deleted after the dump. */
static int fill_stage(const struct major_upgrade *v, struct err *e)
{
	const char *volume = v->work->paths[0], *stage = v->work->paths[1];
	struct stage_fill fill = { .wal = arena_printf(v->arena, ".%s/pg_wal/", v->old_path) };
	if (rmdir(stage) != 0)
		return err_sys(e, "replace '%s'", stage);
	const bool failed = tree_writer_open(&fill.writer, stage, 0, e) ||
			    walk_tree(volume, NULL, stage_entry, &fill, e) ||
			    tree_writer_finish(&fill.writer, e);
	tree_writer_close(&fill.writer);
	return failed ? e->code : 0;
}

static int dump_and_restore(struct major_upgrade *v, struct err *e)
{
	AUTO_INSIDE struct inside_program old = { 0 }, new = { 0 };
	struct str ready;
	if (start(v, &v->old_spec, old_script, &old, e) != 0 ||
	    inside_read(&old, SILENT_US, &ready, e) != 0 ||
	    (ready.len == 0 && inside_wait(&old, e) != 0))
		return err_wrap(e, "the old version");
	if (start(v, &v->new_spec, new_script, &new, e) != 0 ||
	    finish(&new, str_of(v->user_files), e) != 0)
		return err_wrap(e, "the new version");
	return finish(&old, STR("\n"), e);
}

/* Either directory may be the volume itself, so the walk begins above it. It follows no symlink. */
static int exchange_directories(struct major_upgrade *v, struct err *e)
{
	const char *volume = v->work->paths[1], *name = strrchr(volume, '/') + 1;
	AUTO_FD int dir = open(arena_printf(v->arena, "%s/..", volume), O_RDONLY | O_CLOEXEC);
	if (dir_tree_remove(arena_printf(v->arena, "%s%s", volume, v->old_path), e) != 0)
		return e->code;
	for (struct str rest = str_of(v->new_path); dir >= 0 && rest.len > 0;) {
		const struct str next = str_cut(&rest, '/');
		if (next.len == 0)
			continue;
		AUTO_FD int above = MOVE_FD(dir);
		if (mkdirat(above, name, 0755) == 0)
			(void)fchmodat(above, name, 0755, 0); /* whatever the umask is */
		dir = paths_open_plain(above, name, O_RDONLY | O_DIRECTORY);
		name = arena_str(v->arena, next);
	}
	if (dir < 0 || renameat(AT_FDCWD, in_stage(v, "new"), dir, name) != 0 || syncfs(dir) != 0)
		return err_sys(e, "create '.%s' in the volume", v->new_path);
	return 0;
}

static int work_on_copy(struct major_upgrade *v, struct err *e)
{
	const volume_Ask *work = v->work;
	const size_t last = work->verb == volume_Ask_Verb_UPGRADE ? 1 : 0;
	if (work->sources_count != last + 1 ||
	    !cstr_starts(work->sources[last], VOLUME_DIR_INCOMING))
		return err_set(e, E_MALFORMED, "only a staged copy is converted");
	v->copy = work->paths[last];
	if (work->verb == volume_Ask_Verb_TRY_IMAGE)
		return try_image(v, e);
	if (work->verb == volume_Ask_Verb_REHEARSE)
		return dump_and_restore(v, e);
	return fill_stage(v, e) != 0 || dump_and_restore(v, e) != 0 ? e->code
								    : exchange_directories(v, e);
}

int copier_upgrade(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = NULL;
	AUTO_FD int dir = -1;
	const bool tries = work->verb == volume_Ask_Verb_TRY_IMAGE;
	if (data_dir_open(work, &path, &dir, e) != 0)
		return e->code;
	struct major_upgrade v = { .arena = &a, .work = work, .dir = dir, .old_path = path + 1 };
	if (ask_versions(&v, e) != 0)
		return e->code;
	if (v.old_major == v.new_major || (tries && has_own_directory(&v)))
		return channel_answer(c, &(volume_Piece){ .end = true }, e);
	if ((!tries && prepare(&v, e) != 0) ||
	    channel_answer(c, &(volume_Piece){ .warning = describe_mismatch(&v) }, e) != 0 ||
	    channel_await(c, e) != 0 || work_on_copy(&v, e) != 0)
		return e->code;
	return channel_confirm(c, e);
}
