/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs and flags of `dcos compose`. */
#include "roles/cli/compose/auto_update.h"
#include "roles/cli/compose/build_remote.h"
#include "roles/cli/compose/defaults.h"
#include "roles/cli/compose/explain.h"
#include "roles/cli/compose/files.h"
#include "roles/cli/compose/instances.h"
#include "roles/cli/compose/json_report.h"
#include "roles/cli/compose/leave.h"
#include "roles/cli/compose/outdated.h"
#include "roles/cli/compose/password.h"
#include "roles/cli/compose/protect.h"
#include "roles/cli/compose/settings.h"
#include "roles/cli/compose/written.h"

static int cmd_up(struct cli *c, struct err *e)
{
	return json_report_run(compose_cmd_up, c, e);
}

static int cmd_rollback(struct cli *c, struct err *e)
{
	return json_report_run(compose_cmd_rollback, c, e);
}

/* clang-format off */
#define SWITCH(name, field, help) { name, FLAG_BOOL,   FLAG_AT(field), "false", 0, 0, NULL, help }
#define VALUE(name, field, help)  { name, FLAG_STRING, FLAG_AT(field), NULL,    0, 0, NULL, help }
#define VALUES(name, field, help) { name, FLAG_LIST,   FLAG_AT(field), NULL,    0, 0, NULL, help }

#define FILES VALUES("file", compose.files, "Compose file, or - for stdin (repeat)")
#define NAME  VALUE("project-name", compose.project, "the project's name (default: its directory's)")
#define PLACE \
	VALUE("project-directory", compose.directory, "base of relative paths (default: the file's)"), \
	VALUES("env-file", compose.env_files, "variables in place of .env (repeat)"), \
	VALUES("profile", compose.profiles, "also the services of this profile (repeat)"), \
	VALUE("progress", compose.looks, "no effect: output is plain unless on a terminal"), \
	VALUE("ansi", compose.looks, "the same"), \
	VALUE("group", compose.group, "group above the project's own; or DCOS_COMPOSE_GROUP")
#define SHORT_F VALUES("f", compose.files, NULL)
#define SHORT_P VALUE("p", compose.project, NULL)
#define PROJECT FILES, SHORT_F, NAME, SHORT_P, PLACE

#define BUILDER { "builder", FLAG_STRING, FLAG_AT(builder), NULL, 0, 0, "DCOS_BUILDER", "docker, podman, buildah or cluster (the first found)" }
#define BUILD   SWITCH("build", compose.build, "build images even if the cluster has them"), BUILDER
#define NO_SAVE_DATA SWITCH("no-save-data", compose.no_save_data, "copy nothing, despite `save-data on`")
#define DRY_RUN SWITCH("dry-run", dry_run, "only show what would change")
#define REPORT  SWITCH("json", json, "end with the outcome as JSON; other output goes to stderr")
#define NO_DEPS SWITCH("no-deps", compose.no_deps, "leave related services alone")
#define ORPHANS SWITCH("remove-orphans", compose.orphans, "remove services that are no longer in the files")
#define TIMEOUT VALUE("timeout", grace, "seconds to stop, in place of stop_grace_period"), VALUE("t", grace, NULL)
#define QUIET_PULL SWITCH("quiet-pull", compose.implied, "show no progress of pulls (the default)")
#define FORMAT  VALUE("format", format, "table or json"), FLAG_JSON
#define TEMPLATE \
	VALUE("format", format, "table, json, or a template such as {{.Name}}"), FLAG_JSON, \
	SWITCH("no-trunc", compose.implied, "shorten nothing (the default in a pipe)")
#define INDEX(help) { "index", FLAG_INT, FLAG_AT(compose.index), "0", 0, INT32_MAX, NULL, help }
#define PREFIX \
	SWITCH("no-log-prefix", compose.no_prefix, "print lines without their service"), \
	SWITCH("no-color", compose.no_colour, "print no colours")
#define PROCESS \
	VALUES("env", env, "NAME=VALUE for the command (repeat)"), VALUES("e", env, NULL), \
	VALUE("user", user, "run as USER[:GROUP]"), VALUE("u", user, NULL), \
	VALUE("workdir", compose.workdir, "run in this directory"), VALUE("w", compose.workdir, NULL), \
	{ "interactive", FLAG_BOOL, FLAG_AT(interactive), "true", 0, 0, NULL, "pass on standard input (the default)" }, \
	{ "i",           FLAG_BOOL, FLAG_AT(interactive), "true", 0, 0, NULL, NULL }, \
	SWITCH("tty", compose.implied, "use a terminal if there is one (the default)"), \
	SWITCH("t", compose.implied, NULL), SWITCH("it", compose.implied, NULL), SWITCH("ti", compose.implied, NULL), \
	SWITCH("no-tty", compose.no_tty, "use no terminal"), SWITCH("T", compose.no_tty, NULL)

#define WAITING \
	{ "wait-timeout", FLAG_DURATION, FLAG_AT(wait_us), "0", 0, 365 * DAY, NULL, "fail after waiting this long" }, \
	{ "steady", FLAG_DURATION, FLAG_AT(steady_us), "2s", 0, HOUR, "DCOS_STEADY", "uptime required without health checks (default 2s)" }

static const struct flag up_flags[] = {
	SWITCH("detach", compose.detach, "end when all is up; do not follow the logs"),
	SWITCH("d", compose.detach, NULL), SWITCH("wait", wait, "the same as --detach"),
	WAITING,
	VALUES("domain", compose.domains, "[SERVICE=]HOST[:PORT]: a public name, kept until SERVICE="),
	VALUE("clone-of", compose.clone_of, "deploy these files as a clone of that project"),
	SWITCH("unsealed", compose.unsealed, "let that clone reach the outside, although it has variables"),
	VALUE("clone-domain", compose.clone_domain, "the clone's name in place of the files' domains"),
	BUILD, SWITCH("no-build", compose.no_build, "build nothing"),
	VALUE("pull", compose.pull, "always: deploy what the tags mean now; loaded: on the servers"),
	QUIET_PULL, TIMEOUT,
	SWITCH("yes", yes, "accept the losses that the warnings name"), SWITCH("y", yes, NULL),
	VALUES("scale", compose.scale, "SERVICE=NUMBER of instances (repeat)"),
	SWITCH("try", try_now, "first try the update on a sealed copy of the data"),
	SWITCH("try-only", compose.stop, "the same, but stop after the report"),
	SWITCH("partial", abandon_volumes, "try it although the copy cannot have all data"),
	SWITCH("force-recreate", compose.recreate, "also restart what has not changed"),
	SWITCH("no-recreate", compose.no_recreate, "only start what is missing"),
	SWITCH("save-data", compose.save_data, "first copy the volumes, for `rollback --with-data`"),
	SWITCH("all-data", compose.all_data, "the same, also with volumes that have a `name:`"),
	NO_SAVE_DATA,
	SWITCH("upgrade-postgres", compose.upgrade_postgres, "convert a database to its image's new major version"),
	SWITCH("from-docker", compose.from_docker, "stop the project in this machine's Docker, and move it here"),
	SWITCH("renew-anon-volumes", compose.renew, "start on empty anonymous volumes; the old go to the trash"),
	SWITCH("V", compose.renew, NULL),
	SWITCH("force", force, "override a running deployment, foreign services and volumes"),
	NO_DEPS, ORPHANS, DRY_RUN, REPORT, PREFIX, PROJECT, FLAG_END,
};
static const struct flag down_flags[] = {
	SWITCH("volumes", compose.volumes, "move named and anonymous volumes to the trash"),
	SWITCH("v", compose.volumes, NULL), SWITCH("purge", purge, "also forget the releases, variables and deploy tokens"),
	TIMEOUT, ORPHANS, FLAG_YES, DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag build_flags[] = {
	VALUES("build-arg", build_args, "NAME=VALUE for an ARG (repeat)"),
	SWITCH("push", compose.implied, "push to the cluster's registry (the default)"),
	SWITCH("no-cache", compose.no_cache, "repeat every step"),
	SWITCH("pull", compose.newer_base, "look for newer base images"), BUILDER, DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag build_log_flags[] = { SWITCH("follow", follow, "keep printing until the build ends"), PROJECT, FLAG_END };
static const struct flag config_flags[] = {
	VALUE("format", format, "yaml, json, or marathon for the apps that it becomes"),
	VALUE("output", output, "write to this file"), VALUE("o", output, NULL),
	SWITCH("quiet", quiet, "only check the files"), SWITCH("q", quiet, NULL),
	SWITCH("services", compose.services, "list the services"),
	SWITCH("volumes", compose.volumes, "list the volumes"),
	SWITCH("images", compose.images, "list the images"),
	SWITCH("profiles", compose.list_profiles, "list the profiles"), PROJECT, FLAG_END,
};
static const struct flag ps_flags[] = {
	SWITCH("all", all, "also what has finished or is stopped"), SWITCH("a", all, NULL),
	VALUES("status", compose.status, "only running, created, restarting or exited ones"),
	SWITCH("services", compose.services, "print only the services"), FLAG_QUIET,
	VALUE("filter", compose.filter, "status=STATE: the same as --status"), TEMPLATE, PROJECT, FLAG_END,
};
static const struct flag logs_flags[] = {
	FLAG_FOLLOW, SWITCH("f", follow, NULL),
	VALUE("tail", lines, "only the last N lines of each instance"), VALUE("n", lines, NULL),
	VALUE("since", since, "start: a time, or an age such as 1h; includes ended containers"),
	VALUE("until", until, "end: a time, or an age"),
	VALUE("release", app_version, "only what this release wrote; see `dcos compose releases`"),
	SWITCH("timestamps", compose.timestamps, "show the times of past lines"), SWITCH("t", compose.timestamps, NULL),
	SWITCH("json", json, "print one object a line: service, task, time, message"),
	PREFIX, FILES, NAME, SHORT_P, PLACE, FLAG_END,
};
static const struct flag explain_flags[] = {
	VALUE("since", since, "start: a time, or an age such as 12h (default: a day)"),
	VALUE("until", until, "end: a time, or an age"), FLAG_JSON, PROJECT, FLAG_END,
};
static const struct flag exec_flags[] = {
	SWITCH("detach", compose.detach, "start it, and do not wait"), SWITCH("d", compose.detach, NULL),
	{ "index", FLAG_INT, FLAG_AT(compose.index), "1", 1, INT32_MAX, NULL, "which of several instances" },
	PROCESS, PROJECT, FLAG_END,
};
static const struct flag run_flags[] = {
	SWITCH("detach", compose.detach, "print its id, and do not wait"), SWITCH("d", compose.detach, NULL),
	SWITCH("rm", compose.implied, "remove it afterwards (the default without -d)"),
	VALUE("entrypoint", compose.entrypoint, "in place of the image's"),
	VALUES("volume", compose.mounts, "one more mount (repeat)"), VALUES("v", compose.mounts, NULL),
	VALUES("publish", compose.ports, "publish a port (repeat)"), VALUES("p", compose.ports, NULL),
	SWITCH("service-ports", compose.service_ports, "publish the service's ports"), SWITCH("P", compose.service_ports, NULL),
	VALUE("pull", compose.pull, "always: run what the tag means now"),
	BUILD, QUIET_PULL, NO_DEPS, FLAG_YES, PROCESS, FILES, SHORT_F, NAME, PLACE, FLAG_END,
};
static const struct flag cp_flags[] = {
	SWITCH("all", all, "also the containers of `run`"),
	SWITCH("archive", compose.archive, "give the files to the service's user"), SWITCH("a", compose.archive, NULL),
	SWITCH("follow-link", follow, "copy what a symlink at the source leads to"), SWITCH("L", follow, NULL),
	INDEX("only this instance (default: from the first, to all)"), DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag kill_flags[] = {
	VALUE("signal", compose.signal, "the signal to send (default SIGKILL)"), VALUE("s", compose.signal, NULL),
	SWITCH("remove-orphans", compose.orphans, "also services that are no longer in the files"),
	DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag rm_flags[] = {
	SWITCH("force", force, "do not ask"), SWITCH("f", force, NULL),
	SWITCH("stop", compose.stop, "also stop and remove running services"), SWITCH("s", compose.stop, NULL),
	SWITCH("volumes", compose.volumes, "move anonymous volumes to the trash"), SWITCH("v", compose.volumes, NULL),
	DRY_RUN, FILES, NAME, SHORT_P, PLACE, FLAG_END,
};
static const struct flag stats_flags[] = {
	SWITCH("all", all, "also the containers of `run`"), SWITCH("a", all, NULL),
	SWITCH("no-stream", compose.no_stream, "print once, and end"), TEMPLATE, PROJECT, FLAG_END,
};
static const struct flag port_flags[] = {
	VALUE("protocol", compose.protocol, "tcp (the default) or udp"),
	INDEX("which of several instances"), PROJECT, FLAG_END,
};
static const struct flag version_flags[] = {
	VALUE("format", format, "pretty or json"), VALUE("f", format, NULL),
	SWITCH("short", quiet, "print only the number"), FILES, NAME, SHORT_P, PLACE, FLAG_END,
};
static const struct flag images_flags[] = { FLAG_QUIET, FORMAT, PROJECT, FLAG_END };
static const struct flag scale_flags[] = { FLAG_YES, BUILD, NO_DEPS, DRY_RUN, PROJECT, FLAG_END };
static const struct flag pull_flags[] = {
	SWITCH("ignore-buildable", compose.implied, "skip services that are built (the default)"),
	SWITCH("ignore-pull-failures", force, "go on if an image cannot be found"),
	SWITCH("include-deps", all, "also the services that the named ones need"),
	VALUE("policy", compose.pull, "always (the default), or missing: skip services that run"),
	SWITCH("quiet", quiet, "print only errors"), SWITCH("q", quiet, NULL), DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag release_flags[] = {
	WAITING, SWITCH("force", force, "override a running release, and changes made by hand"), FLAG_YES, DRY_RUN,
	NO_SAVE_DATA, PROJECT, FLAG_END,
};
static const struct flag rollback_flags[] = {
	REPORT,
	SWITCH("with-data", compose.with_data, "also return the volumes; later writes are lost"),
	SWITCH("all-data", compose.all_data, "the same, also for packages and volumes with a `name:`"),
	SWITCH("partial", abandon_volumes, "succeed although the restore point leaves out some data"),
	{ "before", FLAG_INT, FLAG_AT(compose.before), "0", 0, INT32_MAX, NULL, "take the data from before this release" },
	SWITCH("code-only", compose.code_only, "keep today's variables"),
	SWITCH("with-variables", compose.with_variables, "return all variables, even a database's password"),
	WAITING, SWITCH("force", force, "override a running release, and changes made by hand"), FLAG_YES, DRY_RUN, PROJECT, FLAG_END,
};
static const struct flag cancel_flags[] = { WAITING, PROJECT, FLAG_END };
static const struct flag clone_flags[] = {
	VALUE("domain", compose.clone_domain, "the clone's public name, in place of the original's"),
	SWITCH("with-data", compose.with_data, "copy the volumes; the clone's own go to the trash"),
	SWITCH("partial", abandon_volumes, "succeed although that leaves out some data"),
	SWITCH("unsealed", compose.unsealed, "let a new clone reach the outside, with the original's keys"),
	SWITCH("sealed", compose.sealed, "fail if the clone exists without a seal"),
	VALUE("override", compose.clone_override, "a Compose file to lay over the original's"),
	VALUES("env", env, "NAME=VALUE in place of the original's (repeat)"), VALUES("e", env, NULL),
	VALUES("env-file", compose.env_files, "a file of such variables (repeat)"),
	VALUE("group", compose.group, "group above both projects; or DCOS_COMPOSE_GROUP"),
	WAITING, DRY_RUN, FLAG_YES, FLAG_END,
};
static const struct flag token_flags[] = {
	VALUE("expires", compose.expires, "after this time, such as 90days, or never (default: a year)"),
	SWITCH("previews", compose.previews, "it may push previews, but not see or change production"),
	VALUES("allow", compose.allow, "a permission dcos:host:..., or another /PROJECT (repeat)"), PROJECT, FLAG_END,
};
static const struct flag auto_update_flags[] = {
	VALUE("cron", cron, "when the window opens, in UTC (default '0 3 * * 2')"),
	VALUE("after", since, "how long a new image waits (default 3days)"),
	SWITCH("partial", abandon_volumes, "update although a restore point leaves out some data"),
	VALUES("allow", compose.allow, "as for a deploy token (repeat)"), FLAG_JSON, PROJECT, FLAG_END,
};
static const struct flag token_list_flags[] = { SWITCH("all", all, "those of all projects"), FORMAT, PROJECT, FLAG_END };
static const struct flag password_flags[] = {
	VALUE("user", user, "the database's user (default: the one that its image has created)"), FLAGS_NEW_PASSWORD,
	PROJECT, FLAG_END,
};
static const struct flag files_flags[] = { VALUE("release", app_version, "the release's number (default: the current one)"), PROJECT, FLAG_END };
static const struct flag releases_flags[] = { FORMAT, PROJECT, FLAG_END };
static const struct flag traffic_flags[] = { SWITCH("traffic", long_form, "also show each release's requests, errors and latency"), FORMAT, PROJECT, FLAG_END };
static const struct flag env_list_flags[] = { SWITCH("values", long_form, "also print the values"), FORMAT, PROJECT, FLAG_END };
static const struct flag restart_flags[] = { NO_DEPS, TIMEOUT, FLAG_FORCE, PROJECT, FLAG_END };
static const struct flag stop_flags[] = { TIMEOUT, PROJECT, FLAG_END };
static const struct flag ls_flags[] = { FLAG_QUIET, FORMAT, VALUE("project-name", compose.looks, "no effect, as in Docker"), FLAG_END };
static const struct flag protect_flags[] = { FLAG_FAILOVER, FLAG_NO_STANDBY, FLAG_PLAN_ONLY, FLAG_YES, PROJECT, FLAG_END };
static const struct flag unprotect_flags[] = { FLAG_YES, PROJECT, FLAG_END };
static const struct flag project_flags[] = { PROJECT, FLAG_END };

#define SERVICES "[<service>...]", 0, 1000
const struct command compose_commands[] = {
	{ "compose",         "", 0, 0, NULL,          NULL,                "Run Docker Compose projects" },
	{ "compose auto-update", "[<on|off|now|check>]", 0, 1, auto_update_flags, compose_cmd_auto_update, "Try and deploy moved tags each week" },
	{ "compose build",   SERVICES, build_flags,   compose_cmd_build,   "Build the images, and push them to the cluster" },
	{ "compose builds",  "", 0, 0, releases_flags, compose_cmd_builds, "List the project's builds on the cluster" },
	{ "compose builds cancel", "[<build>]", 0, 1, project_flags, compose_cmd_builds_cancel, "Cancel this build, or all that have not ended" },
	{ "compose builds log", "[<build>]", 0, 1, build_log_flags, compose_cmd_builds_log, "Print the log of this build, or of the newest" },
	{ "compose builds settings", "[<name=value>...]", 0, 1000, NULL, compose_cmd_builds_settings, "Show or change the builder's image and limits" },
	{ "compose cancel",  "", 0, 0, cancel_flags,  compose_cmd_cancel,  "End the releases in progress, and undo what they have begun" },
	{ "compose clone",   "<project> <name>", 2, 2, clone_flags, compose_cmd_clone, "Run a copy of a project, such as for staging" },
	{ "compose config",  SERVICES, config_flags,  compose_cmd_config,  "Print the merged files; needs no cluster" },
	{ "compose cp",      "<source> <target>", 2, 2, cp_flags, compose_cmd_cp, "Copy files to or from SERVICE:PATH; - is a tar stream" },
	{ "compose written", "", 0, 0, NULL,          NULL,                "Manage the files that containers write outside of volumes" },
	{ "compose written list", "", 0, 0, project_flags, compose_cmd_written_list, "List those files, and what was chosen for them" },
	{ "compose written keep", "<service> <path>...", 2, 50, release_flags, compose_cmd_written_keep, "Move a directory, or sqlite:FILE, into a volume" },
	{ "compose written ignore", "<service> <path>...", 2, 50, project_flags, compose_cmd_written_ignore, "Declare a path no data, or dismiss a notice" },
	{ "compose written reset", "<service> <path>...", 2, 50, project_flags, compose_cmd_written_reset, "Take such a choice back" },
	{ "compose defaults", "", 0, 0, NULL,         NULL,                "Manage the defaults that an upgrade has kept for the project" },
	{ "compose defaults list", "", 0, 0, project_flags, compose_cmd_defaults_list, "List the project's own defaults" },
	{ "compose defaults reset", "<name>...", 1, 16, release_flags, compose_cmd_defaults_reset, "Return to the usual values, and deploy that" },
	{ "compose down",    SERVICES, down_flags,    compose_cmd_down,    "Remove the services, and keep their volumes" },
	{ "compose env",     "", 0, 0, NULL,          NULL,                "Manage the variables that the cluster stores for a project" },
	{ "compose env list", "", 0, 0, env_list_flags, compose_cmd_env_list, "List the variables, and where each comes from" },
	{ "compose env set", "[<name=value>...]", 0, 1000, release_flags, compose_cmd_env_set, "Store variables, or those of --env-file, and deploy them" },
	{ "compose env unset", "<name>...", 1, 1000, release_flags, compose_cmd_env_unset, "Remove stored variables, and deploy that" },
	{ "compose exec",    "<service> <cmd> [<args>]", 2, ARGS_COMMAND, exec_flags, compose_cmd_exec, "Run a command in a service's container" },
	{ "compose explain", "", 0, 0, explain_flags, compose_cmd_explain, "Show when the services were slow or failing, and what happened" },
	{ "compose files",   "<directory>", 1, 1, files_flags, compose_cmd_files, "Write the files of a release into a new directory" },
	{ "compose images",  SERVICES, images_flags,  compose_cmd_images,  "List the services' images" },
	{ "compose kill",    SERVICES, kill_flags,    compose_cmd_kill,    "Stop the services at once, or send them a signal" },
	{ "compose leave",   "<directory>", 1, 1, project_flags, compose_cmd_leave, "Copy the project with its data, for `docker compose up`" },
	{ "compose logs",    SERVICES, logs_flags,    compose_cmd_logs,    "Show the services' output" },
	{ "compose ls",      "", 0, 0, ls_flags,      compose_cmd_ls,      "List the cluster's projects" },
	{ "compose maintenance", "[<on|off>]", 0, 1, project_flags, compose_cmd_maintenance, "Close the project's sites with 503, or open them" },
	{ "compose outdated", "", 0, 0, releases_flags, compose_cmd_outdated, "Show tags that have moved, and higher versions" },
	{ "compose password", "[<service>]", 0, 1, password_flags, compose_cmd_password, "Change a database's password, also for its clients" },
	{ "compose port",    "<service> <port>", 2, 2, port_flags, compose_cmd_port, "Print where a container's port is published" },
	{ "compose probe",   "[<on|off|accept>]", 0, 1, project_flags, compose_cmd_probe, "Ask whether the services work, now or every minute" },
	{ "compose protect", SERVICES, protect_flags, compose_cmd_protect, "Keep a second copy of the volumes on another server" },
	{ "compose ps",      SERVICES, ps_flags,      compose_cmd_ps,      "List the services' instances" },
	{ "compose pull",    SERVICES, pull_flags,    compose_cmd_pull,    "Look up what the images' tags mean now, for the next `up`" },
	{ "compose releases", "", 0, 0, traffic_flags, compose_cmd_releases, "List the project's releases" },
	{ "compose restart", SERVICES, restart_flags, compose_cmd_restart, "Replace the instances; `up` applies changed files" },
	{ "compose rm",      SERVICES, rm_flags,      compose_cmd_rm,      "Remove stopped services" },
	{ "compose rollback", "[<release>]", 0, 1, rollback_flags, cmd_rollback, "Return to the previous good release, or to this one" },
	{ "compose run",     "<service> [<cmd>] [<args>]", 1, ARGS_COMMAND, run_flags, compose_cmd_run, "Run a command in a new container of a service" },
	{ "compose save-data", "[<on|off>]", 0, 1, project_flags, compose_cmd_save_data, "Copy the volumes before each update" },
	{ "compose scale",   "<service=number>...", 1, 1000, scale_flags, compose_cmd_scale, "Change the number of instances" },
	{ "compose start",   SERVICES, project_flags, compose_cmd_start,   "Start stopped services" },
	{ "compose stats",   "[<service>]", 0, 1, stats_flags, compose_cmd_stats, "Show the instances' use of CPU, memory and network" },
	{ "compose stop",    SERVICES, stop_flags,    compose_cmd_stop,    "Stop the services, and keep their definitions" },
	{ "compose strict",  "[<on|off>]", 0, 1, project_flags, compose_cmd_strict, "Refuse releases that replace the work of others" },
	{ "compose token",   "", 0, 0, NULL,          NULL,                "Manage the tokens with which CI and git deploy a project" },
	{ "compose token create", "<name>", 1, 1, token_flags, compose_cmd_token_create, "Make a deploy token, and print it" },
	{ "compose token list", "", 0, 0, token_list_flags, compose_cmd_token_list, "List the project's deploy tokens" },
	{ "compose token revoke", "<name>", 1, 1, project_flags, compose_cmd_token_revoke, "End a deploy token" },
	{ "compose top",     SERVICES, project_flags, compose_cmd_top,     "List the instances' processes" },
	{ "compose unprotect", SERVICES, unprotect_flags, compose_cmd_unprotect, "Remove the second copies, and stop saving the logs" },
	{ "compose up",      SERVICES, up_flags,      cmd_up,              "Deploy what has changed; roll back if it fails" },
	{ "compose version", "", 0, 0, version_flags, compose_cmd_version, "Print the release of Docker Compose that is followed" },
	CMD_END,
};
/* clang-format on */

/* Moves the first word after the flags at words[at] before them. */
static void bring_forward(char **words, int count, int at)
{
	int verb = at;
	while (verb < count && words[verb][0] == '-') {
		/* After `logs` and `run`, these letters mean something else. */
		if (cstr_eq(words[verb], "-f") || cstr_eq(words[verb], "-p"))
			words[verb] = words[verb][1] == 'f' ? "--file" : "--project-name";
		verb += strchr(words[verb], '=') || cstr_eq(words[verb], "--dry-run") ? 1 : 2;
	}
	if (verb >= count)
		return;
	char *word = words[verb];
	memmove(words + at + 1, words + at, (size_t)(verb - at) * sizeof(*words));
	words[at] = word;
}

void compose_reorder_words(char **words, int count)
{
	if (!cstr_eq(words[0], "compose"))
		return;
	bring_forward(words, count, 1);
	if (count > 2 && (cstr_eq(words[1], "env") || cstr_eq(words[1], "token") ||
			  cstr_eq(words[1], "builds") || cstr_eq(words[1], "previews") ||
			  cstr_eq(words[1], "production") || cstr_eq(words[1], "defaults") ||
			  cstr_eq(words[1], "written")))
		bring_forward(words, count, 2);
}
