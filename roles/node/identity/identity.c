/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A node's key and certificate, in <state dir>/identity:
 *   key.pem cert.pem ca.pem   all nodes; cert.pem is written last, so it implies the others
 *   ca.key token              masters: the key of the cluster's CA, and the node join token
 *   master-token              first master: a token for one more master, replaced after use
 *   founder                   exists from the CA's creation until the replicated state exists.
 *                             A master with empty state creates a cluster only if it has
 *                             this file, and otherwise waits to be added to one
 * Common names are "master/<node>" and "node/<node>". A server must be a master; a client may be
 * any node.
 *
 * Trust model. A token for nodes is reusable (roles/master/quorum/tokens.h). It yields a "node/…"
 * certificate, which allows registering as an agent and reading the view. A master can sign
 * certificates and change everything, so it needs a master token, which is valid for one key,
 * expires, and is stored in the replicated state only as a digest. The new master then receives the
 * CA key over mutual TLS with the key that the token was spent on, and stores it readable only by
 * root. Any master can thus admit nodes while the others are down. A removed master keeps what it
 * has read: the quorum rejects its certificate (quorum.c checks the address book), but only a new
 * CA would revoke the rest.
 */
#include "roles/node/identity/identity_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "net/rpc.h"
#include "proto/cluster.pb.h"
#include "roles/node/cluster_of.h"
#include "roles/node/closed.h"
#include "roles/node/identity/join_token.h"

#define PEM_BYTES_MAX (64 * 1024)
#define AUTHORITY_NAME "dcos-node cluster "

int identity_file_read(const char *path, char **out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	if (file_read(path, &text, e) != 0)
		return e->code;
	if (*text == '\0' || strlen(text) >= PEM_BYTES_MAX)
		return err_set(e, E_MALFORMED, "'%s' is empty or too large", path);
	*out = MOVE(text);
	return 0;
}

static char *identity_path(struct node *n, const char *name) { return node_path(n, "identity/%s", name); }

int identity_read(struct node *n, const char *name, char **out, struct err *e)
{
	AUTO_FREE char *path = identity_path(n, name);
	return identity_file_read(path, out, e);
}

int identity_write(struct node *n, const char *name, const char *text, int mode, struct err *e)
{
	AUTO_FREE char *path = identity_path(n, name);
	return file_write_text(path, mode, text, e);
}

bool identity_have(struct node *n, const char *name)
{
	AUTO_FREE char *path = identity_path(n, name);
	return access(path, F_OK) == 0;
}

int identity_make_dir(struct node *n, struct err *e)
{
	AUTO_FREE char *dir = node_path(n, "identity");
	return node_mkdirs(dir, 0700, e);
}

int identity_derive(struct node *n, const char *from, const char *purpose, uint8_t out[32], struct err *e)
{
	AUTO_FREE char *key = NULL;
	int rc = identity_read(n, from, &key, e);
	if (rc != 0)
		return rc;
	hmac_sha256(str_of(key), str_of(purpose), out);
	explicit_bzero(key, strlen(key));
	return 0;
}

/* Without --cluster, take the cluster's name from the CA certificate. */
static void take_cluster_name(struct node *n)
{
	char name[128];
	int64_t end_us;
	struct err ignored;
	if (!cstr_eq(n->config->cluster, "dcos") || pki_cert_read(n->identity.ca_pem, name, sizeof(name), &end_us, &ignored) != 0 ||
	    !cstr_starts(name, AUTHORITY_NAME))
		return;
	free(n->config->cluster);
	n->config->cluster = xstrdup(name + strlen(AUTHORITY_NAME));
}

/* Build the TLS contexts from the files on disk. */
int identity_load(struct node *n, const char *prefix, struct err *e)
{
	struct identity *id = &n->identity;
	uint8_t digest[32];
	AUTO_FREE char *name = xasprintf("%s%s", prefix, n->name);
	(void)str_put(id->name, sizeof(id->name), str_of(name));
	int rc = identity_read(n, "key.pem", &id->key_pem, e);
	if (rc == 0)
		rc = identity_read(n, "cert.pem", &id->cert_pem, e);
	if (rc == 0)
		rc = identity_read(n, "ca.pem", &id->ca_pem, e);
	if (rc == 0)
		rc = pki_cert_key_sha256(id->cert_pem, digest, e);
	if (rc != 0)
		return rc;
	hex_encode(digest, sizeof(digest), id->fingerprint);
	/* include the root for joining nodes that pin it */
	AUTO_FREE char *chain = xasprintf("%s%s", id->cert_pem, id->ca_pem);
	id->cert_file = identity_path(n, "cert.pem");
	struct tls_config c = {
		.tls13_only = true, .ca_pem = id->ca_pem, .cert_pem = chain, .key_pem = id->key_pem,
		.cert_file = id->cert_file,
	};
	/*
	 * Masters accept each other's session tickets, but as clients they never resume a session.
	 */
	bool master = cstr_starts(prefix, "master/");
	if (master)
		rc = identity_derive(n, IDENTITY_CLUSTER, "session tickets", digest, e);
	c.ticket_secret = master ? digest : NULL;
	c.server = true;
	c.verify = TLS_VERIFY_OPTIONAL;
	if (rc == 0)
		rc = tls_ctx_new(&c, &id->server, e);
	if (rc != 0)
		return err_wrap(e, "load this node's certificate");
	c.ticket_secret = NULL;
	c.resume = !master;
	c.server = false;
	c.verify = TLS_VERIFY_REQUIRED;
	rc = tls_ctx_new(&c, &id->client, e);
	if (rc == 0 && master)
		take_cluster_name(n);
	return rc == 0 ? 0 : err_wrap(e, "load this node's certificate");
}

void identity_fini(struct identity *id)
{
	tls_ctx_free(id->server);
	tls_ctx_free(id->client);
	free(id->cert_pem);
	free(id->cert_file);
	free(id->key_pem);
	free(id->ca_pem);
	free(id->token);
	*id = (struct identity){ .server = NULL };
}

/* ---- masters ---- */

static int make_token(struct node *n, const char *ca_pem, struct err *e)
{
	uint8_t digest[32];
	struct join_token t;
	int rc = pki_cert_sha256(ca_pem, digest, e);
	if (rc != 0)
		return rc;
	join_token_make(JOIN_NODE, digest, &t);
	AUTO_FREE char *line = xasprintf("%s\n", t.text);
	return identity_write(n, "token", line, 0600, e);
}

char *identity_alt_names(const char *name, const char *ip)
{
	return xasprintf("%s%sregistry.component.thisdcos.directory%s", ip ? ip : "", ip ? "," : "",
			 cstr_starts(name, "master/") ? ",master.mesos,leader.mesos" : "");
}

/* Create this node's key and sign its certificate with the CA. */
static int make_own(struct node *n, const char *ca_pem, const char *ca_key, struct err *e)
{
	AUTO_FREE char *key = NULL;
	AUTO_FREE char *csr = NULL;
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *name = xasprintf("master/%s", n->name);
	AUTO_FREE char *alt_names = identity_alt_names(name, n->ip);
	int rc = pki_key_new(&key, e);
	if (rc == 0)
		rc = pki_csr_new(key, name, &csr, e);
	if (rc == 0)
		rc = pki_sign(ca_pem, ca_key, csr, name, alt_names, IDENTITY_DAYS, &cert, e);
	if (rc == 0)
		rc = identity_write(n, "key.pem", key, 0600, e);
	return rc == 0 ? identity_write(n, "cert.pem", cert, 0644, e) : rc;
}

static int make_authority(struct node *n, struct err *e)
{
	AUTO_FREE char *ca_pem = NULL;
	AUTO_FREE char *ca_key = NULL;
	AUTO_FREE char *ca_name = xasprintf(AUTHORITY_NAME "%s", n->config->cluster);
	int rc = pki_ca_new(ca_name, &ca_pem, &ca_key, e);
	if (rc == 0)
		rc = identity_write(n, "founder", "founds a cluster\n", 0600, e);
	if (rc == 0)
		rc = identity_write(n, "ca.key", ca_key, 0600, e);
	if (rc == 0)
		rc = identity_write(n, "ca.pem", ca_pem, 0644, e);
	if (rc == 0)
		rc = make_token(n, ca_pem, e);
	return rc == 0 ? make_own(n, ca_pem, ca_key, e) : rc;
}

int identity_adopt(struct node *n, const char *ca_pem, const char *ca_key_pem, const char *token, struct err *e)
{
	AUTO_FREE char *line = xasprintf("%s\n", token);
	int rc = identity_make_dir(n, e);
	if (rc == 0)
		rc = identity_write(n, "ca.key", ca_key_pem, 0600, e);
	if (rc == 0)
		rc = identity_write(n, "ca.pem", ca_pem, 0644, e);
	if (rc == 0)
		rc = identity_write(n, "token", line, 0600, e);
	if (rc == 0)
		rc = make_own(n, ca_pem, ca_key_pem, e);
	return rc == 0 ? identity_load(n, "master/", e) : rc;
}

bool identity_exists(struct node *n) { return identity_have(n, "cert.pem"); }

int identity_master(struct node *n, struct err *e)
{
	int rc = identity_make_dir(n, e);
	if (rc == 0 && !identity_exists(n))
		rc = make_authority(n, e);
	return rc == 0 ? identity_load(n, "master/", e) : rc;
}

bool identity_founds(struct node *n) { return identity_have(n, "founder"); }

void identity_founded(struct node *n)
{
	AUTO_FREE char *path = identity_path(n, "founder");
	(void)unlink(path);
}

int identity_token(struct node *n, char **out, struct err *e)
{
	char *text = NULL;
	int rc = identity_read(n, "token", &text, e);
	if (rc != 0)
		return rc;
	text[strcspn(text, "\r\n")] = '\0';
	*out = text;
	return 0;
}

int identity_new_master_token(struct node *n, struct join_token *out, struct err *e)
{
	uint8_t digest[32];
	int rc = pki_cert_sha256(n->identity.ca_pem, digest, e);
	if (rc == 0)
		join_token_make(JOIN_MASTER, digest, out);
	return rc;
}

int identity_offered_token(struct node *n, struct join_token *out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	int rc = identity_read(n, "master-token", &text, e);
	return rc == 0 ? join_token_read(str_of(text), JOIN_MASTER, out, e) : rc;
}

int identity_offer_token(struct node *n, const struct join_token *t, struct err *e)
{
	AUTO_FREE char *line = xasprintf("%s\n", t->text);
	return identity_write(n, "master-token", line, 0600, e);
}

/* ---- signing ---- */

bool identity_name_ok(const char *name)
{
	size_t len = name ? strlen(name) : 0;
	if (len == 0 || len > 63)
		return false;
	for (size_t i = 0; i < len; i++) {
		char c = name[i];
		bool ok = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
			  (c == '.' && i > 0);
		if (!ok)
			return false;
	}
	return true;
}

/* Compare in constant time, to avoid a timing leak. */
static bool secret_eq(const char *a, const char *b)
{
	size_t len = strlen(b);
	unsigned diff = strlen(a) != len;
	for (size_t i = 0; i < len && a[i]; i++)
		diff |= (unsigned)(a[i] ^ b[i]);
	return diff == 0;
}

int identity_sign(struct node *n, struct rpc_peer *p, const char *prefix, const dcos_JoinRequest *in, char **out_cert, struct err *e)
{
	AUTO_FREE char *ca_key = NULL;
	struct sock_addr from;
	char ip[SOCK_ADDR_TEXT] = "";
	if (!in->csr_pem)
		return err_set(e, E_MALFORMED, "the request to join holds no certificate request");
	if (!identity_name_ok(in->node))
		return err_set(e, E_INVALID, "a node's name is 1 to 63 letters, digits, '-', '_' "
			       "or '.'; choose another with --node");
	int rc = identity_read(n, "ca.key", &ca_key, e);
	if (rc != 0)
		return rc;
	rpc_peer_addr(p, &from);
	if (from.sa.sa_family == AF_INET || from.sa.sa_family == AF_INET6)
		sock_addr_host(&from, ip);
	if (in->ip && strcmp(in->ip, ip) != 0)
		LOG(INFO, "a joining node connects from another address than it reports", "node=%s states=%s signed=%s", in->node,
		    identity_name_ok(in->ip) ? in->ip : "?", ip);
	AUTO_FREE char *name = xasprintf("%s%s", prefix, in->node);
	AUTO_FREE char *alt_names = identity_alt_names(name, ip[0] ? ip : NULL);
	return pki_sign(n->identity.ca_pem, ca_key, in->csr_pem, name, alt_names, IDENTITY_DAYS, out_cert, e);
}

int identity_check_token(struct node *n, const char *given, struct err *e)
{
	AUTO_FREE char *token = NULL;
	int rc = identity_token(n, &token, e);
	if (rc != 0)
		return rc;
	if (!given || !secret_eq(given, token))
		return err_set(e, E_DENIED, "the join token is not this cluster's");
	return 0;
}

void identity_refuse_join(struct rpc_req *req, struct rpc_peer *p, const dcos_JoinRequest *in, const struct err *e)
{
	struct sock_addr from;
	char where[SOCK_ADDR_TEXT];
	rpc_peer_addr(p, &from);
	sock_addr_text(&from, where);
	LOG(WARN, "join refused", "node=%s from=%s reason=%s", identity_name_ok(in->node) ? in->node : "?", where, e->text);
	rpc_fail(req, e);
	rpc_peer_close(p);
}

void identity_accept_join(struct node *n, struct rpc_req *req, struct rpc_peer *p, const dcos_JoinRequest *in, const char *cert_pem)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	struct sock_addr from;
	char where[SOCK_ADDR_TEXT];
	char cluster_id[CLUSTER_ID_BYTES];
	cluster_of_node(n, cluster_id);
	dcos_JoinReply reply = { .cert_pem = (char *)cert_pem, .ca_pem = n->identity.ca_pem, .cluster_id = cluster_id,
				 .has_closed = true, .closed = closed_recall(n) };
	if (pb_write(dcos_JoinReply_fields, &reply, &out, &e) != 0) {
		rpc_fail(req, &e);
		return;
	}
	rpc_peer_addr(p, &from);
	sock_addr_text(&from, where);
	LOG(INFO, in->master ? "master admitted" : "node joined", "node=%s from=%s", in->node, where);
	rpc_reply(req, buf_view(&out));
}

void identity_serve_secrets(struct node *n, struct rpc_req *req)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *ca_key = NULL;
	AUTO_FREE char *token = NULL;
	struct err e = { 0 };
	int rc = identity_read(n, "ca.key", &ca_key, &e);
	if (rc == 0)
		rc = identity_token(n, &token, &e);
	dcos_MasterSecrets m = { .ca_key_pem = ca_key, .token = token };
	if (rc == 0)
		rc = pb_write(dcos_MasterSecrets_fields, &m, &out, &e);
	if (rc != 0)
		rpc_fail(req, &e);
	else
		rpc_reply(req, buf_view(&out));
}
