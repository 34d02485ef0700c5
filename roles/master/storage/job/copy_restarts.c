/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A conversion exchanges each volume for an equal one, so a job may die at any point of it. A takeover
 * is a replacement (replace.c) whose files are already there. From its claim on no user starts, so
 * the next keeper can finish it, or undo it unless it was committed.
 */
#include "roles/master/storage/job/second_copy.h"

static int put_in_place(struct volume_job *j, struct job_node node, volume_Ask_Verb verb,
			const protect_Record *r, const struct volume_list *volumes)
{
	const volume_Ask all = copy_ask(j->arena, verb, r, volumes);
	return remote_ask(j, node,
			  (volume_Ask){ .verb = verb,
					.copy_id = r->id,
					.dirs = all.sources,
					.dirs_count = all.sources_count });
}

/* After a long copy or a wait for a lock, the reason for a step may have gone. */
static int check_still_wanted(struct volume_job *j, const struct volume_watch *w)
{
	struct volume_watch now;
	if (watch_take(j, w->record->id, NULL, &now) != 0)
		return j->err.code;
	if (now.is.revision != w->is.revision || now.is.trial_goes_on != w->is.trial_goes_on ||
	    now.is.wish_goes_on != w->is.wish_goes_on || now.group.count != w->group.count)
		return err_set(&j->err, E_BUSY, "the protection has changed meanwhile; try again");
	return 0;
}

/* ---- onto btrfs and back ---- */

bool copy_is_pooled(const struct volume_list *group)
{
	volume_each(group, v)
		if (!v->subvolume || !cstr_eq(v->subvolume, group->rows->subvolume))
			return false;
	return true;
}

/* Stops the users, and converts the volumes if `convert` is not NULL. */
static int restart_locked(struct volume_job *j, struct volume_watch *w,
			  const struct volume_list *volumes, const volume_Ask *convert)
{
	const struct job_node node = job_node_of(volumes->rows);
	struct remote_copier copier;
	if ((convert && remote_open(j, node, *convert, &copier) != 0) ||
	    check_still_wanted(j, w) != 0 || leader_await(j, volume_Call_Verb_STOP, volumes) != 0)
		return j->err.code;
	if (convert && (remote_end(&copier) != 0 ||
			put_in_place(j, node, volume_Ask_Verb_SWAP, w->record, volumes) != 0))
		return j->err.code;
	if (w->record->leased != w->record->failover) {
		w->record->leased = w->record->failover;
		if (watch_store(j, w->record->id, w) != 0)
			return j->err.code;
	}
	leader_resume(j);
	return convert ? remote_end(&copier) : 0; /* deletes the old files */
}

static int restart(struct volume_job *j, struct volume_watch *w, const struct volume_list *volumes,
		   const volume_Ask *convert)
{
	int rc = leader_order(j, volume_Call_Verb_LOCK, volumes, NULL);
	if (rc == 0)
		rc = restart_locked(j, w, volumes, convert);
	leader_unlock(j);
	return rc;
}

int copy_settle(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	const volume_Ask convert =
		copy_ask(j->arena, volume_Ask_Verb_CONVERT, w->record, &w->group);
	copy_link_close(l);
	return restart(j, w, &w->group,
		       convert.snapshots && !copy_is_pooled(&w->group) ? &convert : NULL);
}

/* Volumes for whose plain files there is no room stay on btrfs, where they work as well. */
int copy_dissolve(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	const char *id = w->record->id;
	struct volume_list pooled = { 0 };
	copy_link_close(l);
	volume_each(&w->group, v) {
		if (v->state == volume_Volume_State_UNREACHABLE)
			return err_set(&j->err, E_CLOSED, "%s does not answer", v->node);
		if (v->subvolume && cstr_eq(v->copy_id, id))
			(void)select_add(j->arena, &pooled, v);
	}
	volume_Ask convert = copy_ask(j->arena, volume_Ask_Verb_CONVERT, w->record, &pooled);
	convert.snapshots = false;
	const int rc = copy_is_readable(&pooled) ? restart(j, w, &pooled, &convert) : 0;
	if (rc != 0 && rc != E_NOSPACE)
		return rc;
	w->record = NULL;
	return watch_store(j, id, w);
}

/* ---- takeovers ---- */

struct copy_takeover {
	struct copy_link *link;
	struct volume_watch *watch;
	char *old_agent;
	bool swaps; /* the old pool has become the copy */
	bool loses;
	struct arena *arena;
	protect_Takeover entry;
};

int copy_claim(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	copy_link_close(l);
	w->record->successor = w->record->copy_agent;
	return watch_store(j, w->record->id, w);
}

int copy_unclaim(struct volume_job *j, struct copy_link *l UNUSED, struct volume_watch *w)
{
	w->record->successor = NULL;
	return watch_store(j, w->record->id, w);
}

static int takeover_check(struct volume_job *j, struct replacement *r)
{
	return check_still_wanted(j, ((const struct copy_takeover *)r->arg)->watch);
}

static int takeover_install(struct volume_job *j, const struct replacement *r)
{
	const struct copy_takeover *t = r->arg;
	volume_Ask promote = copy_ask(j->arena, volume_Ask_Verb_PROMOTE, t->watch->record, NULL);
	promote.instant =
		&(protect_Instant){ .name = t->link->head->name,
				    .serial = copy_first_serial(t->watch->record->epoch + 1) };
	if (remote_ask(j, r->to, promote) != 0)
		return j->err.code;
	return put_in_place(j, r->to, volume_Ask_Verb_ADOPT, t->watch->record, &r->volumes);
}

static void end_claim(protect_Record *r, const void *takeover)
{
	const struct copy_takeover *t = takeover;
	watch_add_takeover(t->arena, r, t->entry);
	r->epoch++;
	r->successor = NULL;
	r->wish = NULL;
	r->ahead = false;
	if (t->loses) /* a database's saved log may go beyond the copy */
		r->history = NULL;
	r->copy_agent = t->swaps ? t->old_agent : NULL;
}

static enum takeover_reason reason_of(const struct volume_watch *w, bool is_planned)
{
	if (w->record->wish)
		return BECAUSE_COMMAND;
	return is_planned ? BECAUSE_DRAIN : watch_loss(w->is.primary);
}

static int take_over(struct volume_job *j, struct copy_link *l, struct volume_watch *w,
		     struct replacement r)
{
	struct copy_takeover t = {
		.link = l,
		.watch = w,
		.old_agent = w->group.rows->agent_id,
		.loses = !r.moves,
		.arena = j->arena,
	};
	r.to = copy_node(w);
	r.install = takeover_install;
	r.arg = &t;
	volume_each(&w->group, v)
		if (!cstr_eq(v->agent_id, r.to.agent_id))
			(void)select_add(j->arena, &r.volumes, v);
	j->all = w->kin;
	const int rc = r.volumes.count > 0 ? replace_run(j, &r) : 0;
	copy_link_close(l);
	if (rc != 0)
		return rc;
	leader_say(j, "%s is now on %s", w->record->name, r.to.name);
	t.entry = (protect_Takeover){ .reason = (char *)reason_code(reason_of(w, r.moves)),
				      .from = r.volumes.count > 0 ? w->is.primary->node : "unknown",
				      .to = (char *)r.to.name,
				      .as_of_us = l->head ? l->head->unix_us : 0 };
	copy_link_fini(l);
	return watch_change(j, w->record->id, end_claim, &t);
}

int copy_finish(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	const struct replacement r = { .as_of_us = l->head ? l->head->unix_us : 0,
				       .fenced = w->record->leased,
				       .fill = takeover_check };
	return take_over(j, l, w, r);
}

static int send_all(struct volume_job *j, const struct copy_takeover *t, enum copy_round kind)
{
	if (copy_link_round(j, t->link, t->watch, kind) != 0)
		return j->err.code;
	j->err = t->link->omission;
	return j->err.code != 0 ? err_wrap(&j->err, "the copy cannot take over") : 0;
}

/* Without btrfs, the second round prepares the tree that the last one updates. */
static int switch_fill(struct volume_job *j, struct replacement *r)
{
	const struct copy_takeover *t = r->arg;
	int rc = leader_await_images(j, &r->volumes, r->to);
	for (int round = 0; rc == 0 && round < 2; round++)
		rc = send_all(j, t, COPY_ROUND_HURRIED);
	return rc != 0 ? rc : takeover_check(j, r);
}

static int switch_finish(struct volume_job *j, struct replacement *r)
{
	struct copy_takeover *t = r->arg;
	if (send_all(j, t, COPY_ROUND_STOPPED) != 0 || copy_claim(j, t->link, t->watch) != 0)
		return j->err.code;
	volume_Ask demote =
		copy_ask(j->arena, volume_Ask_Verb_DEMOTE, t->watch->record, &r->volumes);
	protect_Instant head = *t->link->head;
	head.epoch++;
	head.serial = copy_first_serial(head.epoch);
	demote.instant = &head;
	/* Without that, a new copy is built. */
	t->swaps = demote.snapshots && remote_ask(j, job_node_of(r->volumes.rows), demote) == 0;
	return 0;
}

int copy_switch(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	struct job_node fits;
	if (leader_choose(j, &w->group, w->record->copy_agent, false, &fits) != 0)
		return j->err.code;
	return take_over(j, l, w,
			 (struct replacement){
				 .moves = true, .fill = switch_fill, .finish = switch_finish });
}
