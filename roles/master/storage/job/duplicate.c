/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies volumes into others while their users run, as an export and an import would. The sources
 * of one node are of one instant, as in a backup; a protected PostgreSQL is copied by itself,
 * without a pause. A new volume is made on the node of its source.
 */
#include "roles/compose/translate/target.h"
#include "roles/data/anchor_volume.h"
#include "roles/master/storage/job/point.h"
#include "roles/master/storage/job/postgres.h"

struct duplication {
	struct volume_list sources;
	struct replacement targets;
	struct pg_base base; /* its `archive` sends the sources, also those of a snapshot */
};

/* Within a node, the staged tree itself becomes the copy. */
static int fill_stage(struct remote_copier *archive, struct job_node to, volume_Ask unpack,
		      struct remote_copier *out)
{
	struct volume_job *j = archive->job;
	volume_Piece tree;
	if (!archive->first.path || !cstr_eq(archive->node.agent_id, to.agent_id))
		return remote_open(j, to, unpack, out) != 0 ? j->err.code
							    : remote_relay(archive, out);
	if (remote_step(archive, (volume_Ask){ .prepares = true }, j->arena, &tree) != 0)
		return j->err.code;
	unpack.verb = volume_Ask_Verb_COPY_RESTORE;
	unpack.path = tree.path;
	return remote_open(j, to, unpack, out) != 0 ? j->err.code : remote_end(out);
}

static int duplicate_fill(struct volume_job *j, struct replacement *r)
{
	struct duplication *d = container_of(r, struct duplication, targets);
	for (size_t i = 0; i < r->volumes.count; i++) {
		const volume_Volume *source = &d->sources.rows[i];
		const volume_Ask unpack = { .verb = volume_Ask_Verb_UNPACK,
					    .dirs = &r->volumes.rows[i].dir,
					    .dirs_count = 1,
					    .bytes = source->used_bytes,
					    .own_archive = true };
		struct remote_copier stage;
		const char *target =
			j->operation->point ? "a restore point" : r->volumes.rows[i].name;
		leader_say(j, "Copying %s to %s", source->name,
			   j->operation->upgrade ? "try the new image" : target);
		if (fill_stage(&d->base.archive, r->to, unpack, &stage) != 0)
			return j->err.code;
		r->sources[i] = remote_stage(&stage);
		if (replace_arrange(j, source, r, i) != 0)
			return j->err.code;
	}
	return 0;
}

/* A database in a group of files is copied with that group, as of one instant. */
static bool goes_alone(const volume_Volume *v)
{
	return v->protection == protect_Record_Method_POSTGRES;
}

bool duplicate_goes_with(const struct volume_list *sources, size_t first, size_t other)
{
	const volume_Volume *a = &sources->rows[first], *b = &sources->rows[other];
	return a == b || (!goes_alone(a) && !goes_alone(b) && cstr_eq(a->agent_id, b->agent_id));
}

static int copy_together(struct volume_job *j, struct duplication *d, duplicate_fn *deliver)
{
	d->targets.to = job_node_of(d->sources.rows);
	volume_each(&d->targets.volumes, v)
		if (v->state == volume_Volume_State_READY)
			d->targets.to = job_node_of(v);
	int rc = leader_order(j, volume_Call_Verb_LOCK, &d->sources, NULL);
	if (rc == 0 &&
	    (!goes_alone(d->sources.rows) || pg_base_open(j, d->sources.rows, &d->base) != 0))
		rc = j->operation->point && j->operation->no_pause
			     ? j->err.code
			     : remote_snapshot(j, &d->sources, &d->base.archive);
	if (rc == 0)
		rc = deliver(j, &d->targets);
	pg_console_close(&d->base.console);
	return rc;
}

static bool has(const struct volume_list *l, const volume_Volume *wanted)
{
	volume_each(l, v)
		if (cstr_eq(v->dir, wanted->dir))
			return true;
	return false;
}

/* Each volume is written once, and none is both read and written. */
static int find_pair(struct volume_job *j, size_t index, struct volume_list *sources,
		     struct volume_list *targets)
{
	const char *from = j->operation->sources[index], *to = j->operation->targets[index];
	volume_Volume source, target;
	if (select_or_new(j->arena, &j->all, from, &source, &j->err) != 0 ||
	    select_or_new(j->arena, &j->all, to, &target, &j->err) != 0)
		return j->err.code;
	if (source.state != volume_Volume_State_READY)
		return err_set(&j->err, E_NOTFOUND, "%s cannot be read now; see `dcos volume list`",
			       from);
	(void)select_add(j->arena, sources, &source);
	if (has(sources, &target) || has(targets, &target) || has(targets, &source))
		return err_set(&j->err, E_INVALID,
			       "%s or %s is named twice; give each copy a volume of its own", from,
			       to);
	target.used_bytes = source.used_bytes;
	(void)select_add(j->arena, targets, &target);
	return 0;
}

/* The volume on whose node the source is: itself, or for a path of the server its anchor. */
static const volume_Volume *find_home(struct volume_job *j, const char *source)
{
	const volume_Volume *live = select_matching(j->arena, &j->all, source, select_is_live).rows;
	const char *group = arena_str(
		j->arena,
		str_head(str_of(source), (size_t)MAX(str_rfind(str_of(source), '/'), (ssize_t)0)));
	volume_each(&j->all, v)
		if (!live && select_is_live(v) && volume_is_anchor(v->name) &&
		    volume_is_in(v->name, group))
			return v;
	return live;
}

static int point_copy_fill(struct volume_job *j, struct replacement *r)
{
	const volume_Volume *copy = r->arg;
	r->sources[0] = select_source(j->arena, copy);
	return manage_send_copy(j, copy, r, 0) != 0 ? j->err.code : replace_arrange(j, copy, r, 0);
}

static int restore_from_point(struct volume_job *j, const volume_Volume *copy, const char *target)
{
	volume_Volume v;
	struct replacement r = { .volumes = { .rows = &v, .count = 1 },
				 .to = job_node_of(copy),
				 .fill = point_copy_fill,
				 .arg = (void *)copy };
	return select_or_new(j->arena, &j->all, target, &v, &j->err) != 0 ? j->err.code
									  : replace_run(j, &r);
}

/* Whether the source only lies beside a database whose WAL leads to the wanted time. */
static bool is_beside_log(struct volume_job *j, const char *source)
{
	bool has_other = false;
	for (size_t i = 0; i < j->operation->sources_count; i++) {
		const volume_Volume *live = find_home(j, j->operation->sources[i]);
		if (live && live->history && cstr_eq(j->operation->sources[i], source))
			return false;
		has_other |= live && live->history;
	}
	return has_other;
}

/*
 * Takes the sources as they were. A restore point lacks the databases whose WAL reaches its time,
 * which is `at_us`. Targets on their sources' nodes can be mounted together.
 */
static int restore_pairs(struct volume_job *j)
{
	const volume_Operation *all = j->operation;
	int rc = 0;
	j->background = j->is_proof = true;
	for (size_t i = 0; rc == 0 && i < all->sources_count; i++) {
		const volume_Volume *live = find_home(j, all->sources[i]);
		const volume_Volume *copy = point_find_copy(j, all->sources[i]);
		if (copy) {
			rc = restore_from_point(j, copy, all->targets[i]);
			continue;
		}
		if (all->point && !(live && live->history) && !is_beside_log(j, all->sources[i]))
			return err_set(&j->err, E_NOTFOUND,
				       "the restore point has no copy of %s; choose a backup",
				       all->sources[i]);
		const volume_Operation one = {
			.type = volume_Operation_Type_BACKUP_RESTORE,
			.volume = all->sources[i],
			.to = all->targets[i],
			.node = live && live->state == volume_Volume_State_READY ? live->agent_id
										 : NULL,
			.backup = all->backup,
			.store = all->store,
			.at_us = is_beside_log(j, all->sources[i]) ? 0 : all->at_us,
			.confined = all->confined,
		};
		j->operation = &one;
		rc = saved_restore(j);
		j->operation = all;
		if (rc == E_NOTFOUND && live && volume_is_anchor(live->name) &&
		    strstr(all->sources[i], "/" COMPOSE_HOST_VOLUME ".")) {
			leader_say(j, "The backup lacks %s, so the copy gets an empty directory",
				   all->sources[i]);
			rc = 0;
		}
	}
	return rc;
}

int duplicate_volumes(struct volume_job *j)
{
	if (j->operation->backup || j->operation->point || j->operation->at_us != 0)
		return restore_pairs(j);
	const size_t count = j->operation->sources_count;
	struct volume_list sources = { 0 }, targets = { 0 };
	for (size_t i = 0; i < count; i++)
		if (find_pair(j, i, &sources, &targets) != 0)
			return j->err.code;
	if (leader_claim(j, &sources) != 0)
		return j->err.code;
	return duplicate_each(j, sources, targets, replace_run);
}

int duplicate_each(struct volume_job *j, struct volume_list sources, struct volume_list targets,
		   duplicate_fn *deliver)
{
	const size_t count = sources.count;
	bool *is_done = arena_array(j->arena, bool, count);
	for (size_t i = 0; i < count; i++) {
		struct duplication d = { .targets.fill = duplicate_fill };
		if (is_done[i])
			continue;
		for (size_t k = i; k < count; k++) {
			if (!duplicate_goes_with(&sources, i, k))
				continue;
			is_done[k] = true;
			(void)select_add(j->arena, &d.sources, &sources.rows[k]);
			(void)select_add(j->arena, &d.targets.volumes, &targets.rows[k]);
		}
		if (copy_together(j, &d, deliver) != 0)
			return j->err.code;
	}
	return 0;
}
