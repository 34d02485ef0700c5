/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/upgrade_changes.h"

static bool has_logins(const struct upgraded *u)
{
	return u->has_logins;
}

static bool is_open(const struct upgraded *u)
{
	return !u->has_logins;
}

static bool has_backups(const struct upgraded *u)
{
	return u->has_backups;
}

static bool is_from_git(const struct upgraded *u)
{
	return u->git != NULL;
}

static bool is_lenient(const struct upgraded *u)
{
	return !json_bool(u->project, "strict", false);
}

static bool is_strict_from_git(const struct upgraded *u)
{
	return is_from_git(u) && !is_lenient(u);
}

static bool is_lenient_from_git(const struct upgraded *u)
{
	return is_from_git(u) && is_lenient(u);
}

static bool any_app_has(const struct upgraded *u, const char *path)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(u->apps, i, n, app)
		if (json_at(app, path))
			return true;
	return false;
}

static bool has_site(const struct upgraded *u)
{
	return any_app_has(u, "labels.HAPROXY_0_VHOST");
}

static bool has_volume(const struct upgraded *u)
{
	return any_app_has(u, "container.volumes.0");
}

static bool has_nfs_alone(const struct upgraded *u)
{
	yyjson_val *app, *row;
	size_t i, n, k, m;
	yyjson_arr_foreach(u->apps, i, n, app)
		yyjson_arr_foreach(json_at(app, "container.volumes"), k, m, row)
			if (cstr_eq(json_str(row, "external.provider", ""), "nfs") &&
			    !json_bool(row, "external.shared", true))
				return true;
	return false;
}

static bool gets_registry_logins(const struct upgraded *u)
{
	return any_app_has(u, "env.DOCKER_AUTH_CONFIG");
}

/* clang-format off */
const struct upgrade_change cluster_changes[] = {
	{ 8, has_backups, "Backups also save the projects' paths of the server, and exit with 1 if they leave out any data",
	                 "Run `dcos backup skip PROJECT PLACE` for data that needs no backup" },
	{ 8, has_backups, "A proof or trial fails if a volume has lost most of its files",
	                 "List the path of a cache or a queue in the label DCOS_NO_DATA" },
	{ 8, NULL,       "A trial is not judged if its copy lacks some data, such as a path of the server",
	                 "Add --partial, or give the project `x-dcos: {trial: {partial: true}}`" },
	{ 8, NULL,       "The first `compose up` that changes a service with variables or files seals them, and then `--revert` refuses",
	                 "Release only when the upgrade is to stay" },
	{ 8, NULL,       "Nightly backups, saved WALs, weekly proofs, the regular probe and rebalancing begin a day after all nodes are upgraded",
	                 "`dcos safeguards off NAME` keeps one off, and `dcos safeguards on` begins them at once" },
	{ 8, NULL,       "Alerts are calm: a critical problem must last for a minute, and a lost server makes one message",
	                 "`dcos safeguards off calm` ends that" },
	{ 8, NULL,       "A restore at an old master's address is refused while another master of that cluster runs",
	                 "Run `dcos-node services stop` on the other masters first" },
	{ 8, is_open,    "Compose services no longer reach Admin Router in a cluster without logins",
	                 "Give `x-dcos: {reach: [outside, cluster]}` to a service that needs it" },
	{ 8, has_logins, "The right to read an app, pod or job no longer shows its variables and files",
	                 "Grant `update` to a script that exports definitions" },
	{ 8, NULL,       "Marathon-LB refuses public addresses at port 9091 and at its statistics",
	                 "Give it the flag `--internal-addr 0.0.0.0` where they must be public" },
	{ 8, NULL,       "A new clone with variables or data is sealed, and a new preview reads no secret of production",
	                 "Give --unsealed where a clone must reach the outside" },
	{ 8, has_backups, "A volume in a backup is no tar archive any more, and the first such backup ends `--revert`",
	                 "Scripts that read the store need `dcos-node copies tar`, and those that copy it `rsync -H`" },
	{ 8, has_backups, "The last day of a WAL off site is in directories `wal-ID` of the repository",
	                 "Copy them with the repository; `restic copy` leaves them out" },
	{ 8, has_backups, "When the store's disk is filling, the oldest backups are deleted to make room",
	                 "Give the store more room, or `backup schedule --keep N` to let them stay longer" },
	{ 8, NULL,       "A clone, trial or proof leaves the room that production needs for an update",
	                 "Add memory where one no longer fits" },
	{ 8, NULL,       "A trial goes on, and deploys after a pass, when its `up --try` is killed",
	                 "End that command with SIGINT or SIGTERM, which cancel the trial" },
	{ 7, NULL,       "On a server, a container that starts gets at most a third of the processes that all containers may have",
	                 "Give `pids_limit: -1` to a service that needs more" },
	{ 6, NULL,       "`backup restore --at` refuses a snapshot that is far from that time",
	                 "Accept the snapshot by the command that the refusal prints" },
	{ 6, NULL,       "A first `backup schedule` also proves the backups each week",
	                 "`dcos backup prove --weekly off` ends that" },
	{ 5, NULL,       "An app in the host's network sees the visitors of a published port at 44.128.0.0/16",
	                 "Admit that range where an app admits only the nodes" },
	{ 5, NULL,       "In a script, `node drain` warns of an app that cannot be replaced, and goes on",
	                 "Run `node drain --dry-run` first where the script must stop" },
	{ 4, has_logins, "Admin Router verifies the certificates of `https` services",
	                 "Give the label DCOS_SERVICE_TLS_VERIFY=false to a service that signs its own" },
	{ 4, has_logins, "Users need a permission for a new host port, `slave_public`, or a machine's name as a domain",
	                 "Grant the permission that the refusal names" },
	{ 4, NULL,       "The quota of a group counts the runs of its jobs",
	                 "Raise a quota that leaves them no room" },
	{ 4, NULL,       "In forwarded logs, OTLP's `service.name` is the app instead of \"dcos\"",
	                 "Change the queries that name it" },
	{ .change = NULL },
};

const struct upgrade_change project_changes[] = {
	{ 8, NULL,                 "`compose restart` keeps a container's files, so it stops the old instance first",
	                           "Run `up --force-recreate` where a restart must start from the image" },
	{ 8, has_nfs_alone,        "The only writer of an NFS volume restarts at the next `up`, and from then on waits for a lost server",
	                           "Give it `deploy.update_config.order: start-first` if two writers do no harm" },
	{ 8, is_from_git,          "A push fails if it changes only code whose Dockerfile no service builds; a project that builds nothing is exempt",
	                           "Run `dcos compose remote --images published` where that is meant" },
	{ 8, is_lenient,           "A script or push that would take away data, a key, a site or somebody's work is refused, and a release that breaks a site fails",
	                           "Give --yes or `-o yes` where a loss is meant, or run `dcos compose strict off`" },
	{ 8, has_volume,           "A release that restarts a service first copies the volumes to a restore point, and then `--revert` refuses",
	                           "Give --no-save-data, or run `dcos compose save-data off`" },
	{ 8, has_site,             "Beside a domain, the passwords and address lists of Traefik labels count, and `up` refuses an unknown middleware that may restrict",
	                           "Give the label traefik.enable=false to a service whose Traefik labels are left over" },
	{ 7, is_from_git,          "No commit switches between a lone Dockerfile and Compose files",
	                           "Switch with `dcos compose remote -f FILE` or `--dockerfile FILE`" },
	{ 7, is_from_git,          "The rights of the user who ran `remote --set` limit later pushes",
	                           "Have an administrator store the production file again" },
	{ 7, is_strict_from_git,   "A push that ends a site or the use of a stored variable is refused",
	                           "Push with `-o yes` where that is meant" },
	{ 6, is_lenient_from_git,  "A push repeats -f, --env-file and --profile of the last `up`",
	                           "Store the flags that pushes need with `dcos compose remote`" },
	{ 6, is_from_git,          "Previews use production's files, and a broken preview is only a notice",
	                           "Store their own values with `dcos compose previews on`" },
	{ 6, is_lenient,           "On a terminal, also after `ssh -t`, a command asks before a loss",
	                           "Give --yes to such scripts" },
	{ 6, is_lenient,           "A rollback of code keeps today's domains, and a database's new password",
	                           "Give --with-variables to return the password" },
	{ 6, gets_registry_logins, "Only a service that names DOCKER_AUTH_CONFIG gets the stored registry logins",
	                           "Name the variable under `environment` where a service needs it" },
	{ 5, has_volume,           "A failed update of a built service is rolled back although it has written data",
	                           "Back up before you update a database that you build" },
	{ 5, has_site,             "An update fails unless it listens on the port of the old version",
	                           "Change the service's `expose` or `ports` together with its port" },
	{ .change = NULL },
};
/* clang-format on */
