/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/adminrouter/public_cert.h"

#include "net/http/acme_renewer.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/identity/identity_files.h"

#define FILE_NAME "acme.pem"             /* the chain, then its key */
#define FIRST_US (2 * SEC)               /* by then this master is listening */

struct public_cert {
	struct master *master;               /* borrowed */
	struct public_cert_config config;
	void (*renewed)(void *arg);
	void (*prove)(void *arg, const char *cert_pem, const char *key_pem);
	void *arg;                           /* for both callbacks */
	struct acme_renewer renewer;
};

/*
 * Return the file's first line, a digest of the settings. If they change, we need a new
 * certificate.
 */
static char *mark_of(const struct public_cert *p)
{
	AUTO_FREE char *settings = xasprintf("%s\n%s", p->config.hosts, p->config.directory);
	uint8_t digest[32];
	char hex[65];
	sha256(settings, strlen(settings), digest);
	hex_encode(digest, sizeof(digest), hex);
	return xasprintf("settings %s", hex);
}

static int store(struct acme_renewer *r, const char *hosts UNUSED, const char *pem, struct err *e)
{
	const struct public_cert *p = container_of(r, struct public_cert, renewer);
	AUTO_FREE char *mark = mark_of(p), *text = xasprintf("%s\n%s", mark, pem);
	const int rc = identity_write(&p->master->node, FILE_NAME, text, 0600, e);
	explicit_bzero(text, strlen(text));
	if (rc == 0)
		p->renewed(p->arg);
	return rc;
}

static void on_prove(void *r, const char *cert_pem, const char *key_pem)
{
	const struct public_cert *p = container_of(r, struct public_cert, renewer);
	p->prove(p->arg, cert_pem, key_pem);
}

static const char *due_hosts(struct acme_renewer *r)
{
	const struct public_cert *p = container_of(r, struct public_cert, renewer);
	AUTO_FREE char *text = NULL, *mark = mark_of(p);
	if (p->master->node.rehearsal || acme_renewer_waits(r, p->config.hosts))
		return NULL;
	const bool is_stored = identity_read(&p->master->node, FILE_NAME, &text, &(struct err){ 0 }) == 0 && cstr_starts(text, mark);
	return is_stored && !acme_renewer_is_due(r, text) ? NULL : p->config.hosts;
}

static int prepare(struct acme_renewer *r, struct err *e)
{
	const struct public_cert *p = container_of(r, struct public_cert, renewer);
	AUTO_BUF struct buf ca = BUF_INIT;
	int rc = identity_derive(&p->master->node, IDENTITY_CLUSTER, "acme", r->secret, e);
	if (rc != 0 || r->tls)
		return rc;
	rc = read_authorities(p->config.ca_file, &ca, e);
	struct tls_config c = { .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&ca) };
	return rc == 0 ? tls_ctx_new(&c, &r->tls, e) : rc;
}

struct public_cert *public_cert_new(struct master *m, const struct public_cert_config *c, void (*renewed)(void *arg),
				    void (*prove)(void *arg, const char *cert_pem, const char *key_pem), void *arg)
{
	struct public_cert *p = xcalloc(1, sizeof(*p));
	*p = (struct public_cert){ .master = m, .config = *c, .renewed = renewed, .prove = prove, .arg = arg };
	p->renewer = (struct acme_renewer){ .loop = m->node.loop, .directory = c->directory, .contact = c->contact, .retry_us = 15 * SEC,
					    .retry_max_us = HOUR, .next = due_hosts, .prepare = prepare, .store = store, .prove = on_prove };
	acme_renewer_look(&p->renewer, FIRST_US);
	return p;
}

void public_cert_free(struct public_cert *p)
{
	if (!p)
		return;
	acme_renewer_fini(&p->renewer);
	free(p);
}

int public_cert_add(const struct public_cert *p, struct tls_ctx *t, struct err *e)
{
	AUTO_FREE char *text = NULL;
	if (!p || !identity_have(&p->master->node, FILE_NAME))
		return 0;
	int rc = identity_read(&p->master->node, FILE_NAME, &text, e);
	if (rc == 0)
		rc = tls_ctx_add_cert(t, text, text, e);
	if (text)
		explicit_bzero(text, strlen(text));
	return rc;
}

void public_cert_challenge(struct http_req *r, struct node *n)
{
	AUTO_BUF struct buf out = BUF_INIT;
	uint8_t secret[32];
	struct err e = { 0 };
	int rc = identity_derive(n, IDENTITY_CLUSTER, "acme", secret, &e);
	if (rc == 0)
		rc = acme_answer(secret, r->params[0], &out, &e);
	explicit_bzero(secret, sizeof(secret));
	if (rc == 0)
		http_reply(r, 200, "application/octet-stream", buf_view(&out));
	else
		http_reply_err(r, &e);
}
