/* SPDX-License-Identifier: Apache-2.0 */
/* See renewal.h. A failed attempt is repeated an hour later; years remain for that. */
#include "roles/node/identity/renewal.h"

#include "net/base/log.h"
#include "net/tls/issue.h"
#include "net/tls/tls.h"
#include "proto/cluster.pb.h"
#include "roles/node/identity/identity_files.h"

#define LOOK_US HOUR
#define EARLY_US (IDENTITY_DAYS / 3 * DAY)
#define ASK_TIMEOUT_US (10 * SEC)

/*
 * The new certificate is valid from the CA's first day. If a wrong clock has caused the renewal,
 * the certificate still works after the clock is corrected.
 */
static int sign(struct node *n, const char *request, const char *name, const char *ip, char **out,
		struct err *e)
{
	AUTO_FREE char *ca_key = NULL;
	int64_t from_us, until_us;
	int rc = issue_times(n->identity.ca_pem, &from_us, &until_us, e);
	if (rc == 0)
		rc = identity_read(n, "ca.key", &ca_key, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *alt_names = identity_alt_names(name, ip);
	rc = pki_sign_since(n->identity.ca_pem, ca_key, request, name, alt_names, from_us, IDENTITY_DAYS, out, e);
	explicit_bzero(ca_key, strlen(ca_key));
	return rc;
}

static int check_key(const char *cert, const char *fingerprint, struct err *e)
{
	uint8_t digest[32];
	char hex[RPC_FINGERPRINT];
	if (pki_cert_key_sha256(cert, digest, e) != 0)
		return e->code;
	hex_encode(digest, sizeof(digest), hex);
	return cstr_eq(hex, fingerprint) ? 0 : err_set(e, E_DENIED, "a renewal must keep the node's key");
}

void renewal_serve(struct node *n, struct rpc_peer *p, struct rpc_req *req, struct str request_pem)
{
	AUTO_FREE char *request = str_dup(request_pem);
	AUTO_FREE char *cert = NULL;
	char name[128] = "", fingerprint[RPC_FINGERPRINT] = "", ip[SOCK_ADDR_TEXT];
	struct sock_addr from;
	struct err e = { 0 };
	if (!req)
		return;
	(void)rpc_peer_name(p, name, sizeof(name));          /* signing fails for an empty one */
	(void)rpc_peer_fingerprint(p, fingerprint);
	rpc_peer_addr(p, &from);
	sock_addr_host(&from, ip);
	if (sign(n, request, name, ip, &cert, &e) == 0 && check_key(cert, fingerprint, &e) == 0)
		rpc_reply(req, str_of(cert));
	else
		rpc_fail(req, &e);
}

/* Store the new certificate, unless e has an error already. */
static void finish(struct node *n, const char *cert, struct err *e)
{
	if (e->code == 0 && check_key(cert, n->identity.fingerprint, e) == 0 &&
	    identity_write(n, "cert.pem", cert, 0644, e) == 0)
		LOG(INFO, "renewed this node's certificate", "days=%d", IDENTITY_DAYS);
	else
		LOG(WARN, "cannot renew this node's certificate", "reason=\"%s\"", e->text);
}

static void on_answer(struct rpc_call *c, struct str reply, const struct err *failure)
{
	AUTO_FREE char *cert = str_dup(reply);
	struct err e = *failure;
	finish(container_of(c, struct renewal, call)->node, cert, &e);
}

static void renew(struct renewal *r, const char *name)
{
	struct node *n = r->node;
	struct rpc_peer *leader = r->leader ? r->leader(r) : NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *cert = NULL;
	struct err e = { 0 };
	int rc = pki_csr_new(n->identity.key_pem, name, &request, &e);
	if (rc == 0 && leader) {
		rpc_call_cancel(&r->call);
		rpc_call_start(leader, &r->call, dcos_Method_CERTIFICATE_RENEW, str_of(request),
			       ASK_TIMEOUT_US, on_answer);
		return;
	}
	if (rc == 0 && r->leader)
		(void)err_set(&e, E_NOTLEADER, "no connection to a leading master");
	else if (rc == 0)
		(void)sign(n, request, name, n->ip, &cert, &e);
	finish(n, cert, &e);
}

static void on_timer(struct loop_timer *t)
{
	struct renewal *r = container_of(t, struct renewal, timer);
	AUTO_FREE char *cert = NULL;
	char name[128];
	int64_t end_us;
	struct err e = { 0 };
	loop_timer_start_lazy(t->loop, t, LOOK_US, on_timer);
	if (identity_read(r->node, "cert.pem", &cert, &e) != 0 ||
	    pki_cert_read(cert, name, sizeof(name), &end_us, &e) != 0)
		finish(r->node, NULL, &e);
	else if (end_us - loop_unix_us(t->loop) < EARLY_US)
		renew(r, name);
}

void renewal_start(struct renewal *r, struct node *n, struct rpc_peer *(*leader)(struct renewal *r))
{
	*r = (struct renewal){ .node = n, .leader = leader };
	loop_timer_start_lazy(n->loop, &r->timer, LOOK_US, on_timer);
}

void renewal_stop(struct renewal *r)
{
	loop_timer_stop(&r->timer);
	rpc_call_cancel(&r->call);
}
