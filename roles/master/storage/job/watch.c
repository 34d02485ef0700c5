/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/watch.h"

#include "roles/master/volume_index/volume_index.h"

#define CONFLICTS_MAX 20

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

int watch_store(struct volume_job *j, const char *id, struct volume_watch *w)
{
	AUTO_BUF struct buf value = BUF_INIT;
	keyval_Answer answer;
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
	if (!answer.changed || !answer.changed->done)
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

static void begin_anew(protect_Record *r, const void *arg UNUSED)
{
	r->epoch++;
	r->has_standby = r->in_sync = r->ahead = false;
	r->promoted = NULL;
	r->successor = r->history = NULL;
}

int watch_begin_anew(struct volume_job *j, const volume_Volume *v)
{
	return watch_change(j, v->id, begin_anew, NULL);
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
