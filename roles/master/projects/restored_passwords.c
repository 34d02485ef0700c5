/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/restored_passwords.h"

#include "net/base/log.h"
#include "roles/data/known_passwords.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/projects/project_ops.h"
#include "roles/master/projects/projects_int.h"
#include "roles/master/quorum/own_client.h"
#include "roles/master/secrets/secrets.h"

static bool has_known_passwords(struct master *m, struct arena *a, const char *project)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err absent = { 0 };
	size_t count = 0;
	struct app **apps = apps_within(m->marathon, a, project, &count);
	if (store_read(m->store, &txn, &absent) != 0)
		return false;
	for (size_t i = 0; i < count; i++)
		if (secret_store_changed(
			    txn, arena_printf(a, "%s" KNOWN_PASSWORDS_ENDING, apps[i]->id + 1),
			    &(uint64_t){ 0 }, &absent) == 0)
			return true;
	return false;
}

void restored_passwords_mend(struct master *m, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	if (!project_ops_are_open(m->projects->operations) || !has_known_passwords(m, &a, project))
		return;
	const struct project_record *record = projects_record(m->projects, project, &a);
	if (!record)
		return;
	AUTO_FREE char *root = own_client_root_token(m);
	const struct project_op_order order = {
		.wanted = { .type = project_Operation_Type_PASSWORD,
			    .name = (char *)record->name,
			    .group = path_parent(&a, project),
			    .password = &(project_Password){ .only_mends = true } },
		.project = project,
		.token = root,
	};
	if (project_ops_start(m->projects->operations, &order, &(struct project_op *){ NULL },
			      &e) != 0)
		LOG(INFO, "restored passwords are left to another operation",
		    "project=%s error=\"%s\"", project, e.text);
}
