/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/proofs.h"

#include <signal.h>

#include "net/base/log.h"
#include "net/dom_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/master.h"
#include "roles/master/quorum/own_client.h"
#include "roles/mesos/proofs.h"

#define PROOFS_EVERY_US (7 * DAY)
#define UNPROVED_US     (3 * PROOFS_EVERY_US)
#define RETRY_US        (6 * HOUR) /* of a command that has not come to its end */

/* ---- the weekly command ---- */

/* NULL if the key is missing. */
static const char *read_key(struct master *m, struct arena *a, const char *key)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(m->store, &txn, &e) != 0 || table_get(txn, a, key, &item, &e) != 0)
		return NULL;
	return arena_str(a, pb_bytes_view(item.value));
}

/* A week that begins far in the future was begun by a wrong clock. */
static bool is_due(struct master *m)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const int64_t now_us = loop_unix_us(m->node.loop);
	int64_t since_s;
	return str_i64(str_of(read_key(m, &a, PROOFS_KEY_WEEKLY)), &since_s) &&
	       (since_s <= (now_us - PROOFS_EVERY_US) / SEC ||
		since_s > (now_us + PROOFS_EVERY_US) / SEC);
}

static void proofs_on_exit(struct child *c, int wait_status)
{
	container_of(c, struct weekly_proofs, command)->running = false;
	LOG(INFO, "the weekly proofs of backups have ended", "wait_status=%d", wait_status);
}

/* The command has the login of root on this master; an open cluster needs none. */
static int start_command(struct weekly_proofs *w, struct master *m, struct err *e)
{
	AUTO_FREE char *token = own_client_root_token(m);
	char *argv[] = { "dcos", "backup", "prove", NULL };
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.argv = argv;
	spec.stdout_fd = STDERR_FILENO; /* the report, without what the services have printed */
	return own_client_start(m, token, spec, &w->command, proofs_on_exit, e);
}

void proofs_start_due(struct weekly_proofs *w, struct master *m)
{
	const int64_t now_us = loop_now_us(m->node.loop);
	struct err e = { 0 };
	if (w->running || now_us < w->after_us || m->node.rehearsal || !is_due(m))
		return;
	w->after_us = now_us + RETRY_US;
	w->running = start_command(w, m, &e) == 0;
	if (!w->running)
		LOG(WARN, "cannot start the weekly proofs of backups", "error=\"%s\"", e.text);
}

void proofs_stop(struct weekly_proofs *w)
{
	if (w->running) {
		(void)kill(w->command.pid, SIGTERM);
		child_forget(&w->command);
	}
	*w = (struct weekly_proofs){ 0 };
}

/* ---- verdicts ---- */

static bool add_verdict(void *arg, struct str key, struct str row)
{
	struct dom *all = arg;
	struct arena *a = all->arena;
	struct err e = { 0 };
	keyval_Item item;
	yyjson_val *json;
	if (!str_starts(key, STR(PROOFS_KEY_PROJECTS "/")))
		return false;
	if (table_item(a, key, row, &item, &e) == 0 &&
	    json_parse_in(a, pb_bytes_view(item.value), &json, &e) == 0)
		dom_put(all, arena_str(a, str_from(key, strlen(PROOFS_KEY_PROJECTS))),
			dom_json_read(a, json));
	return true;
}

/* Those of projects that have services. */
static struct dom *read_verdicts(struct master *m, struct arena *a)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct dom *all = dom_new(a, DOM_MAP);
	if (store_read(m->store, &txn, NULL) == 0)
		(void)kv_each(txn, &keyval_rows, STR(PROOFS_KEY_PROJECTS "/"), add_verdict, all,
			      NULL);
	dom_each(all, proof) {
		size_t count = 0;
		(void)apps_within(m->marathon, a, proof->key, &count);
		if (count == 0)
			dom_remove(all, proof);
	}
	return all;
}

static void check_project(struct master *m, struct problem_list *l, const struct dom *proof)
{
	struct arena *a = &l->arena;
	const char *since = read_key(m, a, arena_printf(a, PROOFS_KEY_SINCE "%s", proof->key));
	int64_t since_s;
	if (cstr_eq(since, PROOFS_OFF))
		return;
	if (cstr_eq(dom_text(proof, "verdict", ""), PROOFS_FAILED))
		(void)problems_add(l, PROBLEM_BACKUP_UNUSABLE, proof->key,
				   "a copy of the project did not work on the backup %s",
				   dom_text(proof, "backup", ""));
	else if (!m->node.rehearsal && read_key(m, a, PROOFS_KEY_WEEKLY) &&
		 str_i64(str_of(since), &since_s) && since_s < (l->unix_us - UNPROVED_US) / SEC)
		(void)problems_add(l, PROBLEM_BACKUP_UNPROVED, proof->key,
				   "no backup of the project has passed a proof for three weeks");
}

void proofs_find_problems(struct master *m, struct problem_list *l)
{
	const char *damage = read_key(m, &l->arena, PROOFS_KEY_DAMAGE);
	if (damage)
		(void)problems_add(l, PROBLEM_BACKUP_DAMAGED, "backups",
				   "a recovery from off site would fail: %s", damage);
	dom_each(read_verdicts(m, &l->arena), proof)
		check_project(m, l, proof);
}

void proofs_write(struct master *m, struct jw *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct dom *all = read_verdicts(m, &a);
	if (all->first)
		jw_raw(w, "proofs", str_of(dom_json_text(&a, all)));
}
