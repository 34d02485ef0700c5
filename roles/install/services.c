/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The services of a machine, under their DC/OS names, and their systemd units. The agent starts
 * user tasks with their own privileges and mounts, so systemd confines only the other services.
 */
#include "roles/install/install.h"

#define EVERY MACHINE_EVERY
#define AGENTS MACHINE_AGENTS

#define CONFINED \
	"NoNewPrivileges=yes\nPrivateTmp=yes\nProtectHome=yes\nProtectKernelModules=yes\nProtectClock=yes\nProtectHostname=yes\n" \
	"RestrictRealtime=yes\nRestrictSUIDSGID=yes\nLockPersonality=yes\nSystemCallArchitectures=native\nUMask=0022\n"
#define ONLY_ITS_STATE CONFINED \
	"ProtectSystem=strict\nReadWritePaths=" STATE_DIR "\nProtectKernelTunables=yes\nProtectControlGroups=yes\nRestrictNamespaces=yes\n" \
	"CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_DAC_OVERRIDE CAP_CHOWN CAP_FOWNER\n"
/* To run git and a pushed project's client as another user; see roles/master/git/job/job.h. */
#define CONFINES_GIT "OOMPolicy=continue\n" \
	"CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_SETPCAP CAP_SYS_CHROOT CAP_KILL\n"
/* Root's login token is in /run, which ProtectSystem=strict covers in some versions of systemd. */
#define MASTER ONLY_ITS_STATE CONFINES_GIT \
	"RuntimeDirectory=dcos/login\nRuntimeDirectoryMode=0700\nRuntimeDirectoryPreserve=yes\n" \
	"ReadWritePaths=-" EDGE_DIR "\nOOMScoreAdjust=-900\n"
#define NETWORK CONFINED "ProtectSystem=full\nCapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_DAC_OVERRIDE\n"
/* These give up root by themselves; see roles/node/identity/own_user.h. */
#define OWN_USER "CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_SETPCAP CAP_CHOWN\n"
#define NAMES NETWORK OWN_USER
#define STORES ONLY_ITS_STATE OWN_USER
/* Replacing /etc/resolv.conf needs write access to /etc, and recognising a VPN needs a packet socket. */
#define WRITES_ETC CONFINED "ProtectSystem=yes\nCapabilityBoundingSet=CAP_DAC_OVERRIDE CAP_NET_RAW\n"
/* Needs access to eBPF programs and the cgroup they are attached to. */
#define NETWORK_BPF CONFINED "ProtectSystem=full\nLimitMEMLOCK=infinity\n"
/* Tasks survive agent restarts, and the agent manages their cgroups. */
#define STARTS_TASKS "KillMode=process\nDelegate=yes\nOOMScoreAdjust=-500\n"
/* It gives up root by itself. */
#define EDGE CONFINED "ProtectSystem=full\nKillMode=mixed\nRestartKillSignal=SIGUSR2\nOOMScoreAdjust=-500\n" \
	"CapabilityBoundingSet=CAP_NET_BIND_SERVICE CAP_SETUID CAP_SETGID CAP_SETPCAP CAP_KILL\n"
#define BEFORE_STOP "ExecStop=-+" EXECUTABLE " services before-stop\nNotifyAccess=exec\n"

/* The files in which operators of DC/OS set variables. A later file overrides an earlier one. */
#define MASTER_ENV PROXY_ENV " " CONF_DIR "/mesos-master " CONF_DIR "/marathon " \
	STATE_DIR "/marathon/environment"
#define AGENT_FILES(unit) PROXY_ENV " " CONF_DIR "/mesos-slave-common " CONF_DIR "/" unit " " \
	STATE_DIR "/mesos-slave-common " STATE_DIR "/mesos-resources"
#define AGENT_ENV AGENT_FILES("mesos-slave")
#define PUBLIC_ENV AGENT_FILES("mesos-slave-public")

const struct service services[] = {
	/* unit                      role        flags                 kinds                 env_files      limits          description */
	{ "dcos-mesos-master",       "master",   "",                   MACHINE_MASTER,       MASTER_ENV,    MASTER,         "Mesos Master, Marathon, ZooKeeper, Admin Router" },
	{ "dcos-mesos-slave",        "agent",    "",                   MACHINE_AGENT,        AGENT_ENV,     STARTS_TASKS,   "Mesos Agent" },
	{ "dcos-mesos-slave-public", "agent",    "public = true\n",    MACHINE_PUBLIC_AGENT, PUBLIC_ENV,    STARTS_TASKS,   "Mesos Agent Public" },
	{ "dcos-mesos-dns",          "dns",      "mesos-dns = true\n", MACHINE_MASTER,       "",            NAMES,          "Mesos DNS and DNS forwarder" },
	{ "dcos-spartan",            "dns",      "",                   AGENTS,               "",            NAMES,          "DNS forwarder" },
	{ "dcos-gen-resolvconf",     "gen-resolvconf", "",             EVERY,                "",            WRITES_ETC,     "Name servers of this machine" },
	{ "dcos-minuteman",          "lb",       "",                   EVERY,                "",            NETWORK_BPF,    "Virtual IPs" },
	{ "dcos-log",                "log",      "",                   EVERY,                "",            STORES,         "Logs of the components" },
	{ "dcos-registry",           "registry", "",                   EVERY,                "",            STORES,         "Registry of images" },
	{ "dcos-edge",               "edge",     "",                   MACHINE_EDGE,         "",            EDGE,           "Edge: ports 80 and 443" },
	{ .unit = NULL },
};

/* A machine runs each role once, by the first row that fits. */
bool service_runs_on(const struct service *s, enum machine_kind k)
{
	for (const struct service *row = services; row->unit; row++)
		if ((row->kinds & k) && cstr_eq(row->role, s->role))
			return row == s;
	return false;
}

char *service_arguments(const struct service *s)
{
	if (service_is_edge(s))
		return xstrdup("lb --edge --unprivileged --master-dir " EDGE_DIR " --config=" CONF_DIR "/edge.conf");
	return xasprintf("%s --config=" CONF_DIR "/%s.conf", s->role, s->role);
}

const char *machine_kind_word(enum machine_kind k)
{
	return has_edge(k) ? "server" : has_master(k) ? "master" : "agent";
}

const char *machine_kind_name(enum machine_kind k)
{
	if (has_master(k))
		return has_edge(k) ? "a server" : has_agent(k) ? "a master and agent" : "a master";
	return k == MACHINE_AGENT ? "an agent" : "a public agent";
}

const char *machine_kind_marker(enum machine_kind k)
{
	if (has_edge(k))
		return k == MACHINE_EDGE ? "edge" : "server";
	return has_master(k) ? "master" : k == MACHINE_AGENT ? "slave" : "slave_public";
}

static void add_commands(const struct service *s, struct buf *out)
{
	AUTO_FREE char *arguments = service_arguments(s);
	if (service_is_edge(s))
		buf_puts(out, "Type=exec\nExecReload=kill -HUP $MAINPID\nStandardError=append:" STATE_DIR "/edge.log\n");
	else
		buf_printf(out, "Type=notify\nWatchdogSec=60\nEnvironment=DCOS_LOG_FILE=" STATE_DIR "/%s.log\n", s->role);
	buf_printf(out, "ExecStart=" EXECUTABLE " %s\n", arguments);
	/* At shutdown the edge ends first, then the tasks, then the rest; at boot there is no order. */
	if (!service_is_edge(s))
		buf_puts(out, BEFORE_STOP);
}

void service_unit_text(const struct service *s, struct buf *out)
{
	buf_printf(out,
		UNIT_MARK "[Unit]\nDescription=DC/OS: %s\nWants=network-online.target\nAfter=network-online.target remote-fs.target\nPartOf=dcos.target\n"
		"StartLimitIntervalSec=0\n", s->description);
	/* Boot does not wait for disks with `nofail`; a master would use the empty mount point. */
	buf_printf(out, "RequiresMountsFor=" OPT_DIR " " STATE_DIR "%s\n\n",
		   strcmp(s->role, "agent") == 0 ? " " WORK_DIR : "");
	buf_puts(out, "[Service]\n");
	add_commands(s, out);
	for (struct str rest = str_of(s->env_files); rest.p && rest.len > 0;) {
		struct str file = str_cut(&rest, ' ');
		buf_printf(out, "EnvironmentFile=-" STR_FMT "\n", STR_ARG(file));
	}
	buf_printf(out, "EnvironmentFile=-" STATE_DIR "/%s.env\n", s->role);
	/* No start timeout: a role is ready only once it has reached a master. */
	buf_printf(out,
		"Restart=always\nRestartSec=1\nTimeoutStartSec=infinity\nLimitNOFILE=1048576\nTasksMax=infinity\n%s\n"
		"[Install]\nWantedBy=dcos.target\n", s->limits);
}

/* Like the tasks, it outlasts dcos.target, so they get their time even if the services are stopped. */
void service_tasks_text(struct buf *out)
{
	buf_puts(out, UNIT_MARK "[Unit]\nDescription=DC/OS: Tasks\nAfter=network-online.target remote-fs.target\n"
		      "RequiresMountsFor=" OPT_DIR " " STATE_DIR " " WORK_DIR "\n\n"
		      "[Service]\nType=oneshot\nRemainAfterExit=yes\n" BEFORE_STOP "\n[Install]\nWantedBy=dcos.target\n");
}

/*
 * A target waits for the units that it wants, unless they are ordered after it. Without
 * After=multi-user.target, a machine would not finish booting while the masters are down.
 */
void service_target_text(struct buf *out)
{
	buf_puts(out, "[Unit]\nDescription=DC/OS\nAfter=network-online.target multi-user.target\n\n"
		      "[Install]\nWantedBy=multi-user.target\n");
}
