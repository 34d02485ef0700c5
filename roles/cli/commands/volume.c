/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos volume`: the volumes of apps and named volumes, their other copies and the trash. */
#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/parse.h"
#include "net/base/time.h"
#include "roles/cli/protect.h"
#include "roles/cli/volumes.h"
#include "roles/data/recovery_file.h"
#include "roles/data/volume_names.h"
#include "roles/terminal/amounts.h"

#define STATE_COLUMN 3

/* ---- listing ---- */

static const char *state_of(struct arena *a, const volume_Volume *v)
{
	if (v->full)
		return "full";
	if (v->state == volume_Volume_State_READY && v->standby_of)
		return "standby";
	if (v->state == volume_Volume_State_READY)
		return v->users_count > 0 ? "in use" : "unused";
	if (v->state == volume_Volume_State_TRASH)
		return arena_printf(a, "%s, %s old", v->point ? "restore point" : "trash",
				    amounts_age(a, time_unix_us() - v->removed_us));
	char *word = arena_strdup(a, volume_Volume_State_name(v->state));
	for (char *p = word; *p; p++)
		*p = (char)tolower(*p);
	return word;
}

static enum colour state_colour(const char *state)
{
	if (cstr_eq(state, "unreachable") || cstr_eq(state, "missing") || cstr_eq(state, "full"))
		return COLOUR_RED;
	return cstr_eq(state, "unknown") ? COLOUR_YELLOW : COLOUR_NONE;
}

static const char *backup_of(struct arena *a, const volume_Volume *v)
{
	if (v->backup_us != 0)
		return arena_printf(a, "%s ago%s", amounts_age(a, time_unix_us() - v->backup_us),
				    v->backup_fault ? ", faulty" : "");
	if (v->backup_fault)
		return "failed";
	return v->state <= volume_Volume_State_MISSING && !v->standby_of ? "never" : "";
}

static int add_row(struct table *t, yyjson_val *json, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf users = BUF_INIT;
	volume_Volume v;
	if (pb_json_read(&a, &volume_Volume_json, json, &v, e) != 0)
		return e->code;
	for (size_t i = 0; i < v.users_count; i++)
		buf_printf(&users, "%s%s", i > 0 ? ", " : "", v.users[i]);
	const char *used = v.used_bytes > 0 ? amounts_bytes(&a, v.used_bytes) : "";
	const char *size = v.size_mb > 0 ? amounts_bytes(&a, v.size_mb * MIB) : "";
	table_add(t, (const char *[]){ v.id, v.name, v.node, state_of(&a, &v), used, size,
				       backup_of(&a, &v), buf_cstr(&users) });
	return 0;
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *v;
	size_t i, n;
	int rc = cli_volumes_get(c, c->argc > 0 ? c->args[0] : NULL, &a, e);
	yyjson_val *all = json_at(answer_json(&a), "volumes");
	if (rc == 0 && c->argc > 0 && yyjson_arr_size(all) == 0)
		rc = err_set(e, E_NOTFOUND, "there is no volume '%s'; see `dcos volume list`",
			     c->args[0]);
	if (rc == 0 && c->flags.json)
		print_json(all);
	if (rc != 0 || c->flags.json)
		return rc;
	struct table *t = table_new("<ID|<NAME|~NODE|<STATE|<USED|<SIZE|<BACKUP|~USED BY");
	table_colour(t, STATE_COLUMN, state_colour);
	yyjson_arr_foreach(all, i, n, v)
		rc = rc != 0 ? rc : add_row(t, v, e);
	table_print(t);
	table_free(t);
	yyjson_arr_foreach(all, i, n, v)
		if (json_at(v, "backup_fault"))
			printf("The last backup of %s: %s\n", json_str(v, "name", ""),
			       json_str(v, "backup_fault", ""));
	cli_protect_print(all);
	if (c->argc > 0)
		cli_protect_print_takeovers(yyjson_arr_get_first(all));
	return rc;
}

/* ---- operations ---- */

static int run(struct cli *c, volume_Operation_Type type, int fd, struct err *e)
{
	volume_Operation o = {
		.type = type, .volume = c->args[0], .node = c->flags.node, .to = c->flags.to
	};
	return cli_volumes_run(c, &o, fd, NULL, e);
}

/* Sets *out if `word` means a volume in that state. */
static int has_state(struct cli *c, const char *word, const char *state, bool *out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *v;
	size_t i, n;
	int rc = cli_volumes_get(c, word, &a, e);
	yyjson_arr_foreach(json_at(answer_json(&a), "volumes"), i, n, v)
		*out |= cstr_eq(json_str(v, "state", NULL), state);
	return rc;
}

/* A bare number means MB, as in definitions. */
static int run_sized(struct cli *c, volume_Operation_Type type, struct err *e)
{
	volume_Operation o = { .type = type,
			       .volume = c->args[0],
			       .node = c->flags.node,
			       .store = c->flags.backup_store };
	int rc = cli_volumes_size(c->argc > 1 ? c->args[1] : "0", &o.size_mb, e);
	return rc != 0 ? rc : cli_volumes_run(c, &o, -1, NULL, e);
}

/* An older leader ignores the path, and would create an empty volume. */
static int check_paths_are_known(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (client_call(c, GET, RECOVERY_PATH, NULL, (const int[]){ 404, 0 }, &a, e) != 0)
		return e->code;
	return a.status == 404 ? client_refuse_old_cluster(e) : 0;
}

static int cmd_create(struct cli *c, struct err *e)
{
	if (c->flags.backup_store && check_paths_are_known(c, e) != 0)
		return e->code;
	return run_sized(c, volume_Operation_Type_CREATE, e);
}

static int cmd_resize(struct cli *c, struct err *e)
{
	return run_sized(c, volume_Operation_Type_RESIZE, e);
}

static int cmd_cancel(struct cli *c, struct err *e)
{
	const char *word = c->args[0];
	if (strlen(word) == OPERATION_ID_LENGTH && !word[strspn(word, "0123456789abcdef-")])
		return cli_volumes_cancel(c, word, e);
	return run(c, volume_Operation_Type_CANCEL, -1, e);
}

static int cmd_remove(struct cli *c, struct err *e)
{
	bool lost = false;
	if (c->flags.purge)
		return cli_volumes_confirm(c, e, "Delete the copies of %s in the trash for good?",
					   c->args[0]) != 0
			       ? e->code
			       : run(c, volume_Operation_Type_PURGE, -1, e);
	if (has_state(c, c->args[0], "UNREACHABLE", &lost, e) != 0 ||
	    has_state(c, c->args[0], "MISSING", &lost, e) != 0)
		return e->code;
	if (lost &&
	    cli_volumes_confirm(c, e, "Give %s up, and let its apps start on an empty volume?",
				c->args[0]) != 0)
		return e->code;
	return run(c, volume_Operation_Type_REMOVE, -1, e);
}

static int confirm_replacing(struct cli *c, const char *word, bool can_ask, struct err *e)
{
	bool exists = false;
	if (has_state(c, word, "READY", &exists, e) != 0)
		return e->code;
	if (!exists || c->flags.yes)
		return 0;
	if (!can_ask)
		return err_set(e, E_USAGE, "%s exists; give --yes to replace its files", word);
	return cli_volumes_confirm(c, e,
				   "%s exists. Restart its apps on other files, and move the "
				   "present ones to the trash?",
				   word);
}

static int cmd_restore(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer copies = { 0 };
	if (cli_volumes_get(c, c->args[0], &copies, e) != 0)
		return e->code;
	const char *target = c->flags.to
				     ? c->flags.to
				     : json_str(answer_json(&copies), "volumes.0.name", c->args[0]);
	return confirm_replacing(c, target, true, e) != 0
		       ? e->code
		       : run(c, volume_Operation_Type_RESTORE, -1, e);
}

static int cmd_move(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_MOVE,
			       .volume = c->args[0],
			       .node = c->argc > 1 ? c->args[1] : NULL };
	return cli_volumes_run(c, &o, -1, NULL, e);
}

static int cmd_protect(struct cli *c, struct err *e)
{
	return cli_protect(c, c->args, 1, false, e);
}

static int cmd_unprotect(struct cli *c, struct err *e)
{
	return cli_unprotect(c, c->args, 1, e);
}

static int cmd_takeover(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_TAKEOVER,
			       .volume = c->args[0],
			       .node = c->argc > 1 ? c->args[1] : NULL,
			       .dry_run = true };
	AUTO_ANSWER struct answer now = { 0 };
	if (cli_volumes_get(c, o.volume, &now, e) != 0)
		return e->code;
	/* The user then agrees to a takeover without a loss, and to no other. */
	yyjson_val *v = json_at(answer_json(&now), "volumes.0");
	o.lossless = cstr_eq(json_str(v, "state", ""), "READY") &&
		     cstr_eq(json_str(v, "replicas.0.state", ""), "FOLLOWING");
	const int rc = cli_volumes_run(c, &o, -1, NULL, e);
	if (rc != 0 || c->flags.dry_run)
		return rc;
	o.dry_run = false;
	return cli_volumes_confirm(c, e, "Go on?") != 0 ? e->code
							: cli_volumes_run(c, &o, -1, NULL, e);
}

static int write_archive(struct cli *c, int fd, struct err *e)
{
	return run(c, volume_Operation_Type_EXPORT, fd, e);
}

static int cmd_export(struct cli *c, struct err *e)
{
	return cli_volumes_write(c, write_archive, e);
}

static int cmd_import(struct cli *c, struct err *e)
{
	const char *file = cli_volumes_file(c);
	struct stat st;
	AUTO_FD int fd = file ? open(file, O_RDONLY | O_CLOEXEC) : dup(STDIN_FILENO);
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "open '%s'", file ? file : "-");
	if (isatty(fd) || S_ISDIR(st.st_mode))
		return err_set(e, E_USAGE,
			       "expected a tar archive, as in `tar -cC DIRECTORY . | dcos volume "
			       "import %s`",
			       c->args[0]);
	return confirm_replacing(c, c->args[0], file != NULL, e) != 0
		       ? e->code
		       : run(c, volume_Operation_Type_IMPORT, fd, e);
}

/* clang-format off */
static const struct flag list_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag create_flags[] = {
	FLAG_VOLUME_NODE,
	{ "path", FLAG_STRING, FLAG_AT(backup_store), NULL, 0, 0, NULL, "this directory of the node is the volume, with its files" },
	FLAG_END,
};
static const struct flag import_flags[] = { FLAG_VOLUME_NODE, FLAG_YES, FLAG_END };
static const struct flag restore_flags[] = { FLAG_VOLUME_NODE, FLAG_VOLUME_TO, FLAG_YES, FLAG_END };
static const struct flag takeover_flags[] = { FLAG_PLAN_ONLY, FLAG_YES, FLAG_END };
static const struct flag remove_flags[] = {
	{ "purge", FLAG_BOOL, FLAG_AT(purge), "false", 0, 0, NULL, "delete its copies in the trash for good" },
	FLAG_YES,
	FLAG_END,
};
const struct command volume_commands[] = {
	/* words            args                 min max flags          fn           help */
	{ "volume",         "",                  0,  0,  NULL,          NULL,        "List, move and restore the data of apps" },
	{ "volume cancel",  "<volume>",          1,  1,  NULL,          cmd_cancel,  "Stop the operation on a volume, or the one with this id" },
	{ "volume create",  "<volume> [<size>]", 1,  2,  create_flags,  cmd_create,  "Create an empty named volume" },
	{ "volume export",  "<volume> [<file>]", 1,  2,  NULL,          cmd_export,  "Write a volume's files, as of one instant, as a tar archive" },
	{ "volume import",  "<volume> [<file>]", 1,  2,  import_flags,  cmd_import,  "Create or replace a volume from a tar archive" },
	{ "volume list",    "",                  0,  0,  list_flags,    cmd_list,    "List volumes, including the trash" },
	{ "volume move",    "<volume> [<node>]", 1,  2,  NULL,          cmd_move,    "Move a volume and its apps to another node" },
	{ "volume protect", "<volume>",          1,  1,  cli_protect_flags, cmd_protect, "Keep a second copy of a volume on another node" },
	{ "volume remove",  "<volume>",          1,  1,  remove_flags,  cmd_remove,  "Move a volume to the trash, or give up a lost one" },
	{ "volume resize",  "<volume> <size>",   2,  2,  NULL,          cmd_resize,  "Change the size of a named volume; 0: none" },
	{ "volume restore", "<volume>",          1,  1,  restore_flags, cmd_restore, "Bring back a volume from the trash or an unknown copy" },
	{ "volume show",    "<volume>",          1,  1,  list_flags,    cmd_list,    "Show a volume and its other copies" },
	{ "volume takeover", "<volume> [<node>]", 1, 2,  takeover_flags, cmd_takeover, "Go on with the second copy, or with the one on this node" },
	{ "volume unprotect", "<volume>",        1,  1,  cli_unprotect_flags, cmd_unprotect, "Remove a volume's second copy, and stop saving its log" },
	CMD_END,
};
/* clang-format on */
