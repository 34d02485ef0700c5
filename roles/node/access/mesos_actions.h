/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The actions that Mesos authorizes. Each has a list in --acls (acls.h), a DC/OS permission, or
 * both, which access_approves checks. Sources: Mesos' acls.proto, DC/OS' permissions reference.
 */
#pragma once

#include "roles/node/access/permissions.h"

/* What the object of an action is. */
enum object_kind {
	OBJECT_NONE,                 /* no object; ACLs must use ANY or NONE */
	OBJECT_NAME,                 /* a user, a principal or a path */
	OBJECT_ROLE,                 /* in ACLs, "eng/%" matches the roles below "eng" */
};

#define MASTER_RID(name) "dcos:mesos:master:" name
#define AGENT_RID(name) "dcos:mesos:agent:" name
/* Resource NULL: only the route's permission applies. List NULL: ACLs do not cover the action. */
#define MESOS_ACTIONS(X) \
	/* name               list in ACLs                    its object              kind  resource                             action */ \
	X(REGISTER_FRAMEWORK, "register_frameworks",          "roles",                ROLE, MASTER_RID("framework:role"),        MAY_CREATE) \
	X(TEARDOWN_FRAMEWORK, "teardown_frameworks",          "framework_principals", NAME, MASTER_RID("framework:principal"),   MAY_DELETE) \
	X(RUN_TASK,           "run_tasks",                    "users",                NAME, MASTER_RID("task:user"),             MAY_CREATE) \
	X(RUN_APP,            NULL,                           NULL,                   NAME, MASTER_RID("task:app_id"),           MAY_CREATE) \
	X(USE_SECRET,         NULL,                           NULL,                   NAME, "dcos:secrets:default",              MAY_READ) \
	X(ADOPT_FRAMEWORK,    NULL,                           NULL,                   NONE, MASTER_RID("framework:role"),        MAY_CREATE) \
	X(SWITCH_USER,        NULL,                           NULL,                   NAME, AGENT_RID("nested_container_session:user"), MAY_CREATE) \
	X(RESERVE,            "reserve_resources",            "roles",                ROLE, MASTER_RID("reservation:role"),      MAY_CREATE) \
	X(UNRESERVE,          "unreserve_resources",          "reserver_principals",  NAME, MASTER_RID("reservation:principal"), MAY_DELETE) \
	X(CREATE_VOLUME,      "create_volumes",               "roles",                ROLE, MASTER_RID("volume:role"),           MAY_CREATE) \
	X(RESIZE_VOLUME,      "resize_volumes",               "roles",                ROLE, MASTER_RID("volume:role"),           MAY_CREATE) \
	X(DESTROY_VOLUME,     "destroy_volumes",              "creator_principals",   NAME, MASTER_RID("volume:principal"),      MAY_DELETE) \
	X(GET_QUOTA,          "get_quotas",                   "roles",                ROLE, MASTER_RID("quota:role"),            MAY_READ) \
	X(UPDATE_QUOTA,       "update_quotas",                "roles",                ROLE, MASTER_RID("quota:role"),            MAY_UPDATE) \
	X(GET_WEIGHT,         "view_roles",                   "roles",                ROLE, MASTER_RID("weight:role"),           MAY_READ) \
	X(UPDATE_WEIGHT,      "update_weights",               "roles",                ROLE, MASTER_RID("weight:role"),           MAY_UPDATE) \
	X(VIEW_ROLE,          "view_roles",                   "roles",                ROLE, NULL, 0) \
	X(VIEW_FRAMEWORK,     "view_frameworks",              "users",                NAME, NULL, 0) \
	X(VIEW_TASK,          "view_tasks",                   "users",                NAME, NULL, 0) \
	X(VIEW_EXECUTOR,      "view_executors",               "users",                NAME, NULL, 0) \
	X(VIEW_CONTAINER,     "view_containers",              "users",                NAME, NULL, 0) \
	X(VIEW_FLAGS,         "view_flags",                   "flags",                NONE, NULL, 0) \
	X(GET_ENDPOINT,       "get_endpoints",                "paths",                NAME, NULL, 0) \
	X(ACCESS_SANDBOX,     "access_sandboxes",             "users",                NAME, NULL, 0) \
	X(ACCESS_LOG,         "access_mesos_logs",            "logs",                 NONE, NULL, 0) \
	X(SET_LOG_LEVEL,      "set_log_level",                "level",                NONE, NULL, 0) \
	X(GET_SCHEDULE,       "get_maintenance_schedules",    "machines",             NONE, NULL, 0) \
	X(UPDATE_SCHEDULE,    "update_maintenance_schedules", "machines",             NONE, NULL, 0) \
	X(GET_MAINTENANCE,    "get_maintenance_statuses",     "machines",             NONE, NULL, 0) \
	X(START_MAINTENANCE,  "start_maintenances",           "machines",             NONE, NULL, 0) \
	X(STOP_MAINTENANCE,   "stop_maintenances",            "machines",             NONE, NULL, 0) \
	X(DRAIN_AGENT,        "drain_agents",                 "agents",               NONE, NULL, 0) \
	X(DEACTIVATE_AGENT,   "deactivate_agents",            "agents",               NONE, NULL, 0) \
	X(REACTIVATE_AGENT,   "reactivate_agents",            "agents",               NONE, NULL, 0) \
	X(MARK_AGENT_GONE,    "mark_agents_gone",             "agents",               NONE, NULL, 0) \
	X(PRUNE_IMAGES,       "prune_images",                 "images",               NONE, NULL, 0) \
	X(LAUNCH_NESTED_AS,   "launch_nested_containers_as_user",                        "users", NAME, NULL, 0) \
	X(LAUNCH_NESTED_IN,   "launch_nested_containers_under_parent_with_user",         "users", NAME, NULL, 0) \
	X(LAUNCH_SESSION_AS,  "launch_nested_container_sessions_as_user",                "users", NAME, NULL, 0) \
	X(LAUNCH_SESSION_IN,  "launch_nested_container_sessions_under_parent_with_user", "users", NAME, NULL, 0) \
	X(WAIT_NESTED,        "wait_nested_containers",       "users",                NAME, NULL, 0) \
	X(KILL_NESTED,        "kill_nested_containers",       "users",                NAME, NULL, 0) \
	X(REMOVE_NESTED,      "remove_nested_containers",     "users",                NAME, NULL, 0) \
	X(ATTACH_INPUT,       "attach_containers_input",      "users",                NAME, NULL, 0) \
	X(ATTACH_OUTPUT,      "attach_containers_output",     "users",                NAME, NULL, 0) \
	X(LAUNCH_STANDALONE,  "launch_standalone_containers", "users",                NONE, NULL, 0) \
	X(WAIT_STANDALONE,    "wait_standalone_containers",   "users",                NONE, NULL, 0) \
	X(KILL_STANDALONE,    "kill_standalone_containers",   "users",                NONE, NULL, 0) \
	X(REMOVE_STANDALONE,  "remove_standalone_containers", "users",                NONE, NULL, 0) \
	X(VIEW_STANDALONE,    "view_standalone_containers",   "users",                NONE, NULL, 0)

#define MESOS_ACTION_ENUM(name, list, member, kind, rid, may) ACTION_##name,
enum mesos_action { ACTION_NONE, MESOS_ACTIONS(MESOS_ACTION_ENUM) ACTION_COUNT };

struct mesos_action_row {
	const char *list, *member;
	const char *rid;             /* the object follows, after a colon */
	enum object_kind kind;
	enum may may;
};
extern const struct mesos_action_row mesos_actions[ACTION_COUNT];
