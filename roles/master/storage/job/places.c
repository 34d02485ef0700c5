/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/places.h"

#include "net/base/shell.h"
#include "roles/compose/release/data_list.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/proofs.h"
#include "roles/master/storage/job/give_way.h"
#include "roles/master/storage/job/restore.h"
#include "roles/master/storage/job/store_rules.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/terminal/amounts.h"

#define SMALL_BYTES (32 * MIB) /* a first copy of this size needs no room to spare */

#define place_each(list, p)                                                                        \
	for (volume_Place *p = (list).places; p && p < (list).places + (list).places_count; p++)

int places_list(struct volume_job *j, volume_Places *out)
{
	volume_Answer answer;
	if (leader_call(j, &(volume_Call){ .verb = volume_Call_Verb_PLACES }, j->arena, &answer) !=
	    0)
		return j->err.code;
	*out = (volume_Places){ .places = answer.places, .places_count = answer.places_count };
	return 0;
}

static const char *skip_command(struct arena *a, const volume_Place *p)
{
	return arena_printf(a, "dcos backup skip %s %s", p->project, shell_quote(a, p->name));
}

int places_skip(struct volume_job *j)
{
	const volume_Operation *o = j->operation;
	volume_Places list, skipped = { 0 };
	if (!o->volume || o->targets_count != 1)
		return err_set(&j->err, E_USAGE, "name a project, and one place of its data");
	const volume_Place place = { .project = select_name(j->arena, o->volume),
				     .name = o->targets[0] };
	if (places_list(j, &list) != 0 ||
	    schedule_load(j, VOLUME_KEY_SKIPPED, volume_Places_fields, &skipped) != 0)
		return j->err.code;
	if (!select_place(list, &place) && !select_place(skipped, &place))
		return err_set(&j->err, E_NOTFOUND,
			       "%s keeps no data in %s; `dcos backup create` names the places that "
			       "it leaves out",
			       place.project, place.name);
	volume_Places next = { .places = arena_array(j->arena, volume_Place,
						     skipped.places_count + 1) };
	place_each(skipped, p) if (p != select_place(skipped, &place))
		next.places[next.places_count++] = *p;
	if (!o->force)
		next.places[next.places_count++] = place;
	if (schedule_store(j, VOLUME_KEY_SKIPPED, volume_Places_fields, &next) != 0)
		return j->err.code;
	if (o->force)
		leader_say(j, "Backups of %s need %s again", place.project, place.name);
	else
		leader_say(j, "Backups of %s may leave out %s. To end that, run `%s --undo`",
			   place.project, place.name, skip_command(j->arena, &place));
	return 0;
}

/* ---- paths ---- */

/* The row that holds the place, as it is the same path or one around it; or NULL. */
static const volume_Volume *find_path(const struct volume_list *l, const volume_Place *p)
{
	volume_each(l, v)
		if (v->server_path && volume_is_in(v->name, p->project) &&
		    data_list_is_within(p->name, v->server_path))
			return v;
	return NULL;
}

static const volume_Volume *find_live(struct volume_job *j, const char *name)
{
	return select_matching(j->arena, &j->all, name, select_is_live).rows;
}

static struct volume_list volumes_of(const volume_Backup *b)
{
	return (struct volume_list){ .rows = b->volumes, .count = b->volumes_count };
}

static bool is_included(struct volume_job *j, const volume_Place *p)
{
	const volume_Volume *v = find_live(j, p->volume);
	return v && select_is_server_path(v);
}

/* A symlink may lead anywhere, so the real path counts too. */
static int check_path(struct volume_job *j, struct job_node node, const volume_Volume *v,
		      volume_Ask ask, volume_Piece *out)
{
	struct remote_copier c;
	ask.verb = volume_Ask_Verb_CHECK_PATH;
	ask.path = v->server_path;
	remote_name_path(j, &ask, v);
	if (remote_open(j, node, ask, &c) != 0)
		return j->err.code;
	*out = c.first;
	if (data_list_is_system_directory(out->path ? out->path : "/"))
		return err_set(&j->err, E_DENIED, "it leads to %s of the server's system",
			       out->path);
	return 0;
}

/* ---- backups ---- */

static const volume_Volume *find_anchor(struct volume_job *j, const volume_Place *p)
{
	volume_each(&j->all, v)
		for (size_t i = 0; i < v->users_count; i++)
			if (select_is_live(v) && volume_is_anchor(v->name) &&
			    cstr_eq(v->users[i], p->app))
				return v;
	return NULL;
}

static volume_Volume row_of(struct arena *a, const volume_Place *p, const volume_Volume *anchor)
{
	char *dir = volume_dir_of_name(a, p->volume);
	return (volume_Volume){ .id = select_id(a, p->volume, dir),
				.name = p->volume,
				.state = volume_Volume_State_READY,
				.agent_id = anchor->agent_id,
				.node = anchor->node,
				.dir = dir,
				.group = anchor->group,
				.users = anchor->users,
				.users_count = anchor->users_count,
				.writer = anchor->writer,
				.server_path = p->name,
				.anchor = anchor->name };
}

/* Nobody has chosen the store for this path, so a first copy must leave its disk ample room. */
static int check_fit(const struct shelf *store, volume_Volume *v)
{
	struct volume_job *j = store->job;
	if (v->used_bytes <= SMALL_BYTES ||
	    !shelf_lacks_room(store, v->used_bytes, SHORTAGE_LITTLE) ||
	    give_way_growth(store, &(struct volume_list){ v, 1, 1 }) < v->used_bytes)
		return 0;
	return err_set(&j->err, E_NOSPACE, "its %s do not fit into the store %s",
		       amounts_bytes(j->arena, v->used_bytes), shelf_name(store));
}

static bool was_saved(const struct shelf *store, const volume_Volume *path)
{
	volume_Backup *all;
	size_t count;
	if (shelf_read_own(store, &all, &count) != 0)
		return true; /* it may have been */
	for (size_t i = 0; i < count; i++)
		if (restore_find_saved(store->job, &all[i], path->name))
			return true;
	return false;
}

/* E_NOTFOUND: no service has made the directory yet. */
static int check_source(const struct shelf *store, volume_Volume *v)
{
	struct volume_job *j = store->job;
	char *stores[] = { (char *)store->dir, store->schedule.restic };
	volume_Ask ask = { .copies = stores };
	volume_Piece found;
	if (cstr_eq(v->agent_id, store->node.agent_id))
		ask.copies_count = stores[1] && stores[1][0] == '/' ? 2 : 1;
	if (check_path(j, job_node_of(v), v, ask, &found) != 0)
		return j->err.code = j->err.code == E_NOTFOUND ? E_IO : j->err.code;
	v->used_bytes = found.bytes;
	v->real_path = found.path;
	if (found.absent && was_saved(store, v))
		return err_set(&j->err, E_IO,
			       "it has vanished; `dcos backup restore %s` returns it", v->name);
	return found.absent ? E_NOTFOUND : check_fit(store, v);
}

static void consider(const struct shelf *store, bool is_plain, volume_Place *p,
		     struct volume_list *paths)
{
	struct volume_job *j = store->job;
	const volume_Volume *anchor = find_anchor(j, p);
	if (p->kind != volume_Place_Kind_SERVER_PATH || p->skipped || find_path(paths, p) ||
	    is_included(j, p))
		return;
	if (find_live(j, p->volume)) {
		p->reason = arena_printf(j->arena,
					 "the volume %s is to take its place; run `dcos compose "
					 "up`, or remove that volume",
					 p->volume);
		return;
	}
	if (!anchor) {
		p->reason = arena_printf(j->arena,
					 "%s is not bound to one server; `dcos volume create %s "
					 "--path %s --node NODE` includes the path",
					 p->app, p->volume, shell_quote(j->arena, p->name));
		return;
	}
	if (is_plain) { /* 0.6.0 would take the path for a removed volume */
		p->reason = "a node still runs 0.6.0; finish the upgrade";
		return;
	}
	volume_Volume v = row_of(j->arena, p, anchor);
	const int rc = check_source(store, &v);
	if (rc == 0)
		(void)select_add(j->arena, paths, &v);
	else if (rc != E_NOTFOUND)
		p->reason = arena_strdup(j->arena, j->err.text);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const volume_Place *)a)->name, ((const volume_Place *)b)->name);
}

bool places_have_paths(volume_Places list)
{
	place_each(list,
		   p) if (p->kind == volume_Place_Kind_SERVER_PATH && !p->skipped) return true;
	return false;
}

struct volume_list places_find_paths(const struct shelf *store, volume_Places list, bool is_plain)
{
	struct volume_list paths = { 0 };
	if (list.places_count > 1) /* so that a path comes before those within it */
		qsort(list.places, list.places_count, sizeof(*list.places), by_name);
	place_each(list, p) consider(store, is_plain, p, &paths);
	return paths;
}

/* As when a project has come up again under another name. */
static bool is_taken_over(struct volume_job *j, volume_Places list, const volume_Volume *path)
{
	place_each(list, p)
	{
		const volume_Volume *anchor = find_anchor(j, p);
		if (anchor && cstr_eq(anchor->agent_id, path->agent_id) &&
		    data_list_is_within(path->server_path, p->name))
			return true;
	}
	return false;
}

static bool has_unused_anchor(const struct volume_job *j)
{
	volume_each(&j->all, v)
		if (select_is_live(v) && volume_is_anchor(v->name) && v->users_count == 0)
			return true;
	return false;
}

/* Of all backups, or only of the last one that has the path's anchor. */
static int list_resting(const struct shelf *store, volume_Places list, bool only_last,
			struct volume_list *out)
{
	struct volume_job *j = store->job;
	struct saved_backups all = { 0 };
	if (has_unused_anchor(j) && shelf_read_own(store, &all.rows, &all.count) != 0)
		return j->err.code;
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_list saved = volumes_of(&all.rows[i]);
		volume_each(&saved, v) {
			const volume_Volume *anchor = store_rules_find_resting(&j->all, v);
			if (!anchor || select_matching(j->arena, out, v->id, NULL).count > 0 ||
			    (only_last &&
			     restore_find_common(j, &all, &v->anchor, 1) != &all.rows[i]))
				continue;
			const volume_Place p = { .name = v->server_path, .volume = v->name };
			const volume_Volume path = row_of(j->arena, &p, anchor);
			if (!is_taken_over(j, list, &path))
				(void)select_add(j->arena, out, &path);
		}
	}
	return 0;
}

void places_add_resting(const struct shelf *store, volume_Places list, struct volume_list *paths)
{
	struct volume_job *j = store->job;
	struct volume_list resting = { 0 };
	(void)list_resting(store, list, true,
			   &resting); /* then retention fails too, and says why */
	volume_each(&resting, v) {
		if (j->operation->project && !volume_is_in(v->name, j->operation->project))
			continue;
		if (check_source(store, v) == 0)
			(void)select_add(j->arena, paths, v);
		else
			leader_say(j, "Left out: %s, whose project is down: %s", v->server_path,
				   j->err.text);
	}
}

void places_give_up(struct volume_job *j, volume_Places list, const struct volume_list *paths)
{
	place_each(list, p) if (p->kind == volume_Place_Kind_SERVER_PATH && find_path(paths, p))
		p->reason = arena_strdup(j->arena, j->err.text);
}

/* Why the saved files lack writes that a database had acknowledged; or NULL. */
static const char *find_unflushed(struct arena *a, const struct volume_list *saved,
				  const volume_Place *p)
{
	const volume_Volume *path =
		p->kind == volume_Place_Kind_SERVER_PATH ? find_path(saved, p) : NULL;
	volume_each(saved, v)
		if (v->unflushed && cstr_eq(v->name, path ? path->anchor : p->name))
			return arena_printf(a, "its database has writes only in memory: %s",
					    v->unflushed);
	return NULL;
}

void places_note_left_out(struct volume_job *j, volume_Places list, const struct volume_list *saved,
			  volume_Backup *b)
{
	struct arena *a = j->arena;
	b->left_out = arena_array(a, volume_Place, list.places_count + 1);
	place_each(list, p)
	{
		if (!p->reason)
			p->reason = (char *)find_unflushed(a, saved, p);
		if (p->skipped && p->kind == volume_Place_Kind_SERVER_PATH)
			p->reason = find_path(saved, p) ? p->reason : "it is skipped";
		if (!p->reason)
			continue;
		b->left_out[b->left_out_count++] = *p;
		if (p->skipped) {
			leader_say(j, "Left out, as you have asked: %s of %s", p->name, p->project);
			continue;
		}
		const volume_Warning w = { .kind = "left-out",
					   .subject = p->name,
					   .remedy = arena_printf(a,
								  "if it needs no backup, run `%s`",
								  skip_command(a, p)) };
		leader_warn(j, w, "this backup leaves out %s of %s: %s", p->name, p->project,
			    p->reason);
	}
}

int places_add_unsaved(const struct shelf *store, volume_Places list,
		       const struct volume_list *saved, struct volume_list *out)
{
	struct volume_job *j = store->job;
	struct volume_list resting = { 0 };
	if (list_resting(store, list, false, &resting) != 0)
		return j->err.code;
	volume_each(&resting, v)
		if (select_matching(j->arena, saved, v->id, NULL).count == 0)
			(void)select_add(j->arena, out, v);
	place_each(list, p)
	{
		if (p->kind != volume_Place_Kind_SERVER_PATH || p->skipped || find_path(saved, p) ||
		    is_included(j, p))
			continue;
		const volume_Volume path = row_of(j->arena, p, &(volume_Volume){ 0 });
		(void)select_add(j->arena, out, &path);
	}
	return 0;
}

int places_complain(struct volume_job *j, const volume_Backup *b)
{
	AUTO_BUF struct buf names = BUF_INIT;
	for (size_t i = 0; i < b->left_out_count; i++)
		if (!b->left_out[i].skipped)
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", b->left_out[i].name);
	return names.len == 0 ? 0
			      : err_set(&j->err, E_IO,
					"the backup %s has all other data, but leaves out %.200s; "
					"see the warnings, or `dcos status`",
					b->id, buf_cstr(&names));
}

/* ---- restores ---- */

/* An administrator may have made the path a volume since the backup. */
static bool replaces_path(struct volume_job *j, const volume_Volume *saved)
{
	return saved->server_path && !j->operation->to && !find_live(j, saved->name);
}

static bool lacks_path(const volume_Backup *b, const char *anchor, const volume_Place *p)
{
	const struct volume_list saved = volumes_of(b);
	return p->kind == volume_Place_Kind_SERVER_PATH && !p->skipped &&
	       volume_is_in(anchor, p->project) && !find_path(&saved, p);
}

void places_say_lacking(struct volume_job *j, const struct saved_backups *all,
			const volume_Backup *b, const char *anchor)
{
	const volume_Backup *end = all->rows + all->count;
	for (const volume_Place *p = b->left_out; p < b->left_out + b->left_out_count; p++) {
		if (!lacks_path(b, anchor, p))
			continue;
		leader_say(j, "The backup %s has left out %s: %s", b->id, p->name, p->reason);
		const volume_Backup *older = b;
		while (older < end && !restore_find_saved(j, older, p->volume))
			older++;
		if (older < end)
			leader_say(
				j,
				"An older backup has it: `dcos backup restore %s --to %s --backup "
				"%s%s` makes a volume, which the next `dcos compose up` mounts",
				p->volume, p->volume, older->id,
				all->shelf.off_site ? " --store " STORE_OFF_SITE : "");
	}
}

const char *places_warn_lacking(struct volume_job *j, const struct saved_backups *all,
				const volume_Backup *b, const char *project)
{
	const volume_Backup *end = all->rows + all->count;
	const char *lacking = NULL;
	volume_Places list = { 0 };
	if (b->left_out_count > 0 && places_list(j, &list) != 0)
		return NULL; /* the next call fails too */
	for (const volume_Place *p = b->left_out; p < b->left_out + b->left_out_count; p++) {
		const volume_Place *now = select_place(list, p);
		const struct volume_list saved = volumes_of(b);
		if (!now || now->skipped || !cstr_eq(p->project, project) ||
		    p->kind == volume_Place_Kind_VOLUME || find_path(&saved, p))
			continue;
		const volume_Backup *older = p->volume ? b : end;
		while (older < end && !restore_find_saved(j, older, p->volume))
			older++;
		const volume_Warning w = {
			.kind = "left-out",
			.subject = p->name,
			.remedy =
				older < end
					? arena_printf(j->arena,
						       "`dcos backup restore %s --backup %s` takes "
						       "it from an older backup",
						       p->volume, older->id)
					: arena_printf(j->arena, "if it needs no backup, run `%s`",
						       skip_command(j->arena, p))
		};
		leader_warn(j, w, "this restore leaves out %s, as the backup %s did: %s", p->name,
			    b->id, p->reason);
		lacking = p->name;
	}
	return lacking;
}

void places_say_replaced(struct volume_job *j, const volume_Volume *v)
{
	volume_Places list = { 0 };
	if (v->server_path || select_is_server_path(v) || places_list(j, &list) != 0)
		return;
	place_each(list, p) if (cstr_eq(p->volume, v->name))
		leader_warn(j,
			    (volume_Warning){ .kind = "unmounted",
					      .subject = v->name,
					      .remedy = "run `dcos compose up`" },
			    "these files are now a volume, and the services keep the "
			    "server's directory %s until the next release of %s",
			    p->name, p->project);
}

bool places_are_whole(const volume_Backup *b, const char *anchor,
		      const struct volume_list *unreadable)
{
	const struct volume_list saved = volumes_of(b);
	bool has_any = false;
	volume_each(&saved, v)
		has_any |= cstr_eq(v->anchor, anchor);
	for (const volume_Place *p = b->left_out; p < b->left_out + b->left_out_count; p++) {
		if (lacks_path(b, anchor, p))
			return false;
		has_any |= p->skipped && p->name[0] == '/' && volume_is_in(anchor, p->project);
	}
	for (size_t i = 0; unreadable && i < unreadable->count; i++)
		has_any &= !cstr_eq(unreadable->rows[i].anchor, anchor);
	return has_any;
}

static bool is_mounted(volume_Places list, const volume_Volume *path)
{
	place_each(list, p) if (cstr_eq(p->volume, path->name)) return true;
	return false;
}

static int check_replaceable(struct volume_job *j, const volume_Backup *b,
			     const volume_Volume *path)
{
	const volume_Volume *anchor = find_live(j, path->anchor);
	volume_Places list;
	volume_Piece found;
	if (places_list(j, &list) != 0)
		return j->err.code;
	if (anchor && anchor->users_count > 0 && !is_mounted(list, path))
		return err_set(&j->err, E_NOTFOUND, "the project no longer keeps data there");
	if (anchor && anchor->state == volume_Volume_State_READY)
		return check_path(j, job_node_of(anchor), path, (volume_Ask){ .last = true },
				  &found);
	return places_are_whole(b, path->anchor, NULL)
		       ? 0
		       : err_set(&j->err, E_CONFLICT,
				 "its services would start without the project's other paths");
}

static char *advise_volume(struct arena *a, const volume_Volume *path)
{
	return arena_printf(a,
			    "`dcos backup restore %s --to %s` makes a volume of its saved files, "
			    "which the next `dcos compose up` mounts in place of the path",
			    path->name, path->name);
}

static int refuse_path(struct volume_job *j, const volume_Volume *path)
{
	return err_set(&j->err, j->err.code, "%s; or %s", arena_strdup(j->arena, j->err.text),
		       advise_volume(j->arena, path));
}

int places_judge(struct volume_job *j, const volume_Backup *b, const volume_Volume *path,
		 enum places_verdict *out)
{
	const int rc = replaces_path(j, path) ? check_replaceable(j, b, path) : 0;
	if (rc == E_DENIED) /* the user can remove this cause */
		return refuse_path(j, path);
	*out = rc == 0 ? PLACES_REPLACE : rc == E_NOTFOUND ? PLACES_UNUSED : PLACES_LEAVE_OUT;
	if (rc == 0)
		return 0;
	const volume_Warning w = { .kind = "left-out",
				   .subject = path->server_path,
				   .remedy = advise_volume(j->arena, path) };
	leader_warn(j, w, "this restore leaves out %s: %s", path->server_path, j->err.text);
	return 0;
}

static bool is_needed(struct volume_job *j, const volume_Backup *b, const struct volume_list *part,
		      const char *anchor, const struct volume_list *unreadable,
		      bool *out_with_paths)
{
	const volume_Volume *now = find_live(j, anchor);
	*out_with_paths = unreadable && now && now->state != volume_Volume_State_READY &&
			  places_are_whole(b, anchor, unreadable);
	volume_each(part, v)
		if (replaces_path(j, v) && cstr_eq(v->anchor, anchor))
			return true;
	return *out_with_paths;
}

struct volume_list places_companions(struct volume_job *j, const volume_Backup *b,
				     const struct volume_list *part,
				     const struct volume_list *unreadable)
{
	const struct volume_list saved = volumes_of(b);
	struct volume_list found = { 0 };
	volume_each(&saved, anchor) {
		bool with_paths;
		if (!volume_is_anchor(anchor->name) || !cstr_eq(anchor->group, part->rows->group) ||
		    !is_needed(j, b, part, anchor->name, unreadable, &with_paths))
			continue;
		(void)select_add(j->arena, &found, anchor);
		volume_each(&saved, v)
			if (with_paths && replaces_path(j, v) && cstr_eq(v->anchor, anchor->name))
				(void)select_add(j->arena, &found, v);
	}
	return found;
}

void places_announce(struct volume_job *j, const volume_Volume *saved)
{
	if (!replaces_path(j, saved))
		return;
	const char *link = saved->real_path && !cstr_eq(saved->real_path, saved->server_path)
				   ? arena_printf(j->arena, ", which led to %s", saved->real_path)
				   : "";
	leader_warn(j, (volume_Warning){ .kind = "replaces-path", .subject = saved->server_path },
		    "this restore replaces the server's directory %s%s. Its present files go to "
		    "the trash, as %s",
		    saved->server_path, link, saved->name);
}

bool places_stay(struct volume_job *j, const struct volume_list *saved, struct replacement *r)
{
	volume_each(saved, v) {
		if (!replaces_path(j, v) || j->operation->node)
			continue;
		const volume_Volume *anchor = find_live(j, v->anchor);
		return leader_find_node(j, (anchor ? anchor : v)->agent_id, &r->to) == 0;
	}
	return false;
}

int places_prepare(struct volume_job *j, struct job_node node, volume_Volume *target)
{
	volume_Piece found;
	if (!target->server_path)
		return 0;
	if (check_path(j, node, target, (volume_Ask){ .last = true, .prepares = true }, &found) !=
	    0)
		return refuse_path(j, target);
	target->real_path = found.path;
	return 0;
}

/* ---- the trash ---- */

/* NULL unless the copy has been a path, and its project still mounts that on the same node. */
static const volume_Place *find_former(struct volume_job *j, volume_Places list,
				       const volume_Volume *copy)
{
	place_each(list, p)
	{
		const volume_Volume *anchor =
			cstr_eq(p->volume, copy->name) ? find_anchor(j, p) : NULL;
		if (anchor && cstr_eq(anchor->agent_id, copy->agent_id))
			return p;
	}
	return NULL;
}

int places_take_back(struct volume_job *j, const volume_Volume *copy, struct replacement *r)
{
	volume_Volume *target = r->volumes.rows;
	volume_Places list;
	volume_Piece found;
	if (!copy->real_path || j->operation->to || j->operation->node || find_live(j, copy->name))
		return 0;
	if (places_list(j, &list) != 0)
		return j->err.code;
	const volume_Place *p = find_former(j, list, copy);
	if (!p)
		return 0;
	const volume_Volume *anchor = find_anchor(j, p);
	target->server_path = p->name;
	target->anchor = anchor->name;
	if (check_path(j, r->to, target, (volume_Ask){ .last = true, .prepares = true }, &found) !=
	    0)
		return j->err.code;
	target->real_path = found.path;
	places_announce(j, target);
	(void)select_add(j->arena, &r->volumes, anchor);
	return 0;
}
