/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The HTTP API of volumes and backups. A volume has the permissions of an app with its name, so a
 * grant on a group covers its volumes. Backups hold everything, so they are for superusers. A user
 * who may update a project may make its backups, and read its part of any.
 */
#include "net/http/unknown.h"
#include "net/protobuf/pb_json_volume.h"
#include "roles/compose/translate/target.h"
#include "roles/data/recovery_file.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/storage/project_backups.h"
#include "roles/master/storage/recovery.h"
#include "roles/master/storage/storage_int.h"

#define SUPERUSER  "dcos:superuser"
#define HOST_FILES "dcos:host:files"

/* What each type needs on its volume; 0: it is for superusers. */
/* clang-format off */
static const enum may actions[_volume_Operation_Type_ARRAYSIZE] = {
	[volume_Operation_Type_CREATE]  = MAY_CREATE,
	[volume_Operation_Type_REMOVE]  = MAY_DELETE,
	[volume_Operation_Type_PURGE]   = MAY_DELETE,
	[volume_Operation_Type_RESTORE] = MAY_UPDATE,
	[volume_Operation_Type_MOVE]    = MAY_UPDATE,
	[volume_Operation_Type_EXPORT]  = MAY_UPDATE, /* as a terminal in the app does */
	[volume_Operation_Type_IMPORT]  = MAY_UPDATE,
	[volume_Operation_Type_RESIZE]  = MAY_UPDATE,
	[volume_Operation_Type_CANCEL]  = MAY_UPDATE,
	[volume_Operation_Type_PROTECT]   = MAY_UPDATE,
	[volume_Operation_Type_UNPROTECT] = MAY_UPDATE,
	[volume_Operation_Type_TAKEOVER]  = MAY_UPDATE,
	[volume_Operation_Type_EXAMINE]   = MAY_UPDATE,
};
/* clang-format on */

static const struct access_door *door_of(const struct http_req *r)
{
	const struct storage *s = r->arg;
	return iam_door(s->master->iam, IAM_ADMINROUTER);
}

static const char *rid_of(struct http_req *r, const char *name)
{
	return name[0] == '/' ? arena_printf(&r->arena, PERMISSION_APPS ":%s",
					     volume_owner(&r->arena, name))
			      : SUPERUSER;
}

bool storage_shows(const struct storage *s, struct http_req *r, const char *volume)
{
	return access_sees(iam_door(s->master->iam, IAM_ADMINROUTER), r, rid_of(r, volume),
			   MAY_READ);
}

static void reply(struct http_req *r, int status, const struct pb_json_type *type, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	(void)pb_json_write(&out, type, msg); /* far below the buffer's limit */
	http_reply_json(r, status, &out);
}

static void write_volumes(struct storage *s, struct http_req *r, struct str word, struct buf *out)
{
	const char *comma = "";
	struct volume_list all = inventory_list(s, &r->arena);
	if (word.p)
		all = select_matching(&r->arena, &all, arena_str(&r->arena, word), NULL);
	buf_puts(out, "{\"volumes\":[");
	volume_each(&all, v) {
		if (!storage_shows(s, r, v->name))
			continue;
		v->projects = select_projects(&r->arena, v);
		while (v->projects[v->projects_count])
			v->projects_count++;
		buf_puts(out, comma);
		(void)pb_json_write(out, &volume_Volume_json, v);
		comma = ",";
	}
	buf_puts(out, "]}");
}

static void get_volumes(struct http_req *r)
{
	struct storage *s = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	if (!at_leader(s->master, r, get_volumes))
		return;
	write_volumes(s, r, http_query(r, "volume"), &out);
	http_reply_json(r, 200, &out);
}

static void get_backups(struct http_req *r)
{
	struct storage *s = r->arg;
	if (!at_leader(s->master, r, get_backups))
		return;
	volume_Overview overview = inventory_backups(s, &r->arena);
	project_backups_list(s, &r->arena, &overview);
	reply(r, 200, &volume_Overview_json, &overview);
}

static bool permits_project(struct http_req *r, const char *project)
{
	return access_permits(door_of(r), r, rid_of(r, project),
			      actions[volume_Operation_Type_EXPORT]);
}

static void get_project_backups(struct http_req *r)
{
	struct storage *s = r->arg;
	char *project = select_name(&r->arena, arena_str(&r->arena, r->params[0]));
	if (!at_leader(s->master, r, get_project_backups) || !permits_project(r, project))
		return;
	const volume_ProjectBackups own = project_backups_of(s, &r->arena, project);
	reply(r, 200, &volume_ProjectBackups_json, &own);
}

/* Checks every volume that the word may mean. If it is denied, r is answered. */
static bool permits_word(struct http_req *r, const char *word, enum may may)
{
	struct volume_list all = inventory_list(r->arg, &r->arena);
	bool is_id = false;
	volume_each(&all, v) {
		struct volume_list alone = { .rows = v, .count = 1 }; /* no better match hides it */
		if (select_matching(&r->arena, &alone, word, NULL).count == 0)
			continue;
		is_id |= strcmp(v->id, word) == 0;
		if (!access_permits(door_of(r), r, rid_of(r, v->name), may))
			return false;
		/* Any app can name another one's Docker volume, but needs this permission for it. */
		if (v->kind == volume_Volume_Kind_DOCKER &&
		    !access_permits(door_of(r), r, HOST_FILES, MAY_FULL))
			return false;
	}
	return is_id || access_permits(door_of(r), r, rid_of(r, select_name(&r->arena, word)), may);
}

static bool permits_pairs(struct http_req *r, const volume_Operation *o)
{
	for (size_t i = 0; i < o->sources_count; i++)
		if (!permits_word(r, o->sources[i], actions[volume_Operation_Type_EXPORT]) ||
		    !permits_word(r, o->targets[i], actions[volume_Operation_Type_IMPORT]))
			return false;
	return true;
}

static bool is_about_point(const volume_Operation *o)
{
	return o->type == volume_Operation_Type_POINT_SAVE ||
	       o->type == volume_Operation_Type_POINT_RESTORE;
}

static bool permits_point(struct http_req *r, const volume_Operation *o)
{
	for (size_t i = 0; i < o->sources_count; i++)
		if (!permits_word(r, o->sources[i], actions[volume_Operation_Type_RESTORE]))
			return false;
	return true;
}

/* A release returns to its point in the WAL. The time is from its record, not from its user. */
static bool is_replay_of_point(struct http_req *r, const volume_Operation *o)
{
	return o->type == volume_Operation_Type_BACKUP_RESTORE && o->point && o->volume &&
	       o->at_us != 0 && o->sources_count == 0 && !o->to && !o->node && !o->backup &&
	       !o->store && claims_of_request(((struct storage *)r->arg)->master, r);
}

static bool copies_past(const volume_Operation *o)
{
	return o->type == volume_Operation_Type_DUPLICATE &&
	       (o->backup || o->point || o->at_us != 0);
}

/* A backup also has paths of servers, and knows the ids of volumes that are gone. */
static bool permits_past(struct http_req *r, const volume_Operation *o)
{
	for (size_t i = 0; i < o->sources_count; i++) {
		const char *source = o->sources[i];
		if (o->store || source[0] != '/')
			return access_permits(door_of(r), r, SUPERUSER, MAY_FULL);
		if (strstr(source, "/" COMPOSE_HOST_VOLUME ".") &&
		    !access_permits(door_of(r), r, HOST_FILES, MAY_FULL))
			return false;
	}
	return true;
}

static bool permits(struct http_req *r, const volume_Operation *o)
{
	enum may may = actions[o->type];
	if (o->project && !o->store)
		return permits_project(r, o->project);
	if (o->type == volume_Operation_Type_EVACUATE) /* as a drain */
		return access_permits(door_of(r), r, "dcos:adminrouter:ops:mesos", MAY_FULL) &&
		       (access_mode(door_of(r)->access) != iam_Mode_STRICT ||
			access_permits(door_of(r), r, "dcos:mesos:master:agent", MAY_DELETE));
	if (o->type == volume_Operation_Type_DUPLICATE)
		return (!copies_past(o) || permits_past(r, o)) && permits_pairs(r, o);
	if (is_about_point(o))
		return permits_point(r, o);
	if (is_replay_of_point(r, o))
		may = actions[volume_Operation_Type_RESTORE];
	/* Marathon's dry run has let the release's user mount that volume and run that image. */
	if (o->type == volume_Operation_Type_CHECK_POSTGRES &&
	    claims_of_request(((struct storage *)r->arg)->master, r))
		return true;
	if (!may || o->store)
		return access_permits(door_of(r), r, SUPERUSER, MAY_FULL);
	return permits_word(r, o->volume, may) && (!o->to || permits_word(r, o->to, may));
}

/* The project's volumes outside of its group that the user may export. */
static void list_granted(struct http_req *r, volume_Operation *o)
{
	const struct volume_list all = inventory_list(r->arg, &r->arena);
	o->targets = arena_array(&r->arena, char *, all.count + 1);
	volume_each(&all, v)
		if (select_is_live(v) && !volume_is_within(v->name, o->project) &&
		    volume_projects_have(select_projects(&r->arena, v), o->project) &&
		    access_sees(door_of(r), r, rid_of(r, v->name),
				actions[volume_Operation_Type_EXPORT]))
			o->targets[o->targets_count++] = arena_strdup(&r->arena, v->name);
}

/* Other members choose the passphrase, or reach restic's environment on the store's node. */
static void confine(struct http_req *r, volume_Operation *o)
{
	const volume_Operation asked = *o;
	if ((!o->project && !copies_past(o)) || access_sees(door_of(r), r, SUPERUSER, MAY_FULL))
		return;
	*o = (volume_Operation){ .type = asked.type,
				 .project = asked.project,
				 .sources = asked.sources,
				 .sources_count = asked.sources_count,
				 .backup = asked.backup,
				 .point = asked.point,
				 .at_us = asked.at_us,
				 .part = asked.part,
				 .cron = asked.cron,
				 .keep = asked.keep,
				 .confined = true,
				 .with_paths = access_sees(door_of(r), r, HOST_FILES, MAY_FULL) };
	if (o->project) {
		list_granted(r, o);
		return;
	}
	o->targets = asked.targets;
	o->targets_count = asked.targets_count;
}

static int read_project(struct arena *a, volume_Operation *o, struct err *e)
{
	const volume_Operation_Type type = o->type;
	const bool schedules = type == volume_Operation_Type_BACKUP_SCHEDULE ||
			       type == volume_Operation_Type_BACKUP_PAUSE;
	if (!o->project)
		return type == volume_Operation_Type_BACKUP_FILES
			       ? err_set(e, E_INVALID, "the operation names no project")
			       : 0;
	if (!schedules && type != volume_Operation_Type_BACKUP_CREATE &&
	    type != volume_Operation_Type_BACKUP_LIST && type != volume_Operation_Type_BACKUP_FILES)
		return err_set(e, E_INVALID, "this operation takes no project");
	if (schedules && (o->store || o->passphrase || o->restic || o->restic_env || o->history))
		return err_set(e, E_INVALID,
			       "a project's backups have the store, passphrase and repository of "
			       "the cluster's; set those without a project");
	o->project = select_name(a, o->project);
	const char *fault = cstr_eq(o->project, "/") ? "name a project" : path_fault(o->project);
	if (fault)
		return err_set(e, E_INVALID, "'%.200s' cannot be a project's id: %s", o->project,
			       fault);
	if (o->keep > PROJECT_BACKUPS_KEEP_MAX)
		return err_set(e, E_INVALID, "a project keeps at most %d backups",
			       PROJECT_BACKUPS_KEEP_MAX);
	if (type == volume_Operation_Type_BACKUP_CREATE) {
		o->sources = memcpy(arena_new(a, char *), &o->project, sizeof(char *));
		o->sources_count = 1;
		o->keep = 0;
	}
	return 0;
}

#define MEMBER_NAME(message, storage, rule, type, name, tag) #name,

/* With a mistyped "to", a restore would replace the volume itself. */
static int read_operation(struct http_req *r, volume_Operation *out, struct err *e)
{
	static const char *const members[] = { volume_Operation_FIELDLIST(MEMBER_NAME, _) NULL };
	static const char *const of_part[] = { volume_Part_FIELDLIST(MEMBER_NAME, _) NULL };
	yyjson_val *body;
	if (json_parse_in(&r->arena, r->body, &body, e) != 0 ||
	    unknown_member(body, members, e) != 0 ||
	    unknown_member(json_at(body, "part"), of_part, e) != 0 ||
	    unknown_parameter(r->query, (const char *[]){ NULL }, e) != 0 ||
	    pb_json_read(&r->arena, &volume_Operation_json, body, out, e) != 0)
		return e->code;
	if (out->type == volume_Operation_Type_NONE || out->type >= ARRAY_LEN(actions) ||
	    storage_op_is_keeper(out))
		return err_set(e, E_INVALID,
			       "the operation has no valid type; see `dcos-node help volumes`");
	if (actions[out->type] && (!out->volume || !out->volume[0]))
		return err_set(e, E_INVALID, "the operation names no volume");
	const bool duplicates = out->type == volume_Operation_Type_DUPLICATE;
	if ((duplicates || is_about_point(out)) && out->sources_count > LIMIT_VOLUME_DUPLICATES)
		return err_set(e, E_INVALID,
			       "%u volumes would be copied together, but the limit is %d; mount ./ "
			       "paths with :ro, or keep several directories in one volume",
			       out->sources_count, LIMIT_VOLUME_DUPLICATES);
	if (duplicates && (out->sources_count == 0 || out->sources_count != out->targets_count))
		return err_set(e, E_INVALID, "the operation needs sources, and a target for each");
	if (is_about_point(out) && (out->sources_count == 0 || !out->point || out->to || out->node))
		return err_set(e, E_INVALID, "the operation takes only a point and its sources");
	if ((out->type == volume_Operation_Type_UPGRADE ||
	     out->type == volume_Operation_Type_CHECK_POSTGRES) &&
	    (!out->volume || !out->upgrade || !out->upgrade->mount))
		return err_set(e, E_INVALID,
			       "the operation needs a volume, and an upgrade with a mount");
	if (out->type == volume_Operation_Type_DUPLICATE && out->point && out->at_us == 0)
		return err_set(e, E_INVALID, "the operation needs the point's time as 'at_us'");
	if (out->point && strlen(out->point) > LIMIT_RELEASE_TEXT_BYTES)
		return err_set(e, E_INVALID, "the point's name is too long");
	if (out->type == volume_Operation_Type_EVACUATE && !out->node)
		return err_set(e, E_INVALID, "the operation names no node");
	const bool restores_named = out->type == volume_Operation_Type_BACKUP_RESTORE &&
				    (out->volume || out->sources_count > 0);
	if (out->dry_run && !restores_named && out->type != volume_Operation_Type_PROTECT &&
	    out->type != volume_Operation_Type_POINT_RESTORE &&
	    out->type != volume_Operation_Type_UPGRADE &&
	    out->type != volume_Operation_Type_TAKEOVER)
		return err_set(e, E_INVALID, "this operation has no dry run");
	if (out->at_us < 0)
		return err_set(e, E_INVALID, "the time is before 1970");
	if (out->size_mb < 0 || out->size_mb > INT32_MAX)
		return err_set(e, E_INVALID, "the size must be from 0 to %d MB", INT32_MAX);
	out->scheduled = out->only_replays = out->confined = false;
	if (actions[out->type] && out->type != volume_Operation_Type_CREATE)
		out->store = NULL; /* only superusers name directories of nodes */
	if (out->type == volume_Operation_Type_BACKUP_CREATE) { /* only the leader orders a part */
		out->volume = NULL;
		out->sources_count = 0;
	}
	return read_project(&r->arena, out, e);
}

static void post_operation(struct http_req *r)
{
	struct storage *s = r->arg;
	struct storage_op *op;
	volume_Operation operation;
	struct err e = { 0 };
	if (!at_leader(s->master, r, post_operation))
		return;
	int rc = read_operation(r, &operation, &e);
	if (rc == 0 && !permits(r, &operation))
		return;
	if (rc == 0)
		confine(r, &operation);
	if (rc == 0 && storage_op_start_step(s, &operation, r->uid, claims_of_request(s->master, r),
					     &op, &e) == 0)
		reply(r, 202, &volume_Progress_json, &op->progress);
	else
		http_reply_err(r, &e);
}

/* Returns NULL once r is taken care of. */
static struct storage_op *find_own(struct http_req *r, void (*handler)(struct http_req *r))
{
	struct storage *s = r->arg;
	if (!at_leader(s->master, r, handler))
		return NULL;
	struct storage_op *op = map_find(&s->operations, r->params[0]);
	/* Administrators may watch and cancel any job, but get none of its data. */
	if (op && (cstr_eq(op->uid, r->uid) ||
		   (r->method != POST && access_sees(door_of(r), r, SUPERUSER, MAY_FULL))))
		return op;
	http_reply_message(r, 404,
			   "the leading master does not know the operation, so it has ended; look "
			   "at `dcos volume list` and try again");
	return NULL;
}

static void lifeline_on_gone(struct http_req *r)
{
	struct storage_op *op = r->user;
	op->lifeline = NULL;
	op->left_us = loop_now_us(r->loop);
}

/* Between two pieces, nothing else tells a dead client from one whose pipe is slow. */
static void hold_lifeline(struct storage_op *op, struct http_req *r)
{
	op->lifeline = r;
	op->left_us = 0;
	r->user = op;
	http_stream_start(r, 200, "text/plain", -1);
	r->gone = lifeline_on_gone;
	(void)http_stream_write(r, "\n", 1);
}

static void get_operation(struct http_req *r)
{
	struct storage_op *op = find_own(r, get_operation);
	if (!op)
		return;
	op->followed_us = loop_now_us(r->loop);
	if (http_query_bool(r, "lifeline", false) && !op->lifeline && !op->progress.done)
		hold_lifeline(op, r);
	else
		reply(r, 200, &volume_Progress_json, &op->progress);
}

static void delete_operation(struct http_req *r)
{
	struct storage_op *op = find_own(r, delete_operation);
	if (!op)
		return;
	if (!op->progress.done)
		storage_op_cancel(op);
	reply(r, 200, &volume_Progress_json, &op->progress);
}

static void data_on_gone(struct http_req *r)
{
	struct storage_op *op = r->user;
	op->client = NULL;
	storage_op_end(op, "the client has left");
}

static void post_data(struct http_req *r)
{
	struct storage_op *op = find_own(r, post_data);
	if (!op)
		return;
	if (op->client || op->progress.done || !op->progress.transfers) {
		http_reply_message(r, 409, "%s",
				   op->progress.error ? op->progress.error
						      : "the operation expects no data now");
		return;
	}
	op->followed_us = loop_now_us(r->loop);
	op->client = r;
	r->user = op;
	r->gone = data_on_gone;
	storage_op_transfer(op);
}

#define OPERATIONS "/dcos/v1/volumes/operations"
/* clang-format off */
const struct route storage_routes[] = {
	/* method path                     handler         permission body                      help */
	{ GET,    "/dcos/v1/backups",      get_backups,    SUPERUSER, 0,                        "The schedule of backups and its last outcome" },
	{ GET,    "/dcos/v1/backups/projects/{*id}", get_project_backups, "login", 0,           "A project's own schedule and its last outcome" },
	{ GET,    RECOVERY_PATH,           recovery_get_progress, SUPERUSER, 0,                 "Whether a restored cluster waits for `dcos backup recover`" },
	{ GET,    RECOVERY_FILE_PATH,      recovery_get_file, SUPERUSER, 0,                     "The one file that brings the cluster back from off site" },
	{ GET,    "/dcos/v1/volumes",      get_volumes,    "login",   0,                        "Volumes, their other copies and the trash. ?volume=" },
	{ POST,   OPERATIONS,              post_operation, "login",   64 * KIB,                 "Begin to create, move, restore or back up volumes" },
	{ GET,    OPERATIONS "/{id}",      get_operation,  "login",   0,                        "The progress of your operation" },
	{ DELETE, OPERATIONS "/{id}",      delete_operation, "login", 0,                        "Cancel your operation, unless its copy is complete" },
	{ POST,   OPERATIONS "/{id}/data", post_data,      "login",   LIMIT_VOLUME_PIECE_BYTES, "Send or get the next piece of an archive; an empty one ends it" },
	{ POST,   STANDING_PATH,           fence_serve,    "public",  MIB,                      "For a node that is cut off, by its token: whether the cluster goes on without it" },
	ROUTE_END,
};
/* clang-format on */
