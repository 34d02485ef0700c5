/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/dns/upstream_watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/parse.h"
#include "net/base/rnd.h"
#include "net/dns_wire.h"
#include "roles/node/keeper.h"
#include "roles/node/machine/outside_names.h"
#include "roles/node/machine/resolv_conf.h"

#define LOOK_US      (4 * SEC)
#define ROUND_US     (5 * MINUTE)
#define PROBE_PREFIX "dcos-probe-"

struct upstream_probe {
	struct upstream_watch *watch; /* borrowed */
	struct forward *forward;      /* NULL: it has ended */
	char name[48];
	bool came_back;
};

struct upstream_watch {
	struct node *node;           /* borrowed */
	struct forwarder *forwarder; /* borrowed */
	struct loop_timer timer;
	struct upstream_probe probes[FORWARD_UPSTREAMS_MAX];
	uint32_t given, chosen, pending, working, looping; /* sets of upstreams */
	bool has_worked, were_detected, given_fail;
	char *reported; /* the file's text; NULL: there is no file */

	/* As of the last round. */
	uint64_t failures;
	int64_t resolv_conf_us, round_us;
};

/* Returns whether the choice has changed. */
static bool choose(struct upstream_watch *w)
{
	AUTO_BUF struct buf servers = BUF_INIT;
	const uint32_t before = w->chosen;
	w->chosen = w->given;
	if ((w->given & ~w->looping) == 0 || (w->were_detected && w->given_fail))
		resolv_conf_machine_servers(&servers);
	for (struct str rest = buf_view(&servers), one; parse_item(&rest, &one);) {
		AUTO_FREE char *address = str_dup(one);
		w->chosen |= forwarder_provide(w->forwarder, address);
	}
	w->looping &= w->chosen;
	forwarder_shun(w->forwarder, w->looping | (forwarder_defaults(w->forwarder) & ~w->chosen));
	return w->chosen != before;
}

/* Returns the text for the file, or NULL. */
static char *describe(const struct upstream_watch *w)
{
	char address[SOCK_ADDR_TEXT];
	if (w->working)
		return xstrdup("");
	if (!w->looping && !w->has_worked)
		return NULL;
	if (!w->chosen)
		return xstrdup("outside names do not resolve: the machine has no name server");
	const size_t first = (size_t)__builtin_ctz(w->looping ? w->looping : w->chosen);
	sock_addr_host(forwarder_address(w->forwarder, first), address);
	if (!w->has_worked && cstr_eq(address, RESOLVED_STUB))
		return NULL; /* it has no name server but ours */
	return xasprintf("outside names do not resolve: the name server %s %s", address,
			 w->looping ? "sends the queries back in a loop" : "fails or is silent");
}

static void report(struct upstream_watch *w)
{
	AUTO_FREE char *text = describe(w), *path = node_path(w->node, OUTSIDE_NAMES_FILE);
	if (cstr_eq(text, w->reported))
		return;
	/* Not synced, as that would hold up queries. The next round repeats a failed write. */
	AUTO_FD int fd =
		text ? keeper_open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644) : -1;
	if ((text ? file_write_all(fd, str_of(text)) : keeper_unlink(path)) != 0)
		return;
	if (text && text[0])
		LOG(WARN, "no upstream works", "reason=%s", text);
	free(w->reported);
	w->reported = MOVE(text);
}

static void watch_on_look(struct loop_timer *t);

static void end_round(struct upstream_watch *w)
{
	w->given_fail = !(w->given & w->working);
	const bool changed = choose(w);
	w->has_worked |= w->working != 0;
	w->failures = forwarder_failures(w->forwarder);
	w->round_us = changed ? 0 : loop_now_us(w->node->loop);
	if (!changed)
		report(w);
	loop_timer_start_lazy(w->node->loop, &w->timer, LOOK_US, watch_on_look);
}

static void probe_on_done(void *arg, const uint8_t *answer, size_t len UNUSED)
{
	struct upstream_probe *p = arg;
	struct upstream_watch *w = p->watch;
	const uint32_t upstream = 1u << (p - w->probes);
	const int rcode = answer ? answer[3] & 0x0f : DNS_SERVFAIL;
	p->forward = NULL;
	if (rcode == DNS_NOERROR || rcode == DNS_NXDOMAIN) {
		w->working |= upstream;
		w->looping &= ~upstream;
	} else if (p->came_back) {
		w->looping |= upstream;
	}
	w->pending &= ~upstream;
	if (!w->pending)
		end_round(w);
}

static void start_probe(struct upstream_watch *w, size_t number)
{
	struct upstream_probe *p = &w->probes[number];
	uint8_t query[DNS_UDP_MIN];
	unsigned long long nonce;
	rnd_bytes(&nonce, sizeof(nonce));
	*p = (struct upstream_probe){ .watch = w };
	(void)snprintf(p->name, sizeof(p->name), PROBE_PREFIX "%llx.example", nonce);
	const size_t len = dns_query_write(query, sizeof(query), 0, p->name, DNS_A);
	p->forward = forward_probe(w->forwarder, number, query, len, probe_on_done, p);
}

static void start_round(struct upstream_watch *w)
{
	(void)choose(w);
	w->pending = w->chosen;
	w->working = 0;
	for (size_t i = 0; i < FORWARD_UPSTREAMS_MAX; i++)
		if (w->chosen >> i & 1)
			start_probe(w, i);
	if (!w->chosen)
		end_round(w);
}

static void watch_on_look(struct loop_timer *t)
{
	struct upstream_watch *w = container_of(t, struct upstream_watch, timer);
	struct stat st = { 0 };
	(void)stat(RESOLV_CONF, &st); /* a missing file has the time 0 */
	const int64_t changed_us = st.st_ctim.tv_sec * SEC + st.st_ctim.tv_nsec / 1000;
	const bool is_due = w->round_us == 0 ||
			    loop_now_us(w->node->loop) - w->round_us > ROUND_US ||
			    (w->reported && w->reported[0]) || changed_us != w->resolv_conf_us ||
			    forwarder_failures(w->forwarder) != w->failures;
	w->resolv_conf_us = changed_us;
	if (is_due)
		start_round(w);
	else
		loop_timer_start_lazy(w->node->loop, t, LOOK_US, watch_on_look);
}

bool upstream_watch_catches(struct upstream_watch *w, const char *name)
{
	if (!w || !cstr_starts(name, PROBE_PREFIX))
		return false;
	for (size_t i = 0; i < FORWARD_UPSTREAMS_MAX; i++)
		if (cstr_eq(w->probes[i].name, name)) {
			w->probes[i].came_back = true;
			return true;
		}
	return false;
}

struct upstream_watch *upstream_watch_start(struct node *n, struct forwarder *f, bool were_detected)
{
	struct upstream_watch *w = xcalloc(1, sizeof(*w));
	w->node = n;
	w->forwarder = f;
	w->were_detected = were_detected;
	w->given = forwarder_defaults(f);
	w->reported = outside_names_trouble(n);
	w->has_worked = w->reported != NULL;
	watch_on_look(&w->timer);
	return w;
}

void upstream_watch_free(struct upstream_watch *w)
{
	for (size_t i = 0; i < FORWARD_UPSTREAMS_MAX; i++)
		if (w->probes[i].forward)
			forward_cancel(w->probes[i].forward);
	loop_timer_stop(&w->timer);
	free(w->reported);
	free(w);
}
