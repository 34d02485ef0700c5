/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node backup FILE`: tries the masters in turn over the cluster RPC, with the identity in
 * --state-dir, and writes the backup. FILE appears only once it is complete and synced. `--verify`
 * checks an existing file instead.
 */
#include "roles/master/backup/cmd.h"

#include <stdio.h>

#include "roles/master/backup/blobs.h"
#include "roles/master/backup/take.h"
#include "roles/node/known_masters.h"
#include "roles/node/state_dir.h"
#include "roles/roles.h"

struct backup_config {
	struct node_config common;       /* must be first; for state_dir, masters, ip */
	char *passphrase_file;
	uint16_t registry_port;
	bool no_keys, no_images, verify, json;
};
#define AT(field) offsetof(struct backup_config, field)
static const struct flag backup_flags[] = {
	/* name              type         field                 default          min max env                 help */
	{ "state-dir",       FLAG_STRING, AT(common.state_dir), "/var/lib/dcos", 0,  0,  "DCOS_STATE_DIR",   "state directory of a local master, for its identity" },
	{ "masters",         FLAG_LIST,   AT(common.masters),   NULL,            0,  0,  "DCOS_MASTERS",     "master as HOST[:PORT]; repeatable (default: the known masters)" },
	{ "passphrase-file", FLAG_STRING, AT(passphrase_file),  NULL,            0,  0,  NULL,               "file whose first line encrypts the cluster's keys" },
	{ "no-keys",         FLAG_BOOL,   AT(no_keys),          "false",         0,  0,  NULL,               "omit the cluster's keys; a restore then loses the secrets" },
	{ "no-images",       FLAG_BOOL,   AT(no_images),        "false",         0,  0,  NULL,               "omit the registry's images and the loaded packages" },
	{ "registry-port",   FLAG_PORT,   AT(registry_port),    "5000",          1,  65535, "DCOS_REGISTRY_PORT", "port of the cluster's registry" },
	{ "verify",          FLAG_BOOL,   AT(verify),           "false",         0,  0,  NULL,               "check FILE and describe its contents" },
	{ "json",            FLAG_BOOL,   AT(json),             "false",         0,  0,  NULL,               "print JSON" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { backup_flags, NULL };

struct backup {
	struct node node;
	struct backup_config config;
	const char *path;
	char *passphrase;                /* owned; NULL: no keys */
	struct master_client client;
	struct backup_take take;
	struct backup_writer writer;
	struct arena arena;              /* holds head and keys */
};

/* Whether another master might succeed after this error. */
static bool worth_another(int code)
{
	return code == E_NOTLEADER || code == E_IO || code == E_CLOSED || code == E_TIMEOUT || code == E_BUSY;
}

static int begin_at(struct backup *b, size_t index, struct err *e)
{
	struct sock_addr to;
	int rc = node_master_count(&b->node) > 0 ? node_master_addr(&b->node, index, &to, e)
						 : sock_addr_parse(&to, "127.0.0.1", RPC_PORT_MASTER, e);
	if (rc == 0)
		rc = master_client_connect(&b->client, &to, e);
	return rc == 0 ? backup_take_begin(&b->take, e) : rc;
}

static int begin(struct backup *b, struct err *e)
{
	int rc = begin_at(b, 0, e);
	for (size_t i = 1; worth_another(rc) && i < node_master_count(&b->node); i++)
		rc = begin_at(b, i, e);
	return rc;
}

/* ---- the command ---- */

static int find_passphrase(struct backup *b, struct err *e)
{
	if (b->config.no_keys && b->config.passphrase_file)
		return err_set(e, E_USAGE, "--no-keys and --passphrase-file exclude each other; give only one");
	if (b->config.no_keys)
		return 0;
	int rc = passphrase_get(b->config.passphrase_file, true, &b->passphrase, e);
	if (rc == 0 && !b->passphrase)
		(void)fputs("dcos-node backup: no passphrase (--passphrase-file, DCOS_BACKUP_PASSPHRASE), so the cluster's keys are left out: "
			    "after a restore, " WITHOUT_KEYS "\n", stderr);
	return rc;
}

/* Default to the masters that the node knows. */
static void find_masters(struct backup *b)
{
	struct sock_addr known[KNOWN_MASTERS_MAX];
	AUTO_BUF struct buf lines = BUF_INIT;
	char text[SOCK_ADDR_TEXT];
	if (b->config.common.masters)
		return;
	size_t count = known_masters_file(&b->node, known);
	for (size_t i = 0; i < count; i++) {
		sock_addr_text(&known[i], text);
		buf_printf(&lines, "%s%s", i > 0 ? "\n" : "", text);
	}
	if (count > 0)
		b->config.common.masters = buf_take(&lines);
}

static int take(struct backup *b, struct err *e)
{
	state_dir_find(&b->config.common.state_dir);
	find_masters(b);
	int rc = find_passphrase(b, e);
	if (rc == 0)
		rc = backup_writer_open(&b->writer, b->path, e);
	b->take = (struct backup_take){ .client = &b->client, .arena = &b->arena, .passphrase = b->passphrase,
					.registry_port = b->config.no_images ? 0 : b->config.registry_port };
	if (rc == 0)
		rc = master_client_init(&b->client, &b->node, e);
	if (rc == 0)
		rc = begin(b, e);
	if (rc == 0)
		rc = backup_take_write(&b->take, &b->writer, e);
	if (rc == 0 && b->take.lacking.code != 0)
		rc = err_set(e, E_NOTFOUND, "'%s' is written, but %s", b->path, b->take.lacking.text);
	master_client_fini(&b->client);
	return rc;
}

static int verify(struct backup *b, struct err *e)
{
	struct backup_file f;
	AUTO_ARENA struct arena a = ARENA_INIT;
	backup_Keys keys;
	uint64_t rows = 0;
	int rc = backup_file_open(&f, b->path, &rows, e);
	if (rc == 0)
		rc = backup_blobs_check(&f, e);
	if (rc == 0 && f.head.keys && b->config.passphrase_file)
		rc = passphrase_get(b->config.passphrase_file, false, &b->passphrase, e);
	if (rc == 0 && b->passphrase)
		rc = backup_file_keys(&f, str_of(b->passphrase), &a, &keys, e);
	if (rc == 0)
		backup_show(&f, rows, b->config.json);
	backup_file_close(&f);
	return rc;
}

static int taken(struct backup *b, struct err *e)
{
	int rc = take(b, e);
	backup_writer_close(&b->writer);
	if (rc != 0)
		return rc;
	if (b->config.json)
		return verify(b, e);
	const backup_Head *h = b->take.begun.head;
	printf("%s: cluster %s at index %llu, %llu bytes of state, keys %s\n", b->path, h->cluster_id,
	       (unsigned long long)h->index, (unsigned long long)h->dump_bytes, b->passphrase ? "sealed" : "left out");
	return 0;
}

int backup_main(int argc, char **argv)
{
	struct backup *b = xcalloc(1, sizeof(*b));
	struct err e = { 0 };
	int code, argi;
	bool go = node_command_init(&b->node, "backup", flag_tables, &b->config, argc, argv, "FILE",
				    "Writes the cluster's state and images, and its keys sealed with a passphrase, into FILE.\n"
				    "Example: dcos-node backup --passphrase-file secret /backup/dcos-$(date +%F)", &argi, &code);
	arena_init(&b->arena, ARENA_MAX_DEFAULT);
	b->writer.fd = -1;
	if (go) {
		b->path = argi < argc ? argv[argi] : NULL;
		int rc = argc - argi == 1 ? b->config.verify ? verify(b, &e) : taken(b, &e)
					  : err_set(&e, E_USAGE, "give one FILE; see `dcos-node backup --help`");
		code = rc == 0 ? 0 : node_die("backup", &e);
	}
	passphrase_free(b->passphrase);
	node_fini(&b->node);
	flag_free(flag_tables, &b->config);
	arena_fini(&b->arena);
	free(b);
	return code;
}
