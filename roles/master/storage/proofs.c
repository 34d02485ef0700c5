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
#define RETRY_US        (6 * HOUR) /* of a command that has not come to its end */

/* ---- the weekly command ---- */

static bool is_due(struct master *m)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	int64_t since_s;
	return store_read(m->store, &txn, &e) == 0 &&
	       table_get(txn, &a, PROOFS_KEY_WEEKLY, &item, &e) == 0 &&
	       str_i64(pb_bytes_view(item.value), &since_s) &&
	       since_s <= (loop_unix_us(m->node.loop) - PROOFS_EVERY_US) / SEC;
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

void proofs_find_problems(struct master *m, struct problem_list *l)
{
	dom_each(read_verdicts(m, &l->arena), proof)
		if (cstr_eq(dom_text(proof, "verdict", ""), PROOFS_FAILED))
			(void)problems_add(l, PROBLEM_BACKUP_UNUSABLE, proof->key,
					   "a copy of the project did not work on the backup %s",
					   dom_text(proof, "backup", ""));
}

void proofs_write(struct master *m, struct jw *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct dom *all = read_verdicts(m, &a);
	if (all->first)
		jw_raw(w, "proofs", str_of(dom_json_text(&a, all)));
}
