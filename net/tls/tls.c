/* SPDX-License-Identifier: Apache-2.0 */
/*
 * TLS with Mbed TLS over a non-blocking descriptor that stream.c owns. A tls_ctx is shared by its
 * connections and is freed after the last of them. Servers send the CA certificate after their own,
 * so that a joining node, which knows only the CA's digest, can verify the chain (pin_ca_sha256).
 */
#include <arpa/inet.h>
#include <errno.h>
#include <sys/socket.h>
#include <time.h>

#include <mbedtls/error.h>
#include <mbedtls/net_sockets.h>
#include <mbedtls/oid.h>
#include <mbedtls/pk.h>
#include <mbedtls/ssl.h>
#include <mbedtls/x509_crt.h>

#include "net/base/file.h"
#include "net/base/map.h"
#include "net/base/str.h"
#include "net/base/time.h"
#include "net/tls/alpn_proof.h"
#include "net/tls/any_name.h"
#include "net/tls/conn.h"
#include "net/tls/keys.h"
#include "net/tls/public.h"
#include "net/tls/records.h"
#include "net/tls/tls_int.h"
#include "net/tls/ticket.h"

#define SESSION_BYTES_MAX 1024           /* a session in our tickets, which has no certificate */
#define EXPIRES_SOON_US (30 * DAY)
#define ANYONE_TICKET_US DAY
#define SUITES_MAX 256

/* The peer's identity according to its ticket. */
struct tls_peer {
	int64_t until_us;                /* Unix time */
	uint8_t key_sha256[32];          /* of a client */
	char name[];
};

/* A client's saved session, for its next connection. */
struct tls_kept {
	struct tls_peer *peer;           /* owned; the server that issued it */
	uint8_t *session;                /* owned */
	size_t len;
};

struct tls_ctx {
	unsigned refs;                   /* the owner, plus one per connection */
	bool server;
	enum tls_verify verify;
	bool pinned;
	uint8_t pin[32];
	mbedtls_ssl_config conf;
	mbedtls_x509_crt ca, own;
	mbedtls_pk_context key;
	char *cert_file;                 /* owned; may be NULL */
	struct map more;                 /* digest of its text -> struct tls_cert, selected by SNI */
	const uint8_t *secret13, *secret12;      /* borrowed; see tls_ctx_resume_anyone */
	struct tls_cert *proofs;         /* owned; alpn_proof.h */
	uint8_t ticket_secret[TICKET_SECRET_BYTES];      /* for servers that issue tickets */
	struct tls_kept *kept;           /* owned; clients that resume; len 0: none yet */
	struct tls_counts counts;
	struct record_spares spares;
	struct tls_conn *shaking;        /* the connection that is inside tls_handshake */
};

struct tls_cert {
	unsigned refs;                   /* one per context */
	struct tls_cert *next;           /* of a proof */
	mbedtls_x509_crt crt;
	mbedtls_pk_context key;
};

#define AHEAD_BYTES 2048                 /* most requests and answers; longer ones are not worth the copy */

struct tls_conn {
	struct tls_ctx *ctx;             /* a reference */
	int fd;                          /* borrowed */
	char *address;                   /* owned; server IP to verify in its certificate, or NULL */
	struct tls_peer *resumed;        /* owned; from the offered ticket; read only through tls_resumed() */
	size_t write_len;                /* a partial write must be retried with this length; 0: none */
	bool read_fin, socket_failed;    /* after a reset, recv returns 0 too */
	bool lacks_root;                 /* its chain, in the order in which it was sent */
	struct buf ahead;                /* of tls_read_ahead; holds no memory when empty */
	struct record_stubs stubs;
	mbedtls_ssl_context ssl;
};

int tls_err(struct err *e, int code, int rc, const char *what)
{
	char text[160];
	mbedtls_strerror(rc, text, sizeof text);
	return err_set(e, code, "%s: %s", what, text);
}

/* ---- The peer's identity ---- */

/*
 * The peer's identity if the session was resumed, else NULL. Mbed TLS reports a peer without a
 * certificate as verified only if it proved a ticket's secret; a missing required certificate sets
 * a verify flag.
 */
static const struct tls_peer *tls_resumed(const struct tls_conn *c)
{
	uint32_t result = mbedtls_ssl_get_verify_result(&c->ssl);
	bool verified = result == 0 || (result == VERIFIED_BY_TICKET && c->ctx->verify != TLS_VERIFY_NONE);
	return verified && !mbedtls_ssl_get_peer_cert(&c->ssl) ? c->resumed : NULL;
}

static const mbedtls_x509_crt *tls_verified_cert(const struct tls_conn *c)
{
	if (c->ctx->verify == TLS_VERIFY_NONE && !c->ctx->pinned)
		return NULL;
	return mbedtls_ssl_get_verify_result(&c->ssl) == 0 ? mbedtls_ssl_get_peer_cert(&c->ssl) : NULL;
}

bool tls_peer_name(const struct tls_conn *c, char *out, size_t out_size)
{
	const mbedtls_x509_crt *crt = tls_verified_cert(c);
	const struct tls_peer *resumed = tls_resumed(c);
	if (resumed)
		return resumed->name[0] && str_put(out, out_size, str_of(resumed->name));
	if (!crt)
		return false;
	for (const mbedtls_x509_name *n = &crt->subject; n; n = n->next) {
		if (MBEDTLS_OID_CMP(MBEDTLS_OID_AT_CN, &n->oid) != 0)
			continue;
		struct str name = str_n((const char *)n->val.p, n->val.len);
		return str_find(name, '\0') < 0 && str_put(out, out_size, name);
	}
	return false;
}

#define SUBJECT_PARTS 32

/* The short name of a subject's part, such as "CN". Returns false if Mbed TLS knows only its number. */
static bool tls_part_name(const mbedtls_x509_name *part, char *out, size_t out_size)
{
	const mbedtls_x509_name alone = { .oid = part->oid, .val = { MBEDTLS_ASN1_UTF8_STRING, 0, part->val.p } };
	if (mbedtls_x509_dn_gets(out, out_size, &alone) <= 0 || (out[0] >= '0' && out[0] <= '9'))
		return false;
	out[strcspn(out, "=")] = '\0';
	return true;
}

bool tls_peer_subject(const struct tls_conn *c, char *out, size_t out_size)
{
	const mbedtls_x509_crt *crt = tls_verified_cert(c);
	const mbedtls_x509_name *parts[SUBJECT_PARTS];
	AUTO_BUF struct buf b = BUF_INIT;
	size_t n = 0;
	for (const mbedtls_x509_name *p = crt ? &crt->subject : NULL; p && n < SUBJECT_PARTS; p = p->next)
		parts[n++] = p;
	for (size_t i = n; i-- > 0;) {                   /* RFC 2253 lists them in reverse */
		char name[64];
		struct str value = str_n((const char *)parts[i]->val.p, parts[i]->val.len);
		if (!tls_part_name(parts[i], name, sizeof name) || !str_is_text(value))
			return false;
		(void)buf_printf(&b, "%s%s=", b.len > 0 ? "," : "", name);
		for (size_t at = 0; at < value.len; at++) {
			if (strchr(",+\"\\<>;", value.p[at]))
				(void)buf_putc(&b, '\\');
			(void)buf_putc(&b, value.p[at]);
		}
	}
	return n > 0 && str_put(out, out_size, buf_view(&b));
}

bool tls_peer_key_sha256(const struct tls_conn *c, uint8_t out[32])
{
	const mbedtls_x509_crt *crt = tls_verified_cert(c);
	const struct tls_peer *resumed = tls_resumed(c);
	if (resumed && c->ctx->server)
		memcpy(out, resumed->key_sha256, 32);
	if (!crt)
		return resumed && c->ctx->server;
	sha256(crt->pk_raw.p, crt->pk_raw.len, out);
	return true;
}

/* ---- Resumption ---- */

static struct tls_peer *tls_peer_new(struct str name)
{
	struct tls_peer *p = xcalloc(1, sizeof *p + name.len + 1);
	memcpy(p->name, name.p, name.len);
	return p;
}

static int64_t tls_cert_end_us(const mbedtls_x509_crt *crt)
{
	const mbedtls_x509_time *t = &crt->valid_to;
	struct tm tm = { .tm_year = t->year - 1900, .tm_mon = t->mon - 1, .tm_mday = t->day, .tm_hour = t->hour, .tm_min = t->min, .tm_sec = t->sec };
	return (int64_t)timegm(&tm) * SEC;
}

/* The contents of the next ticket. It expires no later than the ticket that this connection began with. */
static bool tls_ticket_of(const struct tls_conn *c, int64_t now_us, struct ticket *out, char *name, size_t name_size)
{
	const mbedtls_x509_crt *crt = tls_verified_cert(c);
	const struct tls_peer *resumed = tls_resumed(c);
	if (!tls_peer_name(c, name, name_size) || !tls_peer_key_sha256(c, out->key_sha256))
		return false;
	out->until_us = resumed ? resumed->until_us : MIN(tls_cert_end_us(crt), now_us + TICKET_LIFE_US);
	out->name = str_of(name);
	return out->until_us > now_us;
}

/*
 * The message must contain a ticket. If we have none, send a dummy with lifetime 0, which the
 * client discards.
 */
static int tls_on_ticket_write(void *arg, const mbedtls_ssl_session *session, unsigned char *start, const unsigned char *end, size_t *out_len,
			       uint32_t *out_seconds)
{
	const struct tls_ctx *t = arg;
	struct ticket k;
	char name[UINT8_MAX + 1];
	uint8_t saved[SESSION_BYTES_MAX];
	int64_t now_us = time_unix_us();
	*out_len = 0;
	*out_seconds = 0;
	if (tls_ticket_of(t->shaking, now_us, &k, name, sizeof name) &&
	    mbedtls_ssl_session_save(session, saved, sizeof saved, &k.session.len) == 0) {
		k.session.p = (const char *)saved;
		*out_len = ticket_seal(t->ticket_secret, now_us, &k, start, (size_t)(end - start));
	}
	if (*out_len > 0)
		*out_seconds = (uint32_t)((k.until_us - now_us) / SEC);
	else if (start < end)
		start[(*out_len)++] = 0;
	return *out_len > 0 ? 0 : MBEDTLS_ERR_SSL_BUFFER_TOO_SMALL;
}

static bool tls_ticket_load(const struct ticket *k, mbedtls_ssl_session *session)
{
	if (mbedtls_ssl_session_load(session, (const uint8_t *)k->session.p, k->session.len) != 0)
		return false;
	/* the issuer's value is relative to its own boot */
	session->MBEDTLS_PRIVATE(ticket_creation_time) = mbedtls_ms_time();
	return true;
}

/*
 * May be called for several tickets of one client. Mbed TLS uses the first suitable one that we
 * accept, tries no others, and aborts the handshake unless the client proves that it knows that
 * ticket's secret.
 */
static int tls_on_ticket_parse(void *arg, mbedtls_ssl_session *session, unsigned char *data, size_t len)
{
	const struct tls_ctx *t = arg;
	struct tls_conn *c = t->shaking;
	struct ticket k;
	free(MOVE(c->resumed));
	if (!ticket_open(t->ticket_secret, time_unix_us(), data, len, &k) || !tls_ticket_load(&k, session))
		return MBEDTLS_ERR_SSL_INVALID_MAC;
	c->resumed = tls_peer_new(k.name);
	c->resumed->until_us = k.until_us;
	memcpy(c->resumed->key_sha256, k.key_sha256, sizeof k.key_sha256);
	return 0;
}

static const uint8_t *tls_anyone_secret(const struct tls_ctx *t)
{
	bool old = mbedtls_ssl_get_version_number(&t->shaking->ssl) == MBEDTLS_SSL_VERSION_TLS1_2;
	return old ? t->secret12 : t->secret13;
}

/*
 * These tickets carry the version of TLS as their name. Mbed TLS 3.6.7 would resume TLS 1.2 from a
 * ticket of TLS 1.3, with a master secret of zeros (CVE-2026-93831).
 */
static struct str tls_anyone_name(const struct tls_ctx *t) { return str_of(mbedtls_ssl_get_version(&t->shaking->ssl)); }

static int tls_on_anyone_write(void *arg, const mbedtls_ssl_session *session, unsigned char *start,
			       const unsigned char *end, size_t *out_len, uint32_t *out_seconds)
{
	uint8_t saved[SESSION_BYTES_MAX];
	int64_t now_us = time_unix_us();
	struct ticket k = { .until_us = now_us + ANYONE_TICKET_US, .name = tls_anyone_name(arg), .session.p = (const char *)saved };
	int rc = mbedtls_ssl_session_save(session, saved, sizeof saved, &k.session.len);
	*out_len = rc == 0 ? ticket_seal(tls_anyone_secret(arg), now_us, &k, start, (size_t)(end - start)) : 0;
	*out_seconds = ANYONE_TICKET_US / SEC;
	return *out_len > 0 ? 0 : MBEDTLS_ERR_SSL_BUFFER_TOO_SMALL;
}

static int tls_on_anyone_parse(void *arg, mbedtls_ssl_session *session, unsigned char *data, size_t len)
{
	struct ticket k;
	if (!ticket_open(tls_anyone_secret(arg), time_unix_us(), data, len, &k) || !str_eq(k.name, tls_anyone_name(arg)))
		return MBEDTLS_ERR_SSL_INVALID_MAC;
	return tls_ticket_load(&k, session) ? 0 : MBEDTLS_ERR_SSL_INVALID_MAC;
}

void tls_ctx_resume_anyone(struct tls_ctx *t, const uint8_t *secret13, const uint8_t *secret12)
{
	assert(t->server && t->verify == TLS_VERIFY_NONE);
	t->secret13 = secret13;
	t->secret12 = secret12;
	mbedtls_ssl_conf_tls13_key_exchange_modes(&t->conf, MBEDTLS_SSL_TLS1_3_KEY_EXCHANGE_MODE_EPHEMERAL_ALL);
	mbedtls_ssl_conf_session_tickets_cb(&t->conf, tls_on_anyone_write, tls_on_anyone_parse, t);
}

static void tls_resume_setup(struct tls_ctx *t, const struct tls_config *c)
{
	assert(!c->ticket_secret || (c->server && c->tls13_only));
	/* resuming with a ticket alone would lose forward secrecy */
	if (c->tls13_only)
		mbedtls_ssl_conf_tls13_key_exchange_modes(&t->conf, MBEDTLS_SSL_TLS1_3_KEY_EXCHANGE_MODE_EPHEMERAL_ALL);
	if (c->ticket_secret) {
		memcpy(t->ticket_secret, c->ticket_secret, sizeof t->ticket_secret);
		mbedtls_ssl_conf_session_tickets_cb(&t->conf, tls_on_ticket_write, tls_on_ticket_parse, t);
	}
	if (c->resume)
		t->kept = xcalloc(1, sizeof *t->kept);
}

/*
 * Save the session for resumption. TLS 1.3 sessions are saved without the server's certificate, so
 * a connection that has one was not resumed.
 */
static void tls_keep(const struct tls_conn *c)
{
	struct tls_kept *k = c->ctx->kept;
	mbedtls_ssl_session session;
	char name[256];
	if (!k || !(tls_verified_cert(c) || tls_resumed(c)))
		return;
	if (!tls_peer_name(c, name, sizeof name))
		name[0] = '\0';
	mbedtls_ssl_session_init(&session);
	free(MOVE(k->session));
	k->len = 0;
	if (mbedtls_ssl_get_session(&c->ssl, &session) == 0)
		(void)mbedtls_ssl_session_save(&session, NULL, 0, &k->len);  /* only queries the size */
	k->session = xmalloc(k->len);
	if (k->len > 0 && mbedtls_ssl_session_save(&session, k->session, k->len, &k->len) != 0)
		k->len = 0;
	mbedtls_ssl_session_free(&session);
	free(k->peer);
	k->peer = tls_peer_new(str_of(name));
}

static void tls_offer(struct tls_conn *c)
{
	const struct tls_kept *k = c->ctx->kept;
	mbedtls_ssl_session session;
	if (!k || k->len == 0)
		return;
	mbedtls_ssl_session_init(&session);
	if (mbedtls_ssl_session_load(&session, k->session, k->len) == 0 && mbedtls_ssl_set_session(&c->ssl, &session) == 0)
		c->resumed = tls_peer_new(str_of(k->peer->name));
	mbedtls_ssl_session_free(&session);
}

/* ---- Contexts ---- */

/*
 * Called for each certificate of the peer's chain, root first. Without trusted roots, Mbed TLS
 * still checks every signature and marks only the top as untrusted. Clear that mark for the pinned
 * root.
 */
static int tls_on_verify(void *arg, mbedtls_x509_crt *crt, int depth UNUSED, uint32_t *flags)
{
	const struct tls_ctx *t = arg;
	uint8_t digest[32];
	sha256(crt->raw.p, crt->raw.len, digest);
	if (mbedtls_x509_crt_get_ca_istrue(crt) == 1 && !memcmp(digest, t->pin, sizeof digest))
		*flags &= ~(uint32_t)MBEDTLS_X509_BADCERT_NOT_TRUSTED;
	return 0;
}

/*
 * Mbed TLS seeks each issuer only behind its certificate, but servers send any order, and other
 * clients accept that. The leaf comes last here, and leads to all others, so it takes the verdict.
 */
static int tls_on_verify_server(void *arg, mbedtls_x509_crt *crt, int depth, uint32_t *flags)
{
	struct tls_ctx *t = arg;
	struct tls_conn *c = t->shaking;
	if (!c)
		return 0;
	c->lacks_root |= (*flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0;
	*flags &= ~(uint32_t)MBEDTLS_X509_BADCERT_NOT_TRUSTED;
	if (depth == 0 && c->lacks_root &&
	    !chain_is_trusted_in_any_order(crt, &t->ca, mbedtls_ssl_get_hostname(&c->ssl)))
		*flags |= MBEDTLS_X509_BADCERT_NOT_TRUSTED;
	return 0;
}

static int tls_on_verify_any_name(void *arg UNUSED, mbedtls_x509_crt *crt UNUSED, int depth UNUSED, uint32_t *flags)
{
	*flags &= ~(uint32_t)MBEDTLS_X509_BADCERT_CN_MISMATCH;
	return 0;
}

void tls_ctx_accept_any_name(struct tls_ctx *t)
{
	assert(!t->pinned);
	mbedtls_ssl_conf_verify(&t->conf, tls_on_verify_any_name, NULL);
}

static int tls_load_own(struct tls_ctx *t, const struct tls_config *c, struct err *e)
{
	int rc = tls_certs_parse_own(&t->own, c->cert_pem);
	if (rc != 0)
		return tls_err(e, E_CORRUPT, rc, "read our own certificate");
	rc = key_parse(&t->key, c->key_pem);
	if (rc != 0)
		return tls_err(e, E_CORRUPT, rc, "read our own key");
	if (WITH_RANDOM(mbedtls_pk_check_pair, &t->own.pk, &t->key) != 0)
		return err_set(e, E_CORRUPT, "our own certificate and key do not match");
	if (c->server && c->ca_pem && !t->own.next) {
		rc = tls_certs_parse(&t->own, c->ca_pem);
		if (rc != 0)
			return tls_err(e, E_CORRUPT, rc, "read the CA certificate");
	}
	rc = mbedtls_ssl_conf_own_cert(&t->conf, &t->own, &t->key);
	return rc == 0 ? 0 : tls_err(e, E_IO, rc, "use our own certificate");
}

static int tls_authmode(const struct tls_config *c)
{
	if (c->pin_ca_sha256)
		return MBEDTLS_SSL_VERIFY_OPTIONAL;      /* tls_handshake decides: REQUIRED needs a trusted root */
	switch (c->verify) {
	case TLS_VERIFY_REQUIRED:
		return MBEDTLS_SSL_VERIFY_REQUIRED;
	case TLS_VERIFY_OPTIONAL:
		return MBEDTLS_SSL_VERIFY_OPTIONAL;
	case TLS_VERIFY_NONE:
		break;
	}
	return MBEDTLS_SSL_VERIFY_NONE;
}

/* Between our nodes, prefer AES: it has CPU instructions, and the library's ChaCha20 uses none. */
static const int own_suites[] = { MBEDTLS_TLS1_3_AES_128_GCM_SHA256, MBEDTLS_TLS1_3_CHACHA20_POLY1305_SHA256, 0 };

/* What other servers accept, the fastest first. */
static int public_suites[SUITES_MAX] = {
	MBEDTLS_TLS1_3_AES_128_GCM_SHA256, MBEDTLS_TLS1_3_AES_256_GCM_SHA384, MBEDTLS_TLS1_3_CHACHA20_POLY1305_SHA256,
	MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, MBEDTLS_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
	MBEDTLS_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, MBEDTLS_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	MBEDTLS_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, MBEDTLS_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
};
#define MODERN_SUITES 9

void tls_admit_old_clients(bool admit)
{
	size_t n = MODERN_SUITES;
	for (const int *id = mbedtls_ssl_list_ciphersuites(); admit && *id && n < SUITES_MAX - 1; id++)
		public_suites[n++] = *id;
	public_suites[n] = 0;
}

static int tls_ctx_fill(struct tls_ctx *t, const struct tls_config *c, struct err *e)
{
	int rc = mbedtls_ssl_config_defaults(&t->conf, c->server ? MBEDTLS_SSL_IS_SERVER : MBEDTLS_SSL_IS_CLIENT,
					     MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT);
	if (rc != 0)
		return tls_err(e, E_IO, rc, "set TLS up");
	library_configure(&t->conf, c->resume);
	mbedtls_ssl_conf_min_tls_version(&t->conf, c->tls13_only ? MBEDTLS_SSL_VERSION_TLS1_3 : MBEDTLS_SSL_VERSION_TLS1_2);
	if (c->tls13_only)
		mbedtls_ssl_conf_ciphersuites(&t->conf, own_suites);
	else if (c->server)
		mbedtls_ssl_conf_ciphersuites(&t->conf, public_suites);
	if (c->alpn && (rc = mbedtls_ssl_conf_alpn_protocols(&t->conf, (const char **)(uintptr_t)c->alpn)) != 0)
		return tls_err(e, E_INVALID, rc, "set the ALPN protocols");
	mbedtls_ssl_conf_authmode(&t->conf, tls_authmode(c));
	if (c->pin_ca_sha256) {
		t->pinned = true;
		memcpy(t->pin, c->pin_ca_sha256, sizeof t->pin);
		mbedtls_ssl_conf_verify(&t->conf, tls_on_verify, t);
	}
	if (c->ca_pem && !c->pin_ca_sha256) {
		rc = tls_certs_parse(&t->ca, c->ca_pem);
		if (rc != 0)
			return tls_err(e, E_CORRUPT, rc, "read the CA certificate");
		mbedtls_ssl_conf_ca_chain(&t->conf, &t->ca, NULL);
		if (!c->server)
			mbedtls_ssl_conf_verify(&t->conf, tls_on_verify_server, t);
	}
	return c->cert_pem ? tls_load_own(t, c, e) : 0;
}

int tls_ctx_new(const struct tls_config *c, struct tls_ctx **out, struct err *e)
{
	assert(!c->cert_pem == !c->key_pem);
	assert(!c->server || c->cert_pem);
	struct tls_ctx *t = xcalloc(1, sizeof *t);
	t->refs = 1;
	t->server = c->server;
	t->verify = c->verify;
	t->cert_file = c->cert_file ? xstrdup(c->cert_file) : NULL;
	mbedtls_ssl_config_init(&t->conf);
	mbedtls_x509_crt_init(&t->ca);
	mbedtls_x509_crt_init(&t->own);
	mbedtls_pk_init(&t->key);
	int rc = tls_ctx_fill(t, c, e);
	if (rc != 0) {
		tls_ctx_free(t);
		return rc;
	}
	tls_resume_setup(t, c);
	*out = t;
	return 0;
}

static void tls_cert_unref(struct tls_cert *c)
{
	if (--c->refs > 0)
		return;
	mbedtls_x509_crt_free(&c->crt);
	mbedtls_pk_free(&c->key);
	free(c);
}

static void tls_certs_free(struct tls_cert *all)
{
	while (all) {
		struct tls_cert *c = all;
		all = c->next;
		tls_cert_unref(c);
	}
}

bool tls_name_fits(struct str pattern, struct str name)
{
	ssize_t dot = str_find(name, '.');
	if (pattern.len > 2 && pattern.p[0] == '*' && pattern.p[1] == '.' && dot > 0)
		return str_ieq(str_from(pattern, 1), str_from(name, (size_t)dot));
	return str_ieq(pattern, name);
}

static bool tls_cert_names(const mbedtls_x509_crt *crt, struct str name)
{
	bool any = false;
	for (const mbedtls_x509_sequence *s = &crt->subject_alt_names; s && s->buf.p; s = s->next) {
		mbedtls_x509_subject_alternative_name alt;
		if (mbedtls_x509_parse_subject_alt_name(&s->buf, &alt) != 0)
			continue;
		bool is_dns = alt.type == MBEDTLS_X509_SAN_DNS_NAME;
		any = any || is_dns;
		bool fits = is_dns && tls_name_fits(str_n((const char *)alt.san.unstructured_name.p, alt.san.unstructured_name.len), name);
		mbedtls_x509_free_subject_alt_name(&alt);
		if (fits)
			return true;
	}
	for (const mbedtls_x509_name *n = &crt->subject; n && !any; n = n->next)
		if (MBEDTLS_OID_CMP(MBEDTLS_OID_AT_CN, &n->oid) == 0 && tls_name_fits(str_n((const char *)n->val.p, n->val.len), name))
			return true;
	return false;
}

static bool tls_cert_current(const mbedtls_x509_crt *crt)
{
	return !mbedtls_x509_time_is_past(&crt->valid_to) && !mbedtls_x509_time_is_future(&crt->valid_from);
}

/* The certificate added last wins, but one that is not valid now only if no other has the name. */
static struct tls_cert *tls_cert_for(const struct tls_ctx *t, struct str name)
{
	struct tls_cert *best = NULL;
	map_each(&t->more, entry) {
		struct tls_cert *c = entry->value;
		if (tls_cert_names(&c->crt, name) && (!best || tls_cert_current(&c->crt) || !tls_cert_current(&best->crt)))
			best = c;
	}
	return best;
}

static bool tls_first_covers(const struct tls_ctx *t, struct str name)
{
	return tls_cert_names(&t->own, name) && tls_cert_current(&t->own);
}

bool tls_ctx_covers(const struct tls_ctx *t, struct str name)
{
	const struct tls_cert *c = tls_cert_for(t, name);
	return (c && tls_cert_current(&c->crt)) || tls_first_covers(t, name);
}

static int tls_on_sni(void *arg, mbedtls_ssl_context *ssl, const unsigned char *bytes, size_t len)
{
	const struct str name = str_n((const char *)bytes, len);
	struct tls_cert *c = tls_cert_for(arg, name);
	if (!c || (!tls_cert_current(&c->crt) && tls_first_covers(arg, name)))
		return 0;
	return mbedtls_ssl_set_hs_own_cert(ssl, &c->crt, &c->key);
}

static int tls_cert_read(const char *cert_pem, const char *key_pem, struct tls_cert **out, struct err *e)
{
	struct tls_cert *c = xcalloc(1, sizeof *c);
	c->refs = 1;
	mbedtls_x509_crt_init(&c->crt);
	mbedtls_pk_init(&c->key);
	int rc = tls_certs_parse_own(&c->crt, cert_pem);
	if (rc == 0)
		rc = key_parse(&c->key, key_pem);
	if (rc == 0)
		rc = WITH_RANDOM(mbedtls_pk_check_pair, &c->crt.pk, &c->key);
	if (rc != 0) {
		tls_cert_unref(c);
		return tls_err(e, E_CORRUPT, rc, "read a certificate and its key");
	}
	*out = c;
	return 0;
}

static int tls_add(struct tls_ctx *t, const struct tls_ctx *before, const char *cert_pem, const char *key_pem, struct err *e)
{
	uint8_t digest[32];
	hmac_sha256(str_of(key_pem), str_of(cert_pem), digest);
	const struct str id = str_n((const char *)digest, sizeof digest);
	if (map_find(&t->more, id))
		return 0;
	struct tls_cert *c = before ? map_find(&before->more, id) : NULL;
	if (c)
		c->refs++;
	int rc = c ? 0 : tls_cert_read(cert_pem, key_pem, &c, e);
	if (rc != 0)
		return rc;
	(void)map_put(&t->more, id, c);
	mbedtls_ssl_conf_sni(&t->conf, tls_on_sni, t);
	return 0;
}

int tls_ctx_add_cert(struct tls_ctx *t, const char *cert_pem, const char *key_pem, struct err *e)
{
	return tls_add(t, NULL, cert_pem, key_pem, e);
}

int tls_ctx_share_cert(struct tls_ctx *t, const struct tls_ctx *before, const char *pem, struct err *e)
{
	return tls_add(t, before, pem, pem, e);
}

/* Called after the ClientHello: select the challenge certificate for a tls-alpn-01 client. */
static int tls_on_greeting(mbedtls_ssl_context *ssl)
{
	const struct tls_ctx *t = mbedtls_ssl_conf_get_user_data_p((mbedtls_ssl_config *)(uintptr_t)mbedtls_ssl_context_get_config(ssl));
	size_t len = 0;
	const unsigned char *name = mbedtls_ssl_get_hs_sni(ssl, &len);
	if (!name || !cstr_eq(mbedtls_ssl_get_alpn_protocol(ssl), ALPN_PROOF_PROTOCOL))
		return 0;
	for (struct tls_cert *c = t->proofs; c; c = c->next)
		if (tls_cert_names(&c->crt, str_n((const char *)name, len)))
			return mbedtls_ssl_set_hs_own_cert(ssl, &c->crt, &c->key);
	return 0;
}

int tls_ctx_add_proof(struct tls_ctx *t, const char *cert_pem, const char *key_pem, struct err *e)
{
	static const char *const protocols[] = { "h2", "http/1.1", "http/1.0", ALPN_PROOF_PROTOCOL, NULL };
	struct tls_cert *c;
	int rc = tls_cert_read(cert_pem, key_pem, &c, e);
	if (rc != 0)
		return rc;
	c->next = t->proofs;             /* the newest for a name wins */
	t->proofs = c;
	rc = mbedtls_ssl_conf_alpn_protocols(&t->conf, (const char **)(uintptr_t)protocols);
	mbedtls_ssl_conf_set_user_data_p(&t->conf, t);
	mbedtls_ssl_conf_cert_cb(&t->conf, tls_on_greeting);
	return rc == 0 ? 0 : tls_err(e, E_INVALID, rc, "set the ALPN protocols");
}

void tls_ctx_free(struct tls_ctx *t)
{
	if (!t || --t->refs > 0)
		return;
	map_each(&t->more, entry)
		tls_cert_unref(entry->value);
	map_fini(&t->more);
	tls_certs_free(t->proofs);
	mbedtls_ssl_config_free(&t->conf);
	mbedtls_x509_crt_free(&t->ca);
	mbedtls_x509_crt_free(&t->own);
	mbedtls_pk_free(&t->key);
	if (t->kept) {
		free(t->kept->peer);
		free(t->kept->session);
	}
	free(t->kept);
	record_spares_fini(&t->spares);
	free(t->cert_file);
	free(t);
}

const struct tls_counts *tls_ctx_counts(const struct tls_ctx *t) { return &t->counts; }

/* ---- Connections ---- */

static int tls_on_send(void *arg, const unsigned char *data, size_t len)
{
	struct tls_conn *c = arg;
	ssize_t n = send(c->fd, data, len, MSG_NOSIGNAL);
	if (n >= 0)
		return (int)n;
	if (errno == EAGAIN || errno == EINTR)
		return MBEDTLS_ERR_SSL_WANT_WRITE;
	c->socket_failed = true;
	return errno == EPIPE || errno == ECONNRESET ? MBEDTLS_ERR_NET_CONN_RESET : MBEDTLS_ERR_NET_SEND_FAILED;
}

static int tls_recv(struct tls_conn *c, unsigned char *data, size_t size)
{
	ssize_t n = recv(c->fd, data, size, 0);
	c->read_fin = n == 0;
	if (n >= 0)
		return (int)n;
	if (errno == EAGAIN || errno == EINTR)
		return MBEDTLS_ERR_SSL_WANT_READ;
	c->socket_failed = true;
	return errno == ECONNRESET ? MBEDTLS_ERR_NET_CONN_RESET : MBEDTLS_ERR_NET_RECV_FAILED;
}

static int tls_on_recv(void *arg, unsigned char *data, size_t size)
{
	struct tls_conn *c = arg;
	const size_t len = MIN(size, c->ahead.len);
	if (len == 0)
		return tls_recv(c, data, size);
	memcpy(data, c->ahead.data, len);
	buf_drop(&c->ahead, len);
	if (c->ahead.len == 0)
		buf_fini(&c->ahead);
	return (int)len;
}

bool tls_read_ahead(struct tls_conn *c)
{
	if (tls_pending(c))
		return false;
	const int n = tls_recv(c, buf_room(&c->ahead, AHEAD_BYTES), AHEAD_BYTES);
	if (n > 0)
		buf_grew(&c->ahead, (size_t)n);
	else
		buf_fini(&c->ahead);         /* tls_read finds the same end */
	return n > 0 && n < AHEAD_BYTES;
}

/*
 * SNI may carry a name but not an address (RFC 6066 section 3), and strict servers disconnect if it
 * does. Mbed TLS uses one field for both SNI and verification, so tls_shake sets the address just
 * before the certificate is checked.
 */
static int tls_set_server(struct tls_conn *c, const char *server)
{
	struct in6_addr any;
	struct str name = str_of(server);
	if (!server)
		return mbedtls_ssl_set_hostname(&c->ssl, NULL);
	if (str_starts(name, STR("[")) && str_ends(name, STR("]")))
		name = str_n(name.p + 1, name.len - 2);
	else if (name.len > 1 && str_ends(name, STR(".")))
		name.len--;                          /* "example.com.": neither SNI nor certificates have the dot */
	AUTO_FREE char *text = str_dup(name);
	if (inet_pton(AF_INET, text, &any) != 1 && inet_pton(AF_INET6, text, &any) != 1)
		return mbedtls_ssl_set_hostname(&c->ssl, text);
	c->address = MOVE(text);
	return mbedtls_ssl_set_hostname(&c->ssl, NULL);
}

/*
 * See tls_config.cert_file. Handshakes in progress are not disturbed: they refer to &t->own, and
 * the key stays.
 */
static void tls_take_renewed(struct tls_ctx *t)
{
	AUTO_FREE char *pem = NULL;
	struct err e;
	mbedtls_x509_crt other;
	int64_t end_us = t->cert_file ? tls_cert_end_us(&t->own) : INT64_MAX;
	if (end_us > time_unix_us() + EXPIRES_SOON_US || file_read(t->cert_file, &pem, &e) != 0)
		return;
	mbedtls_x509_crt_init(&other);
	if (tls_certs_parse(&other, pem) == 0 && !other.next && tls_cert_end_us(&other) > end_us &&
	    WITH_RANDOM(mbedtls_pk_check_pair, &other.pk, &t->key) == 0) {
		mbedtls_x509_crt old = t->own;
		t->own = other;
		t->own.next = MOVE(old.next);    /* the CA */
		other = old;
	}
	mbedtls_x509_crt_free(&other);
}

struct tls_conn *tls_conn_new(struct tls_ctx *ctx, int fd, const char *server_name, struct err *e)
{
	struct tls_conn *c = xcalloc(1, sizeof *c);
	tls_take_renewed(ctx);
	mbedtls_ssl_init(&c->ssl);
	buf_init(&c->ahead, AHEAD_BYTES);
	c->fd = fd;
	c->ctx = ctx;
	ctx->refs++;
	int rc = mbedtls_ssl_setup(&c->ssl, &ctx->conf);
	if (rc == 0)
		rc = tls_set_server(c, server_name);
	if (rc != 0) {
		(void)tls_err(e, E_INVALID, rc, "begin TLS");
		tls_conn_free(c);
		return NULL;
	}
	mbedtls_ssl_set_bio(&c->ssl, c, tls_on_send, tls_on_recv, NULL);
	tls_offer(c);
	return c;
}

void tls_conn_free(struct tls_conn *c)
{
	if (!c)
		return;
	record_stubs_detach(&c->ssl, &c->stubs);
	mbedtls_ssl_free(&c->ssl);
	if (c->ctx->refs <= 2)                   /* the owner's and this one: no other connection needs them */
		record_spares_fini(&c->ctx->spares);
	tls_ctx_free(c->ctx);
	buf_fini(&c->ahead);
	free(c->address);
	free(c->resumed);
	free(c);
}

static int tls_verify_failed(const struct tls_conn *c, struct err *e)
{
	uint32_t flags = mbedtls_ssl_get_verify_result(&c->ssl);
	char text[256] = "";
	if (flags == MBEDTLS_X509_BADCERT_OTHER)
		return err_set(e, E_DENIED, "the peer's certificate is not accepted: the name constraints of its authority do not allow it");
	(void)mbedtls_x509_crt_verify_info(text, sizeof text, "", flags);
	struct str first = str_of(text);
	first = str_cut(&first, '\n');
	return err_set(e, E_DENIED, "the peer's certificate is not accepted: " STR_FMT, STR_ARG(first));
}

static enum tls_io tls_result(const struct tls_conn *c, int rc, struct err *e)
{
	switch (rc) {
	case MBEDTLS_ERR_SSL_WANT_READ:
		return TLS_WANT_READ;
	case MBEDTLS_ERR_SSL_WANT_WRITE:
		return TLS_WANT_WRITE;
	case MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY:
		(void)err_set(e, E_CLOSED, "the peer has ended the connection");
		return TLS_EOF;
	case MBEDTLS_ERR_X509_CERT_VERIFY_FAILED:
		(void)tls_verify_failed(c, e);
		break;
	case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
		(void)err_set(e, E_DENIED, "the peer refused with a TLS alert; see its log");
		break;
	case MBEDTLS_ERR_SSL_CONN_EOF:
	case MBEDTLS_ERR_NET_CONN_RESET:
		(void)err_set(e, E_CLOSED, "the peer has dropped the connection");
		break;
	case MBEDTLS_ERR_SSL_INVALID_RECORD:
	case MBEDTLS_ERR_SSL_INVALID_MAC:
	case MBEDTLS_ERR_SSL_UNEXPECTED_MESSAGE:
	case MBEDTLS_ERR_SSL_DECODE_ERROR:
	case MBEDTLS_ERR_SSL_ILLEGAL_PARAMETER:
	case MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION:
		(void)tls_err(e, E_MALFORMED, rc, "TLS");
		break;
	default:
		(void)tls_err(e, E_IO, rc, "TLS");
	}
	return TLS_FAILED;
}

static void tls_enter(struct tls_conn *c) { record_buffers_take(&c->ssl, &c->stubs, &c->ctx->spares); }
static void tls_leave(struct tls_conn *c) { record_buffers_return(&c->ssl, &c->stubs, &c->ctx->spares); }

static int tls_shake(struct tls_conn *c)
{
	const int *state = &c->ssl.MBEDTLS_PRIVATE(state);
	int rc = 0;
	if (!c->address)
		return mbedtls_ssl_handshake(&c->ssl);
	while (rc == 0 && *state != MBEDTLS_SSL_HANDSHAKE_OVER) {
		if (*state == MBEDTLS_SSL_SERVER_CERTIFICATE)
			rc = mbedtls_ssl_set_hostname(&c->ssl, c->address);
		if (rc == 0)
			rc = mbedtls_ssl_handshake_step(&c->ssl);
	}
	return rc;
}

enum tls_io tls_handshake(struct tls_conn *c, struct err *e)
{
	c->ctx->shaking = c;
	tls_enter(c);
	int rc = tls_shake(c);
	tls_leave(c);
	c->ctx->shaking = NULL;
	if (rc != 0) {
		enum tls_io io = tls_result(c, rc, e);
		if (rc == MBEDTLS_ERR_SSL_BAD_INPUT_DATA && !c->ctx->server)
			(void)err_set(e, E_TOOBIG, "the peer's certificates have more than the 16 KB that a handshake may take; "
				      "give it a certificate with fewer names");
		if (io == TLS_FAILED && e->code != E_CLOSED && c->ctx->kept)
			c->ctx->kept->len = 0;       /* retry without the ticket, in case it was the cause */
		return io;
	}
	if (c->ctx->pinned && mbedtls_ssl_get_verify_result(&c->ssl) != 0) {
		(void)tls_verify_failed(c, e);
		return TLS_FAILED;
	}
	if (c->ctx->server)
		record_handshake_free(&c->ssl);
	(*(tls_resumed(c) ? &c->ctx->counts.resumed : &c->ctx->counts.full))++;
	if (mbedtls_ssl_get_version_number(&c->ssl) == MBEDTLS_SSL_VERSION_TLS1_2)
		tls_keep(c);                     /* with TLS 1.3, tickets arrive later */
	return TLS_OK;
}

enum tls_io tls_read(struct tls_conn *c, void *data, size_t size, size_t *out_len, struct err *e)
{
	tls_enter(c);
	int rc = mbedtls_ssl_read(&c->ssl, data, size);
	if (rc == MBEDTLS_ERR_SSL_WANT_READ && mbedtls_ssl_check_pending(&c->ssl))
		/* the first call only noticed a ticket; this one reads it */
		rc = mbedtls_ssl_read(&c->ssl, data, size);
	while (rc == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET) {
		tls_keep(c);
		rc = mbedtls_ssl_read(&c->ssl, data, size);
	}
	tls_leave(c);
	if (rc == 0)
		rc = MBEDTLS_ERR_SSL_CONN_EOF;
	if (rc < 0)
		return tls_result(c, rc, e);
	*out_len = (size_t)rc;
	return TLS_OK;
}

enum tls_io tls_write(struct tls_conn *c, const void *data, size_t len, size_t *out_len, struct err *e)
{
	if (c->write_len) {
		assert(len >= c->write_len);
		len = c->write_len;
	}
	tls_enter(c);
	int rc = mbedtls_ssl_write(&c->ssl, data, len);
	tls_leave(c);
	c->write_len = rc == MBEDTLS_ERR_SSL_WANT_WRITE || rc == MBEDTLS_ERR_SSL_WANT_READ ? len : 0;
	if (rc < 0)
		return tls_result(c, rc, e);
	*out_len = (size_t)rc;
	return TLS_OK;
}

enum tls_io tls_close_notify(struct tls_conn *c)
{
	struct err e;
	tls_enter(c);
	int rc = mbedtls_ssl_close_notify(&c->ssl);
	tls_leave(c);
	return rc == 0 ? TLS_OK : tls_result(c, rc, &e);
}

bool tls_ended_by_fin(const struct tls_conn *c) { return c && c->read_fin && !c->socket_failed; }

bool tls_pending(const struct tls_conn *c) { return c->ahead.len > 0 || mbedtls_ssl_check_pending(&c->ssl) != 0; }
