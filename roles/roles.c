/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/roles.h"

#include "net/base/str.h"
#include "roles/edge/args.h"
#include "roles/edge/edge.h"

static int lb_or_edge_main(int argc, char **argv)
{
	return edge_args_wanted(argc, argv) ? edge_main(argc, argv) : lb_main(argc, argv);
}

static bool wants_all_roles(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (cstr_eq(argv[i], "--all-roles") || cstr_eq(argv[i], "--all-roles=true"))
			return true;
	return false;
}

static int master_or_all_main(int argc, char **argv)
{
	return wants_all_roles(argc, argv) ? all_roles_main("master", argc, argv) : master_main(argc, argv);
}

static int agent_or_all_main(int argc, char **argv)
{
	return wants_all_roles(argc, argv) ? all_roles_main("agent", argc, argv) : agent_main(argc, argv);
}

const struct role roles[] = {
	/* name            argv[0]                                       main                help */
	{ "up",            { NULL },                                     up_main,            "start a whole cluster on this machine", false },
	{ "status",        { NULL },                                     status_main,        "show the cluster that `up` started", false },
	{ "down",          { NULL },                                     down_main,          "stop that cluster, or one of its nodes", false },
	{ "install",       { NULL },                                     install_main,       "install servers, masters and agents, here or over SSH", false },
	{ "uninstall",     { NULL },                                     uninstall_main,     "remove the installation from this machine; --purge: data too", false },
	{ "upgrade",       { NULL },                                     upgrade_main,       "switch this machine, or all with --all, to another version", false },
	{ "pkgpanda",      { NULL },                                     pkgpanda_main,      "installed versions: list, activate, rollback", true },
	{ "verify",        { NULL },                                     verify_main,        "check the signature of a release, or the installed versions", false },
	{ "sbom",          { NULL },                                     sbom_main,          "print the software bill of materials of this executable", true },
	{ "services",      { NULL },                                     services_main,      "list, start, stop or restart an installed machine's services", false },
	{ "doctor",        { NULL },                                     doctor_main,        "find problems on this machine and name their remedies", false },
	{ "netcheck",      { NULL },                                     netcheck_main,      "test which network features work on this machine", false },
	{ "master",        { "dcos-master", "mesos-master" },            master_or_all_main, "schedule tasks, store the cluster's state, serve its APIs", false },
	{ "agent",         { "dcos-agent", "mesos-agent", "mesos-slave" }, agent_or_all_main, "run tasks in containers on this machine", false },
	{ "dns",           { "dcos-dns", "mesos-dns", "spartan" },       dns_main,           "resolve names of tasks and nodes, forward other queries", false },
	{ "gen-resolvconf", { NULL },                                    gen_resolvconf_main, "keep our DNS server in /etc/resolv.conf while it answers (a service of `install`)", true },
	{ "lb",            { "dcos-lb", "minuteman", "marathon-lb" },    lb_or_edge_main,    "balance virtual IPs over healthy tasks", false },
	{ "adminrouter",   { "dcos-adminrouter" },                       adminrouter_main,   "run Admin Router alone, in front of another cluster", false },
	{ "log",           { "dcos-log" },                               log_main,           "serve and rotate the logs of this node's components", false },
	{ "registry",      { "dcos-registry" },                          registry_main,      "run the cluster's image registry", false },
	{ "cli",           { "dcos", "dcos-cli" },                       cli_main,           "the dcos command", false },
	{ "kv",            { NULL },                                     kv_main,            "keys and values in the cluster's replicated state", true },
	{ "backup",        { NULL },                                     backup_main,        "save the cluster's state to a file; `restore FILE` loads it", false },
	{ "copies",        { NULL },                                     copies_main,        "list backups, or write one as tar, without a cluster", true },
	{ "restore",       { NULL },                                     restore_main,       "restore a cluster from a backup, with this node as its master", true },
	{ "replay",        { NULL },                                     replay_main,        "re-run the scheduler on a captured state and print its offers", true },
	{ "image",         { NULL },                                     image_main,         "manage local images: pull, push, build, save, load, prune", false },
	{ "container",     { NULL },                                     container_main,     "manage local containers: run, ps, logs, exec, stop, rm", false },
	{ "executor",      { NULL },                                     executor_main,      "supervise one container (started by the agent)", true },
	{ "master-mail",   { NULL },                                     master_mail_main,   "send one alert by e-mail (started by the master)", true },
	{ "master-hook",   { NULL },                                     master_hook_main,   "update DNS or a floating address (started by the master)", true },
	{ "agent-fetch",   { NULL },                                     agent_fetch_main,   "fetch the URIs of one task (started by the agent)", true },
	{ "agent-image",   { NULL },                                     agent_image_main,   "pull and unpack one image (started by the agent)", true },
	{ "agent-unmount", { NULL },                                     agent_unmount_main, "unmount an NFS volume (started by the agent)", true },
	{ "agent-copier",  { NULL },                                     agent_copier_main,  "copy the files of volumes and backups (started by the agent)", true },
	{ "master-job",    { NULL },                                     master_job_main,    "move, restore or back up volumes (started by the master)", true },
	{ "master-git",    { NULL },                                     master_git_main,    "deploy a pushed or followed commit (started by the master)", true },
	{ "master-project", { NULL },                                    master_project_main, "run a trial, a proof or other work on a project (started by the master)", true },
	{ "agent-prune",   { NULL },                                     agent_prune_main,   "remove images that are not used (started by the agent)", true },
	{ "agent-secrets", { NULL },                                     agent_secrets_main, "write changed secrets into containers (started by the agent)", true },
	{ "agent-cleanup", { NULL },                                     agent_cleanup_main, "end what a dead agent left running", true },
	{ "cni",           { "bridge", "host-local", "loopback", "portmap" }, cni_main,      "our network plugins, for other container runtimes", true },
	{ "agent-network", { NULL },                                     agent_network_main, "put containers into networks (started by the agent)", true },
	{ "builder",       { NULL },                                     builder_main,       "run one build inside its container (started by the agent)", true },
	{ "simpleservice", { "simpleservice" },                          simpleservice_main, "program of the built-in image", true },
	{ .name = NULL },
};
