/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node restore FILE`: turns an empty --state-dir into that of a master of the backed-up
 * cluster. It gets the state, with a single voter, and the cluster's CA and join token, so existing
 * agents trust it. Everything is built in <state dir>/restore.partial and then moved out; no master
 * starts while that directory exists.
 */
#include "roles/master/backup/restore.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>

#include "net/base/file.h"
#include "roles/data/volume_names.h"
#include "roles/master/backup/blobs.h"
#include "roles/master/backup/cmd.h"
#include "roles/master/backup/fetch.h"
#include "roles/master/iam/table.h"
#include "roles/master/mesos/from_backup.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/quorum/recovery.h"
#include "roles/node/masters/master_client.h"
#include "roles/node/rehearsal.h"
#include "roles/roles.h"
#include "store/disk.h"
#include "store/features.h"
#include "store/state.h"

#define PARTIAL "restore.partial"
#define FETCHED "restore.fetched"        /* in the state directory: what has come from off site */
#define STATES_TRIED 5
#define FETCHES_TRIED 3

struct restore_config {
	struct node_config common;       /* first */
	char *passphrase_file;
	bool no_keys, rehearse, salvage, json;
	const char *passphrase;          /* of a recovery file */
	bool is_partial;                 /* the outcome of --salvage */
};
#define AT(field) offsetof(struct restore_config, field)
static const struct flag restore_flags[] = {
	/* name              type         field                 default          min max env                 help */
	{ "state-dir",       FLAG_STRING, AT(common.state_dir), "/var/lib/dcos", 0,  0,  "DCOS_STATE_DIR",   "state directory of the new master, empty or missing" },
	{ "ip",              FLAG_STRING, AT(common.ip),        NULL,            0,  0,  "DCOS_IP",          "IPv4 address of this node (default: detected)" },
	{ "node",            FLAG_STRING, AT(common.node),      NULL,            0,  0,  "DCOS_NODE",        "name of this node in the cluster (default: host name)" },
	{ "passphrase-file", FLAG_STRING, AT(passphrase_file),  NULL,            0,  0,  NULL,               "file whose first line decrypts the keys" },
	{ "no-keys",         FLAG_BOOL,   AT(no_keys),          "false",         0,  0,  NULL,               "create new keys: secrets are lost, agents must rejoin" },
	{ "rehearse",        FLAG_BOOL,   AT(rehearse),         "false",         0,  0,  NULL,               "only try the backup: the cluster will affect no other machine" },
	{ "salvage",         FLAG_BOOL,   AT(salvage),          "false",         0,  0,  NULL,               "go on without what is damaged, and then exit with 3" },
	{ "json",            FLAG_BOOL,   AT(json),             "false",         0,  0,  NULL,               "print JSON" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { restore_flags, NULL };

int restore_check(const struct node *n, struct err *e)
{
	AUTO_FREE char *partial = node_path(n, PARTIAL);
	if (access(partial, F_OK) != 0)
		return 0;
	return err_set(e, E_CORRUPT, "a restore into '%s' was interrupted; empty that directory and restore again", n->config->state_dir);
}

/* Check that dir is empty, apart from the lost+found of a fresh filesystem. */
static int check_empty(const char *dir, struct err *e)
{
	DIR *d = opendir(dir);
	char found[256] = "";
	if (!d)
		return errno == ENOENT ? 0 : err_sys(e, "open directory '%s'", dir);
	for (struct dirent *entry; (entry = readdir(d));)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 && strcmp(entry->d_name, "lost+found") != 0)
			(void)str_put(found, sizeof(found), str_of(entry->d_name));
	(void)closedir(d);
	if (!found[0])
		return 0;
	return err_set(e, E_CONFLICT, "state directory '%s' is not empty (it has '%s'); restore into an empty one, so that nothing is lost", dir,
		       found);
}

static int find_keys(const struct restore_config *c, const struct backup_file *f, struct arena *a, backup_Keys *out, bool *have,
		     struct err *e)
{
	char *passphrase = NULL;
	*have = false;
	if (c->no_keys || !f->head.keys) {
		(void)fprintf(stderr, "dcos-node restore: %s, so the cluster gets new keys: "
			      WITHOUT_KEYS "\n", f->head.keys ? "--no-keys" : "the backup holds no keys");
		return 0;
	}
	passphrase = c->passphrase && !c->passphrase_file ? xstrdup(c->passphrase) : NULL;
	int rc = passphrase ? 0 : passphrase_get(c->passphrase_file, false, &passphrase, e);
	if (rc == 0 && !passphrase)
		rc = err_set(e, E_USAGE, "the keys in '%s' are sealed: give --passphrase-file or DCOS_BACKUP_PASSPHRASE, or --no-keys to "
			     "restore without the secrets", f->path);
	if (rc == 0)
		rc = backup_file_keys(f, str_of(passphrase), a, out, e);
	*have = rc == 0;
	passphrase_free(passphrase);
	return rc;
}

struct state_edit {
	const char *ip;
	bool has_keys;
	struct quorum_fellows fellows;
};

/* IAM's keys are encrypted with the cluster's old keys. The leader recreates them if they are missing. */
static int edit_state(struct kv_txn *txn, void *arg, struct err *e)
{
	struct state_edit *s = arg;
	if (!s->has_keys && (kv_clear(txn, &iam_keys, e) != 0 || kv_clear(txn, &iam_authority, e) != 0))
		return e->code;
	return quorum_read_fellows(txn, s->ip, &s->fellows, e) != 0 ? e->code : from_backup_mark_agents(txn, e);
}

/* Masters that still run would find the restored one at its old address, and give up their newer state. */
static int check_fellows(struct node *n, const struct quorum_fellows *fellows, struct err *e)
{
	struct master_client client = { .node = n, .reply = BUF_INIT };
	size_t at = 0;
	n->loop = n->loop ? n->loop : loop_new();
	while (at < fellows->count && master_call_at(&client, &fellows->rows[at], dcos_Method_WHO_LEADS, STR(""), &(struct err){ 0 }) != 0)
		at++;
	master_client_fini(&client);
	if (at == fellows->count)
		return 0;
	return err_set(e, E_CONFLICT, "the master %s of this cluster still runs, and this restore would replace its newer state. "
		       "To keep that state, run `dcos-node install token master` there, or `dcos-node install --recover` if it has no "
		       "majority. To go back to the backup, first run `dcos-node services stop` on all other masters", client.host);
}

/* Build the contents of the state directory in <state dir>/restore.partial. */
static int build(struct node *n, struct backup_file *f, const backup_Keys *keys, struct err *e)
{
	const struct kv_table *const edited[] = { &iam_keys, &iam_authority, &registry_agents, book_tables[0], book_tables[1], book_tables[2], NULL };
	struct state_edit state = { .ip = n->ip, .has_keys = keys != NULL };
	const struct store_edit edit = { edited, edit_state, &state };
	AUTO_FREE char *dir = node_path(n, "master");
	struct dump_source from = backup_file_dump(f);
	struct dump_head head;
	int rc = keys ? identity_adopt(n, keys->ca_pem, keys->ca_key_pem, keys->token, e) : identity_master(n, e);
	if (rc != 0)
		return rc;
	identity_founded(n);             /* the state exists; do not create a cluster */
	rc = store_restore(dir, &from, n->identity.fingerprint, &edit, &head, e);
	if (rc == 0 && keys && !n->rehearsal)
		rc = check_fellows(n, &state.fellows, e);
	if (rc == 0 && n->rehearsal)
		rc = rehearsal_mark(n->config->state_dir, e);
	AUTO_FREE char *blobs = node_path(n, "registry/blobs");
	if (rc == 0)
		rc = backup_blobs_extract(f, blobs, container_of(n->config, struct restore_config, common)->salvage, e);
	AUTO_FREE char *lost = node_path(n, QUORUM_RECOVERED_FILE);
	return rc == 0 ? disk_write_file(&disk_real, n->config->state_dir, lost, QUORUM_RECOVERED_ALL "\n", sizeof(QUORUM_RECOVERED_ALL), e) : rc;
}

static int move_out(const struct node *n, const char *partial, const char *name, struct err *e)
{
	AUTO_FREE char *from = xasprintf("%s/%s", partial, name);
	AUTO_FREE char *to = node_path(n, "%s", name);
	return rename(from, to) == 0 || errno == ENOENT ? 0 : err_sys(e, "rename '%s'", from);
}

static int restore_into(struct node *n, struct backup_file *f, const backup_Keys *keys, struct err *e)
{
	static const char *const built[] = { REHEARSAL_FILE, FEATURES_FILE, QUORUM_RECOVERED_FILE, "identity", "registry", "master" };
	char *state_dir = n->config->state_dir;
	AUTO_FREE char *partial = node_path(n, PARTIAL);
	bool made = access(state_dir, F_OK) != 0;
	int rc = node_mkdirs(state_dir, 0755, e);
	if (rc == 0)
		rc = node_mkdirs(partial, 0700, e);
	n->config->state_dir = partial;
	if (rc == 0)
		rc = build(n, f, keys, e);
	n->config->state_dir = state_dir;
	for (size_t i = 0; i < ARRAY_LEN(built) && rc == 0; i++)
		rc = move_out(n, partial, built[i], e);
	if (rc == 0 && disk_real.sync_dir(NULL, state_dir) != 0)
		rc = err_sys(e, "sync directory '%s'", state_dir);
	if (rc == 0 && (rmdir(partial) != 0 || disk_real.sync_dir(NULL, state_dir) != 0))
		rc = err_sys(e, "remove directory '%s'", partial);
	if (rc == 0)
		return 0;
	struct err ignored;
	(void)file_remove_tree(partial, &ignored);       /* the next attempt reports leftovers */
	if (made)
		(void)rmdir(state_dir);          /* we created it */
	return rc;
}

/* `path` is a file, a backup of `dcos backup`, or their store, of which the newest one is meant. */
static const char *find_file(struct arena *a, const char *path)
{
	const char *found = path, *own = arena_printf(a, "%s/" BACKUP_STATE_FILE, path);
	struct dirent **all = NULL;
	int count = scandir(path, &all, NULL, alphasort);
	for (int i = 0; i < count; i++) {
		const char *id = all[i]->d_name;
		if (volume_is_backup_id(id) && access(arena_printf(a, "%s/%s/" BACKUP_MANIFEST_FILE, path, id), F_OK) == 0)
			found = arena_printf(a, "%s/%s/" BACKUP_STATE_FILE, path, id);
		free(all[i]);
	}
	free(all);
	return count >= 0 && found == path ? own : found;
}

/* `path` is what the user has named. */
static int restore_file(struct node *n, struct restore_config *c, const char *path, const char *file, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct backup_file f;
	backup_Keys keys = { 0 };
	bool have = false;
	uint64_t rows = 0;
	int rc = c->salvage ? backup_file_salvage(&f, file, &rows, e) : backup_file_open(&f, file, &rows, e);
	if (rc == 0)                             /* new keys carry the cluster's name */
		n->config->cluster = xstrdup(f.head.cluster ? f.head.cluster : "dcos");
	if (rc == 0)
		rc = find_keys(c, &f, &a, &keys, &have, e);
	if (rc == 0)
		rc = restore_into(n, &f, have ? &keys : NULL, e);
	if (rc == 0 && f.is_salvaged) {
		c->is_partial = true;
		(void)fputs("Not restored: the damaged layers of images. `dcos status` will name an image that lacks one; "
			    "build or push it again.\n", stderr);
	}
	if (rc == 0 && c->json)
		backup_show(&f, rows, true);
	else if (rc == 0)
		printf("%s: cluster %s at index %llu is restored in %s; `dcos-node master --state-dir %s` starts it\n", path, f.head.cluster_id,
		       (unsigned long long)f.head.index, c->common.state_dir, c->common.state_dir);
	free(MOVE(n->config->cluster));
	backup_file_close(&f);
	return rc;
}

/* Takes the newest state, or with --salvage the newest one that can be read. */
static int restore_off_site(struct node *n, struct restore_config *c, const char *path, const char *dir, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct recovery_file given;
	struct fetch_state *states;
	if (recovery_file_read(&a, path, &given, e) != 0)
		return e->code;
	if (fetch_list(&a, &given, &states, e) != 0)
		return err_wrap(e, "the repository of '%s' cannot be read", path);
	c->passphrase = given.passphrase;
	for (const struct fetch_state *s = states;; s++) {
		const char *file;
		struct err damage = { 0 };
		(void)fprintf(stderr, "Fetching the cluster's state, keys and images of %s\n", s->id);
		if (file_remove_tree(dir, e) != 0 || node_mkdirs(dir, 0700, e) != 0)
			return e->code;
		bool is_whole = false;
		for (int i = 0; i < FETCHES_TRIED && !is_whole; i++)
			is_whole = fetch_file(&a, &given, s, dir, &file, &damage) == 0;
		struct fetch_state *again;       /* a repository that has gone silent is not damaged */
		if (!is_whole && fetch_list(&a, &given, &again, e) != 0)
			return err_wrap(e, "the repository of '%s' cannot be read", path);
		const int rc = is_whole || c->salvage ? restore_file(n, c, path, file, e) : E_CORRUPT;
		if (rc == 0 || (is_whole && rc != E_CORRUPT))
			return rc;
		if (!is_whole)
			*e = damage;
		(void)err_wrap(e, "the state of %s cannot be read", s->id);
		if (!c->salvage || !s[1].id || s + 1 == states + STATES_TRIED)
			return e->code;
		(void)fprintf(stderr, "Not restored: %s\n", e->text);
		c->is_partial = true;
	}
}

static int restore(struct node *n, struct restore_config *c, const char *path, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *fetched = node_path(n, FETCHED);
	if (file_remove_tree(fetched, e) != 0 || check_empty(c->common.state_dir, e) != 0 || node_find_names(n, e) != 0)
		return e->code;
	n->rehearsal = c->rehearse;
	if (recovery_file_is_at(path)) {
		const int rc = node_mkdirs(c->common.state_dir, 0755, e) != 0 ? e->code : restore_off_site(n, c, path, fetched, e);
		(void)file_remove_tree(fetched, &(struct err){ 0 });     /* nothing reads it any more */
		return rc;
	}
	const char *file = find_file(&a, path);
	if (restore_file(n, c, path, file, e) != 0)
		return e->code;
	if (file != path)
		(void)fputs("Once the cluster runs, `dcos backup restore --store DIRECTORY` brings back the volumes of lost nodes.\n", stderr);
	return 0;
}

int restore_main(int argc, char **argv)
{
	struct node *n = xcalloc(1, sizeof(*n));
	struct restore_config *c = xcalloc(1, sizeof(*c));
	struct err e = { 0 };
	int code, argi;
	if (node_command_init(n, "restore", flag_tables, c, argc, argv, "FILE",
			      "Makes a new node the only master of the cluster in FILE, written by `dcos-node backup`.\n"
			      "FILE may also be the directory that `dcos backup` writes to; the newest backup is taken.\n"
			      "With the file of `" RECOVERY_FILE_COMMAND "`, the newest state comes from off site.\n"
			      "Agents reconnect, with their tasks, if this master has an address that they know.\n"
			      "Example: dcos-node restore --passphrase-file secret /backup/dcos-2026-01-01", &argi, &code)) {
		int rc = argc - argi == 1 ? restore(n, c, argv[argi], &e)
					  : err_set(&e, E_USAGE, "give one FILE; see `dcos-node restore --help`");
		code = rc != 0 ? node_die("restore", &e) : c->is_partial ? RECOVERY_EXIT_PARTIAL : 0;
	}
	node_fini(n);
	flag_free(flag_tables, c);
	free(c);
	free(n);
	return code;
}
