/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/kept_flags.h"

#include <fcntl.h>
#include <net/if.h>
#include <sys/file.h>
#include <sys/sysinfo.h>

#include "net/base/file.h"
#include "net/base/parse.h"
#include "roles/node/by_hand.h"
#include "roles/node/cluster_of.h"
#include "roles/node/closed.h"
#include "roles/node/presence.h"
#include "store/features.h"

#define UNSAFE_FILE "%s.unsafe"
#define ROLES       "master,agent,dns,gen-resolvconf,lb,log,registry"
#define EVERYBODY   "0.0.0.0/0,::/0"
#define PRIVATE4    "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10"
#define NOT_PUBLIC  PRIVATE4 ",127.0.0.0/8,169.254.0.0/16,::1/128,fc00::/7,fe80::/10"

static bool has_value(const struct role_flags *f, const char *name, const char *value)
{
	AUTO_BUF struct buf text = BUF_INIT;
	for (const struct flag *const *table = f->tables; *table; table++)
		for (const struct flag *row = *table; row->name; row++)
			if (cstr_eq(row->name, name))
				flag_value_text(row, f->node->config, &text);
	return cstr_eq(buf_cstr(&text), value);
}

/* ---- where a value matters ---- */

static bool is_open(const struct role_flags *f)
{
	return !closed_recall(f->node) && has_value(f, "open-to", "");
}

static bool has_swap(const struct role_flags *f UNUSED)
{
	struct sysinfo machine;
	return sysinfo(&machine) == 0 && machine.totalswap > 0;
}

static bool is_beside_master(const struct role_flags *f)
{
	return has_value(f, "protect-host", "true");
}

/* Only these agents guard their mapped ports by default. */
static bool is_installed_and_private(const struct role_flags *f)
{
	return !by_hand_is_started() && has_value(f, "state-dir", "/var/lib/dcos") &&
	       has_value(f, "public", "false") && has_value(f, "host-ports-from", "");
}

/* Without --upstream, no release has resolved outside names for strangers. */
static bool resolves_for_others(const struct role_flags *f)
{
	return has_value(f, "mesos-dns", "true") && !has_value(f, "upstream", "") &&
	       has_value(f, "clients", "");
}

static bool has_wireguard(const struct role_flags *f)
{
	return if_nametoindex("dcos-wg") != 0 && has_value(f, "encrypt-ports", "on");
}

/* clang-format off */
const struct kept_flag kept_flags[] = {
	{ .since = 7, .roles = "master,agent,dns,lb,log,registry", .flag = "open-to", .value = EVERYBODY, .is_needed = is_open,
	  .effect = "a cluster without logins serves public addresses" }, /* the problem `ports-public` warns */
	{ .since = 7, .roles = "gen-resolvconf", .flag = "replace-vpn", .value = "true",
	  .effect = "the resolv.conf of a VPN is replaced" },
	{ .since = 5, .roles = "lb", .flag = "trusted-proxies", .value = NOT_PUBLIC,
	  .effect = "any private address can name the visitor to an edge that accepts PROXY lines",
	  .safe = "none", .loses = "the visitors' addresses behind a balancer that sends PROXY lines, unless you name it instead" },
	{ .since = 4, .roles = "agent", .flag = "cgroups-limit-swap", .value = "false", .is_needed = has_swap,
	  .effect = "tasks can swap beyond `mem`" },
	{ .since = 4, .roles = "agent", .flag = "default-user", .value = "root", .is_needed = is_beside_master,
	  .effect = "tasks without an image run as root beside a master",
	  .safe = "nobody", .loses = "root for the tasks that name no user" },
	{ .since = 4, .roles = "agent", .flag = "host-ports-from", .value = "0.0.0.0/0", .is_needed = is_installed_and_private,
	  .effect = "mapped ports answer anybody",
	  .safe = PRIVATE4, .loses = "the clients of mapped ports at public addresses" },
	{ .since = 4, .roles = "dns", .flag = "clients", .value = EVERYBODY, .is_needed = resolves_for_others,
	  .effect = "masters resolve all names for anybody",
	  .safe = "127.0.0.1", .loses = "the master as a name server for machines outside the cluster" },
	{ .since = 4, .roles = "lb", .flag = "encrypt-ports", .value = "off", .is_needed = has_wireguard,
	  .effect = "host ports bypass WireGuard",
	  .safe = "on", .loses = "connections to host ports, until all nodes have that setting" },
	{ .since = 4, .roles = "master", .flag = "tls-old-clients", .value = "true",
	  .effect = "masters accept ciphers without forward secrecy",
	  .safe = "false", .loses = "clients that have no other ciphers" },
	{ .flag = NULL },
};
/* clang-format on */

static bool is_of_role(const struct kept_flag *row, const char *role)
{
	for (struct str rest = str_of(row->roles), one; parse_item(&rest, &one);)
		if (str_eq_c(one, role))
			return true;
	return false;
}

const struct kept_flag *kept_flags_find(const char *role, const char *flag)
{
	for (const struct kept_flag *row = kept_flags; row->flag; row++)
		if (is_of_role(row, role) && cstr_eq(row->flag, flag))
			return row;
	return NULL;
}

/* ---- the first start ---- */

/* A node that does not know its cluster's id keeps only what the previous release gave to all. */
static uint32_t find_began(const struct node *n)
{
	struct node reader = { .config = n->config, .loop = loop_new() };
	char id[CLUSTER_ID_BYTES];
	(void)node_open_view(&reader, &(struct err){ 0 }); /* the saved id serves too */
	cluster_of_node(&reader, id);
	view_close(reader.view);
	loop_free(reader.loop);
	return id[0] ? cluster_id_level(id) : FEATURE_LEVEL - 1;
}

static int write_level(const char *path, uint32_t level, struct err *e)
{
	AUTO_FREE char *line = xasprintf("%u\n", level);
	return file_write_text(path, 0644, line, e);
}

static int mark_roles(const struct node *n, struct err *e)
{
	const uint32_t began = find_began(n);
	for (struct str rest = STR(ROLES), role; parse_item(&rest, &role);) {
		AUTO_FREE char *mark = node_path(n, STR_FMT ".older", STR_ARG(role));
		if (write_level(mark, began, e) != 0)
			return e->code;
	}
	return 0;
}

/* Every role opens the view, so a directory without one is new. */
static int prepare_directory(const struct node *n, struct err *e)
{
	AUTO_FREE char *level = node_path(n, "level"), *view = node_path(n, "view");
	if (access(level, F_OK) == 0)
		return 0;
	AUTO_FD int lock = open(n->config->state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0 || flock(lock, LOCK_EX) != 0)
		return err_sys(e, "lock '%s'", n->config->state_dir);
	if (access(level, F_OK) == 0) /* another role had the lock */
		return 0;
	if (access(view, F_OK) == 0 && mark_roles(n, e) != 0)
		return e->code;
	return write_level(level, FEATURE_LEVEL, e);
}

static char *line_of(const struct kept_flag *row)
{
	return xasprintf("\n%s = %s\n", row->flag, row->value);
}

/* The lines precede those that the file has, which so keep their priority. */
static int write_rows(const struct role_flags *f, uint32_t began, struct err *e)
{
	AUTO_FREE char *path = node_path(f->node, NODE_FLAGS_FILE, f->node->role), *before = NULL;
	AUTO_BUF struct buf text = BUF_INIT;
	for (const struct kept_flag *row = kept_flags; row->flag; row++) {
		if (began >= row->since || !is_of_role(row, f->node->role) ||
		    (row->is_needed && !row->is_needed(f)))
			continue;
		AUTO_FREE char *line = line_of(row);
		buf_printf(&text, "# Kept at the upgrade: %s.%s", row->effect, line);
	}
	if (text.len == 0)
		return 0;
	if (file_read(path, &before, &(struct err){ 0 }) == 0)
		buf_puts(&text, before);
	return file_write(path, 0644, buf_view(&text), e);
}

int kept_flags_store(const struct role_flags *f, struct err *e)
{
	AUTO_FREE char *mark = node_path(f->node, "%s.older", f->node->role), *began = NULL;
	if (prepare_directory(f->node, e) != 0)
		return e->code;
	if (access(mark, F_OK) != 0)
		return 0;
	if (file_read(mark, &began, e) != 0 ||
	    write_rows(f, (uint32_t)strtoul(began, NULL, 10), e) != 0)
		return e->code;
	return unlink(mark) == 0 && file_sync_parent(mark) == 0 ? 0
								: err_sys(e, "remove '%s'", mark);
}

/* ---- unsafe values ---- */

static bool file_has_row(const char *path, const struct kept_flag *row)
{
	AUTO_FREE char *line = line_of(row), *text = NULL;
	return file_read(path, &text, &(struct err){ 0 }) == 0 && strstr(text, line);
}

void kept_flags_note_unsafe(const struct role_flags *f)
{
	const char *role = f->node->role;
	AUTO_FREE char *flags = node_path(f->node, NODE_FLAGS_FILE, role);
	AUTO_FREE char *path = node_path(f->node, UNSAFE_FILE, role);
	AUTO_BUF struct buf lines = BUF_INIT;
	for (const struct kept_flag *row = kept_flags; row->flag; row++) {
		AUTO_FREE char *line = line_of(row);
		if (row->safe && cstr_eq(row->roles, role) && file_has_row(flags, row) &&
		    has_value(f, row->flag, row->value))
			buf_puts(&lines, line);
	}
	if (lines.len == 0)
		(void)unlink(path); /* most machines have none */
	else                        /* a full disk must not keep the role from starting */
		(void)file_write(path, 0644, buf_view(&lines), &(struct err){ 0 });
}

bool kept_flags_is_unsafe(const struct node *n, const struct kept_flag *row)
{
	AUTO_FREE char *path = node_path(n, UNSAFE_FILE, row->roles);
	return row->safe && file_has_row(path, row) &&
	       presence_of(n->config->state_dir, row->roles).alive;
}
