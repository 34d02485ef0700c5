/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads the programs of l4.bpf.c, fills their maps and attaches them. Each start loads new
 * programs, fills the maps, and then atomically switches each pinned link (BPF_LINK_UPDATE). VIPs
 * therefore work without interruption, and upgrades need no special handling. The kernel frees the
 * old programs and maps with their last link.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/magic.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>

#include "net/base/log.h"
#include "net/base/map.h"
#include "net/linux/memlock.h"
#include "roles/lb/l4.h"
#include "roles/lb/l4_addr.h"
#include "roles/lb/l4_failing.h"
#include "roles/lb/l4_maps.h"
#include "roles/lb/l4_replies.h"
#include "roles/lb/l4_sweep.h"
#include "roles/node/node.h"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wall"
#pragma GCC diagnostic ignored "-Wextra"
#pragma GCC diagnostic ignored "-Wshadow"
#include "roles/lb/l4.skel.h"
#pragma GCC diagnostic pop

#define SET_GRACE_US (100 * MSEC)      /* a running program may still read the old set */
#define REPLIES_LOOK_US (5 * SEC)      /* for ports that have left, and rules that a firewall has flushed */

#define HOOKS 9
#define TIES_PIN "ties"

/* The map contents for one VIP. */
struct installed_vip {
	struct l4_vip key;
	struct l4_service service;     /* set 0: nothing yet */
	struct l4_addr *backends;      /* owned */
	uint64_t first_set;            /* the first one since it had no backends */
};

/* A backend set that no service refers to any more. */
struct old_set {
	struct list link;
	struct l4_service service;
	int64_t retired_us;
};

struct l4 {
	struct loop *loop;             /* borrowed */
	struct l4_bpf *skel;
	char *cgroup_dir, *pin_dir;
	struct map services;           /* struct l4_vip bytes -> struct installed_vip, owned */
	uint64_t next_set;
	struct list old;
	struct loop_timer old_timer;
	struct l4_failing *failing;    /* owned */
	int links[HOOKS];              /* links that could not be pinned; else -1 */
	bool attached;
	struct l4_sweep sweep;         /* moves connected UDP sockets */
	uint64_t swept_set;            /* all sockets were visited since this set */
	bool udp_changed;              /* since the last settle */
	int pinned_ties;               /* that map of the previous lb, until the first sweep ends; -1: none */
	uint32_t node4;                /* in network byte order */
	uint16_t replying[L4_REPLIES_MAX];       /* the ports given to l4_replies_set, then zeros */
	struct loop_timer replies_look;
};

/* The kernel zero-fills what an older structure lacks. */
static long bpf_call(int cmd, union bpf_attr *attr) { return syscall(SYS_bpf, cmd, attr, sizeof(*attr)); }

static int map_put_elem(int fd, const void *key, const void *value, struct err *e)
{
	union bpf_attr attr = { 0 };
	attr.map_fd = (uint32_t)fd;
	attr.key = (uintptr_t)key;
	attr.value = (uintptr_t)value;
	return bpf_call(BPF_MAP_UPDATE_ELEM, &attr) == 0 ? 0 : err_sys(e, "write a VIP into its eBPF map");
}

static bool map_get_elem(int fd, const void *key, void *out)
{
	union bpf_attr attr = { 0 };
	attr.map_fd = (uint32_t)fd;
	attr.key = (uintptr_t)key;
	attr.value = (uintptr_t)out;
	return bpf_call(BPF_MAP_LOOKUP_ELEM, &attr) == 0;
}

static void map_delete_elem(int fd, const void *key)
{
	union bpf_attr attr = { 0 };
	attr.map_fd = (uint32_t)fd;
	attr.key = (uintptr_t)key;
	(void)bpf_call(BPF_MAP_DELETE_ELEM, &attr);    /* a missing key is fine */
}

/* ---- attaching ---- */

static const struct {
	const char *name;              /* of the pin */
	enum bpf_attach_type type;
	size_t prog;                   /* offset of its program in struct l4_bpf */
} hooks[HOOKS] = {
	{ "connect4",     BPF_CGROUP_INET4_CONNECT,     offsetof(struct l4_bpf, progs.vip_connect4) },
	{ "sendmsg4",     BPF_CGROUP_UDP4_SENDMSG,      offsetof(struct l4_bpf, progs.vip_sendmsg4) },
	{ "recvmsg4",     BPF_CGROUP_UDP4_RECVMSG,      offsetof(struct l4_bpf, progs.vip_recvmsg4) },
	{ "getpeername4", BPF_CGROUP_INET4_GETPEERNAME, offsetof(struct l4_bpf, progs.vip_getpeername4) },
	{ "connect6",     BPF_CGROUP_INET6_CONNECT,     offsetof(struct l4_bpf, progs.vip_connect6) },
	{ "sendmsg6",     BPF_CGROUP_UDP6_SENDMSG,      offsetof(struct l4_bpf, progs.vip_sendmsg6) },
	{ "recvmsg6",     BPF_CGROUP_UDP6_RECVMSG,      offsetof(struct l4_bpf, progs.vip_recvmsg6) },
	{ "getpeername6", BPF_CGROUP_INET6_GETPEERNAME, offsetof(struct l4_bpf, progs.vip_getpeername6) },
	{ "sockops",      BPF_CGROUP_SOCK_OPS,          offsetof(struct l4_bpf, progs.vip_sockops) },
};

static int prog_fd(const struct l4 *l4, size_t hook)
{
	const struct bpf_prog_desc *prog = (const void *)((const char *)l4->skel + hooks[hook].prog);
	return prog->prog_fd;
}

static int open_pinned(const char *path)
{
	union bpf_attr attr = { 0 };
	attr.pathname = (uintptr_t)path;
	return (int)bpf_call(BPF_OBJ_GET, &attr);
}

static bool move_link(int link_fd, int to_prog_fd)
{
	union bpf_attr attr = { 0 };
	attr.link_update.link_fd = (uint32_t)link_fd;
	attr.link_update.new_prog_fd = (uint32_t)to_prog_fd;
	return bpf_call(BPF_LINK_UPDATE, &attr) == 0;
}

/*
 * Whether the link is attached to this cgroup. A link outlives its cgroup while sockets are open,
 * but does not apply to a new cgroup of the same name.
 */
static bool is_link_of(int link_fd, int cgroup_fd)
{
	struct bpf_link_info info = { 0 };
	union bpf_attr attr = { 0 };
	struct stat st;
	attr.info.bpf_fd = (uint32_t)link_fd;
	attr.info.info_len = sizeof(info);
	attr.info.info = (uintptr_t)&info;
	return bpf_call(BPF_OBJ_GET_INFO_BY_FD, &attr) != 0 || fstat(cgroup_fd, &st) != 0 || info.cgroup.cgroup_id == st.st_ino;
}

static bool pin(int fd, const char *path)
{
	union bpf_attr attr = { 0 };
	attr.pathname = (uintptr_t)path;
	attr.bpf_fd = (uint32_t)fd;
	return bpf_call(BPF_OBJ_PIN, &attr) == 0;
}

static int new_link(int prog, int cgroup_fd, enum bpf_attach_type type)
{
	union bpf_attr attr = { 0 };
	attr.link_create.prog_fd = (uint32_t)prog;
	attr.link_create.target_fd = (uint32_t)cgroup_fd;
	attr.link_create.attach_type = type;
	return (int)bpf_call(BPF_LINK_CREATE, &attr);
}

static int attach_hook(struct l4 *l4, size_t hook, int cgroup_fd, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/%s", l4->pin_dir, hooks[hook].name);
	if (l4->links[hook] >= 0)
		return 0;
	AUTO_FD int old = open_pinned(path);
	if (old >= 0 && is_link_of(old, cgroup_fd) && move_link(old, prog_fd(l4, hook)))
		return 0;
	if (old >= 0)
		(void)unlink(path);       /* its cgroup is gone; pin a new link */
	AUTO_FD int link = new_link(prog_fd(l4, hook), cgroup_fd, hooks[hook].type);
	if (link < 0)
		return err_sys(e, "attach the VIP program to %s of cgroup '%s'", hooks[hook].name, l4->cgroup_dir);
	if (pin(link, path))
		return 0;
	LOG(WARN, "VIPs will end with this process", "pin=%s reason=%s", path, strerror(errno));
	l4->links[hook] = MOVE_FD(link);
	return 0;
}

static int attach(struct l4 *l4, struct err *e)
{
	AUTO_FD int cgroup_fd = open(l4->cgroup_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc = 0;
	if (cgroup_fd < 0)
		return err_sys(e, "open cgroup '%s'", l4->cgroup_dir);
	for (size_t i = 0; i < HOOKS && rc == 0; i++)
		rc = attach_hook(l4, i, cgroup_fd, e);
	l4->attached = rc == 0;
	return rc;
}

void l4_ebpf_unpin(const char *pin_dir)
{
	for (size_t i = 0; i < HOOKS; i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", pin_dir, hooks[i].name);
		(void)unlink(path);       /* usually there is none */
	}
}

/* ---- the table ---- */

static void clear_set(struct l4 *l4, struct l4_service s)
{
	for (uint32_t i = 0; i < s.count; i++) {
		struct l4_slot slot = { .set = s.set, .index = i };
		map_delete_elem(l4->skel->maps.backends.map_fd, &slot);
	}
}

static void on_old_timer(struct loop_timer *t)
{
	struct l4 *l4 = container_of(t, struct l4, old_timer);
	int64_t now = loop_now_us(l4->loop);
	list_each_safe(&l4->old, it) {
		struct old_set *o = list_entry(it, struct old_set, link);
		if (now - o->retired_us < SET_GRACE_US) {
			loop_timer_start(l4->loop, t, SET_GRACE_US, on_old_timer);
			return;
		}
		clear_set(l4, o->service);
		list_remove(&o->link);
		free(o);
	}
}

static void retire_set(struct l4 *l4, struct l4_service s)
{
	if (s.count == 0)
		return;
	struct old_set *o = xmalloc(sizeof(*o));
	*o = (struct old_set){ .service = s, .retired_us = loop_now_us(l4->loop) };
	list_push(&l4->old, &o->link);
	if (!loop_timer_active(&l4->old_timer))
		loop_timer_start(l4->loop, &l4->old_timer, SET_GRACE_US, on_old_timer);
}

static struct l4_addr *backends_of(const struct vip *v, bool six, size_t *out_count)
{
	AUTO_FREE struct vip_backend *slots = vip_slots(v, out_count);
	struct l4_addr *list = xcalloc(*out_count, sizeof(*list));
	for (size_t i = 0; i < *out_count; i++)
		list[i] = l4_addr_of(&slots[i], six);
	return list;
}

static bool unchanged(const struct installed_vip *s, const struct l4_addr *list, size_t count, enum vip_choice choice)
{
	return s->service.set != 0 && s->service.choice == choice && s->service.count == count &&
	       (count == 0 || !memcmp(s->backends, list, count * sizeof(*list)));
}

/*
 * Write the backends to a new set, switch the service to it atomically, and retire the old set.
 * Takes ownership of `list`.
 */
static int install(struct l4 *l4, struct installed_vip *s, struct l4_addr *list, size_t count, enum vip_choice choice,
		   struct err *e)
{
	struct l4_service fresh = { .set = ++l4->next_set, .count = (uint32_t)count, .choice = choice };
	int rc = 0;
	for (uint32_t i = 0; i < fresh.count && rc == 0; i++) {
		struct l4_slot slot = { .set = fresh.set, .index = i };
		rc = map_put_elem(l4->skel->maps.backends.map_fd, &slot, &list[i], e);
	}
	if (rc == 0)
		rc = map_put_elem(l4->skel->maps.services.map_fd, &s->key, &fresh, e);
	if (rc != 0) {
		clear_set(l4, fresh);
		free(list);
		return rc;
	}
	if (s->service.count == 0)
		s->first_set = fresh.set;
	retire_set(l4, s->service);
	free(s->backends);
	s->backends = list;
	s->service = fresh;
	l4->udp_changed |= s->key.proto == IPPROTO_UDP;
	return 0;
}

static bool has_backend(const struct installed_vip *s, const struct l4_addr *a)
{
	for (uint32_t i = 0; i < s->service.count; i++)
		if (memcmp(&s->backends[i], a, sizeof(*a)) == 0)
			return true;
	return false;
}

static struct l4_vip key_of(const struct vip_front *f)
{
	struct l4_vip key = { .port = htons(f->port), .proto = f->udp ? IPPROTO_UDP : IPPROTO_TCP };
	memcpy(key.ip, &f->ip, sizeof(key.ip));
	return key;
}

static int set_front(struct l4 *l4, const struct vip_front *front, const struct vip *v, struct err *e)
{
	struct l4_vip key = key_of(front);
	struct str key_bytes = str_n((const char *)&key, sizeof(key));
	struct installed_vip *s = map_find(&l4->services, key_bytes);
	if (!s) {
		s = xcalloc(1, sizeof(*s));
		s->key = key;
		(void)map_put(&l4->services, key_bytes, s);
	}
	size_t count;
	struct l4_addr *list = backends_of(v, !IN6_IS_ADDR_V4MAPPED(&front->ip), &count);
	if (unchanged(s, list, count, v->choice)) {
		free(list);
		return 0;
	}
	return install(l4, s, list, count, v->choice, e);
}

static void installed_free(struct installed_vip *s)
{
	free(s->backends);
	free(s);
}

static void remove_front(struct l4 *l4, const struct vip_front *front)
{
	struct l4_vip key = key_of(front);
	struct installed_vip *s = map_remove(&l4->services, str_n((const char *)&key, sizeof(key)));
	if (!s)
		return;
	map_delete_elem(l4->skel->maps.services.map_fd, &s->key);
	retire_set(l4, s->service);
	installed_free(s);
}

/* Without an entry of its own, a name's IPv6 address leads where its IPv4 address does. */
static int ebpf_set(struct l4 *l4, const struct vip *v, struct err *e)
{
	struct vip_front front = vip_front(v);
	int rc = set_front(l4, &front, v, e);
	if (rc != 0 || !vip_front_to_ip6(&front))
		return rc;
	if (v->six)
		return set_front(l4, &front, v, e);
	remove_front(l4, &front);
	return 0;
}

static void ebpf_remove(struct l4 *l4, const struct vip_front *front)
{
	struct vip_front six = *front;
	remove_front(l4, front);
	if (vip_front_to_ip6(&six))
		remove_front(l4, &six);
}

/* ---- connected UDP sockets ---- */

/*
 * Whether the VIP has backends, but not that of the tie. A tie without a backend may be one of the
 * programs of another lb, so it counts only for a VIP that has just begun to serve.
 */
static bool is_outdated(const struct l4 *l4, struct l4_tie tie)
{
	const struct str key = str_n((const char *)&tie.vip, sizeof(tie.vip));
	const struct installed_vip *s = map_find(&l4->services, key);
	if (!s && vip_ip6_is_named((const struct in6_addr *)tie.vip.ip)) {
		memcpy(tie.vip.ip, (uint32_t[]){ 0, 0, htonl(0xffff) }, 3 * sizeof(*tie.vip.ip));
		s = map_find(&l4->services, key);
	}
	return s && s->service.count > 0 && (tie.backend.port != 0 ? !has_backend(s, &tie.backend) : s->first_set > l4->swept_set);
}

/* Connect the socket to its VIP again if its backend has left, or if it connected before the VIP existed. */
static void on_socket(struct l4_sweep *sweep, int fd)
{
	struct l4 *l4 = container_of(sweep, struct l4, sweep);
	const int ties = l4->skel->maps.ties.map_fd;
	struct l4_tie tie;
	struct sock_addr peer;
	struct err e;
	bool tied = map_get_elem(ties, &fd, &tie) ||
		    (map_get_elem(l4->pinned_ties, &fd, &tie) && map_put_elem(ties, &fd, &tie, &e) == 0);
	if (sock_peer_addr(fd, &peer, &e) != 0)
		return;
	const bool six = peer.sa.sa_family == AF_INET6;
	const size_t skip = six ? 0 : 3, size = (4 - skip) * sizeof(*tie.vip.ip);
	void *ip = six ? (void *)&peer.in6.sin6_addr : &peer.in.sin_addr;
	if (!tied) {
		tie = (struct l4_tie){ .vip = { .ip[2] = htonl(0xffff), .port = peer.in.sin_port, .proto = IPPROTO_UDP } };
		memcpy(tie.vip.ip + skip, ip, size);
	}
	if (!is_outdated(l4, tie))
		return;
	/* The peer is the backend once the programs have forgotten the socket. Any other one is the owner's choice. */
	if (peer.in.sin_port == tie.backend.port && memcmp(ip, tie.backend.ip + skip, size) == 0) {
		memcpy(ip, tie.vip.ip + skip, size);
		peer.in.sin_port = tie.vip.port;
	}
	if (peer.in.sin_port == tie.vip.port && memcmp(ip, tie.vip.ip + skip, size) == 0)
		(void)connect(fd, &peer.sa, peer.len);           /* on failure it stays as it is */
}

/* Our map now has all sockets of the previous lb's, so it takes its place for the next lb. */
static void on_process(struct l4_sweep *sweep, int pid) { l4_sweep_udp_sockets(sweep, pid, on_socket); }

static void on_swept(struct l4_sweep *sweep)
{
	struct l4 *l4 = container_of(sweep, struct l4, sweep);
	AUTO_FREE char *path = xasprintf("%s/" TIES_PIN, l4->pin_dir);
	(void)unlink(path);
	(void)pin(l4->skel->maps.ties.map_fd, path);             /* attach_hook has warned of a failure */
	if (l4->pinned_ties >= 0)
		(void)close(MOVE_FD(l4->pinned_ties));
	if (!sweep->due)
		l4->swept_set = l4->next_set;
}

/* ---- UDP backends on this node's address ---- */

static size_t add_port(uint16_t ports[L4_REPLIES_MAX], size_t count, uint16_t port)
{
	for (size_t i = 0; i < count; i++)
		if (ports[i] == port)
			return count;
	if (count < L4_REPLIES_MAX)
		ports[count++] = port;
	return count;
}

static void on_replies_look(struct loop_timer *t)
{
	struct l4 *l4 = container_of(t, struct l4, replies_look);
	uint16_t ports[L4_REPLIES_MAX] = { 0 };
	size_t count = 0;
	struct err e;
	map_each(&l4->services, entry) {
		const struct installed_vip *s = entry->value;
		for (uint32_t i = 0; i < s->service.count && s->key.proto == IPPROTO_UDP; i++)
			if (s->backends[i].ip[3] == l4->node4)
				count = add_port(ports, count, s->backends[i].port);
	}
	const bool changed = memcmp(ports, l4->replying, sizeof(ports)) != 0;
	memcpy(l4->replying, ports, sizeof(ports));
	if ((changed || count == 0 || l4_replies_are_missing()) && l4_replies_set(l4->node4, ports, count, &e) != 0 && changed)
		LOG(WARN, "containers may get no replies from UDP backends on this node", "reason=%s", e.text);
	if (count > 0)
		loop_timer_start_lazy(l4->loop, t, REPLIES_LOOK_US, on_replies_look);
}

/* ---- the data plane ---- */

static bool is_backend(void *arg, struct l4_addr a)
{
	const struct l4 *l4 = arg;
	map_each(&l4->services, entry) {
		if (has_backend(entry->value, &a))
			return true;
	}
	return false;
}

static int ebpf_settle(struct l4 *l4, struct err *e)
{
	l4_failing_keep(l4->failing, is_backend, l4);
	if (l4->node4 != 0 && (l4->udp_changed || !l4->attached))
		on_replies_look(&l4->replies_look);
	int rc = l4->attached ? 0 : attach(l4, e);
	if (rc == 0 && l4->udp_changed) {
		l4->udp_changed = false;
		l4_sweep_start(&l4->sweep);
	}
	return rc;
}

static void ebpf_close(struct l4 *l4)
{
	loop_timer_stop(&l4->old_timer);
	loop_timer_stop(&l4->replies_look);
	l4_sweep_stop(&l4->sweep);
	if (l4->pinned_ties >= 0)
		(void)close(l4->pinned_ties);
	l4_failing_free(l4->failing);
	list_each_safe(&l4->old, it)
		free(list_entry(it, struct old_set, link));
	map_each(&l4->services, entry)
		installed_free(entry->value);
	map_fini(&l4->services);
	for (size_t i = 0; i < HOOKS; i++)
		if (l4->links[i] >= 0)
			(void)close(l4->links[i]);
	if (l4->skel)
		l4_bpf__destroy(l4->skel);
	free(l4->cgroup_dir);
	free(l4->pin_dir);
	free(l4);
}

static bool is_on(const char *path, unsigned long fs_magic)
{
	struct statfs fs;
	return statfs(path, &fs) == 0 && (unsigned long)fs.f_type == fs_magic;
}

/* Return the cookie of this process' network namespace, or 0 if the kernel is too old. */
static uint64_t network_cookie(void)
{
	enum { NETNS_COOKIE = 71 };              /* SO_NETNS_COOKIE, which musl does not define */
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint64_t cookie = 0;
	socklen_t len = sizeof(cookie);
	return fd >= 0 && getsockopt(fd, SOL_SOCKET, NETNS_COOKIE, &cookie, &len) == 0 ? cookie : 0;
}

static int load(struct l4 *l4, bool own_network, struct err *e)
{
	(void)memlock_lift();                    /* for good: virtual IPs add maps later */
	l4->skel = l4_bpf__open();
	if (!l4->skel)
		return err_sys(e, "allocate memory for the VIP programs");
	int rc = l4_bpf__load(l4->skel);
	if (rc != 0)
		return err_set(e, E_UNSUPPORTED, "the kernel cannot load the VIP programs: %s", strerror(-rc));
	uint64_t cookie = own_network ? network_cookie() : 0;
	rc = map_put_elem(l4->skel->maps.only_network.map_fd, &(uint32_t){ 0 }, &cookie, e);
	if (rc != 0)
		return rc;
	return l4_failing_new(l4->loop, l4->skel->maps.failing.map_fd, l4->skel->maps.reports.map_fd, &l4->failing, e);
}

static int ebpf_open(struct loop *l, const struct l4_config *c, struct l4 **out, struct err *e)
{
	struct err why = { 0 };
	if (!is_on(c->cgroup_dir, CGROUP2_SUPER_MAGIC))
		return err_set(e, E_UNSUPPORTED, "'%s' is not a cgroup2 directory", c->cgroup_dir);
	struct l4 *l4 = xcalloc(1, sizeof(*l4));
	*l4 = (struct l4){ .loop = l, .cgroup_dir = xstrdup(c->cgroup_dir), .pin_dir = xstrdup(c->pin_dir) };
	for (size_t i = 0; i < HOOKS; i++)
		l4->links[i] = -1;
	l4->node4 = htonl(c->node4);
	list_init(&l4->old);
	AUTO_FREE char *ties = xasprintf("%s/" TIES_PIN, c->pin_dir);
	l4->pinned_ties = open_pinned(ties);
	l4->sweep = (struct l4_sweep){ .loop = l, .cgroup_dir = l4->cgroup_dir, .visit = on_process, .done = on_swept };
	int rc = load(l4, c->own_network, e);
	if (rc != 0) {
		ebpf_close(l4);
		return rc;
	}
	if (node_mkdirs(c->pin_dir, 0700, &why) != 0 || !is_on(c->pin_dir, BPF_FS_MAGIC))
		LOG(WARN, "no bpffs for pins", "dir=%s", c->pin_dir);
	*out = l4;
	return 0;
}

static void add_counts(const struct l4 *l4, struct l4_addr key, struct l4_counts *sum)
{
	struct l4_counts c = { 0 };
	(void)map_get_elem(l4->skel->maps.counts.map_fd, &key, &c);      /* a missing key counts as zero */
	sum->connections += c.connections;
	sum->failures += c.failures;
	sum->open += MAX(c.open, 0);                     /* connections from before this lb also close */
}

static bool ebpf_counts(const struct l4 *l4, const struct vip_backend *b, struct l4_counts *out)
{
	*out = (struct l4_counts){ 0 };
	add_counts(l4, l4_addr_of(b, false), out);
	if (vip_backend_has_ip6(b))
		add_counts(l4, l4_addr_of(b, true), out);
	return true;
}

static size_t ebpf_failing(const struct l4 *l4) { return l4_failing_count(l4->failing); }

const struct l4_type l4_ebpf = { "eBPF", ebpf_open, ebpf_set, ebpf_remove, ebpf_settle, ebpf_failing, ebpf_counts, ebpf_close };
