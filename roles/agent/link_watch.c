/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/link_watch.h"

#include <errno.h>
#include <net/if.h>

#include "net/base/file.h"
#include "roles/agent/link_packets.h"
#include "roles/discovery/overlay.h"
#include "roles/node/masters/problem_report.h"

/* Beats are counted instead of time, so a machine that was paused blames no link. */
#define BEAT_US      (5 * SEC)
#define BROKEN_BEATS 6 /* longer than an agent needs to notice that it has lost the leader */
#define BLOCK_BEATS  3 /* of an overlay that fails although the peer answers outside of it */
#define DETOUR_BEATS 8 /* a detour that carries nothing is tried for so long */
#define TURN_US      (5 * BEAT_US) /* and then each way in turn; `lb` needs two beats to follow */
#define PROBES_MAX   4
#define PEERS_A_BEAT 2 /* so each of three servers tries all its links */

/* One attempt to connect. */
struct link_attempt {
	int fd;
	struct loop_fd *watch; /* of fd; NULL: the attempt has ended */
	bool is_silent;        /* no answer, so far */
};

/* Lasts until the peer answers, or the leader misses it too. */
struct link_probe {
	char *agent_id;          /* owned; NULL: this slot is free */
	int64_t reregistered_us; /* of the peer, when the failures began */
	int failures;
	struct link_attempt direct, in_overlay;
	unsigned vain_beats; /* in a row, in which both have failed */
	bool needs_detour;
	struct link_packets packets;
	int overlay_failures; /* beats in a row in which it has carried no full packet */
	bool is_narrow;       /* in the last of them, it has carried small ones */
};

struct link_watch {
	struct agent *agent; /* borrowed */
	struct link_probe probes[PROBES_MAX];
	size_t turn;
	bool reaches_a_peer; /* in the last beat */
	char *detours;       /* owned: the text of OVERLAY_DETOURS_FILE; NULL: unknown */
	struct loop_timer timer;
	struct problem_report problems;
};

/* ---- one attempt ---- */

static void attempt_end(struct link_attempt *t)
{
	if (!t->watch)
		return;
	loop_fd_free(MOVE(t->watch));
	(void)close(t->fd);
}

/* Any other error is the peer's answer, or a shortage on this machine. */
static bool is_silence(int error)
{
	return error == EINPROGRESS || error == EHOSTUNREACH || error == ENETUNREACH ||
	       error == ETIMEDOUT;
}

static void attempt_on_result(struct loop_fd *watch, int events UNUSED)
{
	struct link_attempt *t = loop_fd_arg(watch);
	int error = 0;
	socklen_t len = sizeof(error);
	(void)getsockopt(t->fd, SOL_SOCKET, SO_ERROR, &error, &len); /* else nothing is blamed */
	t->is_silent = is_silence(error);
	attempt_end(t);
}

/* device "": any. */
static void attempt_begin(struct link_attempt *t, struct loop *l, const struct sock_addr *to,
			  const char *device)
{
	AUTO_FD int fd = socket(to->sa.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	attempt_end(t);
	t->is_silent = false;
	if (fd < 0 || (device[0] && setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, device,
					       (socklen_t)strlen(device)) != 0))
		return;
	const int error = connect(fd, &to->sa, to->len) == 0 ? 0 : errno;
	t->is_silent = is_silence(error);
	if (error != EINPROGRESS)
		return;
	t->fd = MOVE_FD(fd);
	t->watch = loop_fd_new(l, t->fd, LOOP_WRITE, attempt_on_result, t);
}

/* ---- one peer ---- */

static void probe_fini(struct link_probe *p)
{
	attempt_end(&p->direct);
	attempt_end(&p->in_overlay);
	(void)link_packets_take(&p->packets);
	free(p->agent_id);
	*p = (struct link_probe){ 0 };
}

/* Returns false unless the leader is in touch with the peer, as far as this agent knows. */
static bool find_peer(const struct agent *a, const char *id, struct arena *arena,
		      dcos_ViewAgent *out)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str row;
	return view_begin(a->node.view, &txn, NULL) == 0 &&
	       view_get(txn, dcos_ViewTable_VIEW_AGENT, str_of(id), &row, NULL) == 0 &&
	       pb_read(arena, dcos_ViewAgent_fields, row, out, NULL) == 0 && out->active &&
	       !out->suspect && !out->lost && !out->from_backup && out->ip &&
	       !cstr_eq(out->ip, a->node.ip);
}

/* Replaces a node's address by that of its end of the tunnel, unless that has failed. */
static bool find_tunnel_end(struct view *view, const char *ip, struct sock_addr *to)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str value;
	dcos_ViewOverlay row;
	if (to->sa.sa_family != AF_INET || view_begin(view, &txn, NULL) != 0 ||
	    view_get(txn, dcos_ViewTable_VIEW_OVERLAY, str_of(ip), &value, NULL) != 0 ||
	    pb_read(&arena, dcos_ViewOverlay_fields, value, &row, NULL) != 0 ||
	    (row.error && !row.only_ipv6))
		return false;
	to->in.sin_port =
		htons(OVERLAY_PORT); /* a firewall may block the agent's on all interfaces */
	to->in.sin_addr.s_addr = htonl(overlay_tunnel_ip(row.number));
	return true;
}

/*
 * Keeps the way by which the overlay answers, or else tries both in turn. A detour can be worse than
 * none: the leader may drop its packets, and WireGuard does unless the peer takes it too. Both
 * ends must try the same way at once, so the turns follow the wall clock.
 */
static void choose_way(struct link_probe *p, int64_t unix_us)
{
	if (p->failures > 0 && p->in_overlay.is_silent)
		p->needs_detour = p->vain_beats++ < DETOUR_BEATS || unix_us / TURN_US % 2 == 0;
	else
		p->vain_beats = 0;
	p->needs_detour &= p->direct.is_silent;
}

/*
 * Pings may be filtered, so a handshake counts for a peer that answers none. Silence counts only
 * while both ends stay with the leader. A narrow link also ends that connection, but proves that
 * the peer lives. Returns whether the overlay has shown that it works.
 */
static bool judge_overlay(struct link_probe *p, bool is_registered)
{
	const bool was_tried = p->packets.is_open;
	const struct link_answers got = link_packets_take(&p->packets);
	p->is_narrow = got.small && !got.full;
	const bool is_silent = p->in_overlay.is_silent && !got.full && !got.has_no_tunnel;
	p->overlay_failures =
		p->is_narrow || (is_silent && is_registered) ? p->overlay_failures + 1 : 0;
	return got.full || (was_tried && !got.small && !p->in_overlay.is_silent);
}

static void try_overlay(const struct agent *a, struct link_probe *p, const char *ip,
			const struct sock_addr *node)
{
	const char *device = if_nametoindex(OVERLAY_WG_DEVICE) ? OVERLAY_WG_DEVICE : OVERLAY_DEVICE;
	struct sock_addr end = *node;
	attempt_end(&p->in_overlay);
	p->in_overlay.is_silent = false;
	if (!find_tunnel_end(a->node.view, ip, &end))
		return;
	link_packets_send(&p->packets, device, &end, p->overlay_failures > 0 ? node : NULL);
	attempt_begin(&p->in_overlay, a->node.loop, &end, device);
}

/* Counts the last attempts, and begins the next ones. Adds the peer to `detours` if it needs one. */
static void probe_step(const struct agent *a, struct link_probe *p, struct buf *detours)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_ViewAgent peer;
	struct sock_addr to;
	if (!find_peer(a, p->agent_id, &arena, &peer) || peer.port > UINT16_MAX ||
	    sock_addr_parse(&to, peer.ip, (uint16_t)peer.port, NULL) != 0) {
		probe_fini(p);
		return;
	}
	const bool both_stayed = a->registered && peer.reregistered_us == p->reregistered_us;
	p->reregistered_us = peer.reregistered_us;
	p->failures = p->direct.is_silent && both_stayed ? p->failures + 1 : 0;
	if (!both_stayed && !p->is_narrow)
		p->overlay_failures = 0;
	choose_way(p, loop_unix_us(a->node.loop));
	attempt_begin(&p->direct, a->node.loop, &to, "");
	if (p->needs_detour)
		buf_printf(detours, "%s\n", peer.ip);
	try_overlay(a, p, peer.ip, &to);
}

/* ---- all peers in turn ---- */

struct peer_search {
	struct str own_id;
	size_t index, own_index, wanted_index;
	char *found; /* owned */
};

static bool find_own_index(void *search, struct str id, struct str row UNUSED)
{
	struct peer_search *s = search;
	if (str_eq(id, s->own_id))
		return false;
	s->own_index++;
	return true;
}

static bool find_wanted(void *search, struct str id, struct str row UNUSED)
{
	struct peer_search *s = search;
	if (s->index++ == s->wanted_index)
		s->found = xasprintf(STR_FMT, STR_ARG(id));
	return !s->found;
}

/* Counts from this agent, or agents that start together would all probe the same peer. May be NULL. */
static char *next_peer_id(struct link_watch *w)
{
	struct view *view = w->agent->node.view;
	const size_t count = view_count(view, dcos_ViewTable_VIEW_AGENT);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct peer_search s = { .own_id = str_of(w->agent->info.id->value) };
	if (count < 2 || view_begin(view, &txn, NULL) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_AGENT, find_own_index, &s, NULL) != 0)
		return NULL;
	s.wanted_index = (s.own_index + 1 + w->turn++ % (count - 1)) % count;
	(void)view_each(txn, dcos_ViewTable_VIEW_AGENT, find_wanted, &s,
			NULL); /* else none is found */
	return s.found;
}

static void add_next_peer(struct link_watch *w)
{
	AUTO_FREE char *id = next_peer_id(w);
	struct link_probe *slot = NULL;
	for (struct link_probe *p = w->probes; id && p < w->probes + PROBES_MAX; p++) {
		if (!p->agent_id)
			slot = p;
		else if (cstr_eq(p->agent_id, id))
			return;
	}
	if (slot)
		slot->agent_id = MOVE(id);
}

/* After a failure, the next beat tries again. */
static void tell_lb(struct link_watch *w, const char *detours)
{
	if (cstr_eq(w->detours, detours))
		return;
	AUTO_FREE char *path = node_path(&w->agent->node, OVERLAY_DETOURS_FILE);
	AUTO_FREE char *next = xasprintf("%s.new", path);
	const bool is_told = detours[0] ? file_replace(next, path, 0644, str_of(detours),
						       &(struct err){ 0 }) == 0
					: unlink(path) == 0 || errno == ENOENT;
	free(w->detours);
	w->detours = is_told ? xstrdup(detours) : NULL;
}

static void link_watch_on_beat(struct loop_timer *t)
{
	AUTO_BUF struct buf detours = BUF_INIT;
	struct link_watch *w = container_of(t, struct link_watch, timer);
	loop_timer_start_lazy(w->agent->node.loop, t, BEAT_US, link_watch_on_beat);
	w->reaches_a_peer = false;
	for (struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++) {
		w->reaches_a_peer |= judge_overlay(p, w->agent->registered);
		if (!(p->direct.is_silent && w->agent->registered) && p->overlay_failures == 0)
			probe_fini(p);
	}
	for (int i = 0; i < PEERS_A_BEAT && w->agent->info.id; i++)
		add_next_peer(w);
	for (struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++)
		if (p->agent_id)
			probe_step(w->agent, p, &detours);
	tell_lb(w, buf_cstr(&detours));
}

/* A broken link gets the time to find a detour. */
static bool is_blocked(const struct link_probe *p)
{
	return p->overlay_failures >= (p->failures > 0 ? BROKEN_BEATS : BLOCK_BEATS);
}

char **link_watch_unreached(const struct link_watch *w, struct arena *a, pb_size_t *out_count)
{
	char **ips = arena_array(a, char *, PROBES_MAX);
	dcos_ViewAgent peer;
	*out_count = 0;
	for (const struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++)
		if (is_blocked(p) && find_peer(w->agent, p->agent_id, a, &peer))
			ips[(*out_count)++] = peer.ip;
	return ips;
}

bool link_watch_misses_a_peer(const struct link_watch *w)
{
	for (const struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++)
		if (is_blocked(p))
			return true;
	return false;
}

bool link_watch_reaches_a_peer(const struct link_watch *w)
{
	return w->reaches_a_peer;
}

/* If the peer is silent outside of the overlay too, the problem is link-broken. */
static void report_blocked(struct link_watch *w)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf peers = BUF_INIT;
	dcos_ViewAgent peer;
	bool is_narrow = true;
	for (const struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++) {
		if (!is_blocked(p) || p->failures > 0 ||
		    !find_peer(w->agent, p->agent_id, &arena, &peer))
			continue;
		buf_printf(&peers, "%s%s", peers.len > 0 ? ", " : "", peer.ip);
		is_narrow &= p->is_narrow;
	}
	if (peers.len > 0)
		problem_report_add(&w->problems, "tunnel-blocked", w->agent->node.hostname,
				   arena_printf(&arena,
						"its containers cannot reach those of %s: %s",
						buf_cstr(&peers),
						is_narrow ? "the network drops large packets"
							  : "the tunnel carries nothing"));
}

static void link_watch_on_look(struct problem_report *r)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf peers = BUF_INIT;
	struct link_watch *w = container_of(r, struct link_watch, problems);
	dcos_ViewAgent peer;
	report_blocked(w);
	for (const struct link_probe *p = w->probes; p < w->probes + PROBES_MAX; p++)
		if (p->failures >= BROKEN_BEATS && p->direct.is_silent &&
		    find_peer(w->agent, p->agent_id, &arena, &peer))
			buf_printf(&peers, "%s%s:%u", peers.len > 0 ? ", " : "", peer.ip,
				   (unsigned)peer.port);
	if (peers.len > 0)
		problem_report_add(
			r, "link-broken", r->node->hostname,
			arena_printf(
				&arena,
				"this node cannot reach %s, although both ends reach the leader",
				buf_cstr(&peers)));
}

struct link_watch *link_watch_start(struct agent *a)
{
	struct link_watch *w = xcalloc(1, sizeof(*w));
	w->agent = a;
	problem_report_start(&w->problems, &a->node, link_watch_on_look);
	loop_timer_start_lazy(a->node.loop, &w->timer, BEAT_US, link_watch_on_beat);
	return w;
}

void link_watch_stop(struct link_watch *w)
{
	loop_timer_stop(&w->timer);
	problem_report_stop(&w->problems);
	for (size_t i = 0; i < PROBES_MAX; i++)
		probe_fini(&w->probes[i]);
	free(w->detours);
	free(w);
}
