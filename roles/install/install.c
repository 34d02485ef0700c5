/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node install server|master|agent`, `install token` and `uninstall`. Every step is idempotent,
 * and services restart only if something changed.
 */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"
#include "net/sock.h"
#include "roles/install/acme_settings.h"
#include "roles/install/deploy.h"
#include "roles/install/foreground.h"
#include "roles/install/host_firewall.h"
#include "roles/install/networks.h"
#include "roles/install/ports.h"
#include "roles/install/preflight.h"
#include "roles/install/protect.h"
#include "roles/install/purge.h"
#include "roles/install/safeguards.h"
#include "roles/install/settings.h"
#include "roles/install/supervisor.h"
#include "roles/install/take_over.h"
#include "roles/install/trial.h"
#include "roles/node/identity/join_token.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/removed.h"
#include "roles/node/known_masters.h"
#include "roles/node/node.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/rehearsal.h"
#include "roles/roles.h"


static const char install_help[] =
	"Usage: dcos-node install server                              new cluster: master, agent and edge\n"
	"       dcos-node install server --masters HOST --join FILE   add a server\n"
	"       dcos-node install master                              new cluster: only a master\n"
	"       dcos-node install master --masters HOST --join FILE   add a master\n"
	"       dcos-node install agent  --masters HOST --join FILE   add an agent (--public: public)\n"
	"       dcos-node install token [server|master|agent]         on a master: print a join token\n"
	"       dcos-node install                                     reapply the settings\n"
	"       dcos-node install firewall                            reapply only the firewall's rules\n"
	"       dcos-node install --web                               many machines, from a web page\n\n";

#define UP_DIR STATE_DIR "/up"     /* default of `dcos-node up` */
#define HAS_ORIGINAL "DC/OS itself is installed in " OPT_DIR "; remove it with its own installer"
#define JOIN_TRIES 3
#define EDGE_OPENS_US (15 * SEC)
#define HEARS_US (3 * SEC)
#define LEAVE_US (75 * SEC)        /* an agent gives up on its tasks after a minute */

/* ---- install ---- */

static int write_marker(enum machine_kind k, struct err *e)
{
	int rc = node_mkdirs(ROLES_DIR, 0755, e);
	for (unsigned part = MACHINE_MASTER; part <= MACHINE_EDGE && rc == 0; part <<= 1) {
		AUTO_FREE char *path = xasprintf(ROLES_DIR "/%s", machine_kind_marker((enum machine_kind)part));
		if (k & part)
			rc = file_write_text(path, 0644, "", e);
	}
	return rc;
}

static int add_executable(bool *out_changed, struct err *e)
{
	char before[PACKAGE_ID_MAX] = "", id[PACKAGE_ID_MAX];
	(void)package_active(before);
	int rc = package_add("/proc/self/exe", id, e);
	*out_changed = rc == 0 && strcmp(before, id) != 0;
	return *out_changed ? package_activate(id, e) : rc;
}

static int restart_outdated(enum machine_kind k, struct err *e)
{
	for (const struct service *s = services; s->unit; s++) {
		if (!service_runs_on(s, k) || service_is_edge(s) || !service_outdated(s))
			continue;
		if (service_restart(s, e) != 0)
			return e->code;
		service_mark_outdated(s, false);
	}
	services_mark_outdated(false);
	return 0;
}

/*
 * Discard the identity and state of a removed machine that has a new token. A server that lost only
 * its master keeps its agent's id, because the cluster's volumes belong to that id.
 */
static int forget_removed(enum machine_kind k, struct err *e)
{
	bool agent_stays = has_agent(k) && !machine_agent_removed();
	if (agent_stays)
		printf("The cluster had removed this server's master; it joins as a new master.\n");
	else
		printf("The cluster had removed this machine; it joins as a new %s.\n", machine_kind_word(k));
	int rc = services_stop(e);
	if (rc == 0 && has_agent(k) && !agent_stays)
		rc = machine_end_tasks(e);
	if (rc == 0 && !agent_stays)
		rc = file_remove_tree(STATE_DIR "/checkpoint", e);
	if (rc == 0)
		rc = file_remove_tree(STATE_DIR "/identity", e);
	return rc == 0 ? machine_forget_removed(e) : rc;
}

/* Let a master whose agent was decommissioned register a new one. */
static int renew_agent(struct err *e)
{
	int rc = services_stop(e);
	if (rc == 0)
		rc = machine_end_tasks(e);
	if (rc == 0)
		rc = file_remove_tree(STATE_DIR "/checkpoint", e);
	return rc == 0 ? file_remove_tree(STATE_DIR "/" REMOVED_FILE, e) : rc;
}

static int start_and_wait(struct err *e)
{
	int rc = services_start(e);
	return rc == 0 ? services_wait_ready(services_patience(), e) : rc;
}

/*
 * Wait for the services. A reinstalled master may learn of its removal only shortly after it
 * becomes ready.
 */
static int wait_ready(const struct settings *s, enum machine_kind k, bool again, struct err *e)
{
	int rc = services_wait_ready(services_patience(), e);
	while (rc == E_TIMEOUT && s->all_roles && !s->masters && !again) {       /* no administrator yet */
		(void)fprintf(stderr, "Still waiting: %s\n", e->text);
		*e = (struct err){ 0 };
		rc = services_wait_ready(services_patience(), e);
	}
	int64_t end = time_now_us() + (again && s->join && has_master(k) ? HEARS_US : 0);
	while (rc == 0 && !machine_removed() && time_now_us() < end)
		(void)usleep(50000);
	if (rc == E_TIMEOUT && (s->masters_are_new || s->join) && !machine_removed())
		(void)join_check(s, e);          /* its error, if any, is the cause */
	if (s->join && machine_removed())
		rc = forget_removed(k, e) != 0 ? e->code : start_and_wait(e);
	if (rc == 0 || !s->join || !has_master(k) || !machine_agent_removed())
		return rc;
	/* The agent has learned only now that the cluster had removed it too. */
	*e = (struct err){ 0 };
	return renew_agent(e) != 0 ? e->code : start_and_wait(e);
}

/* A new server's edge opens its ports a moment after the master is ready. */
static void wait_for_edge(void)
{
	for (int64_t end = time_now_us() + EDGE_OPENS_US; time_now_us() < end; (void)usleep(50000))
		if (edge_takes_clients())
			return;
	(void)fputs(EDGE_WARNING " takes no clients yet; run `dcos node doctor`\n", stderr);
}

/*
 * Drop a former agent's identity when it becomes a master: the token yields a new certificate and
 * the CA key. An installed master without that key is still joining, and needs what it has saved.
 */
static int forget_agent(const struct settings *s, enum machine_kind k, struct err *e)
{
	if (!has_master(k) || access(STATE_DIR "/identity/ca.key", F_OK) == 0)
		return 0;
	if (!s->join && access(STATE_DIR "/identity/cert.pem", F_OK) == 0)
		return err_set(e, E_CONFLICT, "this machine has the data of an agent; give --masters and "
			       "--join, or first run `dcos-node uninstall --purge`");
	return s->join ? file_remove_tree(STATE_DIR "/identity", e) : 0;
}

/* Masters that do not answer may be starting, so only those of another cluster are an error. */
static int check_masters(const struct settings *s, struct err *e)
{
	struct err why = { 0 };
	if (!s->start || !(s->masters_are_new || s->join) || join_check(s, &why) != E_CONFLICT)
		return 0;
	*e = why;
	return why.code;
}

/* Agents may be installed ahead of their masters, but a server's token comes from one that runs. */
static int check_reaches_cluster(const struct settings *s, struct err *e)
{
	for (int i = 0; i < JOIN_TRIES; i++)
		if (join_check(s, &(struct err){ 0 }) != E_TIMEOUT)
			return 0;
	return err_set(e, E_TIMEOUT, "no server of --masters answers, so nothing was changed; give the address "
		       "that `dcos-node install token server` prints there, usually a private one, and admit "
		       "this machine with --cluster-network");
}

/* Everything that can be known before the machine is changed. before: its kind so far, or 0. */
static int check_input(struct settings *s, enum machine_kind before, enum machine_kind k, struct err *e)
{
	int rc = has_master(before) ? close_check_mode(s, e) : 0;
	if (rc == 0)
		rc = recover_check(s, k, before != 0, e);
	if (rc == 0)
		rc = settings_complete(s, k, e);
	if (rc == 0 && s->superuser)
		rc = close_read_superuser(s, k, e);
	if (rc == 0)
		rc = check_masters(s, e);
	if (rc == 0 && s->start && s->token && has_edge(k) && before == 0)
		rc = check_reaches_cluster(s, e);
	/* With a key, this machine may be the one that has spent the token. */
	if (rc == 0 && s->start && s->token && access(STATE_DIR "/identity/key.pem", F_OK) != 0)
		rc = join_check_token(s, k, e);
	if (rc == 0)
		rc = settings_check(s, k, e);
	if (rc == 0 && s->start && ports_check_free(s, before, k, e) != 0)
		return err_wrap(e, "%s needs its ports", machine_kind_name(k));
	return rc;
}

/* A role deletes the token when it joins with it. This is for a machine that had joined before. */
static void forget_token(void)
{
	AUTO_FREE char *text = NULL;
	struct join_token token;
	if (file_read(TOKEN_FILE, &text, NULL) == 0 && join_token_read(str_of(text), JOIN_NODE, &token, NULL) == 0)
		(void)unlink(TOKEN_FILE);
}

/* The original may have been switched off by now. If it has not, the roles find it again. */
static int forget_clone(struct err *e)
{
	if (clone_check(STATE_DIR, NULL) == 0)
		return 0;
	int rc = services_stop(e);
	return rc == 0 ? file_remove_tree(STATE_DIR "/" CLONE_FILE, e) : rc;
}

static int start_here(struct settings *s, enum machine_kind before, enum machine_kind k, struct trial *trial, struct err *e)
{
	/* New parts need the ports that the old ones give up, and our supervisor cannot learn of them. */
	int rc = before != 0 && before != k ? services_stop(e) : 0;
	if (rc == 0)
		rc = forget_clone(e);
	if (rc == 0)
		rc = s->all_roles ? foreground_start(e) : services_start(e);
	if (rc == 0)
		rc = restart_outdated(k, e);
	if (rc == 0)
		rc = wait_ready(s, k, before != 0, e);
	rc = trial_end(trial, rc, e);
	if (rc == 0 && has_master(k) && (s->join || s->restore) && s->firewall && host_firewall_is_managed())
		rc = host_firewall_open(s, k, e);        /* now that the security mode is known */
	if (rc == 0)
		forget_token();
	if (rc == 0 && has_master(k))
		rc = close_cluster(s, e);
	if (rc == 0 && has_edge(k) && before != k)
		wait_for_edge();
	return rc == 0 && has_edge(k) ? acme_settings_apply(s, e) : rc;
}

static int install_here(struct settings *s, enum machine_kind k, struct err *e)
{
	bool new_settings = false, new_executable = false, new_certificate = false;
	enum machine_kind before;
	bool again = machine_installed(&before);
	bool firewall = before != k || s->firewall_is_named || host_firewall_is_managed() ||
			(s->names_kind && machine_is_foreground());
	char ranges[1024];
	bool guarded = installed_setting("agent", "host-ports-from", ranges, sizeof(ranges));
	s->guards_host_ports = (firewall || guarded) && (k & MACHINE_AGENT) && host_firewall_passes_host_ports();
	AUTO_TRIAL struct trial trial = { .arena = ARENA_INIT };
	if (before == k && s->start && !s->join && !s->recover)
		trial_begin(&trial);
	s->is_first = !again;
	int rc = safeguards_base_check(s->safeguards, e) != 0 ? e->code : check_input(s, before, k, e);
	if (rc == 0 && !again)
		rc = forget_agent(s, k, e);
	if (rc == 0 && !again)
		protect_network(s, k);
	if (rc == 0)
		rc = add_executable(&new_executable, e);
	if (rc == 0)
		rc = shell_files_write(e);
	if (rc == 0)
		rc = settings_write(s, k, &new_settings, e);
	if (rc == 0)
		rc = certificate_renew(k, s->address, &new_certificate, e);
	bool outdated = again && (new_settings || new_executable || new_certificate || services_outdated());
	services_mark_outdated(outdated);
	if (rc == 0 && has_agent(k))
		rc = node_mkdirs(WORK_DIR, 0755, e);
	if (rc == 0)
		rc = recover_state(s, e);
	if (rc == 0 && s->restore)               /* with the backup's cluster name */
		rc = settings_write(s, k, &new_settings, e);
	if (rc == 0)                             /* a restore needs an empty state directory */
		rc = shell_files_link_log(k, e);
	if (rc == 0)
		rc = settings_write_public_ip(s, e);
	if (rc == 0 && !again)
		rc = protect_roles(e);
	if (rc == 0 && !again)
		rc = acme_settings_plan(s, k, e);
	if (rc == 0 && !again)
		rc = safeguards_plan(s, k, e);
	if (rc == 0)
		rc = close_plan(s, k, e);
	if (rc == 0 && firewall)
		rc = host_firewall_open(s, k, e);
	if (rc == 0)
		rc = foreground_choose(s, e);
	if (rc == 0)                             /* any earlier, a reboot would start an open cluster */
		rc = machine_write_services(k, e);
	if (rc == 0)
		rc = write_marker(k, e);
	if (rc == 0 && s->join && machine_removed())
		rc = forget_removed(k, e);
	if (rc != 0)
		return trial_end(&trial, rc, e);
	return s->start ? start_here(s, before, k, &trial, e) : 0;
}

/* ---- token ---- */

/* life_us 0: the lasting token for agents. */
static int read_token(const char *word, int64_t life_us, char **out, struct err *e)
{
	AUTO_FREE char *life = xasprintf("--expires=%llds", (long long)(life_us / SEC));
	const char *const argv[] = { "/proc/self/exe", "master", "token", life, cstr_eq(word, "agent") ? "--agents" : NULL, NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	if (life_us == 0) {
		int rc = file_read(STATE_DIR "/identity/token", out, e);
		return rc == 0 ? 0 : err_wrap(e, "this machine is not a running master");
	}
	int status = program_run(argv, STR(""), &said, e);
	if (status != 0)
		return status < 0 ? status : err_set(e, E_IO, "cannot get a token from the cluster");
	*out = xstrdup(buf_cstr(&said));
	return 0;
}

/* Scripts put the agents' token into images of machines, so theirs lasts unless they say otherwise. */
static int64_t token_life_us(const struct settings *s, const char *word)
{
	if (s->expires_us > 0)
		return s->expires_us;
	return !cstr_eq(word, "agent") || s->as_line || isatty(STDOUT_FILENO) ? DAY : 0;
}

/* The settings that all machines of a cluster should share. */
static void print_shared_flags(const struct settings *s, bool for_server)
{
	/* A new server would admit only members, and so cut off the clients of this network. */
	AUTO_FREE char *ranges = for_server && !s->cluster_network ? settings_nodes(s) : NULL;
	const bool is_default = for_server && settings_admit_members(s);
	const struct { const char *name, *values; } flags[] = {
		{ "cluster-network", is_default ? NULL : ranges ? ranges : s->cluster_network },
		{ "registry-mirror", s->registry_mirrors },
	};
	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		for (struct str rest = str_of(flags[i].values); rest.p && rest.len > 0;) {
			struct str value = str_cut(&rest, '\n');
			printf(" --%s '" STR_FMT "'", flags[i].name, STR_ARG(value));
		}
	printf("\n\n");
}

/* Print the full join command on a terminal or with --line, otherwise only the token. */
static int print_token(struct settings *s, const char *word, struct err *e)
{
	AUTO_FREE char *text = NULL;
	char digest[PACKAGE_DIGEST_MAX];
	char end[32];
	int64_t life_us = token_life_us(s, word);
	time_iso(time_unix_us() + life_us, end);
	int rc = read_token(word, life_us, &text, e);
	if (rc == 0)
		rc = settings_find_address(s, e);
	if (rc == 0)
		rc = package_digest("/proc/self/exe", digest, e);
	if (rc != 0)
		return rc;
	struct str rest = str_of(text), token = str_cut(&rest, '\n');
	if (!isatty(STDOUT_FILENO) && !s->as_line) {
		printf(STR_FMT "\n", STR_ARG(token));
		if (cstr_eq(word, "server"))
			(void)fprintf(stderr, "Give this token to: dcos-node install server --masters %s --join -\n"
				      "With --line, this command prints all that the next machine must run.\n", s->address);
		return 0;
	}
	AUTO_FREE char *valid = xasprintf(" (valid%s until %.10s %.5s UTC)", cstr_eq(word, "agent") ? "" : " for one machine,",
					  end, strchr(end, 'T') + 1);
	if (!s->as_line)
		printf("As root on the next machine%s:\n\n  ", life_us > 0 ? valid : "");
	printf("curl -fsSO http://%s/dcos-node && echo '%s  dcos-node' | sha256sum -c && chmod +x dcos-node%s",
	       s->address, digest, s->as_line ? " && " : "\n  ");
	printf("echo " STR_FMT " |%s./dcos-node install %s%s --masters %s --join -", STR_ARG(token),
	       s->as_line ? " " : "\n    ", word, s->is_public ? " --public" : "", s->address);
	print_shared_flags(s, cstr_eq(word, "server"));
	AUTO_FREE char *nodes = settings_nodes(s);
	(void)fflush(stdout);
	if (host_firewall_is_managed())
		(void)fprintf(s->as_line ? stderr : stdout, /* the line may go to a shell */
			      "This firewall lets machines join from: %s. For a machine elsewhere, first run on all:\n"
			      "  dcos-node install --cluster-network RANGE,ADDRESS,…\n", nodes[0] ? nodes : "nowhere");
	return 0;
}

/* Print a PATH hint if the current shell does not find dcos-node. */
static void print_path(void)
{
	AUTO_FREE char *found = file_program("dcos-node");
	if (!found)
		printf("  this shell     export PATH=$PATH:" BIN_DIR "   (others find dcos and dcos-node)\n");
}

/* They may not be those that the operator has just written into /etc/resolv.conf. */
static void print_name_servers(const struct settings *s)
{
	struct str rest = str_of(resolv_conf_is_needed(s->upstream) ? s->resolvers : s->upstream);
	printf("  name servers  ");
	while (rest.p && rest.len > 0) {
		struct str server = str_cut(&rest, '\n');
		printf(" " STR_FMT, STR_ARG(server));
	}
	printf("   (--upstream sets others)\n");
	if (resolv_conf_is_of_vpn(RESOLV_CONF))
		printf("                 A VPN keeps " RESOLV_CONF "; see `dcos-node help networks-dns`\n");
}

static void print_address_advice(const struct settings *s, enum machine_kind k)
{
	char private[INET_ADDRSTRLEN];
	if (k != MACHINE_AGENT && !s->given_public_ip && networks_is_private(s->public_ip ? s->public_ip : s->address) &&
	    !settings_sees_public_address())
		printf("  behind NAT?    This machine has no public address. If your provider forwards one here,\n"
		       "                 name it: dcos-node install --public-ip ADDRESS\n");
	if (has_master(k) && !s->ip && !s->ip_detect && !s->masters && !networks_is_private(s->address) && networks_private_address(private))
		printf("  network        The cluster uses the public address. To move it into the private network,\n"
		       "                 run before other machines join: dcos-node install --ip %s\n", private);
}

static void print_page(const struct settings *s, enum machine_kind k)
{
	bool closed = close_is_in_effect();
	const char *host = s->page_names ? s->page_names : has_edge(k) && s->public_ip ? s->public_ip : s->address;
	printf("  page           %s://%.*s/\n", closed ? "https" : "http", (int)strcspn(host, ","), host);
	if (closed && !s->page_names)
		printf("                 Browsers warn because the cluster signed its own certificate:\n"
		       "                 --domain NAME gets a public one; see `dcos-node help security-tls`\n");
	if (closed)
		protect_print_login(host);
	if (has_edge(k))
		printf("  second way in  https://%s:%d/ has the page even if port 443 fails\n", s->address, SERVER_ROUTER_TLS_PORT);
	if (!rehearsal_is_marked(STATE_DIR) && !s->all_roles)
		printf("  more machines  dcos-node install token %s\n", has_edge(k) ? "server   (or: agent)" : "agent   (or: master)");
}

static void print_agent_command(const struct settings *s)
{
	AUTO_FREE char *token = NULL;
	struct err e = { 0 };
	if (read_token("agent", DAY, &token, &e) != 0) {
		(void)fprintf(stderr, "warning: %s; `dcos-node install token agent` tries again\n", e.text);
		return;
	}
	printf("\nAs root on each agent, within a day (add --public for an agent that takes visitors):\n\n"
	       "  echo %.*s | setsid -f dcos-node agent --all-roles%s --masters %s --join -",
	       (int)strcspn(token, "\n"), token, s->firewall || host_firewall_is_managed() ? " --firewall" : "", s->address);
	print_shared_flags(s, false);
}

static void print_all_roles(const struct settings *s, enum machine_kind k)
{
	AUTO_FREE char *nodes = settings_nodes(s);
	printf("  firewall       must admit %sall ports from %s and from containers;\n"
	       "                 --firewall opens ufw or firewalld; for others, see `dcos-node help firewall`\n",
	       k != MACHINE_AGENT ? "ports 80 and 443, and " : "",
	       nodes[0] ? nodes : "the nodes (--cluster-network)");
	if (has_master(k) && networks_is_private(s->address))
		printf("  from outside   ssh -L 8443:%s:443 root@THIS-SERVER, then https://localhost:8443\n", s->address);
	if (s->firewall)
		host_firewall_test(s, k);
	if (has_master(k))
		print_agent_command(s);
	printf("The roles run until this command ends; without `setsid -f`, a logout ends it.\n"
	       "`dcos-node install %s%s` makes them start at boot.\n",
	       machine_kind_word(k), k == MACHINE_PUBLIC_AGENT ? " --public" : "");
}

static void print_done(const struct settings *s, enum machine_kind k, double seconds)
{
	if (has_master(k) && s->masters)         /* only the other masters know the cluster name */
		printf("%s is one of the cluster's %ss after %.1f s.\n", s->address, machine_kind_word(k), seconds);
	else if (has_master(k))
		printf("%s is %s of cluster '%s' after %.1f s.\n", s->address, machine_kind_name(k), s->cluster, seconds);
	else
		printf("%s is %s after %.1f s.\n", s->address, machine_kind_name(k), seconds);
	if (has_master(k))
		print_page(s, k);
	print_address_advice(s, k);
	protect_print_network(s, k);
	print_name_servers(s);
	if (has_master(k) && !s->masters && !rehearsal_is_marked(STATE_DIR))
		safeguards_print(s);
	printf("  status         dcos-node services\n  remove         dcos-node uninstall\n");
	print_path();
	if (s->all_roles && !rehearsal_is_marked(STATE_DIR))
		print_all_roles(s, k);
	else if (!rehearsal_is_marked(STATE_DIR))        /* its own rules close the way out */
		host_firewall_test(s, k);
	else
		printf("\nThis is a rehearsal: no alerts, heartbeats, scheduled jobs, certificate orders or new backups,\n"
		       "and no app can connect to another machine. `dcos-node uninstall --purge --yes` ends it.\n");
	if (s->start && s->join && has_edge(k))
		take_over_announce(s->address);
}

/* ---- arguments ---- */

/*
 * List the persistent volumes that --purge deletes, one path per line. Volumes on separate disks
 * are kept.
 */
static void list_matches(struct buf *out, const char *pattern)
{
	glob_t found = { 0 };
	if (glob(pattern, 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			buf_printf(out, "  %s\n", found.gl_pathv[i]);
	globfree(&found);
}

static void list_volumes(struct buf *out)
{
	list_matches(out, WORK_DIR "/volumes/roles/*/*");
	list_matches(out, WORK_DIR "/volumes/cluster/*");
}

static int other_kind(enum machine_kind now, struct err *e)
{
	AUTO_BUF struct buf volumes = BUF_INIT;
	const char *is = machine_kind_name(now);
	list_volumes(&volumes);
	if (volumes.len > 0)
		return err_set(e, E_CONFLICT,
			       "this machine is %s already, with persistent volumes that only %s "
			       "can use; remove the apps that use them, then run `dcos node drain` "
			       "and `dcos-node uninstall`",
			       is, is);
	return err_set(e, E_CONFLICT,
		       "this machine is %s already; first run `dcos node drain`, then `dcos-node "
		       "uninstall`, which keeps its data",
		       is);
}

static int kind_of(const struct settings *s, const char *word, enum machine_kind *out, struct err *e)
{
	enum machine_kind before;
	bool again = machine_installed(&before);
	if (!word && !again && s->preflight)
		*out = MACHINE_MASTER;           /* has the stricter requirements */
	else if (!word && !again && access(CONFIG_DEFAULT, F_OK) == 0)
		return err_set(e, E_USAGE,
			       "`dcos-node install --config " CONFIG_DEFAULT
			       "` installs the machines listed there; for this machine, run "
			       "`dcos-node install master` or `dcos-node install agent`");
	else if (!word && !again)
		return err_set(e, E_USAGE,
			       "missing kind of machine: run `dcos-node install server`, `dcos-node "
			       "install master` or `dcos-node install agent`; see --help");
	else if (!word)
		*out = before == MACHINE_AGENT && s->is_public ? MACHINE_PUBLIC_AGENT : before;
	else if (strcmp(word, "server") == 0 && s->is_public)
		return err_set(e, E_USAGE, "a server has an edge of its own; leave --public out");
	else if (strcmp(word, "server") == 0)
		*out = MACHINE_SERVER;
	else if (strcmp(word, "master") == 0)
		*out = MACHINE_MASTER;
	else if (strcmp(word, "agent") == 0 || strcmp(word, "slave") == 0)
		*out = s->is_public ? MACHINE_PUBLIC_AGENT : MACHINE_AGENT;
	else if (strcmp(word, "slave_public") == 0)
		*out = MACHINE_PUBLIC_AGENT;
	else
		return err_set(e, E_USAGE, "unknown kind of machine '%s' (expected server, master or agent)", word);
	if (has_master(before))                  /* a master gains parts, and keeps those it has */
		*out |= before;
	if (has_master(before) ? (*out & MACHINE_AGENTS) == MACHINE_AGENTS : again && *out != before)
		return other_kind(before, e);
	return 0;
}

/* The command printed for agents works on a master too, which has joined already. */
static int ignore_join(struct settings *s, struct err *e)
{
	struct settings saved = { 0 };
	char *none[] = { NULL };
	int argi;
	int rc = settings_read(&saved, 0, none, &argi, e);
	free(MOVE(s->join));
	free(s->masters);
	s->masters = MOVE(saved.masters);
	s->masters_are_new = false;
	settings_free(&saved);
	return rc;
}

/* DC/OS starts anew once /opt/mesosphere is removed, so its users expect a new cluster then. */
static void note_kept_cluster(const struct settings *s, enum machine_kind k)
{
	char id[PACKAGE_ID_MAX];
	if (has_master(k) && !s->join && !s->restore && !package_active(id) && access(STATE_DIR "/identity/ca.key", F_OK) == 0)
		printf(KEPT_LINE ", so its apps and logins return. For a new cluster, run `dcos-node "
		       "uninstall --purge`, which deletes all data, and install again.\n");
}

static int renew_firewall(struct settings *s, struct err *e)
{
	enum machine_kind k;
	if (geteuid() != 0)
		return err_set(e, E_DENIED, "only root may change the firewall; use sudo");
	if (!machine_installed(&k))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine");
	return settings_find_address(s, e) != 0 ? e->code : host_firewall_renew(s, k, e);
}

static int run(struct settings *s, int argc, char **argv, struct err *e)
{
	const char *word = argc > 0 ? argv[0] : NULL;
	int64_t begin = time_now_us();
	enum machine_kind k = MACHINE_AGENT;
	if (cstr_eq(word, "token")) {
		const char *kind = argc > 1 ? argv[1] : "agent";
		if (strcmp(kind, "agent") != 0 && strcmp(kind, "master") != 0 && strcmp(kind, "server") != 0)
			return err_set(e, E_USAGE, "tokens are for a server, a master or an agent, not for '%s'", kind);
		if (geteuid() != 0)
			return err_set(e, E_DENIED, "only root may read the token; use sudo");
		if (rehearsal_is_marked(STATE_DIR))
			return rehearsal_forbids(&(struct node){ .rehearsal = true }, "admits no other machine", e);
		return print_token(s, kind, e);
	}
	if (argc > 1)
		return err_set(e, E_USAGE, "unexpected argument '%s'; see --help", argv[1]);
	if (cstr_eq(word, "firewall"))
		return renew_firewall(s, e);
	int rc = kind_of(s, word, &k, e);
	if (rc != 0)
		return rc;
	if (s->preflight)
		return preflight(k, s) == 0 ? 0 : err_set(e, E_CONFLICT, "this machine is not ready; see the lines with FAIL");
	if (geteuid() != 0)
		return err_set(e, E_DENIED, "%s needs root; use sudo", s->all_roles ? "--all-roles" : "installing");
	if (machine_has_original())
		return err_set(e, E_CONFLICT, HAS_ORIGINAL);
	if (s->all_roles && foreground_check(s, e) != 0)
		return e->code;
	s->names_kind = word != NULL;
	note_kept_cluster(s, k);
	bool adds_agent = has_master(k) && word && !cstr_eq(word, "master") && !cstr_eq(word, "server");
	if (adds_agent)
		rc = ignore_join(s, e);
	if (rc == 0 && adds_agent && machine_agent_removed() && !machine_removed())
		rc = renew_agent(e);
	s->recover |= s->take_over;
	if (rc == 0)
		rc = install_here(s, k, e);
	if (rc == 0)
		print_done(s, k, (double)(time_now_us() - begin) / 1e6);
	if (rc == 0 && s->recover && s->start)
		rc = s->take_over ? take_over_data(s->address, e) : take_over_advise(s->address, e);
	return rc == 0 && s->has_recovery_file ? recover_data(s, k, e) : rc;
}

/*
 * Only `upgrade` changes the version of an installed machine, so any other executable execs the
 * installed one. Returns if this is the installed version or the installed one is damaged.
 */
static void run_installed_version(int argc, char **argv)
{
	char id[PACKAGE_ID_MAX], digest[PACKAGE_DIGEST_MAX];
	enum machine_kind k;
	struct err e = { 0 };
	if (!machine_installed(&k) || !package_active(id) ||
	    package_digest("/proc/self/exe", digest, &e) != 0 || version_has_digest(id, digest) ||
	    package_check(id, &e) != 0)
		return;
	AUTO_ARENA struct arena a = ARENA_INIT;
	char **words = arena_array(&a, char *, (size_t)argc + 2);
	memcpy(words + 1, argv, (size_t)argc * sizeof(*argv));
	words[0] = (char *)"dcos-node";
	words[1] = (char *)"install";
	(void)fprintf(stderr, "This machine keeps %s; `dcos-node upgrade FILE` changes the version.\n", id);
	(void)execv(EXECUTABLE, words);
}

static bool wants_help(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return true;
	return false;
}

/* Decided before the flags are parsed, because their defaults are settings that the lock guards. */
static bool changes_machine(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (strcmp(argv[i], "--preflight") == 0)
			return false;
	return geteuid() == 0 && !cstr_eq(argv[1], "token") && !cstr_eq(argv[1], "firewall");
}

static int change_machine(const char *command, int argc, char **argv)
{
	struct settings s = { 0 };
	struct err e = { 0 };
	int argi;
	(void)umask(022);        /* users and tasks have to pass through our directories */
	if (changes_machine(argc, argv) && machine_lock(&e) != 0)
		return node_die(command, &e);
	run_installed_version(argc, argv);
	int rc = settings_read(&s, argc - 1, argv + 1, &argi, &e);
	if (rc != 0 && !cstr_eq(command, "install"))
		(void)err_wrap(&e, "--all-roles takes the flags of `install`, and others as --role-flag %s.FLAG=VALUE", command);
	if (rc == 0)
		rc = run(&s, argc - 1 - argi, argv + 1 + argi, &e);
	settings_free(&s);
	if (foreground_has_started() && rc == E_TIMEOUT)         /* the masters may come later */
		(void)fprintf(stderr, "The roles keep trying: %s\n", e.text);
	if (foreground_has_started() && (rc == 0 || rc == E_TIMEOUT))
		rc = foreground_wait(&e);
	return rc == 0 ? 0 : node_die(command, &e);
}

int install_main(int argc, char **argv)
{
	static const struct flag *const shown[] = { settings_flags, settings_once_flags, NULL };
	if (wants_help(argc, argv)) {
		AUTO_BUF struct buf out = BUF_INIT;
		buf_puts(&out, install_help);
		flag_help(shown, &out);
		deploy_help(&out);
		(void)fputs(buf_cstr(&out), stdout);
		return 0;
	}
	if (deploy_is_meant(argc, argv))
		return deploy_main(argc, argv);
	return change_machine("install", argc, argv);
}

int all_roles_main(const char *role, int argc, char **argv)
{
	AUTO_FREE char **words = xcalloc((size_t)argc + 3, sizeof(*words));
	words[0] = argv[0];
	words[1] = (char *)role;
	words[2] = (char *)"--no-firewall";      /* a later --firewall wins */
	memcpy(words + 3, argv + 1, (size_t)(argc - 1) * sizeof(*argv));
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	return wants_help(argc, argv) ? install_main(argc, argv) : change_machine(role, argc + 2, words);
}

/* ---- uninstall ---- */

/*
 * Leave the quorum. A master that just disappears remains a down voter and may cost the others
 * their majority.
 */
static int leave_cluster(bool *out_left, struct err *e)
{
	const char *const argv[] = { (EXECUTABLE), "master", "leave", "--yes", NULL };
	struct node_config config = { .state_dir = (char *)STATE_DIR };
	struct node n = { .config = &config };
	struct sock_addr all[KNOWN_MASTERS_MAX];
	*out_left = known_masters_file(&n, all) >= 2 || machine_removed();
	if (!*out_left)
		return 0;
	AUTO_BUF struct buf said = BUF_INIT;      /* discard its advice: we do the next steps */
	int status = machine_removed() ? 0 : program_run(argv, STR(""), &said, e);
	if (strstr(buf_cstr(&said), CLONE_ORIGINAL_STAYS))
		(void)fputs(buf_cstr(&said), stdout);
	else if (status == 0)
		printf("This machine is no longer a master of the cluster.\n");
	return status <= 0 ? status
			  : err_set(e, E_CONFLICT,
				    "this master cannot leave the quorum, see above; start the "
				    "masters that are down, or use --force (without a majority the "
				    "rest of the cluster stops)");
}

/* Its copy of the cluster's state is obsolete. The keys were needed until its agent had left too. */
static int forget_master(struct err *e)
{
	int rc = services_stop(e);
	if (rc == 0)
		rc = file_remove_tree(STATE_DIR "/master", e);
	return rc == 0 ? file_remove_tree(STATE_DIR "/identity", e) : rc;
}

/*
 * Have the agent stop its tasks with their grace periods and notify the master, which replaces them
 * at once. An agent that takes too long is stopped with the other services.
 */
static void end_agent(void)
{
	struct service_state states[SERVICES_MAX];
	struct err ignored = { 0 };
	size_t count;
	if (services_states(states, &count, &ignored) != 0)
		return;
	for (size_t i = 0; i < count; i++) {
		pid_t pid = (pid_t)states[i].pid;
		if (strcmp(states[i].service->role, "agent") != 0 || !states[i].ready || pid <= 0 || kill(pid, SIGUSR1) != 0)
			continue;
		printf("Ending the tasks of this machine.\n");
		(void)fflush(stdout);
		for (int64_t end = time_now_us() + LEAVE_US; time_now_us() < end && kill(pid, 0) == 0;)
			(void)usleep(10000);
	}
}

/* List where links lead. --purge does not follow them: the disk may hold other things too. */
static void list_linked_data(struct buf *out)
{
	static const char *const dirs[] = { STATE_DIR, "/var/lib/mesos", WORK_DIR };
	for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
		AUTO_FREE char *real = realpath(dirs[i], NULL);
		struct stat st;
		if (real && lstat(dirs[i], &st) == 0 && S_ISLNK(st.st_mode))
			buf_printf(out, " %s", real);
	}
}

static int check_up_is_down(struct err *e)
{
	AUTO_FD int fd = -1;
	struct sock_addr up;
	if (sock_addr_parse(&up, UP_DIR "/control", 0, NULL) == 0 && sock_connect(&up, &fd, NULL) == 0)
		return err_set(e, E_BUSY, "--purge would delete the running cluster in " UP_DIR
			       "; stop it with `dcos-node down`");
	return 0;
}

static int remove_all(bool purge, struct err *e)
{
	/* OPT_DIR goes last: while it exists, the command can be repeated. */
	static const char *const installed[] = { ROLES_DIR, RUN_DIR, EDGE_DIR, "/etc/profile.d/dcos.sh", OPT_DIR };
	static const char *const data[] = { "/var/lib/mesos", "/var/log/mesos", STATE_DIR };
	int rc = services_stop(e);
	if (rc == 0)
		rc = machine_clean(e);
	if (rc == 0)
		rc = machine_remove_services(e);
	if (rc == 0) {
		host_firewall_close();
		shell_files_remove_links();
	}
	for (size_t i = 0; i < ARRAY_LEN(installed) && rc == 0; i++)
		rc = purge_dir(installed[i], e);
	(void)rmdir("/etc/mesosphere");          /* stays if the operator has files there */
	/* STATE_DIR goes last: while it exists, a failed --purge can be repeated. */
	for (size_t i = 0; i < ARRAY_LEN(data) && rc == 0 && purge; i++)
		rc = purge_dir(data[i], e);
	return rc;
}

static bool confirmed(struct buf *volumes)
{
	char line[16] = "";
	printf("--purge deletes these persistent volumes with their data:\n%sDelete them? [yes/no] ", buf_cstr(volumes));
	(void)fflush(stdout);
	return fgets(line, sizeof(line), stdin) && strcmp(line, "yes\n") == 0;
}

struct uninstall_config { bool purge, force, yes; };

/* A server that leaves would take the data of its apps along. */
static int check_volumes_moved(struct err *e)
{
	AUTO_BUF struct buf volumes = BUF_INIT;
	struct node_config config = { .state_dir = (char *)STATE_DIR };
	struct sock_addr masters[KNOWN_MASTERS_MAX];
	char ip[INSTALLED_ADDRESS_MAX] = "NODE";
	list_volumes(&volumes);
	if (volumes.len == 0 || machine_agent_removed())
		return 0;
	(void)installed_address("agent", ip);
	(void)fprintf(stderr, "Volumes on this machine:\n%s", buf_cstr(&volumes));
	if (known_masters_file(&(struct node){ .config = &config }, masters) < 2)
		return err_set(e, E_CONFLICT, "this is the only server, so their apps end with it; to go on, give --yes");
	return err_set(e, E_CONFLICT, "their apps could run nowhere else; first move them with `dcos node drain "
		       "--decommission --wait %s`, or give --yes", ip);
}

static int uninstall(const struct uninstall_config *c, struct err *e)
{
	AUTO_BUF struct buf volumes = BUF_INIT, linked = BUF_INIT;
	enum machine_kind k;
	bool installed = machine_installed(&k);
	if (!installed && access(OPT_DIR, F_OK) != 0 && !(c->purge && access(STATE_DIR, F_OK) == 0))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine");
	if (machine_has_original())
		return err_set(e, E_CONFLICT, HAS_ORIGINAL);
	if (c->purge && check_up_is_down(e) != 0)
		return e->code;
	const bool careful = has_master(k) && has_agent(k) && !c->yes && !c->force;
	if (careful && check_volumes_moved(e) != 0)
		return e->code;
	if (c->purge) {
		list_volumes(&volumes);
		list_matches(&volumes, WORK_DIR "/volumes/named/*");
		list_matches(&volumes, WORK_DIR "/volumes/trash/*");
	}
	if (c->purge && access(UP_DIR, F_OK) == 0)
		buf_puts(&volumes, "  " UP_DIR " (the cluster of `dcos-node up`)\n");
	if (volumes.len > 0 && !c->yes && isatty(STDIN_FILENO) && !confirmed(&volumes))
		return err_set(e, E_USAGE, "nothing was removed; without --purge, data stays");
	if (volumes.len > 0 && careful && !isatty(STDIN_FILENO))
		return err_set(e, E_USAGE, "--purge would delete volumes, or removed ones that are in the trash; add --yes");
	bool left = false;
	int rc = has_master(k) && !c->force ? leave_cluster(&left, e) : 0;
	if (rc == 0 && has_agent(k) && !c->force)
		end_agent();
	if (rc == 0 && left)
		rc = forget_master(e);
	if (c->purge)
		list_linked_data(&linked);
	if (rc == 0)
		rc = remove_all(c->purge, e);
	if (rc == 0 && linked.len > 0)
		return err_set(e, E_CONFLICT, "DC/OS has been removed, but not the data behind symbolic "
			       "links; delete it yourself in%s", buf_cstr(&linked));
	if (rc == 0 && volumes.len > 0)
		printf("Persistent volumes that were deleted:\n%s", buf_cstr(&volumes));
	return rc;
}

int uninstall_main(int argc, char **argv)
{
	static const struct flag flags[] = {
		{ "purge", FLAG_BOOL, offsetof(struct uninstall_config, purge), "false", 0, 0, NULL, "delete all data, too" },
		{ "force", FLAG_BOOL, offsetof(struct uninstall_config, force), "false", 0, 0, NULL, "do not leave the quorum (master) or give tasks their grace period (agent)" },
		{ "yes",   FLAG_BOOL, offsetof(struct uninstall_config, yes),   "false", 0, 0, NULL, "leave or delete persistent volumes without asking" },
		FLAG_END,
	};
	static const struct flag *const tables[] = { flags, NULL };
	struct uninstall_config c = { 0 };
	struct err e = { 0 };
	int argi;
	if (wants_help(argc, argv)) {
		AUTO_BUF struct buf out = BUF_INIT;
		buf_puts(&out, "Usage: dcos-node uninstall [--purge] [--yes] [--force]\n\n"
			       "Stops all tasks on this machine and removes what `install` put there.\n\n");
		flag_help(tables, &out);
		(void)fputs(buf_cstr(&out), stdout);
		return 0;
	}
	int rc = flag_parse(tables, &c, argc - 1, argv + 1, false, &argi, &e);
	if (rc == 0 && argi < argc - 1)
		rc = err_set(&e, E_USAGE,
			     "unexpected argument '%s': `uninstall` detects the kind of machine "
			     "itself",
			     argv[1 + argi]);
	if (rc == 0 && geteuid() != 0)
		rc = err_set(&e, E_DENIED, "uninstalling needs root; use sudo");
	if (rc == 0)
		rc = machine_lock(&e);
	if (rc == 0)
		rc = uninstall(&c, &e);
	if (rc != 0)
		return node_die("uninstall", &e);
	purge_sync();
	printf(c.purge ? "DC/OS and its data have been removed from this machine.\n"
		       : "DC/OS has been removed from this machine. Its data stays; `dcos-node "
			 "uninstall --purge` deletes it.\n");
	return 0;
}
