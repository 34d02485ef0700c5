/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/node.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>

#include "net/base/address.h"
#include "net/base/log.h"
#include "net/base/parse.h"
#include "net/base/time.h"
#include "net/linux/netlink.h"
#include "roles/node/by_hand.h"
#include "roles/node/kept_flags.h"
#include "roles/node/known_masters.h"
#include "roles/node/master_names.h"
#include "roles/node/rehearsal.h"
#include "roles/terminal/usage.h"
#include "roles/node/presence.h"

#define AT(field) offsetof(struct node_config, field)
const struct flag node_flags[] = {
	/* name              type         field               default           min max env                 help */
	{ "config",          FLAG_STRING, AT(config),          NULL,             0, 0, "DCOS_CONFIG",      FLAG_UNDER("This node") "configuration file, with `name = value` lines" },
	{ "state-dir",       FLAG_STRING, AT(state_dir),       "/var/lib/dcos",  0, 0, "DCOS_STATE_DIR",   "directory with the state of this node" },
	{ "ip",              FLAG_STRING, AT(ip),              NULL,             0, 0, "DCOS_IP",          "IPv4 address of this node (default: detected)" },
	{ "hostname",        FLAG_STRING, AT(hostname),        NULL,             0, 0, "MESOS_HOSTNAME",   "name shown in the UI and in offers (default: the address)" },
	{ "node",            FLAG_STRING, AT(node),            NULL,             0, 0, "DCOS_NODE",        "name of this node (default: host name)" },
	{ "cluster",         FLAG_STRING, AT(cluster),         "dcos",           0, 0, "MESOS_CLUSTER",    "display name of the cluster" },
	{ "masters",         FLAG_LIST,   AT(masters),         NULL,             0, 0, "DCOS_MASTERS",     "a master as HOST[:PORT] (repeat), or zk://HOST:PORT,…/mesos" },
	{ "join-token-file", FLAG_STRING, AT(join_token_file), NULL,             0, 0, "DCOS_JOIN_TOKEN_FILE", "file with a join token; needed only at the first start" },
	{ "cgroup",          FLAG_STRING, AT(cgroup),          "/dcos",          0, 0, "DCOS_CGROUP",      "parent cgroup of everything on this node" },
	{ "log-level",       FLAG_STRING, AT(log_level),       "info",           0, 0, "DCOS_LOG_LEVEL",   "error, warn, info or debug" },
	{ "audit",           FLAG_STRING, AT(audit),           "users",          0, 0, "DCOS_AUDIT",       "access decisions to log: refusals, users or all" },
	{ "plain-http",      FLAG_LIST,   AT(plain_http),      NULL,             0, 0, "DCOS_PLAIN_HTTP",  "addresses that need no HTTPS in strict mode (repeat)" },
	{ "open-to",         FLAG_LIST,   AT(open_to),         NULL,             0, 0, "DCOS_OPEN_TO",     "public addresses that may use a cluster without logins (repeat)" },
	FLAG_END,
};

/* The file of $DCOS_LOG_FILE, or -1. */
static int log_file_fd = -1;
static char log_file_path[256];

/* Copy the log to a file: stderr goes to systemd's journal, but the log role serves files. */
static void copy_log(void)
{
	const char *path = getenv("DCOS_LOG_FILE");
	if (!path)
		return;
	log_file_fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	if (log_file_fd < 0)
		LOG(WARN, "cannot write a log file", "path=%s reason=%s", path, strerror(errno));
	log_copy_to(log_file_fd);
	(void)str_put(log_file_path, sizeof(log_file_path), str_of(path));
	(void)unsetenv("DCOS_LOG_FILE");
}

int node_die(const char *role, const struct err *e)
{
	(void)fflush(stdout);                    /* keep the order if stdout and stderr share a file */
	(void)fprintf(stderr, "dcos-node %s: %s\n", role, e->text);
	copy_log();                              /* a bad flag ends a role before it has done so */
	if (log_file_fd >= 0)                    /* `doctor` and `services` look for this line */
		(void)dprintf(log_file_fd, "dcos-node %s: %s\n", role, e->text);
	return err_exit(e->code);
}

/* Whether this is a loopback, DNS forwarder or virtual IP address rather than the machine's. */
static bool is_ours(uint32_t ip4) { return ip4 >> 24 == 127 || ip4 >> 8 == 0xc63364 || ip4 >> 24 == 11; }

/* Find the first usable address of an interface that is up. */
static bool first_address(struct in_addr *out)
{
	struct ifaddrs *all = NULL;
	bool found = false;
	(void)getifaddrs(&all);             /* on failure the list is empty */
	for (struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET || !(i->ifa_flags & IFF_UP))
			continue;
		*out = ((const struct sockaddr_in *)(const void *)i->ifa_addr)->sin_addr;
		found = !is_ours(ntohl(out->s_addr)) && !cstr_eq(i->ifa_name, VIP_ALIAS);
	}
	freeifaddrs(all);
	return found;
}

/* Find the source address of the default route, or else the first address. Nothing is sent. */
static int detect_ip(char out[64], struct err *e)
{
	/* 192.0.2.1, unassigned */
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(53), .sin_addr.s_addr = htonl(0xc0000201) };
	struct sockaddr_in own = { 0 };
	socklen_t len = sizeof(own);
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return err_sys(e, "open a socket");
	bool found = connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 && getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
		     !is_ours(ntohl(own.sin_addr.s_addr));
	if (!found && !first_address(&own.sin_addr))
		return err_set(e, E_NOTFOUND, "this machine has no IPv4 address but loopback; give the one to use with --ip");
	(void)inet_ntop(AF_INET, &own.sin_addr, out, 64);
	return 0;
}

int node_find_names(struct node *n, struct err *e)
{
	struct node_config *c = n->config;
	struct in_addr in;
	int rc = c->ip ? 0 : detect_ip(n->ip, e);
	if (rc != 0)
		return rc;
	if (c->ip)
		(void)str_put(n->ip, sizeof(n->ip), str_of(c->ip));
	if (inet_pton(AF_INET, n->ip, &in) != 1)
		return err_set(e, E_USAGE, "--ip: invalid IPv4 address '%s'", n->ip);
	n->ip4 = ntohl(in.s_addr);
	(void)str_put(n->hostname, sizeof(n->hostname), str_of(c->hostname ? c->hostname : n->ip));
	if (c->node)
		(void)str_put(n->name, sizeof(n->name), str_of(c->node));
	else if (gethostname(n->name, sizeof(n->name) - 1) != 0)
		return err_sys(e, "read the host's name");
	return 0;
}

static int read_access_flags(struct node *n, struct err *e)
{
	static const char *const levels[] = { [AUDIT_USERS] = "users", [AUDIT_REFUSALS] = "refusals", [AUDIT_ALL] = "all" };
	struct ip_range range;
	for (struct str rest = str_of(n->config->plain_http); rest.p && rest.len > 0;) {
		struct str one = str_cut(&rest, '\n');
		if (!parse_ip_range(one, &range))
			return err_set(e, E_USAGE, "--plain-http: expected an address or a range such as "
				       "10.0.0.0/8, not '" STR_FMT "'", STR_ARG(one));
	}
	for (n->audit = 0; n->audit < ARRAY_LEN(levels); n->audit++)
		if (cstr_eq(n->config->audit, levels[n->audit]))
			return 0;
	return err_set(e, E_USAGE, "--audit: expected refusals, users or all, not '%s'", n->config->audit);
}

static int set_up(struct node *n, struct err *e)
{
	enum log_level level;
	if (!log_level_parse(n->config->log_level, &level))
		return err_set(e, E_USAGE,
			       "--log-level: expected error, warn, info or debug, not '%s'",
			       n->config->log_level);
	log_set_level(level);
	log_set_name(n->role);
	copy_log();
	n->rehearsal = rehearsal_is_marked(n->config->state_dir);
	if (by_hand_is_started())
		by_hand_recall_address(n);
	int rc = read_access_flags(n, e);
	if (rc == 0)
		rc = node_find_names(n, e);
	if (rc == 0 && by_hand_is_started())
		by_hand_log_address(n);
	return rc;
}

void node_raise_descriptor_limit(void)
{
	struct rlimit r;
	if (getrlimit(RLIMIT_NOFILE, &r) != 0)
		return;
	r.rlim_cur = r.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &r);    /* the old limit suffices for a small cluster */
}

/* Validate the lines of --masters. */
static int check_masters(const char *masters, struct err *e)
{
	for (struct str rest = str_of(masters), one; parse_item(&rest, &one);) {
		struct str host = one;
		if (one.p[0] != '/' && !address_is(&host, ADDRESS_HOST_PORT))
			return err_set(e, E_USAGE,
				       "--masters: expected HOST[:PORT] or zk://HOST:PORT,…/mesos, "
				       "not '" STR_FMT "'",
				       STR_ARG(one));
	}
	return 0;
}

static int check_open_to(const char *ranges, struct err *e)
{
	struct ip_range range;
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);)
		if (!parse_ip_range(one, &range))
			return err_set(e, E_USAGE, "--open-to: expected an address or a range such as "
				       "192.0.2.0/24, not '" STR_FMT "'", STR_ARG(one));
	return 0;
}

static int parse_flags(const struct flag *const *tables, struct node_config *c, const char *base, int argc, char **argv, bool permute,
		       int *argi, struct err *e)
{
	int rc = flag_parse_over(base, tables, c, argc - 1, argv + 1, permute, argi, e);
	if (rc == 0 && c->masters) {
		char *given = c->masters;
		c->masters = known_masters_lines(given);
		free(given);
		rc = check_masters(c->masters, e);
	}
	return rc;
}

/* The flags name the state directory, so they are read again if that has further flags. */
static int take_stored_flags(struct node *n, const struct flag *const *tables, int argc, char **argv, struct err *e)
{
	const struct role_flags flags = { n, tables };
	AUTO_FREE char *path = node_path(n, NODE_FLAGS_FILE, n->role);
	int argi;
	if (node_mkdirs(n->config->state_dir, 0755, e) != 0 || kept_flags_store(&flags, e) != 0)
		return e->code;
	if (access(path, F_OK) == 0) {
		flag_free(tables, n->config);
		if (parse_flags(tables, n->config, path, argc, argv, false, &argi, e) != 0)
			return e->code;
	}
	kept_flags_note_unsafe(&flags);
	return 0;
}

/* Masters and agents are often started with flags and variables that were written for Mesos. */
static bool replaces_mesos(const char *role) { return cstr_eq(role, "master") || cstr_eq(role, "agent"); }

static bool reads_variable(const struct flag *const *tables, struct str name)
{
	for (; *tables; tables++)
		for (const struct flag *f = *tables; f->name; f++)
			if (f->env && str_eq_c(name, f->env))
				return true;
	return false;
}

static void warn_of_variables(const struct flag *const *tables)
{
	for (char **row = environ; *row; row++) {
		struct str name = str_n(*row, strcspn(*row, "="));
		bool theirs = cstr_starts(*row, "MESOS_") || cstr_starts(*row, "MARATHON_");
		if (theirs && !reads_variable(tables, name))
			LOG(WARN, "ignored; see `dcos-node help flags`", "variable=" STR_FMT,
			    STR_ARG(name));
	}
}

static void point_to_mesos_flags(const char *role, struct err *e)
{
	const struct err was = *e;
	if (cstr_starts(was.text, "unknown flag") && replaces_mesos(role))
		(void)err_set(e, was.code, "%s (for flags of Mesos, see `dcos-node help flags`)", was.text);
}

bool node_init(struct node *n, const char *role, const struct flag *const *tables, void *config, int argc, char **argv,
	       const char *help_intro, int *exit_code)
{
	struct err e = { 0 };
	int argi;
	*n = (struct node){ .role = role, .config = config };
	*exit_code = 0;
	const struct usage usage = { role, NULL, help_intro, tables };
	if (usage_asked(&usage, argc, argv))
		return false;
	int rc = parse_flags(tables, n->config, NULL, argc, argv, false, &argi, &e);
	if (rc != 0)
		point_to_mesos_flags(role, &e);
	if (rc == 0 && argi < argc - 1)
		rc = err_set(&e, E_USAGE, "unexpected argument '%s'; see `dcos-node %s --help`",
			     argv[1 + argi], role);
	if (rc == 0 && !getenv(NODE_ONLY_CHECK))
		rc = take_stored_flags(n, tables, argc, argv, &e);
	if (rc == 0 && n->config->own_user && !parse_bool(str_of(n->config->own_user), &(bool){ false }))
		rc = err_set(&e, E_USAGE, "--own-user must be on or off, not '%s'", n->config->own_user);
	if (rc == 0)
		rc = check_open_to(n->config->open_to, &e);
	if (rc == 0 && getenv(NODE_ONLY_CHECK))
		return false;
	if (rc == 0)
		rc = set_up(n, &e);
	if (rc != 0) {
		*exit_code = node_die(role, &e);
		return false;
	}
	if (replaces_mesos(role))
		warn_of_variables(tables);
	node_raise_descriptor_limit();
	(void)signal(SIGPIPE, SIG_IGN);
	n->loop = loop_new();
	n->names = master_names_new(n->loop, n->config->masters);
	notify_start(&n->notify, n->loop);
	n->started_unix_us = time_unix_us();
	return true;
}

bool node_command_init(struct node *n, const char *role, const struct flag *const *tables, void *config, int argc, char **argv,
		       const char *words, const char *help_intro, int *argi, int *exit_code)
{
	struct err e = { 0 };
	*n = (struct node){ .role = role, .config = config };
	*exit_code = 0;
	const struct usage usage = { role, words, help_intro, tables };
	if (usage_asked(&usage, argc, argv))
		return false;
	int rc = parse_flags(tables, n->config, NULL, argc, argv, true, argi, &e);
	(*argi)++;
	if (rc != 0) {
		*exit_code = node_die(role, &e);
		return false;
	}
	log_set_level(LOG_WARN);
	log_set_name(role);
	(void)signal(SIGPIPE, SIG_IGN);
	n->started_unix_us = time_unix_us();
	return true;
}

int node_open_view(struct node *n, struct err *e)
{
	AUTO_FREE char *dir = node_path(n, "view");
	int rc = node_mkdirs(dir, 0755, e);
	return rc != 0 ? rc : view_open(n->loop, dir, &n->view, e);
}

static void on_stop_signal(struct loop *l, int signo, void *arg)
{
	struct node *n = arg;
	LOG(INFO, "stopping", "role=%s signal=%d", n->role, signo);
	notify_send(&n->notify, "STOPPING=1");
	loop_stop(l);
}

int node_run(struct node *n)
{
	loop_signal(n->loop, SIGTERM, on_stop_signal, n);
	loop_signal(n->loop, SIGINT, on_stop_signal, n);
	loop_run(n->loop);
	return 0;
}

int node_start_again(const struct node *n, char **argv, struct err *e)
{
	loop_signal_give_back(SIGTERM);
	loop_signal_give_back(SIGINT);
	notify_hand_on(&n->notify);
	presence_hand_on();
	if (log_file_fd >= 0)
		(void)setenv("DCOS_LOG_FILE", log_file_path, 1);
	(void)execv("/proc/self/exe", argv);
	return err_sys(e, "start again");
}

void node_fini(struct node *n)
{
	by_hand_end();
	presence_end(n);
	identity_fini(&n->identity);
	notify_stop(&n->notify);
	if (n->view)
		view_close(n->view);
	master_names_free(MOVE(n->names));
	if (n->loop)
		loop_free(n->loop);
	n->view = NULL;
	n->loop = NULL;
}

void node_ready(struct node *n) { node_ready_note(n, ""); }

void node_ready_note(struct node *n, const char *note)
{
	const char *text = getenv("DCOS_READY_FD");
	uint64_t fd;
	presence_report_crash(n);
	LOG(INFO, "ready", "role=%s node=%s ip=%s note=%s", n->role, n->name, n->ip, note);
	AUTO_FREE char *lines = xasprintf("READY=1\nSTATUS=Ready%s%s", note[0] ? ": " : "", note);
	notify_send(&n->notify, lines);
	presence_begin(n, note);
	if (by_hand_is_started())
		by_hand_ready(n);
	if (!text || !str_u64(str_of(text), &fd))
		return;
	AUTO_FREE char *line = xasprintf("ready %s\n", note);
	(void)!write((int)fd, line, strlen(line));    /* on failure, the supervisor still notices an exit */
	(void)close((int)fd);
	(void)unsetenv("DCOS_READY_FD");
}
