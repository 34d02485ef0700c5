/* SPDX-License-Identifier: Apache-2.0 */
/* The job's side of roles/agent/copier/copy_lead.c and copy_follow.c. */
#include <errno.h>

#include "net/base/time.h"
#include "roles/data/anchor_volume.h"
#include "roles/master/storage/job/second_copy.h"

#define LOOK_US      (10 * SEC)
#define FAILURES_MAX 5 /* then the snapshot is sent whole */

/* ---- the group and its nodes ---- */

volume_Ask copy_ask(struct arena *a, volume_Ask_Verb verb, const protect_Record *r,
		    const struct volume_list *volumes)
{
	volume_Ask ask = { .verb = verb, .copy_id = r->id, .snapshots = copy_has_snapshots(r) };
	if (!volumes)
		return ask;
	ask.sources = arena_array(a, char *, volumes->count + 1);
	volume_each(volumes, v) {
		ask.sources[ask.sources_count++] = v->dir;
		ask.limit_bytes += verb == volume_Ask_Verb_CONVERT ? v->size_mb * MIB : 0;
	}
	return ask;
}

struct job_node copy_node(const struct volume_watch *w)
{
	return (struct job_node){ .agent_id = w->record->copy_agent, .name = w->is.standby->node };
}

bool copy_is_readable(const struct volume_list *group)
{
	volume_each(group, v)
		if (v->state != volume_Volume_State_READY ||
		    !cstr_eq(v->agent_id, group->rows->agent_id))
			return false;
	return group->count > 0;
}

const char *copy_obstacle(struct arena *a, const struct volume_list *group)
{
	volume_each(group, v) {
		if (v->protection == protect_Record_Method_POSTGRES)
			return arena_printf(
				a,
				"%s is used by the same services, and is protected as a database; "
				"run `dcos volume unprotect %s` to copy them together",
				v->name, v->name);
		if (volume_is_anchor(v->name))
			return arena_printf(
				a,
				"%s stands for data in a hostPath, which would stay behind; put "
				"that into a named volume with `dcos volume import`",
				v->name);
		if (v->kind == volume_Volume_Kind_DOCKER || v->own_disk)
			return arena_printf(a,
					    "%s %s; copy it to a named volume with `dcos volume "
					    "export` and `import`",
					    v->name,
					    v->own_disk ? "is on a disk of its own"
							: "is a Docker volume of one server");
	}
	return NULL;
}

const volume_Volume *copy_lacks(const protect_Instant *head, const struct volume_list *group)
{
	volume_each(group, v) {
		bool found = false;
		for (size_t i = 0; head && i < head->dirs_count; i++)
			found |= cstr_eq(head->dirs[i], v->dir);
		if (!found)
			return v;
	}
	return NULL;
}

int64_t copy_room_bytes(const protect_Record *r, int64_t bytes)
{
	return copy_has_snapshots(r) ? volume_pool_bytes(bytes) : 2 * bytes;
}

int copy_choose(struct volume_job *j, const protect_Record *r, const struct volume_list *group,
		int64_t bytes, struct job_node *out)
{
	volume_Ask look = copy_ask(j->arena, volume_Ask_Verb_LOOK, r, NULL);
	look.bytes = copy_room_bytes(r, bytes);
	look.patience_us = LOOK_US;
	if (leader_choose(j, group, NULL, false, out) != 0)
		return j->err.code;
	if (remote_ask(j, *out, look) == 0)
		return 0;
	const struct err refusal = j->err;
	for (struct job_node node = { 0 }; leader_next_node(j, &node) == 0;)
		if (!cstr_eq(node.agent_id, group->rows->agent_id) &&
		    leader_choose(j, group, node.agent_id, false, out) == 0 &&
		    remote_ask(j, *out, look) == 0)
			return 0;
	j->err = refusal;
	return refusal.code;
}

/* Where a volume's files are on r->to after the replacement, or NULL. */
static char *future_source(const struct replacement *r, const volume_Volume *v)
{
	for (size_t i = 0; i < r->volumes.count; i++)
		if (cstr_eq(r->volumes.rows[i].dir, v->dir))
			return r->sources[i];
	return cstr_eq(v->agent_id, r->to.agent_id) ? v->dir : NULL;
}

static int check_both_nodes(struct volume_job *j, const struct replacement *r,
			    const struct volume_watch *w)
{
	volume_Ask look = copy_ask(j->arena, volume_Ask_Verb_LOOK, w->record, &w->group);
	struct remote_copier found;
	look.sources_count = 0;
	volume_each(&w->group, v)
		if (future_source(r, v))
			look.sources[look.sources_count++] = future_source(r, v);
	if (remote_open(j, r->to, look, &found) != 0)
		return j->err.code;
	look.sources_count = 0;
	look.bytes = look.snapshots ? volume_pool_bytes(found.bytes) : found.bytes;
	if (remote_ask(j, r->to, look) != 0)
		return j->err.code;
	return w->is.standby->connected ? remote_ask(j, copy_node(w), look) : 0;
}

int copy_check_room(struct volume_job *j, const struct replacement *r, const volume_Volume *member)
{
	struct volume_watch w;
	if (watch_take(j, member->id, NULL, &w) != 0)
		return j->err.code;
	if (!w.record || w.record->ahead || check_both_nodes(j, r, &w) == 0)
		return 0;
	return err_wrap(&j->err, "%s could not be protected again, so nothing was stopped",
			member->name);
}

/* ---- the link ---- */

static struct arena *new_arena(void)
{
	struct arena *a = xmalloc(sizeof(*a));
	*a = (struct arena)ARENA_INIT;
	return a;
}

static void free_arena(struct arena *a)
{
	if (a)
		arena_fini(a);
	free(a);
}

static void set_head(struct copy_link *l, const protect_Instant *head)
{
	struct arena *old = l->memory;
	l->memory = new_arena();
	l->head = head ? PB_DUP(l->memory, protect_Instant, head, &(struct err){ 0 }) : NULL;
	free_arena(old);
}

void copy_link_close(struct copy_link *l)
{
	if (l->from.session)
		remote_close(&l->from);
	if (l->to.session)
		remote_close(&l->to);
	l->from = l->to = (struct remote_copier){ 0 };
	free_arena(MOVE(l->sessions));
}

void copy_link_fini(struct copy_link *l)
{
	copy_link_close(l);
	free_arena(l->memory);
	*l = (struct copy_link){ 0 };
}

int copy_link_look(struct volume_job *j, struct copy_link *l, const struct volume_watch *w)
{
	const volume_Ask look = { .verb = volume_Ask_Verb_LOOK,
				  .copy_id = w->record->id,
				  .patience_us = LOOK_US };
	struct remote_copier copy, volumes;
	l->ahead = false;
	if (remote_open(j, copy_node(w), look, &copy) != 0)
		return j->err.code;
	set_head(l, copy.first.instant);
	if (!l->head || l->head->epoch < w->record->epoch || !copy_is_readable(&w->group))
		return 0;
	if (remote_open(j, job_node_of(w->group.rows), look, &volumes) != 0)
		return j->err.code;
	l->ahead = l->head->serial > volumes.first.serial;
	return 0;
}

static int link_open(struct volume_job *j, struct copy_link *l, const struct volume_watch *w)
{
	const volume_Ask lead = copy_ask(j->arena, volume_Ask_Verb_LEAD, w->record, &w->group);
	const volume_Ask follow = copy_ask(j->arena, volume_Ask_Verb_FOLLOW, w->record, NULL);
	l->sessions = new_arena();
	l->epoch = w->record->epoch;
	if (remote_open_lasting(j, l->sessions, job_node_of(w->group.rows), lead, &l->from) != 0 ||
	    remote_open_lasting(j, l->sessions, copy_node(w), follow, &l->to) != 0)
		return j->err.code;
	l->to.last = true; /* each tree is compared */
	/* A disk cannot go back in time while its session lasts, so this look holds for all rounds. */
	if (copy_link_look(j, l, w) != 0)
		return j->err.code;
	return l->ahead ? err_set(&j->err, E_CONFLICT, "the copy is newer than the volumes") : 0;
}

/* A task that started during the freeze would not be frozen. */
static int take_instant(struct volume_job *j, struct copy_link *l, const struct volume_watch *w,
			bool freezes, protect_Instant *next)
{
	volume_Piece taken;
	int rc = remote_step(&l->from, (volume_Ask){ .instant = next }, j->arena, &taken);
	if (rc == 0 && freezes)
		rc = leader_await(j, volume_Call_Verb_HOLD, &w->group);
	const int64_t begun_us = time_now_us();
	next->unix_us = time_unix_us();
	if (rc == 0)
		rc = remote_step(&l->from, (volume_Ask){ .last = true }, j->arena, &taken);
	l->frozen_us = freezes ? time_now_us() - begun_us : 0;
	if (freezes)
		leader_resume(j);
	if (rc != 0)
		return rc;
	if (!taken.instant)
		return err_set(&j->err, E_MALFORMED, "the copier names no instant");
	l->omission.code = 0;
	if (taken.warning)
		(void)err_set(
			&l->omission, E_UNSUPPORTED,
			"it lacks the btrfs subvolume '%.80s'; `dcos volume unprotect %s` and "
			"`protect` make that a plain directory",
			taken.warning, w->record->name);
	next->name = taken.instant->name;
	next->parent = taken.instant->parent;
	next->bytes = taken.instant->bytes;
	return 0;
}

static int send_instant(struct volume_job *j, struct copy_link *l, const struct volume_watch *w,
			enum copy_round kind)
{
	const volume_Ask all = copy_ask(j->arena, volume_Ask_Verb_LEAD, w->record, &w->group);
	protect_Instant next = {
		.parent = l->head && l->failures < FAILURES_MAX ? l->head->name : NULL,
		.epoch = l->epoch,
		.serial = MAX(l->head ? l->head->serial : 0, copy_first_serial(l->epoch)) + 1,
		.dirs = all.sources,
		.dirs_count = all.sources_count
	};
	struct volume_watch now;
	volume_Piece ready;
	l->failures %= FAILURES_MAX;
	if (take_instant(j, l, w, kind != COPY_ROUND_STOPPED && !all.snapshots, &next) != 0)
		return j->err.code;
	const volume_Ask receive = { .instant = &next,
				     .until_us = kind == COPY_ROUND_USUAL ? time_unix_us() : 0 };
	if (watch_take(j, w->record->id, NULL, &now) != 0)
		return j->err.code;
	if (!now.record || now.record->epoch != l->epoch)
		return err_set(&j->err, E_CONFLICT, "the files are being replaced");
	if (remote_step(&l->to, receive, j->arena, &ready) != 0)
		return j->err.code;
	if (remote_relay(&l->from, &l->to) != 0) {
		l->failures += j->err.code == E_IO && !strstr(j->err.text, strerror(ENOSPC));
		/* After a switchover, older versions of `btrfs receive` miss the source of a clone. */
		if (strstr(j->err.text, "ERROR: clone"))
			l->failures = FAILURES_MAX;
		return j->err.code;
	}
	l->failures = 0;
	set_head(l, &next);
	return 0;
}

int copy_link_round(struct volume_job *j, struct copy_link *l, const struct volume_watch *w,
		    enum copy_round kind)
{
	if ((l->sessions || link_open(j, l, w) == 0) && send_instant(j, l, w, kind) == 0)
		return 0;
	copy_link_close(l);
	return j->err.code;
}
