/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/settings.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

#include "net/base/parse.h"
#include "net/linux/netlink.h"
#include "net/linux/way.h"
#include "net/sock.h"
#include "net/tls/tls.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/discovery/netcheck.h"
#include "roles/discovery/overlay.h"
#include "roles/install/acme_settings.h"
#include "roles/install/networks.h"
#include "roles/install/ports.h"
#include "roles/install/scripts.h"
#include "roles/install/vpn_zones.h"
#include "roles/node/machine/custom_checks.h"
#include "roles/node/identity/join_token.h"
#include "roles/node/known_masters.h"
#include "roles/node/node.h"
#include "roles/node/notify.h"
#include "roles/node/machine/public_ip.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/identity/server_cert.h"

#define SETTINGS_FILE CONF_DIR "/install.conf"
#define DOCKER_CONFIG CONF_DIR "/docker_credentials"
#define DOCKER_CONFIG_OWN "/etc/mesosphere/docker_credentials"    /* written by the operator */
#define MEMBERS       "members"    /* as --cluster-network */
#define NO_PROXY      ".mesos,.thisdcos.directory,.dcos.directory,.zk,127.0.0.1,localhost"

#define AT(field) offsetof(struct settings, field)
const struct flag settings_flags[] = {
	/* name         type         field           default  min max env   help */
	{ "masters",    FLAG_LIST,   AT(masters),    NULL,    0, 0,   NULL, FLAG_UNDER("This machine") "addresses of the masters to join; repeat, or separate by commas" },
	{ "join",       FLAG_STRING, AT(join),       NULL,    0, 0,   NULL, "file with a token from `dcos-node install token`; - for stdin" },
	{ "public",     FLAG_BOOL,   AT(is_public),  "false", 0, 0,   NULL, "install a public agent, for tasks reachable from outside" },
	{ "ip",         FLAG_STRING, AT(ip),         NULL,    0, 0,   NULL, "address of this machine (default: from the route to the masters)" },
	{ "ip-detect",  FLAG_STRING, AT(ip_detect),  NULL,    0, 0,   NULL, "script that prints this machine's address" },
	{ "public-ip",  FLAG_STRING, AT(given_public_ip), NULL, 0, 0, NULL, "its public address, if that is on no interface" },
	{ "node",       FLAG_STRING, AT(node),       NULL,    0, 0,   NULL, "name of this machine in the cluster (default: host name)" },
	{ "cluster",    FLAG_STRING, AT(cluster),    "dcos",  0, 0,   NULL, FLAG_UNDER("The cluster") "name of the cluster" },
	{ "security",   FLAG_STRING, AT(security),   "strict", 0, 0,  NULL, "mode of a new cluster: strict, permissive or disabled" },
	{ "superuser",  FLAG_STRING, AT(superuser),  NULL,    0, 0,   NULL, "file with NAME:HASH (default: admin, with a printed password)" },
	{ "upstream",   FLAG_LIST,   AT(upstream),   NULL,    0, 0,   NULL, "upstream name server; repeatable (default: from /etc/resolv.conf)" },
	{ "cluster-network", FLAG_LIST, AT(cluster_network), NULL, 0, 0, NULL, "nodes' addresses for the firewall, or `members` (a server's default)" },
	{ "registry-mirror", FLAG_LIST, AT(registry_mirrors), NULL, 0, 0, NULL, "URL of a registry to ask before Docker Hub; repeatable" },
	{ "role-flag",  FLAG_LIST,   AT(role_flags), NULL,    0, 0,   NULL, "ROLE.FLAG=VALUE for one role, such as agent.attributes=rack:1" },
	{ "acme-contact", FLAG_STRING, AT(acme_contact), NULL, 0, 0,  NULL, FLAG_UNDER("HTTPS") "your email address, for the authority of certificates" },
	{ "acme-directory", FLAG_STRING, AT(acme_directory), NULL, 0, 0, NULL, "URL of the ACME authority (default: Let's Encrypt)" },
	{ "acme-ca",    FLAG_STRING, AT(acme_ca),    NULL,    0, 0,   NULL, "CA file to verify that URL (default: the system's)" },
	{ "domain",     FLAG_STRING, AT(page_names), NULL,    0, 0,   NULL, "host name of the cluster's own page and API" },
	FLAG_END,
};
static const struct flag file_flags[] = {    /* only in the settings file */
	{ "config",     FLAG_STRING, AT(config),     NULL,    0, 0,   NULL, "" },
	{ "resolvers",  FLAG_LIST,   AT(resolvers),  NULL,    0, 0,   NULL, "the last foreign name servers seen in /etc/resolv.conf" },
	FLAG_END,
};
const struct flag settings_once_flags[] = {    /* not saved */
	{ "start",      FLAG_BOOL,   AT(start),      "true",  0, 0,   NULL, FLAG_UNDER("This run only") "start the services and wait until they are ready" },
	{ "all-roles",  FLAG_BOOL,   AT(all_roles),  "false", 0, 0,   NULL, "run the services in the foreground, and not at boot" },
	{ "firewall",   FLAG_BOOL,   AT(firewall),   "true",  0, 0,   NULL, "add rules to ufw or firewalld; --no-firewall prints them" },
	{ "https",      FLAG_BOOL,   AT(https),      "true",  0, 0,   "DCOS_HTTPS", "--no-https: a new cluster's sites get no certificates" },
	{ "safeguards", FLAG_STRING, AT(safeguards), "on",    0, 0,   "DCOS_SAFEGUARDS", "of a new cluster: on, releases (no timers) or off" },
	{ "expires",    FLAG_DURATION, AT(expires_us), "0secs", 0, 366 * DAY, NULL, "with `token`: how long it is valid" },
	{ "line",       FLAG_BOOL,   AT(as_line),    "false", 0, 0,   NULL, "with `token`: print the next machine's commands as one line" },
	{ "preflight",  FLAG_BOOL,   AT(preflight),  "false", 0, 0,   NULL, "only check whether this machine can be installed" },
	{ "recover",    FLAG_BOOL,   AT(recover),    "false", 0, 0,   NULL, "continue with this master alone after losing the majority" },
	{ "take-over",  FLAG_BOOL,   AT(take_over),  "false", 0, 0,   NULL, "--recover, then restore the lost volumes and resume backups" },
	{ "yes",        FLAG_BOOL,   AT(yes),        "false", 0, 0,   NULL, "do not ask for confirmation" },
	{ "restore",    FLAG_STRING, AT(restore),    NULL,    0, 0,   NULL, "start from a recovery file, or from a backup" },
	{ "passphrase-file", FLAG_STRING, AT(passphrase_file), NULL, 0, 0, NULL, "file whose first line decrypts the backup's keys" },
	{ "no-keys",    FLAG_BOOL,   AT(no_keys),    "false", 0, 0,   NULL, "with --restore: restore without passphrase, losing all secrets" },
	{ "rehearse",   FLAG_BOOL,   AT(rehearse),   "false", 0, 0,   NULL, "with --restore: only try the backup, affecting no other machine" },
	{ "without-log", FLAG_BOOL,  AT(without_log), "false", 0, 0,  NULL, "with --restore: databases lose their commits since the backup" },
	{ "proxy-env",  FLAG_STRING, AT(proxy_env),  NULL,    0, 0,   NULL, "file with lines http_proxy=URL, https_proxy=URL, no_proxy=HOSTS" },
	{ "docker-config", FLAG_STRING, AT(docker_config), NULL, 0, 0, NULL, "Docker's config.json with registry credentials" },
	{ "role-flags", FLAG_STRING, AT(role_flags_file), NULL, 0, 0, NULL, "file with lines ROLE.FLAG=VALUE, for passwords" },
	{ "checks",     FLAG_STRING, AT(checks),     NULL,    0, 0,   NULL, "file with custom checks, as dcos-check-config.json" },
	{ "ip-detect-public", FLAG_STRING, AT(ip_detect_public), NULL, 0, 0, NULL, "script that prints this machine's public address" },
	{ "fault-domain-detect", FLAG_STRING, AT(fault_domain_detect), NULL, 0, 0, NULL, "script that prints this machine's region and zone" },
	FLAG_END,
};
static const struct flag *const tables[] = { settings_flags, settings_once_flags, file_flags, NULL };

/* "agent.attributes=rack:1" -> "agent.attributes". */
static struct str key_of(struct str line) { return str_cut(&line, '='); }

static bool has_key(struct str lines, struct str key)
{
	while (lines.p && lines.len > 0)
		if (str_eq(key_of(str_cut(&lines, '\n')), key))
			return true;
	return false;
}

/* Merge role flags: keep saved ones that are not given again; an empty value removes one. */
static char *merge_role_flags(const char *before, const char *given)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct str new = str_of(given ? given : ""), old = str_of(before ? before : "");
	while (old.p && old.len > 0) {
		struct str line = str_cut(&old, '\n');
		if (!has_key(new, key_of(line)))
			buf_printf(&out, "%s" STR_FMT, out.len > 0 ? "\n" : "", STR_ARG(line));
	}
	while (new.p && new.len > 0) {
		struct str line = str_cut(&new, '\n');
		if (key_of(line).len + 1 != line.len)    /* a value may end with "=" */
			buf_printf(&out, "%s" STR_FMT, out.len > 0 ? "\n" : "", STR_ARG(line));
	}
	return out.len > 0 ? buf_take(&out) : NULL;
}

/* Whether role flags switch on accept-proxy, but do not say whose PROXY lines count. */
static bool lacks_proxy_senders(const char *role_flags)
{
	AUTO_FREE char *value = settings_role_flag(role_flags, "edge.accept-proxy");
	bool accepts = false;
	return value && parse_bool(str_of(value), &accepts) && accepts &&
	       !has_key(str_of(role_flags), STR("edge.trusted-proxies"));
}

bool settings_have_password(const char *lines)
{
	for (struct str rest = str_of(lines); rest.p && rest.len > 0;) {
		struct str value = str_cut(&rest, '\n'), name = str_trim(str_cut(&value, '='));
		if (str_ends(name, STR("password")) ||
		    (value.p && str_find(value, '@') >= 0 && !str_ends(name, STR("acme-contact"))))
			return true;
	}
	return false;
}

static int take_role_flags(struct settings *s, struct err *e)
{
	AUTO_FREE char *text = NULL;
	AUTO_BUF struct buf lines = BUF_INIT;
	if (!s->role_flags_file)
		return 0;
	if (file_read_given(s->role_flags_file, &text, e) != 0)
		return err_wrap(e, "--role-flags");
	for (struct str rest = str_of(text); rest.p && rest.len > 0;) {
		struct str line = str_trim(str_cut(&rest, '\n'));
		if (line.len > 0 && line.p[0] != '#')
			buf_printf(&lines, STR_FMT "\n", STR_ARG(line));
	}
	AUTO_FREE char *before = s->role_flags;
	s->role_flags = merge_role_flags(before, buf_cstr(&lines));
	return 0;
}

static int read_saved(struct settings *out, struct err *e)
{
	char *argv[] = { (char *)"--config=" SETTINGS_FILE };
	int argi;
	return flag_parse(tables, out, 1, argv, true, &argi, e);
}

static int check_proxy_senders(const struct settings *s, struct err *e)
{
	if (!lacks_proxy_senders(s->role_flags))
		return 0;
	return err_set(e, E_USAGE, "edge.accept-proxy alone lets every private address name any visitor; "
		       "add your balancer's network, such as --role-flag edge.trusted-proxies=10.0.0.0/24");
}

static int merge_with_file(struct settings *s, struct err *e)
{
	struct settings before = { 0 };
	int rc = read_saved(&before, e);
	if (rc == 0) {
		char *merged = merge_role_flags(before.role_flags, s->role_flags);
		free(s->role_flags);
		s->role_flags = merged;
		s->security_changed = strcmp(before.security, s->security) != 0;
	}
	settings_free(&before);
	return rc;
}

int settings_read(struct settings *s, int argc, char **argv, int *argi, struct err *e)
{
	for (int i = 0; i < argc; i++) {
		s->ip_is_new |= strcmp(argv[i], "--ip") == 0 || cstr_starts(argv[i], "--ip=");
		s->masters_are_new |= cstr_starts(argv[i], "--masters");
		s->contact_is_new |= cstr_starts(argv[i], "--acme-contact") || strstr(argv[i], "master.acme-contact=");
		s->directory_is_new |= cstr_starts(argv[i], "--acme-directory") || strstr(argv[i], "master.acme-directory=");
		s->page_names_are_new |= cstr_starts(argv[i], "--domain");
		s->firewall_is_named |= cstr_starts(argv[i], "--firewall") || cstr_eq(argv[i], "--no-firewall") ||
					cstr_starts(argv[i], "--cluster-network");
	}
	if (access(SETTINGS_FILE, R_OK) != 0) {
		int rc = flag_parse(tables, s, argc, argv, true, argi, e);
		AUTO_FREE char *given = s->role_flags;
		s->role_flags = merge_role_flags(NULL, given);
		return rc;
	}
	char **all = xcalloc((size_t)argc + 2, sizeof(*all));
	all[0] = (char *)"--config=" SETTINGS_FILE;
	memcpy(all + 1, argv, (size_t)argc * sizeof(*all));
	int rc = flag_parse(tables, s, argc + 1, all, true, argi, e);
	memcpy(argv, all + 1, (size_t)argc * sizeof(*all));
	(*argi)--;
	free(all);
	return rc == 0 ? merge_with_file(s, e) : rc;
}

void settings_free(struct settings *s)
{
	free(MOVE(s->address));
	free(MOVE(s->token));
	free(MOVE(s->administrator));
	free(MOVE(s->public_ip));
	free(MOVE(s->domain));
	flag_free(tables, s);
}

/* ---- defaults ---- */

/* Exclude loopback, link-local and our DNS addresses (198.51.100.x). */
static bool is_usable(uint32_t ip4)
{
	return ip4 >> 24 != 127 && ip4 >> 16 != 0xa9fe && ip4 >> 8 != 0xc63364;
}

/* Find the source address for packets to `target`. Nothing is sent. */
static bool source_towards(uint32_t target, char out[INET_ADDRSTRLEN])
{
	struct sockaddr_in own, to = { .sin_family = AF_INET, .sin_port = htons(RPC_PORT_MASTER), .sin_addr.s_addr = htonl(target) };
	socklen_t len = sizeof(own);
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0 && getsockname(fd, (struct sockaddr *)&own, &len) == 0 &&
	       is_usable(ntohl(own.sin_addr.s_addr)) && inet_ntop(AF_INET, &own.sin_addr, out, INET_ADDRSTRLEN);
}

/* The saved addresses of the masters stand in for names that do not resolve. */
static bool source_towards_masters(const struct settings *s, char out[INET_ADDRSTRLEN])
{
	struct node_config config = { .state_dir = (char *)STATE_DIR, .masters = s->masters };
	struct node n = { .config = &config };
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = s->masters ? known_masters_read(&n, all) : 0;
	for (size_t i = 0; i < count; i++)
		if (source_towards(sock_addr_ip4(&all[i]), out))
			return true;
	return false;
}

/* Whether this is a virtual IP or overlay address, which other machines cannot reach. */
static bool is_made_by_us(const struct ifaddrs *i, uint32_t ip4)
{
	return ((i->ifa_flags & IFF_LOOPBACK) && ip4 >> 24 == 11) || cstr_eq(i->ifa_name, VIP_ALIAS) ||
	       overlay_is_device(i->ifa_name);
}

static bool first_address(char out[INET_ADDRSTRLEN])
{
	struct ifaddrs *all;
	bool found = false;
	if (getifaddrs(&all) != 0)
		return false;
	for (struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
		const struct sockaddr_in *a = (const struct sockaddr_in *)i->ifa_addr;
		if (a && a->sin_family == AF_INET && (i->ifa_flags & IFF_UP) && is_usable(ntohl(a->sin_addr.s_addr)) &&
		    !is_made_by_us(i, ntohl(a->sin_addr.s_addr)))
			found = inet_ntop(AF_INET, &a->sin_addr, out, INET_ADDRSTRLEN);
	}
	freeifaddrs(all);
	return found;
}

int settings_detect_ip(const char *script, char **out_ip, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	struct in_addr in;
	int status = script_run("ip-detect", script, &said, e);
	if (status < 0)
		return status;
	struct str text = buf_view(&said), line = str_trim(str_cut(&text, '\n'));
	AUTO_FREE char *ip = str_dup(line);
	if (status != 0 || inet_pton(AF_INET, ip, &in) != 1 || !networks_is_local(in))
		return err_set(e, E_INVALID, "the ip-detect script has to print an IPv4 address of "
			       "this machine, but printed '%s' and ended with status %d; correct it, or "
			       "leave it out", ip, status);
	free(*out_ip);
	*out_ip = MOVE(ip);
	return 0;
}

/* Whether the interface with this address has no link. It keeps its address in that case. */
static bool is_down(struct in_addr ip4, char out_name[IF_NAMESIZE])
{
	struct ifaddrs *all;
	bool found = false;
	if (getifaddrs(&all) != 0)
		return false;
	for (struct ifaddrs *i = all; i && !found; i = i->ifa_next) {
		const struct sockaddr_in *a = (const struct sockaddr_in *)i->ifa_addr;
		found = a && a->sin_family == AF_INET && a->sin_addr.s_addr == ip4.s_addr && !(i->ifa_flags & IFF_RUNNING) &&
			str_put(out_name, IF_NAMESIZE, str_of(i->ifa_name));
	}
	freeifaddrs(all);
	return found;
}

bool settings_address_trouble(const char *role, char *out, size_t size)
{
	char ip[INET_ADDRSTRLEN], name[IF_NAMESIZE];
	struct in_addr in;
	if (!installed_address(role, ip) || inet_pton(AF_INET, ip, &in) != 1)
		return false;
	if (!networks_is_local(in))
		(void)snprintf(out, size,
			       "the cluster knows this machine as %s, which is no longer one of "
			       "its addresses; run `dcos-node install` to register the new one",
			       ip);
	else if (is_down(in, name))
		(void)snprintf(out, size, "the network of %s, '%s', has no connection; `ip link set %s up`, or check its cable", ip, name, name);
	else
		return false;
	return true;
}

int settings_find_address(struct settings *s, struct err *e)
{
	char found[INET_ADDRSTRLEN];
	struct in_addr in;
	if (s->ip_is_new && cstr_eq(s->ip_detect, DETECT_IP))      /* --ip replaces an earlier script */
		free(MOVE(s->ip_detect));
	if (s->ip_detect) {
		int rc = settings_detect_ip(s->ip_detect, &s->address, e);
		if (rc == 0)
			rc = node_mkdirs(BIN_DIR, 0755, e);
		if (rc == 0 && strcmp(s->ip_detect, DETECT_IP) != 0)
			rc = script_copy(s->ip_detect, DETECT_IP, 0755, e);
		free(s->ip_detect);
		s->ip_detect = xstrdup(DETECT_IP);
		return rc;
	}
	if (s->ip && inet_pton(AF_INET, s->ip, &in) != 1)
		return err_set(e, E_USAGE, "--ip: invalid IPv4 address '%s'", s->ip);
	if (s->ip && !networks_is_local(in) && s->ip_is_new)
		return err_set(e, E_USAGE, "--ip: %s is not an address of this machine; see `ip addr`", s->ip);
	const bool was_private = s->ip && networks_is_private(s->ip);
	if (s->ip && !networks_is_local(in)) {
		printf("%s is no longer an address of this machine.\n", s->ip);
		free(MOVE(s->ip));
	}
	if (s->ip) {
		s->address = xstrdup(s->ip);
		return 0;
	}
	if (!source_towards_masters(s, found) && !source_towards(ANYWHERE, found) && !first_address(found))
		return err_set(e, E_NOTFOUND, "this machine has no IPv4 address that others can reach; give one with --ip");
	if (was_private && !networks_is_private(found) && networks_private_address(found))
		s->ip = xstrdup(found);          /* saved, because no route leads to this choice */
	if (was_private && !networks_is_private(found))
		return err_set(e, E_NOTFOUND, "the cluster would move to the public address %s; bring the "
			       "private network up, or give the new address with --ip", found);
	s->address = xstrdup(found);
	return 0;
}

/* The first server keeps the cluster's traffic off the internet if it can. The others follow it. */
static void prefer_private_address(struct settings *s)
{
	char found[INET_ADDRSTRLEN];
	if (s->ip || s->ip_detect || s->masters || networks_is_private(s->address) || !networks_private_address(found))
		return;
	free(s->address);
	s->address = xstrdup(found);
	s->ip = xstrdup(found);
}

static void add_ranges(struct buf *out, const char *list, const char *except)
{
	struct ip_range known;
	bool excepts = except && parse_ip_range(str_of(except), &known);
	uint32_t ip4;
	int prefix;
	for (struct str rest = str_of(list), one; parse_item(&rest, &one);)
		if (parse_ip4_range(one, &ip4, &prefix) && !(excepts && ip_range_has(&known, one)))
			buf_printf(out, "%s" STR_FMT, out->len > 0 ? "," : "", STR_ARG(one));
}

bool settings_admit_members(const struct settings *s)
{
	return cstr_eq(s->cluster_network, MEMBERS);
}

static const char *given_ranges(const struct settings *s)
{
	return settings_admit_members(s) ? NULL : s->cluster_network;
}

char *settings_nodes(const struct settings *s)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *around = networks_around(s->address);
	add_ranges(&out, given_ranges(s) ? given_ranges(s) : around, NULL);
	if (!given_ranges(s))
		add_ranges(&out, s->masters, around);
	return xstrdup(buf_cstr(&out));
}

/* The saved name servers stay if the machine has no others that can work. */
static void find_upstream(struct settings *s)
{
	AUTO_BUF struct buf all = BUF_INIT, usable = BUF_INIT;
	if (!resolv_conf_is_needed(s->upstream))
		return;
	resolv_conf_machine_servers(&all);
	if (s->resolvers && cstr_eq(buf_cstr(&all), RESOLVED_STUB))
		return;                  /* ours have displaced its fallback servers */
	for (struct str rest = buf_view(&all), one; parse_item(&rest, &one);) {
		AUTO_FREE char *ip = str_dup(one);
		if (!netcheck_leads_back(ip))
			buf_printf(&usable, "%s%s", usable.len > 0 ? "\n" : "", ip);
	}
	if (usable.len == 0)
		return;
	buf_reset(&all);
	if (access(RESOLVED_CONF, F_OK) == 0)
		vpn_zones_find(&all);
	free(s->resolvers);
	s->resolvers = xasprintf("%s%s", buf_cstr(&all), buf_cstr(&usable));
}

/* ---- the token ---- */

/* Reject a token of another cluster. A joined machine ignores tokens and would wait in vain. */
static int check_cluster(const struct join_token *token, struct err *e)
{
	AUTO_FREE char *ca = NULL;
	uint8_t digest[32];
	struct err none;
	if (machine_removed() || file_read(STATE_DIR "/identity/ca.pem", &ca, &none) != 0 || pki_cert_sha256(ca, digest, &none) != 0 ||
	    memcmp(digest, token->ca_sha256, sizeof(digest)) == 0)
		return 0;
	return err_set(e, E_CONFLICT,
		       "the token is for another cluster than this machine's; first run `dcos-node "
		       "uninstall --purge`, which deletes its data");
}

/* A cluster has one lasting token. The one that has worked is needed to renew the certificate. */
static int check_secret(const struct join_token *token, struct err *e)
{
	AUTO_FREE char *text = NULL;
	struct join_token kept;
	if (token->kind == JOIN_NODE_TIMED)
		return 0;
	if (machine_removed() || access(STATE_DIR "/identity/cert.pem", F_OK) != 0 || file_read(TOKEN_FILE, &text, NULL) != 0 ||
	    join_token_read(str_of(text), JOIN_NODE, &kept, NULL) != 0 || strcmp(kept.text, token->text) == 0)
		return 0;
	return err_set(e, E_CONFLICT, "this machine has joined with another token; leave --join out, or "
		       "first delete " TOKEN_FILE);
}

static int take_token(struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_FREE char *text = NULL;
	struct join_token token;
	struct err why = { 0 };
	if (!s->join)
		return 0;
	if (cstr_starts(s->join, "dcos1.") || cstr_starts(s->join, "dcost1.") || cstr_starts(s->join, "dcosm1."))
		return err_set(e, E_USAGE,
			       "--join takes a file, because other users can read command lines: "
			       "echo TOKEN | dcos-node install … --join -");
	int rc = file_read_given(s->join, &text, e);
	if (rc != 0)
		return err_wrap(e, "--join");
	if (join_token_read(str_of(text), has_master(k) ? JOIN_MASTER : JOIN_NODE, &token, &why) != 0)
		return err_set(e, why.code, "--join: %s; on a master, `dcos-node install token %s` prints one", why.text,
			       machine_kind_word(k));
	rc = check_cluster(&token, e);
	s->token = xasprintf("%s\n", token.text);
	return rc == 0 && !has_master(k) ? check_secret(&token, e) : rc;
}

static bool has_joined(void) { return access(STATE_DIR "/identity/cert.pem", F_OK) == 0 || access(TOKEN_FILE, F_OK) == 0; }

static int check(const struct settings *s, enum machine_kind k, struct err *e)
{
	if ((s->masters || s->masters_are_new) && !s->join && !has_joined())
		return err_set(e, E_USAGE, "--join is missing: on a master, `dcos-node install token %s` prints what to enter here",
			       machine_kind_word(k));
	if (s->join && !s->masters)
		return err_set(e, E_USAGE, "--masters is missing: the address of a master of the cluster to join");
	if (!has_master(k) && !s->masters)
		return err_set(e, E_USAGE, "an agent joins a cluster: give --masters and --join, as `dcos-node install token agent` prints them on a master");
	if (s->node && !identity_name_ok(s->node))
		return err_set(e, E_USAGE,
			       "--node: invalid name '%s' (use letters, digits, '-', '_' and '.')",
			       s->node);
	if (strcmp(s->security, "permissive") != 0 && strcmp(s->security, "strict") != 0 && strcmp(s->security, "disabled") != 0)
		return err_set(e, E_USAGE,
			       "--security: unknown mode '%s' (expected permissive, strict or "
			       "disabled)",
			       s->security);
	return 0;
}

static int check_addresses(const struct settings *s, struct err *e)
{
	struct in_addr in;
	uint32_t ip4;
	int prefix;
	if (s->given_public_ip && inet_pton(AF_INET, s->given_public_ip, &in) != 1)
		return err_set(e, E_USAGE, "--public-ip: invalid IPv4 address '%s'", s->given_public_ip);
	for (struct str rest = str_of(given_ranges(s)), one; parse_item(&rest, &one);)
		if (!parse_ip4_range(one, &ip4, &prefix))
			return err_set(e, E_USAGE, "--cluster-network: expected addresses or ranges such as "
				       "10.0.0.0/16, not '" STR_FMT "'", STR_ARG(one));
	return 0;
}

static bool is_in(const char *ranges, const char *ip)
{
	struct ip_range range;
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);)
		if (parse_ip_range(one, &range) && ip_range_has(&range, str_of(ip)))
			return true;
	return false;
}

/* Then the masters may have new addresses too. */
static bool has_moved(const struct settings *s)
{
	char before[INSTALLED_ADDRESS_MAX];
	struct in_addr in;
	return !installed_address("dns", before) || (s->ip && !cstr_eq(s->ip, before)) ||
	       inet_pton(AF_INET, before, &in) != 1 || !networks_is_local(in);
}

/* Open connections would survive, so the mistake would show only at the next restart. */
static int check_masters_admitted(const struct settings *s, struct err *e)
{
	struct node_config config = { .state_dir = (char *)STATE_DIR };
	struct sock_addr masters[KNOWN_MASTERS_MAX];
	const size_t count = known_masters_file(&(struct node){ .config = &config }, masters);
	for (size_t i = 0; i < count; i++) {
		char ip[SOCK_ADDR_TEXT];
		sock_addr_host(&masters[i], ip);
		if (!is_in(s->cluster_network, ip))
			return err_set(e, E_USAGE, "--cluster-network leaves out the master %s; it replaces "
				       "the earlier list, so name all machines, old and new", ip);
	}
	return 0;
}

/* An empty value removes a saved setting. */
static void drop_empty(struct settings *s)
{
	char **values[] = { &s->given_public_ip, &s->cluster_network, &s->registry_mirrors,
			    &s->acme_contact, &s->acme_directory, &s->page_names };
	for (size_t i = 0; i < ARRAY_LEN(values); i++)
		if (cstr_eq(*values[i], ""))
			free(MOVE(*values[i]));
}

bool settings_sees_public_address(void)
{
	char found[INET_ADDRSTRLEN];
	return source_towards(ANYWHERE, found) && !networks_is_private(found);
}

/* A server's page answers at its public address too, so its certificate needs that. */
static void find_public_address(struct settings *s, enum machine_kind k)
{
	char found[INET_ADDRSTRLEN];
	if (s->given_public_ip) {
		free(s->public_ip);
		s->public_ip = xstrdup(s->given_public_ip);
	} else if (!s->public_ip && has_edge(k) && source_towards(ANYWHERE, found)) {
		s->public_ip = xstrdup(found);
	}
}

static int run_scripts(struct settings *s, struct err *e)
{
	const char *public_ip = script_choose(s->ip_detect_public, DETECT_IP_PUBLIC);
	const char *domain = script_choose(s->fault_domain_detect, DETECT_FAULT_DOMAIN);
	s->public_ip = public_ip ? script_public_ip(public_ip) : NULL;
	if (public_ip && !s->public_ip)
		printf("The ip-detect-public script printed no address; using %s.\n", s->address);
	return domain ? script_fault_domain(domain, &s->domain, e) : 0;
}

/* An open cluster serves its network, and without our rules nobody would follow the members. */
static bool is_for_members(const struct settings *s, enum machine_kind k)
{
	return has_edge(k) && !s->cluster_network && s->firewall && !cstr_eq(s->security, "disabled") &&
	       access(SETTINGS_FILE, F_OK) != 0;
}

int settings_complete(struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_FREE char *given = s->masters;
	s->masters = given ? known_masters_lines(given) : NULL;
	if (s->masters && !s->masters[0])        /* an unset variable of a script */
		free(MOVE(s->masters));
	if (is_for_members(s, k))
		s->cluster_network = xstrdup(MEMBERS);
	drop_empty(s);
	int rc = check(s, k, e);
	if (rc == 0)
		rc = check_addresses(s, e);
	if (rc == 0 && given_ranges(s) && s->firewall_is_named && !has_moved(s))
		rc = check_masters_admitted(s, e);
	if (rc == 0)
		rc = take_role_flags(s, e);
	if (rc == 0)
		rc = take_token(s, k, e);
	if (rc == 0)
		rc = settings_find_address(s, e);
	if (rc == 0 && (has_edge(k) || (s->all_roles && !has_joined())) && access(SETTINGS_FILE, F_OK) != 0)
		prefer_private_address(s);
	if (rc == 0)
		rc = run_scripts(s, e);
	find_public_address(s, k);
	find_upstream(s);
	return rc == 0 ? acme_settings_check(s, k, e) : rc;
}

/* ---- files ---- */

static void add_line(struct buf *out, const char *name, const char *value)
{
	if (value)
		buf_printf(out, "%s = %s\n", name, value);
}

static void add_list(struct buf *out, const char *name, const char *lines)
{
	for (struct str rest = str_of(lines ? lines : ""); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		buf_printf(out, "%s = " STR_FMT "\n", name, STR_ARG(line));
	}
}

static void add_upstreams(struct buf *out, const struct settings *s)
{
	add_list(out, "upstream", s->upstream);
	if (resolv_conf_is_needed(s->upstream))
		add_list(out, "upstream", s->resolvers);
}

static void add_role_flags(struct buf *out, const char *role, const char *lines)
{
	for (struct str rest = str_of(lines ? lines : ""); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (str_eq_c(str_cut(&line, '.'), role))
			buf_printf(out, STR_FMT "\n", STR_ARG(line));
	}
}

static const char *find_docker_config(void)
{
	if (access(DOCKER_CONFIG, F_OK) == 0)
		return DOCKER_CONFIG;
	return access(DOCKER_CONFIG_OWN, F_OK) == 0 ? DOCKER_CONFIG_OWN : NULL;
}

static void add_master_lines(struct buf *out, const struct settings *s, enum machine_kind k)
{
	add_line(out, "acme-contact", s->acme_contact);
	add_line(out, "acme-directory", s->acme_directory);
	add_line(out, "acme-ca", access(ACME_CA, F_OK) == 0 ? ACME_CA : NULL);
	add_line(out, "acme-names", s->page_names);
	if (has_edge(k))
		buf_printf(out, "edge-dir = " EDGE_DIR "\nadminrouter-port = %d\nadminrouter-tls-port = %d\n",
			   SERVER_ROUTER_PORT, SERVER_ROUTER_TLS_PORT);
}

static void add_agent_lines(struct buf *out, const struct settings *s, enum machine_kind k)
{
	AUTO_FREE char *nodes = settings_nodes(s);
	if (s->guards_host_ports || settings_admit_members(s))
		add_line(out, "host-ports-from", nodes[0] && !settings_admit_members(s) ? nodes : s->address);
	add_line(out, "docker-config", find_docker_config());
	add_list(out, "registry-mirror", s->registry_mirrors);
	if (!has_master(k))
		return;
	buf_puts(out, "protect-host = true\ndisk-watch-interval = 5secs\nwithheld-ports = ");
	ports_to_withhold(s, k, out);
	buf_putc(out, '\n');
}

/* The edge takes none of the flags that the roles share. */
static void add_edge_lines(struct buf *out, const struct settings *s)
{
	AUTO_FREE char *lb_port = settings_role_flag(s->role_flags, "lb.http-port");
	buf_printf(out, "lb-url = http://%s:%s\ninternal-addr = 127.0.0.1\n", s->address, lb_port ? lb_port : "62080");
	if (access("/proc/net/if_inet6", F_OK) == 0)
		buf_puts(out, "bind-addr = ::\n");
	add_role_flags(out, "edge", s->role_flags);
}

void settings_role_text(const struct settings *s, enum machine_kind k, const struct service *row, struct buf *out)
{
	bool is_master = strcmp(row->role, "master") == 0;
	if (service_is_edge(row)) {
		add_edge_lines(out, s);
		return;
	}
	buf_printf(out, "# Written by `dcos-node install`. Settings of your own belong into " STATE_DIR "/%s.env: NAME=VALUE, with the names that\n"
			"# `dcos-node %s --help` shows in brackets. They have priority and are kept.\n", row->role, row->role);
	add_line(out, "ip", s->address);
	add_line(out, "node", s->node);
	add_line(out, "cluster", s->cluster);
	add_list(out, "masters", s->masters);
	if (has_master(k) && !is_master)
		add_line(out, "masters", s->address);
	if (s->masters && (is_master || !has_master(k)))    /* other roles of a master use its identity */
		add_line(out, "join-token-file", TOKEN_FILE);
	if (strcmp(row->role, "dns") == 0)
		add_upstreams(out, s);
	if (strcmp(row->role, "agent") == 0)
		add_agent_lines(out, s, k);
	if (strcmp(row->role, "lb") == 0 && settings_admit_members(s))
		add_line(out, "admit-members", "true");
	if (is_master)
		add_master_lines(out, s, k);
	if (is_master || strcmp(row->role, "agent") == 0)
		add_line(out, "domain", s->domain);
	buf_puts(out, row->flags);
	add_role_flags(out, row->role, s->role_flags);
}

/* ---- validation before any change: a service that rejects its settings would stay down ---- */

static int check_role_names(const char *role_flags, struct err *e)
{
	for (struct str rest = str_of(role_flags ? role_flags : ""); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n'), left = line, role = str_cut(&left, '.');
		bool found = false;
		for (const struct service *row = services; row->unit; row++)
			found = found || str_eq_c(role, row->role);
		if (!found || str_find(left, '=') < 1)
			return err_set(e, E_USAGE,
				       "--role-flag " STR_FMT
				       ": expected ROLE.FLAG=VALUE, where ROLE is master, agent, "
				       "edge, dns, lb, log or registry",
				       STR_ARG(line));
	}
	return 0;
}

char *settings_role_flag(const char *role_flags, const char *name)
{
	for (struct str rest = str_of(role_flags ? role_flags : ""); rest.p && rest.len > 0;) {
		struct str value = str_cut(&rest, '\n'), key = str_cut(&value, '=');
		if (str_eq_c(key, name))
			return str_dup(value);
	}
	return NULL;
}

/* Services have another working directory, and systemd hides some directories from them. */
static bool service_finds(const char *file)
{
	static const char *const hidden[] = {
		"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/",
	};
	AUTO_FREE char *real = realpath(file, NULL);
	for (size_t i = 0; i < ARRAY_LEN(hidden) && systemd_runs(); i++)
		if (cstr_starts(file, hidden[i]) || (real && cstr_starts(real, hidden[i])))
			return false;
	return file[0] == '/';
}

/* The edge does not run as root, so it cannot create its access log in /var/log by itself. */
static int prepare_access_log(const char *role_flags, struct err *e)
{
	AUTO_FREE char *file = settings_role_flag(role_flags, "edge.access-log");
	if (!file || cstr_eq(file, "-"))
		return 0;
	if (!service_finds(file) || cstr_starts(file, "/etc/") || cstr_starts(file, "/usr/"))
		return err_set(e, E_USAGE, "--role-flag edge.access-log: the edge cannot write to '%s'; "
			       "give a full path below /var/log", file);
	AUTO_FD int made = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
	if (made < 0 ? errno != EEXIST : fchown(made, EDGE_USER_ID, EDGE_USER_ID) != 0)
		return err_sys(e, "--role-flag edge.access-log: create '%s'", file);
	(void)setfsuid(EDGE_USER_ID);
	AUTO_FD int as_edge = open(file, O_WRONLY | O_APPEND | O_NONBLOCK | O_CLOEXEC);
	(void)setfsuid(0);
	if (as_edge < 0)
		return err_set(e, E_USAGE, "--role-flag edge.access-log: the edge runs as user %d, who cannot "
			       "write to '%s'; name a new file below /var/log", EDGE_USER_ID, file);
	return 0;
}

/* Check the files that roles read at startup. */
static int check_files(const char *role_flags, struct err *e)
{
	static const char *const names[] = { "master.tls-cert", "master.tls-key", "master.acme-ca", "master.credentials", "master.whitelist",
					     "master.acme-dns-hook" };
	AUTO_FREE char *edge_certs = settings_role_flag(role_flags, "edge.ssl-certs");
	AUTO_FREE char *cert = settings_role_flag(role_flags, names[0]);
	AUTO_FREE char *key = settings_role_flag(role_flags, names[1]);
	struct tls_ctx *tls = NULL;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		AUTO_FREE char *file = settings_role_flag(role_flags, names[i]);
		if (file && access(file, R_OK) != 0)
			return err_sys(e, "--role-flag %s: read '%s'", names[i], file);
		if (file && !service_finds(file))
			return err_set(e, E_USAGE, "--role-flag %s: the service would not find "
				       "'%s'; copy the file to /etc and give its full path",
				       names[i], file);
	}
	if (edge_certs)
		return err_set(e, E_USAGE, "--role-flag edge.ssl-certs: a server's edge cannot read root's "
			       "files; `dcos domain certificate add FILE` gives a certificate to all edges");
	if (!cert != !key)
		return err_set(e, E_USAGE,
			       "--role-flag master.tls-cert=FILE and master.tls-key=FILE must be "
			       "given together");
	int rc = cert ? server_cert_read(cert, key, &tls, e) : 0;
	tls_ctx_free(tls);
	return rc;
}

static int check_service(const struct settings *s, enum machine_kind k, const struct service *row, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_BUF struct buf said = BUF_INIT;
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *path = arena_printf(&a, "/run/dcos-install.%s.check", row->role);
	const char *role = service_is_edge(row) ? "lb --edge" : row->role;
	const char **argv = program_words(&a, arena_printf(&a, "/proc/self/exe %s --config=%s", role, path));
	settings_role_text(s, k, row, &text);
	int rc = file_write(path, 0600, buf_view(&text), e);
	if (rc != 0)
		return rc;
	(void)setenv(NODE_ONLY_CHECK, "1", 1);
	int status = program_run(argv, STR(""), &said, e);
	(void)unsetenv(NODE_ONLY_CHECK);
	(void)unlink(path);
	return status <= 0 ? status : err_set(e, E_USAGE, "the role '%s' refuses these settings, see above; nothing was changed", row->role);
}

int settings_check(const struct settings *s, enum machine_kind k, struct err *e)
{
	int rc = check_role_names(s->role_flags, e);
	if (rc == 0)
		rc = check_proxy_senders(s, e);
	if (rc == 0)
		rc = check_files(s->role_flags, e);
	for (const struct service *row = services; row->unit && rc == 0; row++)
		if (service_runs_on(row, k))
			rc = check_service(s, k, row, e);
	return rc == 0 && has_edge(k) ? prepare_access_log(s->role_flags, e) : rc;
}

static int write_if_changed(const char *path, int mode, struct buf *text, bool *changed,
			    struct err *e)
{
	AUTO_FREE char *before = NULL;
	if (file_read(path, &before, NULL) == 0 && strcmp(before, buf_cstr(text)) == 0)
		return chmod(path, (mode_t)mode) == 0 ? 0 : err_sys(e, "protect '%s'", path);
	*changed = true;
	return file_write(path, mode, buf_view(text), e);
}

static int write_conf(const char *path, struct buf *text, const char *role_flags, bool *changed,
		      struct err *e)
{
	bool secret = role_flags && settings_have_password(role_flags);
	return write_if_changed(path, secret ? 0600 : 0644, text, changed, e);
}

/* Exempt the cluster's domains and this machine (with its registry) from the proxy. */
static void add_proxy_lines(struct buf *out, struct str rest, const char *address)
{
	AUTO_FREE char *direct = xasprintf(NO_PROXY ",%s,", address);
	struct str hosts = STR("");
	while (rest.p && rest.len > 0) {
		struct str line = str_trim(str_cut(&rest, '\n'));
		if (str_starts(line, STR("export ")))    /* neither systemd nor we read a shell's syntax */
			line = str_trim(str_from(line, strlen("export ")));
		struct str value = line;
		if (str_ieq(str_cut(&value, '='), STR("no_proxy")) && value.p)
			hosts = value;
		else
			buf_printf(out, STR_FMT "\n", STR_ARG(line));
	}
	buf_printf(out, "no_proxy=%s", str_starts(hosts, str_of(direct)) ? "" : direct);
	for (size_t i = 0; i < hosts.len; i++)
		if (hosts.p[i] != '"' && hosts.p[i] != '\'')
			buf_putc(out, hosts.p[i]);
	buf_putc(out, '\n');
}

/* Copy a file of the operator. given == NULL keeps the copy; an empty file removes it. */
static int take_file(const struct settings *s, const char *given, const char *path, int mode,
		     bool *changed, struct err *e)
{
	AUTO_FREE char *text = NULL;
	AUTO_BUF struct buf b = BUF_INIT;
	if (!given && access(path, F_OK) != 0)
		return 0;
	if (shell_files_is_default(path) && !script_choose(given, path))
		return 0;
	int rc = file_read_given(given ? given : path, &text, e);
	if (rc != 0)
		return rc;
	if (!text[0]) {
		*changed |= unlink(path) == 0;
		return 0;
	}
	if (strcmp(path, PROXY_ENV) == 0)
		add_proxy_lines(&b, str_of(text), s->address);
	else
		buf_puts(&b, text);
	return write_if_changed(path, mode, &b, changed, e);
}

static int take_files(const struct settings *s, enum machine_kind k, bool *changed, struct err *e)
{
	const struct { const char *given, *path; int mode; } files[] = {
		{ s->proxy_env,                                  PROXY_ENV,           0600 },
		{ has_agent(k) ? s->docker_config : NULL,        DOCKER_CONFIG,       0600 },
		{ s->acme_ca,                                    ACME_CA,             0644 },
		{ s->checks,                                     CUSTOM_CHECKS_FILE,  0644 },
		{ s->ip_detect_public,                           DETECT_IP_PUBLIC,    0755 },
		{ s->fault_domain_detect,                        DETECT_FAULT_DOMAIN, 0755 },
	};
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(files) && rc == 0; i++)
		rc = take_file(s, files[i].given, files[i].path, files[i].mode, changed, e);
	return rc;
}

const char *const settings_sources[] = {
	SETTINGS_FILE, PROXY_ENV, DOCKER_CONFIG, ACME_CA, CUSTOM_CHECKS_FILE, DETECT_IP, DETECT_IP_PUBLIC, DETECT_FAULT_DOMAIN, NULL,
};

int settings_write_public_ip(const struct settings *s, struct err *e)
{
	static const char path[] = STATE_DIR "/" PUBLIC_IP_FILE;
	return s->public_ip ? file_write_text(path, 0644, s->public_ip, e) : file_remove_tree(path, e);
}

static int write_settings(const struct settings *s, bool *changed, struct err *e)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct flag *f = settings_flags; f->name; f++) {
		AUTO_BUF struct buf value = BUF_INIT;
		if (cstr_eq(f->name, "join") || cstr_eq(f->name, "superuser") || cstr_eq(f->name, "acme-ca"))
			continue;                /* their files have been consumed */
		flag_value_text(f, s, &value);
		add_list(&out, f->name, buf_cstr(&value));
	}
	add_list(&out, "resolvers", s->resolvers);
	return write_conf(SETTINGS_FILE, &out, s->role_flags, changed, e);
}

int settings_write(const struct settings *s, enum machine_kind k, bool *out_changed, struct err *e)
{
	bool needs_no_restart;           /* no service reads install.conf */
	bool dns_changed = false;        /* then the operator may have replaced /etc/resolv.conf */
	*out_changed = false;
	int rc = node_mkdirs(CONF_DIR, 0755, e);
	if (rc == 0)
		rc = node_mkdirs(STATE_DIR, 0755, e);
	if (rc == 0 && s->token)
		rc = file_write_text(TOKEN_FILE, 0600, s->token, e);
	if (rc == 0)
		rc = take_files(s, k, out_changed, e);
	if (rc == 0 && !s->ip_detect)
		rc = script_write_detect_ip(s->address, e);
	for (const struct service *row = services; row->unit && rc == 0; row++) {
		AUTO_BUF struct buf text = BUF_INIT;
		AUTO_FREE char *path = xasprintf(CONF_DIR "/%s.conf", row->role);
		if (!service_runs_on(row, k))
			continue;
		settings_role_text(s, k, row, &text);
		bool existed = access(path, F_OK) == 0, changed = false;
		rc = write_conf(path, &text, buf_cstr(&text), &changed, e);
		dns_changed |= changed && cstr_eq(row->role, "dns");
		changed |= dns_changed && cstr_eq(row->role, "gen-resolvconf");
		if (existed && changed && !service_is_edge(row))         /* the edge follows its file */
			service_mark_outdated(row, true);
	}
	return rc == 0 ? write_settings(s, &needs_no_restart, e) : rc;
}
