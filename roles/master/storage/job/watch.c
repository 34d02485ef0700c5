/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/watch.h"

#include "net/base/time.h"
#include "roles/master/volume_index/volume_index.h"

#define CONFLICTS_MAX  20
#define TAKEOVERS_KEPT 10

int watch_take(struct volume_job *j, const char *id, const volume_Call *report,
	       struct volume_watch *out)
{
	volume_Call call = report ? *report : (volume_Call){ 0 };
	volume_Answer answer;
	call.verb = volume_Call_Verb_WATCH;
	call.text = (char *)id;
	if (leader_call(j, &call, j->arena, &answer) != 0)
		return j->err.code;
	*out = (struct volume_watch){ .is = *answer.watch,
				      .record = answer.watch->record,
				      .kin = { answer.volumes, answer.volumes_count,
					       answer.volumes_count } };
	volume_each(&out->kin, v) {
		if (select_is_live(v) && cstr_eq(v->id, id))
			out->primary = v;
		else if (select_is_live(v) && out->record &&
			 cstr_eq(v->name, out->record->standby_volume))
			out->standby = v;
		if (select_is_live(v) && v != out->standby)
			(void)select_add(j->arena, &out->group, v);
	}
	return 0;
}

static void check_record(const protect_Record *r)
{
	assert(select_copies_files(r) == (r->members_count > 0));
	assert(!r->has_standby || r->method == protect_Record_Method_POSTGRES);
	assert(!r->in_sync || r->has_standby);
	assert(!r->promoted || r->has_standby);
	assert(!r->promoted || r->successor);
}

int watch_store(struct volume_job *j, const char *id, struct volume_watch *w)
{
	AUTO_BUF struct buf value = BUF_INIT;
	keyval_Answer answer;
	if (w->record)
		check_record(w->record);
	if (w->record && pb_write(protect_Record_fields, w->record, &value, &j->err) != 0)
		return j->err.code;
	keyval_Op op = { .has_kind = true,
			 .kind = w->record ? keyval_OpKind_PUT : keyval_OpKind_DELETE,
			 .key = arena_printf(j->arena, VOLUME_KEY_PROTECTED "%s", id),
			 .value = w->record ? pb_bytes_put(j->arena, buf_view(&value)) : NULL,
			 .has_if_revision = true,
			 .if_revision = w->is.revision };
	keyval_Change change = { .ops = &op, .ops_count = 1 };
	if (master_client_kv(&j->client, &(keyval_Call){ .change = &change }, j->arena, &answer,
			     &j->err) != 0)
		return j->err.code;
	j->outdated = !answer.changed || !answer.changed->done;
	if (j->outdated)
		return err_set(&j->err, E_CONFLICT,
			       "the volume's protection has changed meanwhile; try again");
	w->is.revision = answer.changed->revision;
	return 0;
}

int watch_change(struct volume_job *j, const char *id,
		 void (*change)(protect_Record *r, const void *arg), const void *arg)
{
	int rc = E_CONFLICT;
	for (int tries = 0; rc == E_CONFLICT && tries < CONFLICTS_MAX; tries++) {
		struct volume_watch w;
		rc = watch_take(j, id, NULL, &w);
		if (rc != 0 || !w.record)
			return rc;
		change(w.record, arg);
		rc = watch_store(j, w.record->id, &w);
	}
	return rc;
}

int watch_repeat(struct volume_job *j, job_fn *command)
{
	for (int tries = 1;; tries++) {
		j->outdated = false;
		const int rc = command(j);
		if (rc == 0 || !j->outdated || tries == CONFLICTS_MAX)
			return rc;
		if (leader_list(j) != 0)
			return j->err.code;
	}
}

static char *unprotected_key(struct volume_job *j, const volume_Volume *v)
{
	return arena_printf(j->arena, VOLUME_KEYS "unprotected/%s", v->id);
}

int watch_note_unprotected(struct volume_job *j, const volume_Volume *v, bool is)
{
	keyval_Answer answer;
	keyval_Op op = { .has_kind = true,
			 .kind = is ? keyval_OpKind_PUT : keyval_OpKind_DELETE,
			 .key = unprotected_key(j, v),
			 .value = is ? pb_bytes_put(j->arena, str_of(v->name)) : NULL };
	keyval_Change change = { .ops = &op, .ops_count = 1 };
	return master_client_kv(&j->client, &(keyval_Call){ .change = &change }, j->arena, &answer,
				&j->err);
}

int watch_was_unprotected(struct volume_job *j, const volume_Volume *v, bool *out)
{
	keyval_Answer answer;
	const int rc = master_client_kv(&j->client, &(keyval_Call){ .get = unprotected_key(j, v) },
					j->arena, &answer, &j->err);
	*out = rc == 0 && answer.items_count > 0;
	return rc == E_NOTFOUND ? 0 : rc;
}

static void end_trial(protect_Record *r, const void *arg UNUSED)
{
	r->trial_job = NULL;
}

int watch_end_trial(struct volume_job *j, const char *id)
{
	return watch_change(j, id, end_trial, NULL);
}

void watch_set_members(struct arena *a, protect_Record *r, const struct volume_list *group)
{
	r->name = group->rows->name;
	r->key = (char *)select_key(group->rows);
	r->members = arena_array(a, protect_Member, group->count);
	r->members_count = 0;
	volume_each(group, v)
		r->members[r->members_count++] = (protect_Member){ v->id, v->name, v->dir };
}

struct failover_record watch_roles(const protect_Record *r)
{
	struct failover_record roles = { .epoch = MAX(r->epoch, (uint64_t)1),
					 .has_standby = r->has_standby,
					 .in_sync = r->has_standby && r->in_sync,
					 .standby_run = r->standby_run };
	if (r->promoted)
		roles.promoted = (struct failover_end){ r->promoted->timeline, r->promoted->lsn };
	return roles;
}

void watch_apply(struct arena *a, protect_Record *r, enum failover_step step,
		 const struct failover_facts *f)
{
	const struct failover_record roles = failover_apply(watch_roles(r), step, f);
	if (step == FAILOVER_DROP && r->promoted && r->takeovers_count > 0)
		r->takeovers_count--; /* the promotion is undone */
	r->epoch = roles.epoch;
	r->has_standby = roles.has_standby;
	r->in_sync = roles.in_sync;
	r->standby_run = roles.standby_run;
	r->promoted = roles.promoted.timeline != 0 ? arena_new(a, protect_Position) : NULL;
	if (r->promoted)
		*r->promoted = (protect_Position){ .timeline = roles.promoted.timeline,
						   .lsn = roles.promoted.lsn };
	else
		r->successor = NULL;
}

void watch_add_takeover(struct arena *a, protect_Record *r, protect_Takeover t)
{
	const pb_size_t kept = MIN(r->takeovers_count, (pb_size_t)(TAKEOVERS_KEPT - 1));
	protect_Takeover *all = arena_array(a, protect_Takeover, kept + 1);
	for (size_t i = 0; i < kept; i++)
		all[i] = r->takeovers[r->takeovers_count - kept + i];
	t.unix_us = time_unix_us();
	t.epoch = r->epoch;
	all[kept] = t;
	r->takeovers = all;
	r->takeovers_count = kept + 1;
}

static void begin_anew(protect_Record *r, const void *job)
{
	const struct volume_job *j = job;
	watch_apply(j->arena, r, FAILOVER_DROP, &(struct failover_facts){ 0 });
	r->ahead = false;
	r->history = NULL;
}

int watch_begin_anew(struct volume_job *j, const volume_Volume *v)
{
	return watch_change(j, v->id, begin_anew, j);
}

int watch_keep(struct volume_job *j, int64_t (*round)(void *arg), void *arg)
{
	struct arena *const lasting = j->arena;
	for (int64_t pause_us = 1; pause_us != 0 && j->client.peer;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		master_client_pause(&j->client, pause_us);
		j->arena = &a;
		pause_us = round(arg);
		j->arena = lasting;
	}
	return j->client.peer ? 0 : err_set(&j->err, E_CLOSED, "the leader has gone");
}
