/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/identity/clone.h"

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/rpc.h"
#include "roles/node/known_masters.h"

#define ADDRESS_FILE "registered-at"
#define ANSWER_US    (2 * SEC)

void clone_note(const struct node *n, const char *cause)
{
	AUTO_FREE char *path = node_path(n, CLONE_FILE);
	struct err e = { 0 };
	if (file_write(path, 0644, str_n(cause, strcspn(cause, ";")), &e) != 0)
		LOG(WARN, "cannot record that this machine is a clone", "reason=%s", e.text);
}

bool clone_is_elsewhere(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, ADDRESS_FILE);
	AUTO_FREE char *ip = NULL;
	return file_read(path, &ip, NULL) == 0 && cstr_eq(ip, n->ip);
}

void clone_note_address(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, ADDRESS_FILE);
	struct err e = { 0 };
	if (!clone_is_elsewhere(n) && file_write_text(path, 0644, n->ip, &e) != 0)
		LOG(WARN, "cannot record this agent's address", "reason=%s", e.text);
}

int clone_check(const char *state_dir, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/" CLONE_FILE, state_dir);
	AUTO_FREE char *cause = NULL;
	if (file_read(path, &cause, NULL) != 0)
		return 0;
	return err_set(e, E_CONFLICT,
		       "%s; run `dcos-node uninstall --purge` here, then install it as a new "
		       "machine",
		       cause);
}

/* TLS handshakes with all known masters at once. Nothing else is sent. */
struct original_search {
	const struct node *node; /* borrowed */
	struct loop *loop;
	struct rpc_peer *peers[KNOWN_MASTERS_MAX]; /* owned; NULL: closed */
	size_t count, waiting;
	struct loop_timer limit;
};

static void search_forget(struct original_search *s, const struct rpc_peer *p)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->peers[i] == p)
			s->peers[i] = NULL;
	if (--s->waiting == 0)
		loop_stop(s->loop);
}

static void search_on_opened(struct rpc_peer *p)
{
	struct original_search *s = rpc_peer_arg(p);
	char key[RPC_FINGERPRINT], host[SOCK_ADDR_TEXT];
	struct sock_addr at;
	if (rpc_peer_fingerprint(p, key) && cstr_eq(key, s->node->identity.fingerprint)) {
		rpc_peer_addr(p, &at);
		sock_addr_host(&at, host);
		AUTO_FREE char *cause =
			xasprintf("this machine is a copy of %s, which runs as a master", host);
		clone_note(s->node, cause);
	}
	search_forget(s, p);
	rpc_peer_close(p);
}

static void search_on_closed(struct rpc_peer *p, const struct err *e UNUSED)
{
	search_forget(rpc_peer_arg(p), p);
}

static void search_on_limit(struct loop_timer *t)
{
	loop_stop(container_of(t, struct original_search, limit)->loop);
}

void clone_look_for_original(const struct node *n, const struct sock_addr *own)
{
	static const struct rpc_handlers handlers = { .opened = search_on_opened,
						      .closed = search_on_closed };
	struct sock_addr known[KNOWN_MASTERS_MAX];
	struct original_search s = { .node = n, .count = known_masters_file(n, known) };
	for (size_t i = 0; i < s.count; i++)
		if (known_masters_same(&known[i], own))
			return;
	if (s.count == 0)
		return;
	s.loop = loop_new();
	s.waiting = s.count;
	for (size_t i = 0; i < s.count; i++)
		s.peers[i] = rpc_connect(s.loop, &known[i], n->identity.client, &handlers, &s);
	loop_timer_start(s.loop, &s.limit, ANSWER_US, search_on_limit);
	loop_run(s.loop);
	loop_timer_stop(&s.limit);
	for (size_t i = 0; i < s.count; i++)
		rpc_peer_close(s.peers[i]);
	loop_free(s.loop);
}
