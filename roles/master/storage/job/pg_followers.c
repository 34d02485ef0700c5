/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/pg_followers.h"

#include "net/base/time.h"
#include "roles/master/storage/job/second_copy.h"

#define LOOK_US     SEC
#define PASS_US     (10 * SEC)
#define PASS_MAX_US (2 * MINUTE)
#define REST_FACTOR 10 /* with very many files, the passes take this part of the time */

int pg_mirror_open(struct volume_job *j, struct arena *a, const struct volume_watch *w,
		   bool for_switch, struct pg_mirror *out)
{
	const struct volume_list followers = select_followers(j->arena, &w->group, w->primary);
	volume_Ask send = { .verb = volume_Ask_Verb_SEND, .sources_count = 1 };
	volume_Ask mirror = { .verb = volume_Ask_Verb_MIRROR,
			      .last = for_switch,
			      .copy_id = w->record->id,
			      .dirs_count = 1 };
	*out = (struct pg_mirror){ .volumes = arena_array(a, struct mirrored_volume,
							  followers.count + 1) };
	volume_each(&followers, v) {
		struct mirrored_volume *m = &out->volumes[out->count++];
		send.sources = mirror.dirs = &v->dir;
		if (remote_open_lasting(j, a, job_node_of(v), send, &m->from) != 0)
			return j->err.code;
		mirror.bytes += m->from.bytes;
		if (remote_open_lasting(j, a, job_node_of(w->standby), mirror, &m->to) != 0)
			return j->err.code;
	}
	return 0;
}

int pg_mirror_pass(struct pg_mirror *m, bool last)
{
	int rc = 0;
	for (size_t i = 0; rc == 0 && i < m->count; i++) {
		m->volumes[i].from.last = m->volumes[i].to.last = last;
		rc = remote_relay(&m->volumes[i].from, &m->volumes[i].to);
	}
	return rc;
}

/* The database must not stay down for the lack of its dumps. */
int pg_followers_install(struct volume_job *j, const struct volume_watch *w)
{
	const struct volume_list followers = select_followers(j->arena, &w->group, w->primary);
	volume_each(&followers, v) {
		volume_Ask ask = { .verb = volume_Ask_Verb_ADOPT,
				   .copy_id = w->record->id,
				   .dirs = &v->dir,
				   .dirs_count = 1 };
		int64_t as_of_us = v->replicas_count > 0 ? v->replicas->as_of_us : 0;
		int rc = remote_ask(j, job_node_of(w->standby), ask);
		if (rc == E_NOTFOUND) {
			leader_say(j, "%s had no copy yet, and begins empty; its files stay on %s",
				   v->name, v->node);
			as_of_us = 0;
			ask.verb = volume_Ask_Verb_CREATE;
			rc = remote_ask(j, job_node_of(w->standby), ask);
		}
		if (rc == 0 && v->state == volume_Volume_State_UNREACHABLE)
			rc = replace_note_superseded(j, v, as_of_us);
		if (rc != 0)
			return rc;
	}
	return 0;
}

/* ---- the keeper ---- */

struct mirror_keeper {
	struct volume_job *job;
	struct arena arena;          /* has the next two, and the report's place */
	const char *subject;         /* what is mirrored, and where to; NULL: nothing */
	struct pg_mirror mirrors[2]; /* they take the passes in turn */
	size_t passes;
	protect_Replica report;
	struct err failure;
	int64_t due_us;
};

static void close_mirror(struct mirror_keeper *k)
{
	if (k->subject)
		leader_unlock(k->job); /* ends its sessions */
	k->subject = NULL;
	k->passes = 0;
	k->report.snapshots_us = 0;
}

/* NULL while there is no standby, or the primary's files may not count. */
static const char *subject_of(struct arena *a, const struct volume_watch *w,
			      const struct volume_list *followers)
{
	if (!w->standby || !w->record->has_standby || w->record->promoted || !w->is.admitted ||
	    !w->is.standby->connected || !w->is.primary->connected)
		return NULL;
	const char *text = arena_printf(a, "%s %s", w->primary->agent_id, w->standby->agent_id);
	volume_each(followers, v)
		text = arena_printf(a, "%s %s", text, v->id);
	return text;
}

/* The oldest time for which the standby's node has snapshots of all followers, or 0. */
static int64_t find_reach(struct volume_job *j, const struct volume_watch *w)
{
	const struct volume_list followers = select_followers(j->arena, &w->group, w->primary);
	volume_Ask ask = copy_ask(j->arena, volume_Ask_Verb_SNAPSHOT, w->record, &followers);
	struct remote_copier found;
	ask.patience_us = PASS_US;
	return remote_open(j, job_node_of(w->standby), ask, &found) == 0 ? found.first.unix_us : 0;
}

/* A takeover has used the mirror up, or the standby has left it behind. */
static bool has_lost_mirror(const struct mirror_keeper *k, const struct volume_watch *w)
{
	return k->report.place && !w->record->promoted &&
	       (!w->standby || !cstr_eq(k->report.place, w->standby->node));
}

static void take_pass(struct mirror_keeper *k, const struct volume_watch *w, const char *subject)
{
	const int64_t begun_us = time_now_us(), unix_us = time_unix_us();
	int rc = 0;
	if (!k->subject) {
		arena_reset(&k->arena);
		k->subject = arena_strdup(&k->arena, subject);
		k->report.place = arena_strdup(&k->arena, w->standby->node);
	}
	struct pg_mirror *m = &k->mirrors[k->passes % ARRAY_LEN(k->mirrors)];
	if (k->passes++ < ARRAY_LEN(k->mirrors))
		rc = pg_mirror_open(k->job, &k->arena, w, false, m);
	if (rc == 0 && pg_mirror_pass(m, false) == 0) {
		k->report.state = protect_Replica_State_FOLLOWING;
		k->report.as_of_us = unix_us;
		k->report.snapshots_us = find_reach(k->job, w);
		k->report.why = NULL;
	} else {
		k->failure = k->job->err;
		k->report.state = protect_Replica_State_TROUBLED;
		k->report.why = k->failure.text;
		close_mirror(k);
	}
	const int64_t rest_us = MIN(REST_FACTOR * (time_now_us() - begun_us), (int64_t)PASS_MAX_US);
	k->due_us = time_now_us() + MAX(rest_us, (int64_t)PASS_US);
}

static int64_t keeper_round(void *keeper)
{
	struct mirror_keeper *k = keeper;
	struct volume_job *j = k->job;
	const volume_Call report = { .replicas = &k->report, .replicas_count = 1 };
	struct volume_watch w;
	if (watch_take(j, j->operation->volume, &report, &w) != 0 || !w.record || !w.primary)
		return 0;
	const struct volume_list followers = select_followers(j->arena, &w.group, w.primary);
	const char *subject = subject_of(j->arena, &w, &followers);
	if (!followers.rows || !followers.rows->follows)
		return 0;
	if (has_lost_mirror(k, &w)) {
		close_mirror(k);
		k->report = (protect_Replica){ .kind = protect_Replica_Kind_FOLLOWERS };
		k->report.why = "a failover now may start this volume empty";
		k->due_us = 0;
	} else if (!subject || (k->subject && !cstr_eq(subject, k->subject))) {
		close_mirror(k);
		if (k->report.state != protect_Replica_State_STARTING)
			k->report.why = NULL;
		k->report.state = protect_Replica_State_STARTING;
		k->due_us = 0;
	} else if (time_now_us() >= k->due_us &&
		   (k->passes >= ARRAY_LEN(k->mirrors) || !w.is.locked)) {
		take_pass(k, &w, subject); /* a job with the lock may have a mirror of its own */
	}
	return LOOK_US;
}

int pg_keep_followers(struct volume_job *j)
{
	struct mirror_keeper k = { .job = j,
				   .arena = ARENA_INIT,
				   .report.kind = protect_Replica_Kind_FOLLOWERS };
	const int rc = watch_keep(j, keeper_round, &k);
	arena_fini(&k.arena);
	return rc;
}
