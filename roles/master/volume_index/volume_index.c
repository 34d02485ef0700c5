/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/volume_index/volume_index.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "proto/records.pb.h"
#include "roles/master/kv/table.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/quorum/recovery.h"
#include "roles/mesos/causes.h"

#define HOME_KEYS VOLUME_KEYS "homes" /* a name follows, with its slash */

/* ---- homes ---- */

static void home_free(volume_Home *home)
{
	if (!home)
		return;
	free(home->dir);
	free(home->agent_id);
	free(home);
}

void volume_index_set_home(struct volume_index *x, const char *name, const volume_Home *home)
{
	if (!home->agent_id) {
		home_free(map_remove_c(&x->homes, name));
		return;
	}
	volume_Home *copy = xmalloc(sizeof(*copy));
	*copy = (volume_Home){ xstrdup(home->dir), xstrdup(home->agent_id), home->size_mb };
	home_free(map_put_c(&x->homes, name, copy));
}

int volume_index_write_home(struct buf *change, const char *name, const volume_Home *home,
			    struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf value = BUF_INIT;
	keyval_Op op = { .has_kind = true,
			 .kind = keyval_OpKind_DELETE,
			 .key = arena_printf(&a, HOME_KEYS "%s", name) };
	if (table_check_key(op.key, e) != 0 || pb_write(volume_Home_fields, home, &value, e) != 0)
		return e->code;
	if (home->agent_id) {
		op.kind = keyval_OpKind_PUT;
		op.value = pb_bytes_put(&a, buf_view(&value));
	}
	return pb_write(keyval_Change_fields, &(keyval_Change){ .ops = &op, .ops_count = 1 },
			change, e);
}

static bool load_home(void *index, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	keyval_Item item;
	volume_Home home;
	if (!str_starts(key, STR(HOME_KEYS "/")))
		return false;
	if (table_item(&a, key, row, &item, &e) == 0 &&
	    pb_read(&a, volume_Home_fields, pb_bytes_view(item.value), &home, &e) == 0 &&
	    volume_dir_is_valid(home.dir))
		volume_index_set_home(index, item.key + strlen(HOME_KEYS), &home);
	else
		LOG(ERROR, "cannot read the record of a volume", "key=" STR_FMT, STR_ARG(key));
	return true;
}

int volume_index_load(struct volume_index *x, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	x->loaded = store_read(x->master->store, &txn, e) == 0 &&
		    kv_each(txn, &keyval_rows, STR(HOME_KEYS "/"), load_home, x, e) == 0;
	return x->loaded ? 0 : e->code;
}

int volume_index_read(const struct volume_index *x, const char *key, struct arena *a,
		      const pb_msgdesc_t *fields, void *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	keyval_Item item;
	int rc = store_read(x->master->store, &txn, e);
	if (rc == 0)
		rc = table_get(txn, a, key, &item, e);
	return rc != 0 ? rc : pb_read(a, fields, pb_bytes_view(item.value), out, e);
}

int64_t volume_index_sizes_mb(const struct volume_index *x, const char *group)
{
	int64_t sum = 0;
	if (!x)
		return 0;
	map_each(&x->homes, row)
		if (volume_is_within(row->key, group))
			sum += ((const volume_Home *)row->value)->size_mb;
	map_each(&x->copies_mb, row)
		if (volume_is_within(row->key, group))
			sum += (intptr_t)row->value;
	return sum;
}

/* ---- reports ---- */

static void report_free(struct agent_volumes *r)
{
	if (!r)
		return;
	map_fini(&r->by_dir);
	arena_fini(&r->arena);
	free(r);
}

static bool is_complete(const volume_Layer *l)
{
	bool all = l->app && l->app[0] == '/';
	for (size_t i = 0; i < l->directories_count; i++)
		all &= l->directories[i].path != NULL;
	for (size_t i = 0; i < l->databases_count; i++)
		all &= l->databases[i].path != NULL;
	return all;
}

static int report_read(struct agent_volumes *r, struct str bytes, struct err *e)
{
	if (pb_read(&r->arena, volume_Report_fields, bytes, &r->report, e) != 0)
		return e->code;
	for (size_t i = 0; i < r->report.copies_count; i++) {
		volume_Copy *c = &r->report.copies[i];
		if (!volume_dir_is_valid(c->dir))
			return err_set(e, E_MALFORMED, "a volume has an invalid directory");
		if (!c->trash)
			(void)map_put_c(&r->by_dir, c->dir, c);
	}
	for (size_t i = 0; i < r->report.layers_count; i++)
		if (!is_complete(&r->report.layers[i]))
			return err_set(e, E_MALFORMED, "a container's layer is incomplete");
	return 0;
}

int volume_index_take_report(struct volume_index *x, const char *agent_id, struct str bytes,
			     struct err *e)
{
	struct agent_volumes *r = xmalloc(sizeof(*r));
	*r = (struct agent_volumes){ .arena = ARENA_INIT_LASTING, .by_dir.borrows = true };
	int rc = report_read(r, bytes, e);
	report_free(rc == 0 ? map_put_c(&x->reports, agent_id, r) : r);
	return rc;
}

const struct agent_volumes *volume_index_report(const struct volume_index *x, const char *agent_id)
{
	return mesos_volumes_peer(x->master->mesos, agent_id) ? map_find_c(&x->reports, agent_id)
							      : NULL;
}

bool volume_index_has_trash(const struct volume_index *x, const char *owner)
{
	map_each(&x->reports, row) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const volume_Report *r = &((const struct agent_volumes *)row->value)->report;
		for (size_t i = 0; i < r->copies_count; i++)
			if (r->copies[i].trash && !r->copies[i].empty &&
			    cstr_eq(volume_owner(&a, volume_name_of_dir(&a, r->copies[i].dir)),
				    owner))
				return true;
	}
	return false;
}

void volume_index_trim(struct volume_index *x)
{
	const char *host, *ip;
	map_each(&x->reports, row)
		if (!mesos_agent_address(x->master->mesos, row->key, &host, &ip))
			report_free(map_remove_c(&x->reports, row->key));
}

void volume_index_clear(struct volume_index *x)
{
	map_each(&x->homes, row)
		home_free(row->value);
	map_each(&x->reports, row)
		report_free(row->value);
	map_fini(&x->homes);
	map_fini(&x->reports);
	map_fini(&x->holds);
	map_fini(&x->isolated);
	map_fini(&x->full);
	map_fini(&x->unrestored);
	map_fini(&x->unadmitted);
	map_fini(&x->switchable);
	map_fini(&x->copied);
	map_fini(&x->automatic);
	map_fini(&x->primaries);
	map_fini(&x->standbys);
	map_fini(&x->updates);
	map_fini(&x->copies_mb);
	*x = (struct volume_index){ .master = x->master };
}

/* ---- for schedulers ---- */

bool volume_index_is_isolated(const struct volume_index *x, const char *ip)
{
	return x && ip &&
	       (intptr_t)map_find_c(&x->isolated, ip) > loop_now_us(x->master->node.loop);
}

bool volume_index_is_full(const struct volume_index *x, const char *key)
{
	return x && map_find_c(&x->full, key);
}

bool volume_index_is_unadmitted(const struct volume_index *x, const char *key)
{
	return x && map_find_c(&x->unadmitted, key);
}

bool volume_index_may_take_over(const struct volume_index *x, const char *key)
{
	return volume_index_is_unadmitted(x, key) && map_find_c(&x->copied, key);
}

bool volume_index_fails_over(const struct volume_index *x, const char *key)
{
	return x && map_find_c(&x->automatic, key);
}

void volume_index_advise_takeover(const struct volume_index *x, const char *key, const char *name,
				  struct causes *out)
{
	causes_add(out, volume_index_fails_over(x, key) ? DUE_FAILS_OVER : DUE_MAY_TAKE_OVER,
		   .name = name);
}

bool volume_index_wants_standby(const struct volume_index *x, const char *name)
{
	return x && map_find_c(&x->primaries, name);
}

bool volume_index_is_switchable(const struct volume_index *x, const char *key)
{
	return x && map_find_c(&x->switchable, key);
}

bool volume_index_is_standby(const struct volume_index *x, const char *name)
{
	return x && map_find_c(&x->standbys, name);
}

bool volume_index_holds(const struct volume_index *x, const char *key)
{
	return x && (map_find_c(&x->holds, key) || volume_index_is_full(x, key) ||
		     map_find_c(&x->unrestored, key) || volume_index_is_unadmitted(x, key));
}

static bool is_named(const struct volume_mount *m)
{
	return cstr_starts(m->dir, VOLUME_DIR_NAMED);
}

static const char *agent_of(const struct volume_index *x, const struct volume_mount *m)
{
	const volume_Home *home = map_find_c(&x->homes, m->name);
	return home ? home->agent_id : NULL;
}

/*
 * A named volume has files but no home if the masters were restored from an older backup, or if it was
 * given up and its node has returned. Only the operator knows whether those files count.
 */
static bool has_unknown_copy(const struct volume_index *x, const struct volume_mount *m)
{
	map_each(&x->reports, row) {
		const struct agent_volumes *r = row->value;
		const volume_Copy *copy = map_find_c(&r->by_dir, m->dir);
		if (copy && !copy->empty && volume_index_report(x, row->key))
			return true;
	}
	return false;
}

static bool admits(const struct volume_index *x, const struct volume_mount *m, const char *agent_id)
{
	const char *at = agent_of(x, m);
	if (!x->loaded || volume_index_holds(x, m->name))
		return false;
	if (at)
		return strcmp(at, agent_id) == 0;
	if (volume_index_is_standby(x, m->name)) /* only its keeper creates it */
		return false;
	return !is_named(m) ||
	       (volume_index_report(x, agent_id) && !x->has_gaps && !has_unknown_copy(x, m));
}

bool volume_index_admits(const struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id)
{
	for (size_t i = 0; x && i < mounts->count; i++)
		if (!admits(x, &mounts->rows[i], agent_id))
			return false;
	return true;
}

void volume_index_tell(const struct volume_index *x, const char *agent_id, const volume_Ask *ask)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct rpc_peer *agent = mesos_volumes_peer(x->master->mesos, agent_id);
	if (agent && pb_write(volume_Ask_fields, ask, &bytes, NULL) == 0)
		rpc_send(agent, dcos_Method_VOLUME_ASK, buf_view(&bytes));
}

static void tell_agent(struct volume_index *x, const char *agent_id, volume_Ask_Verb verb,
		       char *dir)
{
	volume_index_tell(x, agent_id,
			  &(volume_Ask){ .verb = verb, .dirs = &dir, .dirs_count = 1 });
}

/* The launch follows on the same connection, and in the same log. */
static void place(struct volume_index *x, const struct volume_mount *m, const char *agent_id)
{
	volume_Home home = { .dir = m->dir, .agent_id = (char *)agent_id };
	if (cstr_eq(agent_of(x, m), agent_id)) {
		if (!is_named(m))
			tell_agent(x, agent_id, volume_Ask_Verb_EXPECT, m->dir);
		return;
	}
	tell_agent(x, agent_id, volume_Ask_Verb_CREATE, m->dir);
	volume_index_set_home(x, m->name, &home);
	LOG(INFO, "volume placed", "volume=%s agent=%s", m->name, agent_id);
}

/* Writes the home for every launch: the first attempt may have failed together with its launch. */
void volume_index_settle(struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id)
{
	for (size_t i = 0; x && x->loaded && i < mounts->count; i++) {
		const struct volume_mount *m = &mounts->rows[i];
		AUTO_BUF struct buf change = BUF_INIT;
		struct err e = { 0 };
		place(x, m, agent_id);
		if (volume_index_write_home(&change, m->name, map_find_c(&x->homes, m->name), &e) ==
		    0)
			store_propose_forget(x->master->store, rec_Op_OP_KV, buf_view(&change));
		else
			LOG(ERROR, "the place of a volume is not recorded",
			    "volume=%s error=\"%s\"", m->name, e.text);
	}
}

void volume_index_follow(struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id)
{
	for (struct volume_mount *m = mounts->rows; m && m < mounts->rows + mounts->count; m++) {
		const char *at = agent_of(x, m);
		if (is_named(m) || cstr_eq(at, agent_id) || volume_index_holds(x, m->name))
			continue;
		if (!at || mesos_volumes_user(x->master->mesos, agent_id, m->dir, false, NULL))
			volume_index_settle(x, &(struct volume_mounts){ .rows = m, .count = 1 },
					    agent_id);
	}
}

static bool is_member(const struct volume_index *x, const char *agent_id)
{
	const char *host, *ip;
	return mesos_agent_address(x->master->mesos, agent_id, &host, &ip);
}

bool volume_index_may_restore(const struct volume_index *x, const char *name, const char *agent_id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	volume_Status status;
	volume_Schedule schedule;
	if (!x)
		return false;
	if (volume_index_read(x, VOLUME_KEY_STATUS, &a, volume_Status_fields, &status, &e) != 0)
		status = (volume_Status){ 0 };
	for (size_t i = 0; i < status.volumes_count; i++) {
		const volume_Saved *last = &status.volumes[i];
		if (!cstr_eq(last->name, name) || last->unix_us == 0)
			continue;
		if (!last->agent_id || status.repository_id ||
		    (!cstr_eq(last->agent_id, agent_id) && is_member(x, last->agent_id)))
			return true;
	}
	/* Restored masters have no record of the backup that they came from. */
	return quorum_recovered_us(x->master->quorum) > status.good_us &&
	       volume_index_read(x, VOLUME_KEY_SCHEDULE, &a, volume_Schedule_fields, &schedule,
				 &e) == 0;
}

void volume_index_advise(const struct volume_index *x, const char *name, const char *agent_id,
			 struct causes *out)
{
	if (!x || volume_index_is_standby(x, name)) /* its keeper builds another */
		return;
	if (!volume_index_may_restore(x, name, agent_id))
		causes_add(out, DUE_NO_BACKUP, .name = name);
	else if (is_member(x, agent_id))
		causes_add(out, DUE_MAY_RESTORE);
	else
		causes_add(out, DUE_MUST_RESTORE);
}

static void explain_trouble(const struct volume_index *x, const char *name, const char *agent_id,
			    struct causes *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *host, *trouble = mesos_agent_trouble(x->master->mesos, agent_id, &a, &host);
	causes_add(out, DUE_VOLUME_AWAY, .name = name, .host = host, .detail = trouble);
	if (!mesos_agent_is_silent(x->master->mesos, agent_id))
		return;
	if (volume_index_may_take_over(x, name))
		volume_index_advise_takeover(x, name, name, out);
	else
		volume_index_advise(x, name, agent_id, out);
}

bool volume_index_explain(const struct volume_index *x, const struct volume_mounts *mounts,
			  struct causes *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *others = NULL, *host;
	size_t before = out->count;
	for (size_t i = 0; x && i < mounts->count && out->count == before; i++) {
		const char *name = mounts->rows[i].name, *at = agent_of(x, &mounts->rows[i]);
		const char *trouble =
			at ? mesos_agent_trouble(x->master->mesos, at, &a, &host) : NULL;
		const bool is_away = trouble && !map_find_c(&x->holds, name) &&
				     mesos_agent_is_silent(x->master->mesos, at);
		if (volume_index_is_full(x, name))
			causes_add(out, DUE_VOLUME_FULL, .name = name);
		else if (is_away)
			explain_trouble(x, name, at, out);
		else if (volume_index_is_unadmitted(x, name) && !map_find_c(&x->holds, name))
			causes_add(out, DUE_VOLUME_UNADMITTED, .name = name);
		else if (volume_index_holds(x, name))
			causes_add(out, DUE_VOLUME_HELD, .name = name);
		else if (trouble)
			explain_trouble(x, name, at, out);
		else if (!at && is_named(&mounts->rows[i]) && has_unknown_copy(x, &mounts->rows[i]))
			causes_add(out, DUE_UNKNOWN_COPY, .name = name);
		else if (!at && is_named(&mounts->rows[i]) && x->has_gaps)
			causes_add(out, DUE_MASTERS_RESTORED, .name = name);
		else if (at && others && strcmp(at, others) != 0)
			causes_add(out, DUE_VOLUMES_APART, .name = name);
		others = at ? at : others;
	}
	return out->count > before;
}
