/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/rights.h"

#include "net/http/recheck.h"
#include "roles/agent/api/files.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/containers.h"
#include "roles/agent/nested/read.h"
#include "roles/agent/tasks.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/task.h"
#include "roles/node/access/access.h"
#include "roles/node/access/host_needs.h"

#define ALL "agent:operate"

static const struct access_door *door_of(const struct http_req *r)
{
	return ((const struct agent *)r->arg)->door;
}

bool rights_permit_action(struct http_req *r, enum mesos_action action, const char *object)
{
	return access_permits_action(door_of(r), r, action, object);
}

bool rights_see_action(struct http_req *r, enum mesos_action action, const char *object)
{
	struct subject who = access_subject(door_of(r), r);
	return access_approves(&who, action, object);
}

/* object NULL: the grant must cover all objects. */
static bool has_grant(struct http_req *r, const char *rid, const char *object, enum may may)
{
	return access_sees_object(door_of(r), r, rid, object, may);
}

/* ---- frameworks and their tasks ---- */

bool rights_see_flags(struct http_req *r)
{
	return access_sees_task(door_of(r), r, "agent:flags", NULL) &&
	       rights_see_action(r, ACTION_VIEW_FLAGS, NULL);
}

bool rights_see_framework(struct http_req *r, const mesos_v1_FrameworkInfo *f)
{
	for (size_t i = 0; i < f->roles_count; i++)
		if (has_grant(r, AGENT_RID("framework:role"), f->roles[i], MAY_READ))
			return true;
	return f->roles_count == 0 && has_grant(r, AGENT_RID("framework:role"), f->role ? f->role : "*", MAY_READ);
}

bool rights_see_executor(struct http_req *r, const mesos_v1_FrameworkInfo *f, const char *executor_id,
			 const mesos_v1_TaskInfo *task)
{
	const char *app = permission_app_of_task(&r->arena, str_of(executor_id));
	if (!app && task)
		app = secrets_app(&r->arena, f, task);
	return has_grant(r, AGENT_RID("task:app_id"), app, MAY_READ) ||
	       has_grant(r, AGENT_RID("executor:app_id"), app, MAY_READ);
}

bool rights_see_values(struct http_req *r, const char *executor_id)
{
	return access_sees_task(door_of(r), r, ALL, NULL) ||
	       access_sees_task(door_of(r), r, "task:terminal", executor_id);
}

/* ---- files ---- */

static const char *task_of_path(struct http_req *r, struct str path)
{
	struct str executor = permission_executor_of_path(path);
	return executor.p ? arena_str(&r->arena, executor) : NULL;
}

static const char *executor_user(const mesos_v1_FrameworkInfo *f, const mesos_v1_TaskInfo *info)
{
	return task_command_user(f, info->executor ? info->executor->command : info->command);
}

/* The user of the executor whose sandbox the path is in; NULL: the agent has forgotten it. */
static const char *user_of_path(struct http_req *r, struct str path)
{
	const struct agent *a = r->arg;
	struct str executor = permission_executor_of_path(path);
	if (!executor.p)
		return NULL;
	struct str before = str_head(path, (size_t)(executor.p - path.p) - strlen("/executors/"));
	struct str framework = str_from(before, (size_t)(str_rfind(before, '/') + 1));
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		if (container_id_parent(c->id) == 0 && c->executor_id && c->framework_id &&
		    str_eq_c(executor, c->executor_id) && str_eq_c(framework, c->framework_id))
			return executor_user(c->framework, c->info);
	}
	list_each(&a->completed, it) {
		const struct done_task *t = list_entry(it, struct done_task, link);
		if (str_eq_c(executor, t->executor_id) && str_eq_c(framework, t->framework_id))
			return executor_user(t->framework, t->info);
	}
	return NULL;
}

bool rights_permit_path(struct http_req *r, struct str path)
{
	if (!((const struct agent *)r->arg)->acls)
		return true;
	if (str_eq_c(path, FILES_LOG))
		return rights_permit_action(r, ACTION_ACCESS_LOG, NULL);
	return rights_permit_action(r, ACTION_ACCESS_SANDBOX, user_of_path(r, path));
}

/* An operator could read any volume through a container. */
static bool may_read_volumes(struct http_req *r, const void *task)
{
	return access_sees_task(door_of(r), r, ALL, NULL) ||
	       access_sees_task(door_of(r), r, "task:volumes", task);
}

bool rights_see_volumes(struct http_req *r, struct str path)
{
	return may_read_volumes(r, task_of_path(r, path));
}

bool rights_permit_volumes(struct http_req *r, struct str path)
{
	const char *task = task_of_path(r, path);
	if (!access_sees_task(door_of(r), r, ALL, NULL) &&
	    !access_permits_task(door_of(r), r, "task:volumes", task))
		return false;
	http_recheck(r, may_read_volumes, task);
	return true;
}

static bool permit_file_call(struct http_req *r, const char *path)
{
	const char *permission = strcmp(path, FILES_LOG) == 0 ? "agent:log" : "task:files";
	return (access_sees_task(door_of(r), r, ALL, NULL) ||
		access_permits_task(door_of(r), r, permission, task_of_path(r, str_of(path)))) &&
	       rights_permit_path(r, str_of(path));
}

/* ---- containers ---- */

/* The outermost container around this one: a task's, or an executor's. NULL: there is none. */
static const struct container *outermost(const struct agent *a, const char *container_id)
{
	return map_find(&a->by_container, str_n(container_id, strcspn(container_id, ".")));
}

/* The container of the task that this one is, or is in. In a pod that is not the outermost. */
static const struct container *task_around(const struct agent *a, const char *container_id)
{
	size_t first = strcspn(container_id, ".");
	size_t second = container_id[first] ? first + 1 + strcspn(container_id + first + 1, ".") : first;
	const struct container *inner = map_find(&a->by_container, str_n(container_id, second));
	return inner && !inner->session ? inner : outermost(a, container_id);
}

static const char *user_of(const struct container *c)
{
	return c ? executor_user(c->framework, c->info) : NULL;
}

static const char *app_of(struct http_req *r, const struct container *c)
{
	if (!c || !c->executor_id)
		return NULL;
	const char *app = permission_app_of_task(&r->arena, str_of(c->executor_id));
	return app ? app : secrets_app(&r->arena, c->framework, c->info);
}

static const char *role_of(const struct container *c)
{
	const mesos_v1_Resource *first = c && c->info->resources_count > 0 ? c->info->resources : NULL;
	return first && first->allocation_info ? first->allocation_info->role : NULL;
}

/* The grants beside "task:terminal". launches: a session begins; else a client attaches or waits. */
static bool has_debug_grant(struct http_req *r, const struct container *c, bool launches)
{
	const char *app = app_of(r, c), *role = role_of(c);
	if (access_sees_task(door_of(r), r, ALL, NULL) ||
	    has_grant(r, AGENT_RID("nested_container_session:app_id"), app, MAY_CREATE) ||
	    has_grant(r, AGENT_RID("nested_container_session:role"), role, MAY_CREATE))
		return true;
	return !launches && (has_grant(r, AGENT_RID("container:app_id"), app, MAY_UPDATE) ||
			     has_grant(r, AGENT_RID("container:role"), role, MAY_UPDATE));
}

/*
 * A terminal can do all that its task can. So the permission to change an app opens one only
 * together with the permissions that the task's definition needs. Explicit grants need no more.
 */
static const struct host_need *terminal_needs(struct http_req *r, const char *container_id)
{
	const struct container *task = task_around(r->arg, container_id);
	if (!task || access_sees_task(door_of(r), r, "task:terminal", NULL))
		return NULL;
	/* A session in the task may run as another user; a new one inherits its parent's. */
	const struct agent *a = r->arg;
	const struct container *inner = container_find(a, container_id);
	if (!inner)
		inner = map_find(&a->by_container, str_n(container_id, container_id_parent(container_id)));
	mesos_v1_TaskInfo info = *task->info;
	mesos_v1_ContainerInfo of_build;
	if (build_task_is(&info)) {              /* any Dockerfile's commands get that profile */
		of_build = *info.container;
		of_build.linux_info = NULL;
		info.container = &of_build;
	}
	if (inner && inner->session)
		info.command = inner->info->command;
	return host_needs(&r->arena, &info, HOST_APP);
}

static bool may_attach(struct http_req *r, const char *container_id)
{
	const struct container *c = outermost(r->arg, container_id);
	if (has_debug_grant(r, c, false))
		return true;
	for (const struct host_need *n = terminal_needs(r, container_id); n; n = n->next)
		if (!access_sees(door_of(r), r, n->rid, MAY_FULL))
			return false;
	return access_sees_task(door_of(r), r, "task:terminal", c ? c->executor_id : NULL);
}

bool rights_see_container(struct http_req *r, const char *container_id)
{
	return rights_see_action(r, ACTION_ATTACH_INPUT, user_of(outermost(r->arg, container_id))) &&
	       may_attach(r, container_id);
}

/* The last output of a container that is gone may still be on its way. */
static bool may_stay_attached(struct http_req *r, const void *container_id)
{
	return !outermost(r->arg, container_id) || may_attach(r, container_id);
}

void rights_recheck_container(struct http_req *r, struct str container_id)
{
	http_recheck(r, may_stay_attached, arena_str(&r->arena, container_id));
}

static bool permit_debugging(struct http_req *r, const char *container_id, bool launches)
{
	const struct container *c = outermost(r->arg, container_id);
	if (has_debug_grant(r, c, launches))
		return true;
	if (!access_permits_task(door_of(r), r, "task:terminal", c ? c->executor_id : NULL))
		return false;
	for (const struct host_need *n = terminal_needs(r, container_id); n; n = n->next)
		if (!access_permits_because(door_of(r), r, n->rid, MAY_FULL, n->reason))
			return false;
	return true;
}

bool rights_permit_terminal(struct http_req *r, const char *container_id)
{
	if (!permit_debugging(r, container_id, true) ||
	    !rights_permit_action(r, ACTION_ATTACH_INPUT, user_of(outermost(r->arg, container_id))))
		return false;
	rights_recheck_container(r, str_of(container_id));
	return true;
}

/* Another user than the task's needs a grant, except in an image for those who may change the app. */
static bool permit_session_user(struct http_req *r, const char *container_id, const char *user)
{
	const struct container *task = task_around(r->arg, container_id);
	const char *app = app_of(r, outermost(r->arg, container_id));
	/* Not user_of: a container of a pod does not run as the user of its executor. */
	const char *own = task ? task_command_user(task->framework, task->info->command) : NULL;
	if (!user || cstr_eq(user, own) || access_sees_task(door_of(r), r, ALL, NULL) ||
	    (task && host_has_image(task->info) && has_grant(r, PERMISSION_APPS, app, MAY_UPDATE)))
		return true;
	return rights_permit_action(r, ACTION_SWITCH_USER, user);
}

static const mesos_v1_CommandInfo *command_of(const mesos_v1_agent_Call *call)
{
	switch (call->type) {
	case mesos_v1_agent_Call_Type_LAUNCH_NESTED_CONTAINER_SESSION:
		return call->launch_nested_container_session->command;
	case mesos_v1_agent_Call_Type_LAUNCH_NESTED_CONTAINER:
		return call->launch_nested_container->command;
	case mesos_v1_agent_Call_Type_LAUNCH_CONTAINER:
		return call->launch_container->command;
	default:
		return NULL;
	}
}

/* ---- calls ---- */

struct call_rights {
	mesos_v1_agent_Call_Type type;
	const char *permission;          /* beside ALL; NULL: only that one */
	enum mesos_action action;        /* for --acls; of calls about containers: for nested ones */
	enum mesos_action standalone;    /* … and for others; ACTION_NONE: it is about no container */
};

#define ROW(TYPE, permission, action, standalone) \
	{ mesos_v1_agent_Call_Type_##TYPE, permission, ACTION_##action, ACTION_##standalone }
static const struct call_rights call_rights[] = {
	ROW(ATTACH_CONTAINER_OUTPUT,         "task:terminal",   ATTACH_OUTPUT,     ATTACH_OUTPUT),
	ROW(GET_AGENT,                       "agent:read",      NONE,              NONE),
	ROW(GET_CONTAINERS,                  "agent:read",      NONE,              NONE),
	ROW(GET_FLAGS,                       "agent:flags",     VIEW_FLAGS,        NONE),
	ROW(GET_HEALTH,                      "agent:read",      NONE,              NONE),
	ROW(GET_LOGGING_LEVEL,               "agent:read",      NONE,              NONE),
	ROW(GET_METRICS,                     "agent:read",      NONE,              NONE),
	ROW(GET_OPERATIONS,                  "agent:read",      VIEW_ROLE,         NONE),
	ROW(GET_RESOURCE_PROVIDERS,          "agent:providers", NONE,              NONE),
	ROW(GET_VERSION,                     "agent:read",      NONE,              NONE),
	ROW(KILL_CONTAINER,                  NULL,              KILL_NESTED,       KILL_STANDALONE),
	ROW(KILL_NESTED_CONTAINER,           NULL,              KILL_NESTED,       KILL_STANDALONE),
	ROW(LAUNCH_CONTAINER,                NULL,              LAUNCH_NESTED_IN,  LAUNCH_STANDALONE),
	ROW(LAUNCH_NESTED_CONTAINER,         NULL,              LAUNCH_NESTED_IN,  LAUNCH_STANDALONE),
	ROW(LAUNCH_NESTED_CONTAINER_SESSION, "task:terminal",   LAUNCH_SESSION_IN, LAUNCH_STANDALONE),
	ROW(PRUNE_IMAGES,                    NULL,              PRUNE_IMAGES,      NONE),
	ROW(REMOVE_CONTAINER,                NULL,              REMOVE_NESTED,     REMOVE_STANDALONE),
	ROW(REMOVE_NESTED_CONTAINER,         NULL,              REMOVE_NESTED,     REMOVE_STANDALONE),
	ROW(SET_LOGGING_LEVEL,               "agent:log-level", SET_LOG_LEVEL,     NONE),
	ROW(WAIT_CONTAINER,                  "task:terminal",   WAIT_NESTED,       WAIT_STANDALONE),
	ROW(WAIT_NESTED_CONTAINER,           "task:terminal",   WAIT_NESTED,       WAIT_STANDALONE),
};

static bool permit_container_call(struct http_req *r, const struct call_rights *row,
				  const mesos_v1_agent_Call *call)
{
	const mesos_v1_ContainerID *id = NULL;
	struct err e = { 0 };
	const char *name = read_container(call, &id, &e) == 0 ? container_id_text(&r->arena, id) : "";
	const struct container *c = outermost(r->arg, name);
	const mesos_v1_CommandInfo *command = command_of(call);
	const char *user = command && command->user && command->user[0] ? command->user : NULL;
	bool session = row->action == ACTION_LAUNCH_SESSION_IN;
	if (row->permission ? !permit_debugging(r, name, session) : !access_permits_task(door_of(r), r, ALL, NULL))
		return false;
	if (session && !permit_session_user(r, name, user))
		return false;
	if (row->permission)                     /* a new session was permitted for its parent */
		rights_recheck_container(r, str_n(name, session ? container_id_parent(name) : strlen(name)));
	if (container_id_parent(name) == 0 && row->standalone != row->action)
		return rights_permit_action(r, row->standalone, NULL);
	enum mesos_action as = session ? ACTION_LAUNCH_SESSION_AS : ACTION_LAUNCH_NESTED_AS;
	return rights_permit_action(r, row->action, user_of(c)) &&
	       (!command || rights_permit_action(r, as, user));
}

static bool permit_by_row(struct http_req *r, const struct call_rights *row, const mesos_v1_agent_Call *call)
{
	if (row->standalone != ACTION_NONE)
		return permit_container_call(r, row, call);
	bool operator = access_sees_task(door_of(r), r, ALL, NULL);
	return access_permits_task(door_of(r), r, operator || !row->permission ? ALL : row->permission, NULL) &&
	       rights_permit_action(r, row->action, NULL);
}

bool rights_permit_call(struct http_req *r, const mesos_v1_agent_Call *call)
{
	for (size_t i = 0; i < ARRAY_LEN(call_rights); i++)
		if (call_rights[i].type == call->type)
			return permit_by_row(r, &call_rights[i], call);
	switch (call->type) {
	case mesos_v1_agent_Call_Type_LIST_FILES:
		return permit_file_call(r, call->list_files->path);
	case mesos_v1_agent_Call_Type_READ_FILE:
		return permit_file_call(r, call->read_file->path);
	case mesos_v1_agent_Call_Type_GET_STATE:
	case mesos_v1_agent_Call_Type_GET_FRAMEWORKS:
	case mesos_v1_agent_Call_Type_GET_EXECUTORS:
	case mesos_v1_agent_Call_Type_GET_TASKS:
		return access_permits_task(door_of(r), r, "agent:state", NULL);
	default:
		return access_permits_task(door_of(r), r, ALL, NULL);
	}
}
