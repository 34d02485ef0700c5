/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kernel features (interfaces, nftables, eBPF) are probed in a temporary network namespace. If the
 * node's roles are running, the checks report their state instead: whether names resolve and how
 * virtual IPs are implemented.
 */
#include "roles/discovery/netcheck.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <linux/bpf.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "net/dns_wire.h"
#include "net/linux/memlock.h"
#include "net/linux/netlink.h"
#include "net/linux/nft.h"
#include "net/linux/uplink.h"
#include "net/linux/way.h"
#include "net/resolv.h"
#include "net/sock.h"
#include "roles/discovery/overlay.h"
#include "roles/node/known_masters.h"
#include "roles/node/machine/outside_names.h"
#include "roles/node/machine/private_ip.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/machine/versions.h"

#define RESOLVED_STUB "127.0.0.53"
#define UPSTREAM_MS 2000
#define ANSWER_MS 1000
#define LB_PORT 62080

/* ---- virtual IPs ---- */

/* Load a minimal program of the type that virtual IPs use, with the newest helper that they call. */
static int try_bpf(void)
{
	const struct bpf_insn code[] = {
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_1 },
		{ .code = BPF_JMP | BPF_CALL, .imm = BPF_FUNC_set_retval },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K, .dst_reg = BPF_REG_0, .imm = 1 },
		{ .code = BPF_JMP | BPF_EXIT },
	};
	union bpf_attr a = {
		.prog_type = BPF_PROG_TYPE_CGROUP_SOCK_ADDR, .expected_attach_type = BPF_CGROUP_INET4_CONNECT,
		.insns = (uintptr_t)code, .insn_cnt = ARRAY_LEN(code), .license = (uintptr_t)"GPL",
	};
	(void)memlock_lift();
	long fd = syscall(SYS_bpf, BPF_PROG_LOAD, &a, sizeof(a));
	if (fd < 0)
		return errno;
	(void)close((int)fd);
	return 0;
}

static bool has_cgroup2(void)
{
	char text[8192];
	check_read("/proc/self/mounts", text, sizeof(text));
	return strstr(text, " cgroup2 ") != NULL;
}

static void check_vips(const struct node *n, struct finding *f)
{
	char note[128];
	int why = try_bpf();
	if (check_serves(n, "lb", note))
		found(f, strstr(note, "eBPF") ? CHECK_OK : CHECK_WARN,
		      "`dcos node log NODE --component lb` shows why eBPF is not used", "in effect: %s",
		      note);
	else if (why != 0)
		found(f, CHECK_WARN, geteuid() == 0 ? "Linux 6.1 with CONFIG_CGROUP_BPF makes connections to them faster" : "run it as root",
		      "no eBPF (%s): virtual IPs use a proxy", strerror(why));
	else if (!has_cgroup2())
		found(f, CHECK_WARN, "mount it: mount -t cgroup2 none /sys/fs/cgroup/unified",
		      "no cgroup2 is mounted: virtual IPs use a proxy");
	else
		found(f, CHECK_OK, "", "virtual IPs by eBPF, without a proxy");
}

/* ---- containers' interfaces and packets ---- */

static int try_bridge(void)
{
	struct err e;
	return nl_bridge_add("try0", &e) == 0 ? 0 : EOPNOTSUPP;
}

static int try_veth(void)
{
	struct err e;
	int here = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	return nl_veth_add("try0", "try1", here, "try2", &e) == 0 ? 0 : EOPNOTSUPP;
}

static void check_interfaces(const struct node *n UNUSED, struct finding *f)
{
	bool bridge = check_apart(CLONE_NEWNET, try_bridge) == 0, veth = check_apart(CLONE_NEWNET, try_veth) == 0;
	if (bridge && veth)
		found(f, CHECK_OK, "", "containers may have addresses of their own");
	else
		found(f, CHECK_FAIL, "modprobe bridge veth", "no %s: containers only have the machine's network", !bridge ? "bridges" : "veth pairs");
}

static int try_rules(void)
{
	struct nft t;
	struct err e;
	nft_begin(&t, "try", 0);
	nft_chain(&t, "out", "nat", NFT_HOOK_POSTROUTING, 100);
	nft_rule(&t, "out");
	nft_masquerade(&t);
	nft_rule_end(&t);
	return nft_commit(&t, "try packet rules", &e) == 0 ? 0 : EOPNOTSUPP;
}

static void check_rules(const struct node *n UNUSED, struct finding *f)
{
	if (check_apart(CLONE_NEWNET, try_rules) == 0)
		found(f, CHECK_OK, "", "nf_tables supports port mappings and NAT for containers");
	else
		found(f, CHECK_FAIL, "modprobe nf_tables nft_chain_nat nft_masq nft_nat",
		      "no NAT in nf_tables: ports of containers with their own addresses are unreachable");
}

static void check_forwarding(const struct node *n UNUSED, struct finding *f)
{
	char text[8];
	check_read("/proc/sys/net/ipv4/ip_forward", text, sizeof(text));
	if (text[0] == '1')
		found(f, CHECK_OK, "", "containers reach other machines");
	else if (!nft_table_is_missing("dcos") && geteuid() == 0)
		found(f, CHECK_FAIL, "sysctl -w net.ipv4.ip_forward=1; a running agent does that within seconds",
		      "packets are not forwarded: mapped ports of containers are dead");
	else
		found(f, CHECK_WARN,
		      "agents enable it when a container needs it; to enable it now: sysctl -w "
		      "net.ipv4.ip_forward=1",
		      "packets are not forwarded yet");
}

/* ---- networks across nodes ---- */

static int try_tunnel(void)
{
	struct err e;
	uint8_t mac[6];
	overlay_tunnel_mac(0, mac);
	return nl_vxlan_add("try0", OVERLAY_VNI, OVERLAY_PORT, 0x7f000001, mac, &e) == 0 ? 0 : EOPNOTSUPP;
}

static int try_wireguard(void)
{
	struct err e;
	return nl_wireguard_add("try0", &e) == 0 ? 0 : EOPNOTSUPP;
}

static bool is_encrypted(void) { return if_nametoindex(OVERLAY_WG_DEVICE) != 0; }
static bool is_blocked(void) { return if_nametoindex(OVERLAY_BLOCK_DEVICE) != 0; }

bool netcheck_has_wireguard(void) { return is_encrypted() || check_apart(CLONE_NEWNET, try_wireguard) == 0; }

static void check_tunnel(const struct node *n UNUSED, struct finding *f)
{
	if (is_blocked())
		found(f, CHECK_SKIP, "", "blocked until encryption works");
	else if (is_encrypted() || if_nametoindex(OVERLAY_DEVICE) != 0)
		found(f, CHECK_OK, "", "in effect: %s", is_encrypted() ? OVERLAY_WG_DEVICE : OVERLAY_DEVICE);
	else if (check_apart(CLONE_NEWNET, try_tunnel) == 0)
		found(f, CHECK_OK, "", "containers on different nodes reach each other (VXLAN, UDP port %d)", OVERLAY_PORT);
	else
		found(f, CHECK_WARN, "modprobe vxlan",
		      "no VXLAN: containers reach those on other nodes only through host ports");
}

static void check_encryption(const struct node *n UNUSED, struct finding *f)
{
	bool possible = netcheck_has_wireguard();
	if (is_blocked() && possible)
		found(f, CHECK_FAIL, "`dcos node log NODE --component lb` says why",
		      "required, but WireGuard did not start: containers do not reach other nodes");
	else if (is_blocked())
		found(f, CHECK_FAIL, OVERLAY_WG_REMEDY,
		      "required, but this kernel has no WireGuard: containers do not reach other nodes");
	else if (is_encrypted())
		found(f, CHECK_OK, "", "in effect: WireGuard, UDP port %d", OVERLAY_PORT);
	else if (possible)
		found(f, CHECK_OK, "", "off; the kernel has WireGuard for --overlay-encryption of the masters");
	else
		found(f, CHECK_SKIP, "", "off; this kernel has no WireGuard, which --overlay-encryption needs");
}

static void check_mtu(const struct node *n, struct finding *f)
{
	char name[IFNAMSIZ];
	uint32_t mtu;
	struct err e;
	bool encrypted = is_encrypted() || is_blocked();
	if (n->ip4 == 0 || nl_link_of_addr(n->ip4, name, &mtu, &e) != 0)
		found(f, CHECK_SKIP, "specify the node's address with --ip",
		      "cannot determine which interface the cluster would use");
	else if (overlay_mtu(mtu, encrypted) == 0)
		found(f, CHECK_WARN, "raise the MTU; tunnels between nodes add up to 60 bytes to each packet",
		      "'%s' (%s) has an MTU of %u bytes: too small for overlay networks", name, n->ip, mtu);
	else
		found(f, CHECK_OK, "", "'%s' (%s) has an MTU of %u bytes; overlay networks get %u",
		      name, n->ip, mtu, uplink_fit_mtu(overlay_mtu(mtu, encrypted)));
}

/* ---- ports ---- */

/* ip4 is the address to try; 0 means all addresses. */
bool port_is_free(uint32_t ip4, uint16_t port)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_port = htons(port) };
	int on = 1;
	a.sin_addr.s_addr = htonl(ip4);
	AUTO_FD int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0)
		return false;
	/* Other errors say nothing about the port: the user is not root, or ip4 is not local. */
	return bind(fd, (struct sockaddr *)&a, sizeof(a)) == 0 || errno != EADDRINUSE;
}

void ports_taken(const uint16_t *ports, size_t count, struct buf *out)
{
	for (size_t i = 0; i < count; i++)
		if (!port_is_free(0, ports[i]))
			buf_printf(out, "%s%u", out->len > 0 ? ", " : "", ports[i]);
}

/* Ask the name server at `ip` for an address. Returns the length of its reply, or 0. */
static size_t ask(const char *ip, const char *name, int wait_ms, uint8_t out[DNS_UDP_MAX])
{
	uint8_t query[DNS_UDP_MIN];
	struct sock_addr to;
	struct err e;
	if (sock_addr_parse(&to, ip, 53, &e) != 0)
		return 0;
	size_t len = dns_query_write(query, sizeof(query), 1, name, DNS_A);
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, &to.sa, to.len) != 0 || send(fd, query, len, MSG_NOSIGNAL) < 0)
		return 0;
	struct pollfd p = { .fd = fd, .events = POLLIN };
	ssize_t got = poll(&p, 1, wait_ms) == 1 ? recv(fd, out, DNS_UDP_MAX, 0) : -1;
	return got >= DNS_HEADER ? (size_t)got : 0;
}

/* Whether our name server replies at `ip`. It resolves ready.spartan without a cluster. */
static bool answers(const char *ip)
{
	uint8_t answer[DNS_UDP_MAX], address[16];
	size_t len = ask(ip, "ready.spartan", ANSWER_MS, answer);
	return len > 0 && dns_address(answer, len, DNS_A, address);
}

bool netcheck_leads_back(const char *ip)
{
	struct sock_addr server;
	struct way way;
	/* A server on another machine may have this answer from another cluster. */
	return sock_addr_parse(&server, ip, 53, NULL) == 0 && way_find(&server, &way) &&
	       (way.is_local || (way.link_flags & (IFF_LOOPBACK | IFF_POINTOPOINT))) && answers(ip);
}

/* Whether `dns` and `lb` serve at an address of this machine, as they do for a local cluster. */
static bool cluster_serves_here(void)
{
	struct ifaddrs *all = NULL;
	bool serves = false;
	(void)getifaddrs(&all);             /* on failure the list is empty */
	for (const struct ifaddrs *i = all; i && !serves; i = i->ifa_next) {
		char ip[INET_ADDRSTRLEN];
		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
			continue;
		const struct in_addr *a = &((const struct sockaddr_in *)(const void *)i->ifa_addr)->sin_addr;
		serves = !port_is_free(ntohl(a->s_addr), LB_PORT) && answers(inet_ntop(AF_INET, a, ip, sizeof(ip)));
	}
	freeifaddrs(all);
	return serves;
}

static void check_ports(const struct node *n, struct finding *f)
{
	static const uint16_t ports[] = { 80, 443, 1050, 2181, 5000, 5050, 5051, 5060, 8080, 8123, 8181, 9090, 61053, LB_PORT };
	AUTO_BUF struct buf taken = BUF_INIT;
	char note[128];
	if (check_serves(n, "agent", note) || check_serves(n, "master", note) || check_serves(n, "lb", note)) {
		found(f, CHECK_OK, "", "in use by this node's roles");
		return;
	}
	if (cluster_serves_here()) {
		found(f, CHECK_OK, "", "in use by a cluster on this machine; --state-dir DIR checks it");
		return;
	}
	/* `dns` listens on single addresses, so it runs beside systemd-resolved on 127.0.0.53. */
	if (!port_is_free(n->ip4, 53))
		buf_puts(&taken, "53");
	ports_taken(ports, ARRAY_LEN(ports), &taken);
	if (taken.len > 0)
		found(f, CHECK_WARN,
		      "`ss -ltnp` shows which program uses them; `dcos-node help ports` lists "
		      "the ports of each role",
		      "in use: %s", buf_cstr(&taken));
	else
		found(f, CHECK_OK, "", "the ports of masters and agents are free");
}

/* ---- names ---- */

/* Guess which program manages resolv.conf. Returns NULL if unknown. */
static const char *resolv_conf_author(const char *text)
{
	char target[256];
	ssize_t n = readlink(RESOLV_CONF, target, sizeof(target) - 1);
	target[n > 0 ? n : 0] = '\0';
	if (resolv_conf_is_ours(RESOLV_CONF))
		return "dcos-node";
	if (resolv_conf_is_of_vpn(RESOLV_CONF))
		return "a VPN";
	if (strstr(target, "systemd/resolve") || strstr(text, "systemd-resolved"))
		return "systemd-resolved";
	if (strstr(target, "NetworkManager") || strstr(text, "NetworkManager"))
		return "NetworkManager";
	return strstr(text, "resolvconf(8)") ? "resolvconf" : NULL;
}

static void check_resolv_conf(const struct node *n UNUSED, struct finding *f)
{
	char text[4096];
	int servers = 0;
	check_read(RESOLV_CONF, text, sizeof(text));
	struct resolv_entry one;
	for (struct str rest = str_of(text); resolv_next(&rest, &one); )
		servers += one.kind == RESOLV_SERVER;
	const char *author = resolv_conf_author(text);
	if (servers > 0)
		found(f, CHECK_OK, "", "%d name server%s in " RESOLV_CONF "%s%s",
		      servers, servers == 1 ? "" : "s", author ? ", written by " : "", author ? author : "");
	else
		found(f, CHECK_FAIL, "add a line 'nameserver ADDRESS' to it",
		      RESOLV_CONF " lists no name server: images cannot be pulled");
}

/* Query the first master of `dcos-node up`, whose address is not one of this host's. */
static bool master_of_up_answers(const struct node *n)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	char host[SOCK_ADDR_TEXT];
	if (!str_ends(str_of(n->config->state_dir), STR("/m1")) || known_masters_file(n, all) == 0)
		return false;
	sock_addr_host(&all[0], host);
	return answers(host);
}

/* Whether programs ask systemd-resolved instead of resolv.conf, and it does not ask us. */
static bool resolved_hides_names(void)
{
	char text[8192];
	check_read("/etc/nsswitch.conf", text, sizeof(text));
	for (struct str rest = str_of(text); rest.p; ) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		if (cstr_starts(line, "hosts:") && strstr(line, "resolve"))
			return !port_is_free(ntohl(inet_addr(RESOLVED_STUB)), 53) && !answers(RESOLVED_STUB);
	}
	return false;
}

static void check_name_server(const struct node *n, struct finding *f)
{
	char note[128];
	if (!check_serves(n, "dns", note))
		found(f, CHECK_SKIP, "", "no role `dns` runs on this node");
	else if (!answers("198.51.100.1") && !answers(n->ip) && !master_of_up_answers(n))
		found(f, CHECK_FAIL, "`dcos node log NODE --component dns` says why; dcos-node services restart dns",
		      "the role `dns` runs, but answers neither at 198.51.100.1 nor at %s", n->ip);
	else if (resolv_conf_is_of_vpn(RESOLV_CONF) && sock_lookup_wait("ready.spartan", 0, &(struct sock_addr){ 0 }, &(struct err){ 0 }) != 0)
		found(f, CHECK_WARN, "see \"Beside a VPN\" in `dcos-node help networks-dns`",
		      "a VPN keeps " RESOLV_CONF ", so only containers resolve the cluster's names");
	else if (resolv_conf_is_ours(RESOLV_CONF) && resolved_hides_names())
		found(f, CHECK_WARN, "remove `resolve` and the [...] after it from `hosts:` in /etc/nsswitch.conf",
		      "programs ask systemd-resolved, which does not find the cluster's names");
	else
		found(f, CHECK_OK, "", "this node's name server answers");
}

/* The name is new each time, so that no cache answers; "no such name" proves an upstream. */
static void check_outside_names(const struct node *n, struct finding *f)
{
	AUTO_FREE char *name = xasprintf("doctor-%d.example", (int)getpid());
	uint8_t answer[DNS_UDP_MAX];
	char note[128], setting[256];
	AUTO_FREE char *trouble = outside_names_trouble(n);
	const bool serves = check_serves(n, "dns", note);
	const bool installed = installed_setting("dns", "upstream", setting, sizeof(setting));
	if (serves && trouble && trouble[0])
		found(f, CHECK_FAIL, installed ? "name a working name server: dcos-node install --upstream ADDRESS"
					       : "name a working name server with --upstream ADDRESS", "%s", trouble);
	else if (serves && trouble && !installed)
		found(f, CHECK_OK, "", "the upstream name servers answer");
	else if (!serves || !installed)
		found(f, CHECK_SKIP, "", "%s", serves ? "no upstream name server has ever answered" : "no role `dns` runs on this node");
	else if (ask("198.51.100.1", name, UPSTREAM_MS, answer) == 0 || (answer[3] & 0x0f) == DNS_SERVFAIL)
		found(f, CHECK_WARN, "`dcos-node install` takes this machine's present name servers, and --upstream others",
		      "the upstream name servers, such as %s, do not answer: outside names do not resolve", setting);
	else
		found(f, CHECK_OK, "", "the upstream name servers answer");
}

const struct check netchecks[] = {
	/* group        what            fn */
	{ "Networks",   "virtual IPs",  check_vips },
	{ "Networks",   "interfaces",   check_interfaces },
	{ "Networks",   "packet rules", check_rules },
	{ "Networks",   "forwarding",   check_forwarding },
	{ "Networks",   "overlay",      check_tunnel },
	{ "Networks",   "encryption",   check_encryption },
	{ "Networks",   "packet size",  check_mtu },
	{ "Networks",   "ports",        check_ports },
	{ "Networks",   "names",        check_resolv_conf },
	{ "Networks",   "name server",  check_name_server },
	{ "Networks",   "outside names", check_outside_names },
	{ .what = NULL },
};
