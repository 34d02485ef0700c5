/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/recovery_file.h"

#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/text_file.h"
#include "roles/node/backup_magic.h"

#define CLUSTER_ID "DCOS_CLUSTER_ID"
#define PASSPHRASE "DCOS_BACKUP_PASSPHRASE"
#define QUOTE      "'\\''" /* an apostrophe within apostrophes */

static const char preamble[] =
	"# The recovery file of a cluster of dcos-node. It opens all backups and secrets, so keep\n"
	"# it outside the cluster, as you keep a password. If all servers are lost, install\n"
	"# restic on a new server, and run there as root:\n"
	"#\n"
	"#   dcos-node install server --restore THIS-FILE\n"
	"#\n"
	"# If the repository has a new key or address by then, change those lines first.\n";

static char **find_line(const struct recovery_file *f, struct str name)
{
	for (size_t i = 0; i < f->env_count; i++)
		if (str_starts(str_of(f->env[i]), name) && f->env[i][name.len] == '=')
			return &f->env[i];
	return NULL;
}

const char *recovery_file_value(const struct recovery_file *f, const char *name)
{
	char **line = find_line(f, str_of(name));
	return line ? *line + strlen(name) + 1 : NULL;
}

static void put_line(struct recovery_file *f, char *line)
{
	char **earlier = find_line(f, str_n(line, strcspn(line, "=")));
	*(earlier ? earlier : &f->env[f->env_count++]) = line;
}

char *recovery_file_masked(struct arena *a, const char *repository)
{
	const char *scheme_end = repository ? strstr(repository, "://") : NULL;
	if (!scheme_end)
		return arena_strdup(a, repository);
	const char *user = scheme_end + strlen("://");
	const struct str authority = str_n(user, strcspn(user, "/"));
	const ssize_t colon = str_find(authority, ':'), at = str_rfind(authority, '@');
	if (colon < 0 || at < colon)
		return arena_strdup(a, repository);
	return arena_printf(a, "%.*s:***%s", (int)(user + colon - repository), repository,
			    user + at);
}

const char *recovery_file_repository(struct arena *a, const char *shown, const char *sealed)
{
	return sealed && cstr_eq(recovery_file_masked(a, sealed), shown) ? sealed : shown;
}

struct recovery_file recovery_file_make(struct arena *a, const char *repository,
					const char *passphrase, char *const *variables,
					size_t count)
{
	struct recovery_file f = { .passphrase = arena_strdup(a, passphrase),
				   .env = arena_array(a, char *, count + 2) };
	put_line(&f, arena_printf(a, "RESTIC_REPOSITORY=%s", repository));
	put_line(&f, arena_printf(a, "RESTIC_PASSWORD=%s", passphrase));
	for (size_t i = 0; i < count; i++)
		put_line(&f, variables[i]);
	return f;
}

/* restic and the libraries of its backends read a file or run a program for such a variable. */
static bool refers_to_machine(struct str name)
{
	static const char *const endings[] = { "_FILE", "_COMMAND", "_CREDENTIALS", "CERT",
					       "_CONFIG" };
	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (str_ends(name, str_of(endings[i])))
			return true;
	return false;
}

const char *recovery_file_lacks(struct arena *a, const struct recovery_file *f)
{
	AUTO_BUF struct buf things = BUF_INIT;
	const char *repository = recovery_file_value(f, "RESTIC_REPOSITORY");
	if (cstr_starts(repository, "sftp:"))
		buf_puts(&things, ", root's SSH key and known hosts");
	else if (cstr_starts(repository, "rclone:"))
		buf_puts(&things, ", rclone with its configuration");
	else if (repository[0] == '/' || cstr_starts(repository, "local:"))
		buf_puts(&things, ", the repository's directory");
	for (size_t i = 0; i < f->env_count; i++) {
		const struct str name = str_n(f->env[i], strcspn(f->env[i], "="));
		if (refers_to_machine(name))
			buf_printf(&things, ", what " STR_FMT " names", STR_ARG(name));
	}
	return things.len == 0 ? NULL
			       : arena_printf(a,
					      "besides the recovery file, a new server needs %s; "
					      "keep that outside the cluster too",
					      buf_cstr(&things) + strlen(", "));
}

static void write_line(struct buf *out, struct str name, struct str value)
{
	buf_printf(out, STR_FMT "='", STR_ARG(name));
	for (size_t i = 0; i < value.len; i++)
		buf_str(out, value.p[i] == '\'' ? STR(QUOTE) : str_n(value.p + i, 1));
	buf_puts(out, "'\n");
}

void recovery_file_write(const struct recovery_file *f, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *lacks = recovery_file_lacks(&a, f);
	buf_puts(out, preamble);
	if (lacks)
		buf_printf(out, "# Note: %s.\n", lacks);
	write_line(out, STR(CLUSTER_ID), str_of(f->cluster_id));
	write_line(out, STR(PASSPHRASE), str_of(f->passphrase));
	for (size_t i = 0; i < f->env_count; i++) {
		struct str value = str_of(f->env[i]);
		const struct str name = str_cut(&value, '=');
		write_line(out, name, value);
	}
}

static int check_complete(const struct recovery_file *f, struct err *e)
{
	const char *const needed[][2] = {
		{ CLUSTER_ID, f->cluster_id },
		{ PASSPHRASE, f->passphrase },
		{ "RESTIC_REPOSITORY", recovery_file_value(f, "RESTIC_REPOSITORY") },
		{ "RESTIC_PASSWORD", recovery_file_value(f, "RESTIC_PASSWORD") },
	};
	for (size_t i = 0; i < ARRAY_LEN(needed); i++)
		if (!needed[i][1] || !needed[i][1][0])
			return err_set(e, E_INVALID,
				       "it lacks %s; give the whole file that "
				       "`" RECOVERY_FILE_COMMAND "` wrote",
				       needed[i][0]);
	return 0;
}

int recovery_file_parse(struct arena *a, struct str text, struct recovery_file *out, struct err *e)
{
	struct assignments all;
	if (text_file_assignments(a, text, &all, e) != 0)
		return e->code;
	struct recovery_file f = { .env = arena_array(a, char *, all.count + 1) };
	for (size_t i = 0; i < all.count; i++)
		if (cstr_starts(all.rows[i], CLUSTER_ID "="))
			f.cluster_id = all.rows[i] + strlen(CLUSTER_ID "=");
		else if (cstr_starts(all.rows[i], PASSPHRASE "="))
			f.passphrase = all.rows[i] + strlen(PASSPHRASE "=");
		else
			put_line(&f, all.rows[i]);
	if (check_complete(&f, e) != 0)
		return e->code;
	*out = f;
	return 0;
}

int recovery_file_read(struct arena *a, const char *path, struct recovery_file *out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	if (file_read(path, &text, e) != 0)
		return e->code;
	if (recovery_file_parse(a, str_of(text), out, e) != 0)
		return err_wrap(e, "the recovery file '%s'", path);
	return 0;
}

bool recovery_file_is_at(const char *path)
{
	AUTO_FREE char *text = NULL;
	struct stat st;
	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && file_read(path, &text, NULL) == 0 &&
	       !cstr_starts(text, BACKUP_MAGIC) &&
	       (strstr(text, "RESTIC_") || strstr(text, CLUSTER_ID) ||
		cstr_starts(text, "\xff\xfe#")); /* UTF-16 */
}
