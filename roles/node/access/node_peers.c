/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/node_peers.h"

#include "net/tls/any_name.h"
#include "roles/node/access/login_token.h"
#include "roles/node/identity/cert_name.h"
#include "roles/node/identity/role_identity.h"

/* As of peers_choose, with which each call begins. */
static const struct roster_node *find(struct node_peers *p, const char *ip)
{
	return roster_recall(&p->roster, ip);
}

static int make_context(struct node_peers *p, struct err *e)
{
	AUTO_FREE char *ca = NULL;
	if (role_identity_read(p->node, "ca.pem", &ca, e) != 0)
		return e->code;
	const struct tls_config c = { .tls13_only = true,
				      .verify = TLS_VERIFY_REQUIRED,
				      .ca_pem = ca };
	int rc = tls_ctx_new(&c, &p->tls, e);
	if (rc == 0)
		tls_ctx_accept_any_name(p->tls);
	return rc;
}

static int peers_choose(struct http_peers *http, const char *ip, struct tls_ctx **out,
			struct err *e)
{
	struct node_peers *p = container_of(http, struct node_peers, http);
	bool plain = policy_mode(*p->policy) != iam_Mode_STRICT || cstr_eq(ip, p->node->ip);
	if (!plain)
		(void)roster_find(&p->roster, p->node->view, ip); /* for find() */
	if (!plain && !p->tls && make_context(p, e) != 0)
		return e->code;
	*out = plain ? NULL : p->tls;
	return 0;
}

/* A master could sign itself any certificate. That of its HTTP ports has its address as its name. */
static bool belongs_at(const struct roster_node *at, const char *ip, const char *name,
		       const char *key)
{
	if (cert_name_is_master(name) || cstr_eq(name, ip))
		return true;
	return at && (cert_name_role(name) ? at->is_master : map_find_c(&at->keys, key) != NULL);
}

static int peers_accept(struct http_peers *http, const char *ip, const struct tls_conn *c,
			struct err *e)
{
	struct node_peers *p = container_of(http, struct node_peers, http);
	char name[128], key[RPC_FINGERPRINT];
	uint8_t digest[32];
	if (!tls_peer_name(c, name, sizeof(name)) || !tls_peer_key_sha256(c, digest))
		return err_set(e, E_DENIED, "the server has no certificate of a node");
	if (policy_revokes(*p->policy, digest))
		return err_set(e, E_DENIED, "the certificate of %s is revoked", name);
	hex_encode(digest, sizeof(digest), key);
	if (!belongs_at(find(p, ip), ip, name, key))
		return err_set(e, E_DENIED,
			       "%s answers, which is not registered with this address; "
			       "check `dcos node list`",
			       name);
	return 0;
}

static bool is_master(struct node_peers *p, const char *ip)
{
	const struct roster_node *n = find(p, ip);
	return n && n->is_master;
}

static struct str peers_authorize(struct http_peers *http, const char *ip, struct str value,
				  struct arena *a)
{
	struct node_peers *p = container_of(http, struct node_peers, http);
	const struct roster_node *to = find(p, ip);
	const struct str token = login_token_in(a, value);
	const char *uid;
	struct err e;
	if (!token.p || !to || to->is_master || !is_master(p, p->node->ip) ||
	    policy_identify(*p->policy, token, loop_unix_us(p->node->loop), &uid, &e) != 0)
		return value;
	const char *pass = pass_make(&p->passes, p->node, token, ip);
	return str_of(arena_printf(a, "token=%s", pass ? pass : ""));
}

static int encrypted_choose(struct http_peers *http, const char *ip, struct tls_ctx **out,
			    struct err *e)
{
	struct node_peers *p = container_of(http, struct node_peers, encrypted);
	(void)roster_find(&p->roster, p->node->view, ip); /* for find() */
	if (!p->tls && make_context(p, e) != 0)
		return e->code;
	*out = p->tls;
	return 0;
}

static int encrypted_accept(struct http_peers *http, const char *ip, const struct tls_conn *c,
			    struct err *e)
{
	return peers_accept(&container_of(http, struct node_peers, encrypted)->http, ip, c, e);
}

static struct str encrypted_authorize(struct http_peers *http UNUSED, const char *ip UNUSED,
				      struct str value, struct arena *a UNUSED)
{
	return value;
}

void node_peers_init(struct node_peers *p, struct node *n, struct policy *const *policy)
{
	*p = (struct node_peers){ .http = { peers_choose, peers_accept, peers_authorize },
				  .encrypted = { encrypted_choose, encrypted_accept,
						 encrypted_authorize },
				  .node = n,
				  .policy = policy };
	if (!n->peers)
		n->peers = &p->http;
}

void node_peers_fini(struct node_peers *p)
{
	if (p->node->peers == &p->http)
		p->node->peers = NULL;
	tls_ctx_free(MOVE(p->tls));
	roster_fini(&p->roster);
	passes_fini(&p->passes);
}

struct http_peers *node_peers_encrypted(const struct node *n)
{
	return &container_of(n->peers, struct node_peers, http)->encrypted;
}

struct roster *node_peers_roster(const struct node *n)
{
	return &container_of(n->peers, struct node_peers, http)->roster;
}
