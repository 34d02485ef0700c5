/* SPDX-License-Identifier: Apache-2.0 */
/* See public_cert.h. Retries back off, because CAs allow only a few failures per name and hour. */
#include "roles/master/adminrouter/public_cert.h"

#include "net/base/log.h"
#include "net/http/acme.h"
#include "net/tls/issue.h"
#include "roles/node/machine/authorities.h"
#include "roles/node/identity/identity_files.h"

#define FILE_NAME "acme.pem"             /* the chain, then its key */
#define FIRST_US (2 * SEC)               /* by then this master is listening */
#define LOOK_US HOUR
#define RETRY_US (15 * SEC)              /* quadruples each time, up to LOOK_US */

struct public_cert {
	struct master *master;               /* borrowed */
	struct public_cert_config config;
	void (*renewed)(void *arg);
	void (*prove)(void *arg, const char *cert_pem, const char *key_pem);
	void *arg;                           /* for both callbacks */
	struct loop_timer timer;
	int64_t retry_us;
	struct acme *acme;                   /* order in progress, or NULL */
	struct tls_ctx *tls;                 /* verifies the ACME server */
	uint8_t secret[32];
};

static void on_timer(struct loop_timer *t);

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

static void on_done(void *arg, const char *cert_pem, const char *key_pem, const struct err *e)
{
	struct public_cert *p = arg;
	struct err failed = *e;
	if (p->acme)
		p->retry_us = MAX(p->retry_us, acme_wait_us(p->acme));
	p->acme = NULL;
	if (failed.code == 0) {
		AUTO_FREE char *mark = mark_of(p);
		AUTO_FREE char *text = xasprintf("%s\n%s\n%s", mark, cert_pem, key_pem);
		(void)identity_write(&p->master->node, FILE_NAME, text, 0600, &failed);
		explicit_bzero(text, strlen(text));
	}
	if (failed.code != 0) {
		LOG(WARN, "cannot get a certificate by ACME", "names=%s again_s=%lld reason=\"%s\"", p->config.hosts,
		    (long long)(p->retry_us / SEC), failed.text);
		loop_timer_start(p->master->node.loop, &p->timer, p->retry_us, on_timer);
		p->retry_us = MIN(p->retry_us * 4, LOOK_US);
		return;
	}
	LOG(INFO, "received a new certificate by ACME", "names=%s", p->config.hosts);
	p->retry_us = RETRY_US;
	p->renewed(p->arg);
}

static void on_prove(void *arg, const char *cert_pem, const char *key_pem)
{
	const struct public_cert *p = arg;
	p->prove(p->arg, cert_pem, key_pem);
}

static bool is_due(const struct public_cert *p)
{
	AUTO_FREE char *text = NULL;
	AUTO_FREE char *mark = mark_of(p);
	struct err e = { 0 };
	int64_t from_us, until_us;
	return identity_read(&p->master->node, FILE_NAME, &text, &e) != 0 || !cstr_starts(text, mark) || issue_times(text, &from_us, &until_us, &e) != 0 ||
	       loop_unix_us(p->master->node.loop) > from_us + (until_us - from_us) / 3 * 2;
}

static int open_tls(struct public_cert *p, struct err *e)
{
	AUTO_BUF struct buf ca = BUF_INIT;
	int rc = read_authorities(p->config.ca_file, &ca, e);
	struct tls_config c = { .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&ca) };
	return rc == 0 ? tls_ctx_new(&c, &p->tls, e) : rc;
}

static void on_timer(struct loop_timer *t)
{
	struct public_cert *p = container_of(t, struct public_cert, timer);
	struct err e = { 0 };
	loop_timer_start(t->loop, t, LOOK_US, on_timer);
	if (p->acme || p->master->node.rehearsal || !is_due(p))
		return;
	int rc = p->tls ? 0 : open_tls(p, &e);
	if (rc == 0)
		rc = identity_derive(&p->master->node, IDENTITY_CLUSTER, "acme", p->secret, &e);
	if (rc != 0) {
		on_done(p, NULL, NULL, &e);
		return;
	}
	struct acme_config c = { .loop = t->loop, .directory = p->config.directory, .contact = p->config.contact, .hosts = p->config.hosts,
				 .secret = p->secret, .tls = p->tls, .done = on_done, .prove = on_prove, .arg = p };
	p->acme = acme_start(&c);
}

struct public_cert *public_cert_new(struct master *m, const struct public_cert_config *c, void (*renewed)(void *arg),
				    void (*prove)(void *arg, const char *cert_pem, const char *key_pem), void *arg)
{
	struct public_cert *p = xcalloc(1, sizeof(*p));
	*p = (struct public_cert){ .master = m, .config = *c, .renewed = renewed, .prove = prove, .arg = arg, .retry_us = RETRY_US };
	loop_timer_start(m->node.loop, &p->timer, FIRST_US, on_timer);
	return p;
}

void public_cert_free(struct public_cert *p)
{
	if (!p)
		return;
	loop_timer_stop(&p->timer);
	acme_cancel(p->acme);
	tls_ctx_free(p->tls);
	explicit_bzero(p->secret, sizeof(p->secret));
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
