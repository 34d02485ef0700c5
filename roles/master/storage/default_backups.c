/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/default_backups.h"

#include "net/base/file.h"
#include "net/base/log.h"
#include "roles/data/backup_passphrase.h"
#include "roles/master/marathon/model.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/safeguards/defaults.h"
#include "roles/master/storage/storage_int.h"

static bool is_covered(const struct master *m, const char *user)
{
	const struct app *app = app_find(m->marathon, user);
	const struct spec *s = app ? app->spec : NULL;
	return !s || cstr_starts(s->managed_by ? s->managed_by : "", "compose:") ||
	       strstr(s->json, "\"DCOS_PACKAGE_NAME\":");
}

bool default_backups_leave_out(const struct master *m, const volume_Volume *v)
{
	for (size_t i = 0; i < v->users_count; i++)
		if (is_covered(m, v->users[i]))
			return false;
	return select_is_live(v) && v->users_count > 0;
}

void default_backups_list_left_out(struct storage *s, struct arena *a, volume_Operation *o)
{
	const struct volume_list all = inventory_list(s, a);
	o->spared = arena_array(a, char *, all.count + 1);
	volume_each(&all, v)
		if (default_backups_leave_out(s->master, v))
			o->spared[o->spared_count++] = v->id;
}

/* NULL while the cluster has no place for a store, or nothing that would need one. */
static const char *choose_node(struct storage *s, struct arena *a)
{
	const struct master *m = s->master;
	const char *id;
	if (mesos_volumes_find_agent(m->mesos, m->node.ip, &id, &(struct err){ 0 }) == 0)
		return m->node.ip;
	const struct volume_list all = inventory_list(s, a);
	volume_each(&all, v)
		if (v->state == volume_Volume_State_READY && v->users_count > 0 &&
		    !default_backups_leave_out(m, v))
			return v->node;
	return NULL;
}

/* An operation is remembered for some minutes after its end, which spaces the attempts. */
static bool was_tried(const struct storage *s)
{
	map_each(&s->operations, row)
		if (((const struct storage_op *)row->value)->operation->type ==
		    volume_Operation_Type_BACKUP_SCHEDULE)
			return true;
	return false;
}

void default_backups_begin(struct storage *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = NULL, *passphrase = NULL;
	struct master *m = s->master;
	struct storage_op *op;
	struct err e = { 0 };
	if (m->node.rehearsal || inventory_schedule(s, &a) || was_tried(s) ||
	    !safeguards_hold_now(m, GUARD_BACKUPS, NULL))
		return;
	const char *node = choose_node(s, &a);
	if (!node)
		return;
	path = node_path(&m->node, BACKUP_PASSPHRASE_FILE);
	volume_Operation set = { .type = volume_Operation_Type_BACKUP_SCHEDULE,
				 .store = arena_printf(&a, "%s:" SAFEGUARDS_STORE_DIRECTORY, node),
				 .by_default = true };
	const bool is_told = access(arena_printf(&a, "%s" BACKUP_PASSPHRASE_TOLD, path), F_OK) == 0;
	set.passphrase_place = is_told ? BACKUP_PASSPHRASE_OF_ROOT
				       : arena_printf(&a, "%s on %s", path, m->node.ip);
	if (backup_passphrase_open(path, &passphrase, &e) == 0) {
		set.passphrase = passphrase;
		(void)storage_op_start(s, &set, NULL, &op, &e);
	}
	if (e.code != 0)
		LOG(WARN, "cannot schedule the nightly backups", "error=\"%s\"", e.text);
	else
		LOG(INFO, "scheduling the nightly backups", "store=%s passphrase=%s", set.store,
		    path);
}
