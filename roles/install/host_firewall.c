/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/host_firewall.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>

#include "net/linux/uplink.h"
#include "net/base/map.h"
#include "net/base/parse.h"
#include "roles/discovery/overlay.h"
#include "roles/node/machine/firewall_members.h"
#include "roles/node/node.h"
#include "roles/runtime/network/firewall_probe.h"

static const char *const links[] = { "ucr-br0", "m-+", OVERLAY_DEVICE, OVERLAY_WG_DEVICE };

/*
 * Docker and Podman copy our name servers from /etc/resolv.conf into their containers; libvirt's
 * guests ask its dnsmasq. Both put their bridges into an open zone of firewalld, unless that starts
 * after Docker. A bridge can be in one zone only, so the rules for that case name their ranges.
 */
static const char *const foreign_bridges[] = { "docker+", "br-+", "podman+", "cni-podman+" };
static const char *const docker_ranges[] = { "172.16.0.0/12", "192.168.0.0/16", "10.88.0.0/15" };
#define NAME_SERVERS "198.51.100.0/30"

enum opening {
	OPEN_PORT,
	OPEN_NODES,
	OPEN_LINK,
	OPEN_NAMES_BY_LINK,
	OPEN_JOINING,
	OPEN_BY_RICH_RULE
};

/* The commands for one opening. Each is followed by its port, network or interface. */
struct firewall_form {
	enum opening opening;
	const char *add, *remove;
	const char *list, *listed; /* a command, and what precedes the subject in its output */
};

/* clang-format off */
#define UFW(opening, route, rule) \
	{ opening, "ufw " route rule, "ufw " route "delete " rule, "ufw show added", "ufw " route rule }
static const struct firewall_form ufw[] = {
	UFW(OPEN_PORT,  "",       "allow "),
	UFW(OPEN_NODES, "",       "allow from "),
	UFW(OPEN_NODES, "route ", "allow out on ucr-br0 from "),
	UFW(OPEN_NODES, "route ", "allow out on m-+ from "),
	UFW(OPEN_JOINING, "",     "allow from "),
	UFW(OPEN_LINK,  "",       "allow in on "),
	UFW(OPEN_LINK,  "route ", "allow in on "),
	UFW(OPEN_NAMES_BY_LINK, "", "allow in on "),
	{ 0 },
};
/* Both configurations are changed, because a reload would drop the operator's runtime rules. */
#define FIREWALLD(opening, where, what) \
	{ opening, "firewall-cmd " where "--add-" what "=", "firewall-cmd " where "--remove-" what "=", \
	  "firewall-cmd " where "--list-all", " " }
static const struct firewall_form firewalld[] = {
	FIREWALLD(OPEN_PORT,  "",                            "port"),
	FIREWALLD(OPEN_PORT,  "--permanent ",                "port"),
	FIREWALLD(OPEN_NODES, "--zone=trusted ",             "source"),
	FIREWALLD(OPEN_NODES, "--permanent --zone=trusted ", "source"),
	FIREWALLD(OPEN_LINK,  "--zone=trusted ",             "interface"),
	FIREWALLD(OPEN_LINK,  "--permanent --zone=trusted ", "interface"),
	FIREWALLD(OPEN_BY_RICH_RULE, "",                    "rich-rule"),
	FIREWALLD(OPEN_BY_RICH_RULE, "--permanent ",        "rich-rule"),
	{ 0 },
};
/* clang-format on */

struct firewall_change {
	struct arena *arena;
	const struct firewall_form *forms;
	const char *zone; /* firewalld's flag for the zone of the public interface, or "" */
	bool only_print;
	const char *before; /* FIREWALL_UNDO */
	struct buf undo;    /* its next contents */
	struct map lists;   /* command -> its output */
	size_t added, failed;
};

static bool run(struct arena *a, const char *command, struct buf *out)
{
	AUTO_BUF struct buf ignored = BUF_INIT;
	const char *const shell[] = { "sh", "-c", command, NULL }; /* a rich rule is quoted */
	return program_run(strchr(command, '\'') ? shell : program_words(a, command), STR(""),
			   out ? out : &ignored, NULL) == 0;
}

static bool has_line(const char *text, const char *line)
{
	for (struct str rest = str_of(text); rest.p;)
		if (str_eq_c(str_cut(&rest, '\n'), line))
			return true;
	return false;
}

static const char *command_of(const struct firewall_change *c, const struct firewall_form *f,
			      const char *words, const char *subject)
{
	return arena_printf(c->arena, "%s%s%s", words, subject,
			    f->opening == OPEN_PORT ? c->zone : "");
}

static bool is_listed(struct firewall_change *c, const struct firewall_form *f, const char *subject)
{
	AUTO_BUF struct buf said = BUF_INIT;
	char *list = map_find_c(&c->lists, f->list);
	if (!list) {
		(void)run(c->arena, command_of(c, f, f->list, ""),
			  &said); /* then adding fails too, and says so */
		list = arena_strdup(c->arena, buf_cstr(&said));
		(void)map_put_c(&c->lists, f->list, list);
	}
	if (subject[0] == '\'')
		return strstr(list, arena_str(c->arena, str_n(subject + 1, strlen(subject) - 2)));
	const char *goes_on = c->forms == ufw ? " comment " : " ";
	return strstr(list, arena_printf(c->arena, "%s%s\n", f->listed, subject)) ||
	       strstr(list, arena_printf(c->arena, "%s%s%s", f->listed, subject, goes_on));
}

static void add_rule(struct firewall_change *c, const struct firewall_form *f, const char *subject)
{
	const char *add = command_of(c, f, f->add, subject);
	const char *undo = command_of(c, f, f->remove, subject);
	bool missing = !is_listed(c, f, subject);
	if (missing || has_line(c->before, undo))
		buf_printf(&c->undo, "%s\n", undo);
	if (!missing)
		return;
	if (!c->only_print && run(c->arena, add, NULL))
		c->added++;
	else
		printf("%s  %s\n",
		       c->failed++ == 0 ? "The firewall still needs these commands:\n" : "", add);
}

static void open_one(struct firewall_change *c, enum opening opening, const char *subject)
{
	for (const struct firewall_form *f = c->forms; f->add; f++)
		if (f->opening == opening)
			add_rule(c, f, subject);
}

static void open_all(struct firewall_change *c, enum opening opening, const char *subjects)
{
	for (struct str rest = str_of(subjects), one; parse_item(&rest, &one);)
		open_one(c, opening, arena_str(c->arena, one));
}

static void open_names(struct firewall_change *c)
{
	for (size_t i = 0; i < ARRAY_LEN(foreign_bridges); i++)
		open_one(c, OPEN_NAMES_BY_LINK,
			 arena_printf(c->arena, "%s to " NAME_SERVERS " port 53",
				      foreign_bridges[i]));
	for (size_t i = 0; i < ARRAY_LEN(docker_ranges); i++)
		open_one(c, OPEN_BY_RICH_RULE,
			 arena_printf(c->arena,
				      "'rule family=\"ipv4\" source address=\"%s\" destination "
				      "address=\"" NAME_SERVERS "\" service name=\"dns\" accept'",
				      docker_ranges[i]));
}

static void open_joining(struct firewall_change *c, const struct settings *s, const char *ranges)
{
	AUTO_FREE char *given = settings_role_flag(s->role_flags, "master.rpc-port");
	const char *port = given ? given : arena_printf(c->arena, "%d", RPC_PORT_MASTER);
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);) {
		const char *range = arena_str(c->arena, one);
		open_one(c, OPEN_JOINING,
			 arena_printf(c->arena, "%s to any port %s proto tcp", range, port));
		open_one(
			c, OPEN_BY_RICH_RULE,
			arena_printf(c->arena,
				     "'rule family=\"ipv4\" source address=\"%s\" port port=\"%s\" "
				     "protocol=\"tcp\" accept'",
				     range, port));
	}
}

/* Returns who is admitted. A running machine keeps its ranges until `lb` has listed the members. */
static const char *open_nodes(struct firewall_change *c, const struct settings *s,
			      enum machine_kind k)
{
	AUTO_FREE char *ranges = settings_nodes(s), *members = NULL;
	const bool has_list = file_read(FIREWALL_MEMBERS, &members, NULL) == 0;
	if (!settings_admit_members(s))
		(void)unlink(FIREWALL_MEMBERS);
	if (!settings_admit_members(s) || (!has_list && c->before[0])) {
		open_all(c, OPEN_NODES, ranges);
		return arena_strdup(c->arena, ranges);
	}
	if (!has_list) /* or the next run would take this for a running machine */
		(void)file_write_text(FIREWALL_MEMBERS, 0600, "", NULL);
	uint32_t ip4;
	int prefix;
	for (struct str rest = str_of(members), one; parse_item(&rest, &one);)
		if (parse_ip4_range(one, &ip4, &prefix) && prefix == 32)
			open_one(c, OPEN_NODES, arena_str(c->arena, one));
	if (has_master(k))
		open_joining(c, s, ranges);
	return "the cluster's members";
}

static void undo_except(struct arena *a, const char *commands, const char *kept)
{
	for (struct str rest = str_of(commands); rest.p && rest.len > 0;) {
		const char *command = arena_str(a, str_cut(&rest, '\n'));
		if (!command[0] || has_line(kept, command))
			continue;
		if (!run(a, command, NULL))
			printf("A rule stays in the firewall; remove it with: %s\n", command);
		else if (kept[0])
			printf("Closed in the firewall: %s\n", command);
	}
}

/* ufw gets its rules even while it is off, so that switching it on later breaks nothing. */
static const struct firewall_form *find_firewall(struct arena *a)
{
	AUTO_FREE char *ufw_path = file_program("ufw");
	AUTO_FREE char *firewalld_path = file_program("firewall-cmd");
	if (firewalld_path && run(a, "systemctl --quiet is-active firewalld", NULL))
		return firewalld;
	return ufw_path ? ufw : NULL;
}

/* An interface in no zone belongs to the default one, and firewall-cmd complains of it. */
static const char *find_public_zone(struct arena *a)
{
	AUTO_FREE char *link = uplink_name();
	const char *const argv[] = { "sh", "-c",
				     "firewall-cmd --get-zone-of-interface=\"$0\" 2>/dev/null",
				     link, NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	if (!link || program_run(argv, STR(""), &said, NULL) != 0)
		return "";
	const char *zone = buf_cstr(&said);
	return arena_printf(a, " --zone=%.*s", (int)strcspn(zone, "\n"), zone);
}

bool host_firewall_is_managed(void)
{
	return access(FIREWALL_UNDO, F_OK) == 0;
}

bool host_firewall_passes_host_ports(void)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return find_firewall(&a) == firewalld;
}

static bool is_off(const struct firewall_form *forms)
{
	AUTO_FREE char *text = NULL;
	return forms == ufw && file_read("/etc/ufw/ufw.conf", &text, NULL) == 0 &&
	       !has_line(text, "ENABLED=yes");
}

static int conclude(struct firewall_change *c, const char *ports, const char *nodes, struct err *e)
{
	if (c->only_print)
		return 0;
	if (c->added > 0 && is_off(c->forms))
		printf("ufw is off, so it does not guard apps in the host's network. Its rules are "
		       "ready:\n"
		       "  ufw allow ssh && ufw enable\n");
	else if (c->added > 0)
		printf("Opened %s for %s%s%scontainers.\n", c->forms == ufw ? "ufw" : "firewalld",
		       ports[0] ? "ports 80 and 443, " : "", nodes, nodes[0] ? ", " : "");
	undo_except(c->arena, c->before, buf_cstr(&c->undo));
	return file_write(FIREWALL_UNDO, 0600, buf_view(&c->undo), e);
}

/* Without them Admin Router stays behind the firewall. A master learns of them as it joins. */
static bool has_logins(const struct settings *s)
{
	return close_is_in_effect() &&
	       (!s->masters || access(STATE_DIR "/identity/cert.pem", F_OK) == 0);
}

/* `lb` may renew the rules while `install` or `uninstall` runs. The caller closes the result. */
static int lock_rules(void)
{
	const int fd = open(CONF_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd >= 0)
		(void)flock(fd, LOCK_EX);
	return fd;
}

static int open_rules(const struct settings *s, enum machine_kind k, size_t *out_failed,
		      struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *before = NULL;
	const char *ports = has_master(k) || k == MACHINE_PUBLIC_AGENT ? "80/tcp,443/tcp" : "";
	struct firewall_change c = { .arena = &a,
				     .forms = find_firewall(&a),
				     .only_print = !s->firewall,
				     .undo = BUF_INIT };
	if (!c.forms || (s->all_roles && c.only_print && is_off(c.forms)))
		return 0;
	c.zone = c.forms == firewalld ? find_public_zone(&a) : "";
	c.before = file_read(FIREWALL_UNDO, &before, NULL) == 0 ? before : "";
	if (has_master(k) && !c.only_print && !strstr(c.before, "443/tcp") && !has_logins(s))
		ports = "";
	open_all(&c, OPEN_PORT, ports);
	const char *nodes = open_nodes(&c, s, k);
	for (size_t i = 0; i < ARRAY_LEN(links); i++)
		open_one(&c, OPEN_LINK, links[i]);
	open_names(&c);
	int rc = conclude(&c, ports, nodes, e);
	buf_fini(&c.undo);
	map_fini(&c.lists);
	*out_failed = c.failed;
	return rc;
}

int host_firewall_open(const struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_FD int lock UNUSED = lock_rules();
	size_t failed;
	return open_rules(s, k, &failed, e);
}

int host_firewall_renew(const struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_FD int lock = lock_rules();
	size_t failed = 0;
	if (!host_firewall_is_managed())
		return 0;
	if (open_rules(s, k, &failed, e) != 0)
		return e->code;
	(void)syncfs(lock); /* ufw does not sync its files, and they are usually on the same disk */
	return failed == 0 ? 0 : err_set(e, E_IO, "the firewall lacks rules; see above");
}

static void print_iptables(const struct firewall_verdict *v, const char *nodes)
{
	if (v->visitors)
		printf("  iptables -I INPUT -p tcp -m multiport --dports 80,443 -j ACCEPT\n");
	for (struct str rest = str_of(nodes), one; parse_item(&rest, &one);)
		printf("  iptables -I INPUT -s " STR_FMT
		       " -j ACCEPT; iptables -I FORWARD -s " STR_FMT " -j ACCEPT\n",
		       STR_ARG(one), STR_ARG(one));
	for (size_t i = 0; i < ARRAY_LEN(links); i++)
		printf("  iptables -I INPUT -i %s -j ACCEPT; iptables -I FORWARD -i %s -j ACCEPT\n",
		       links[i], links[i]);
	printf("  iptables -I FORWARD -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n");
}

void host_firewall_test(const struct settings *s, enum machine_kind k)
{
	AUTO_FREE char *nodes = settings_nodes(s);
	const bool visitors = k == MACHINE_PUBLIC_AGENT || (has_master(k) && has_logins(s));
	struct firewall_verdict v;
	/* A machine on which the test fails has no containers with networks, as `doctor` says. */
	if (firewall_probe(visitors, &v, &(struct err){ 0 }) != 0 || !firewall_probe_text(&v))
		return;
	printf("\nWARNING: in a test, this machine's firewall keeps %s.\n"
	       "With iptables, the cluster needs these rules:\n",
	       firewall_probe_text(&v));
	print_iptables(&v, nodes);
	printf("Save them for the next boot, as with `netfilter-persistent save`. `dcos-node "
	       "doctor` repeats the test,\nand `dcos-node help firewall` has the rules for nft.\n");
}

void host_firewall_close(void)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *commands = NULL;
	AUTO_FD int lock UNUSED = lock_rules();
	if (file_read(FIREWALL_UNDO, &commands, NULL) == 0)
		undo_except(&a, commands, "");
	(void)unlink(FIREWALL_UNDO);
	(void)unlink(FIREWALL_MEMBERS);
}
