/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Obtains a certificate for each virtual host with ACME, one at a time, and renews it when a third
 * of its lifetime is left. Certificates are stored as HOST.pem in a directory; on a volume they
 * survive a restart.
 *
 * The CA validates a host on port 80, then on port 443. If several edges serve the host, all must
 * answer the challenge, which requires the same HAPROXY_ACME_SECRET. A single edge needs none. Only
 * the first worker contacts the CA; all workers answer its challenges.
 */
#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/http/acme.h"
#include "net/tls/issue.h"
#include "net/tls/public.h"
#include "roles/edge/edge_int.h"
#include "roles/node/machine/authorities.h"

#define LOOK_US HOUR
#define BETWEEN_US (2 * SEC)             /* delay between two hosts */
#define RETRY_US MINUTE                  /* quadruples up to a day; CAs limit failures per hour */

struct edge_acme {
	struct edge *edge;
	struct edge_acme_config config;      /* its strings are borrowed */
	uint8_t secret[32];
	struct tls_ctx *tls;                 /* verifies the ACME directory */
	struct acme *running;
	char host[256];                      /* the host of the running order */
	struct map failed;                   /* host -> struct acme_failure */
	struct map valid;                    /* hosts whose file needs no renewal, so it is not read again */
	int64_t valid_until_us;              /* when `valid` is forgotten */
	struct loop_timer timer;
};

struct acme_failure { int64_t pause_us, until_us; };

static void on_timer(struct loop_timer *t);

static char *file_of(const struct edge_acme *a, const char *host) { return xasprintf("%s/%s.pem", a->config.dir, host); }

/* Whether a CA can certify the host: it must be a dotted DNS name and not a wildcard. */
static bool can_be_certified(const char *host)
{
	const char *last = strrchr(host, '.');
	return host[0] != '*' && last && last[1] != '\0' && (last[1] < '0' || last[1] > '9');
}

static bool is_due(const struct edge_acme *a, const char *host, int64_t unix_us)
{
	AUTO_FREE char *path = file_of(a, host);
	AUTO_FREE char *pem = NULL;
	struct err e;
	int64_t from_us, until_us;
	if (file_read(path, &pem, &e) != 0)
		return !a->edge->tls || !tls_ctx_covers(a->edge->tls, str_of(host));
	return issue_times(pem, &from_us, &until_us, &e) != 0 || unix_us > from_us + (until_us - from_us) / 3 * 2;
}

/* Return the next host that needs a certificate and has not failed recently, or NULL. */
static const char *next_host(struct edge_acme *a)
{
	const struct edge *e = a->edge;
	int64_t now_us = loop_now_us(e->loop);
	if (now_us >= a->valid_until_us) {
		map_fini(&a->valid);
		a->valid_until_us = now_us + LOOK_US;
	}
	for (const struct edge_route *r = e->table.routes; r; r = r->next) {
		const struct acme_failure *f = map_find_c(&a->failed, r->host);
		if (r->service->rules.acme == EDGE_NO)
			continue;
		if (!can_be_certified(r->host) || (f && f->until_us > now_us) || map_find_c(&a->valid, r->host))
			continue;
		if (is_due(a, r->host, loop_unix_us(e->loop)))
			return r->host;
		(void)map_put_c(&a->valid, r->host, a);
	}
	return NULL;
}

static void note_failure(struct edge_acme *a, int64_t wait_us, const struct err *e)
{
	struct acme_failure *f = map_find_c(&a->failed, a->host);
	if (!f) {
		f = xcalloc(1, sizeof(*f));
		f->pause_us = RETRY_US;
		(void)map_put_c(&a->failed, a->host, f);
	}
	wait_us = MAX(wait_us, f->pause_us);
	LOG(WARN, "no certificate for a virtual host", "host=%s again_s=%lld reason=\"%s\"", a->host, (long long)(wait_us / SEC), e->text);
	f->until_us = loop_now_us(a->edge->loop) + wait_us;
	f->pause_us = MIN(f->pause_us * 4, (int64_t)DAY);
}

static void on_done(void *arg, const char *cert_pem, const char *key_pem, const struct err *failed)
{
	struct edge_acme *a = arg;
	struct err e = *failed;
	int64_t wait_us = acme_wait_us(MOVE(a->running));
	if (e.code == 0) {
		AUTO_FREE char *path = file_of(a, a->host);
		AUTO_FREE char *text = xasprintf("%s\n%s", cert_pem, key_pem);
		if (file_write(path, 0600, str_of(text), &e) == 0)
			(void)edge_certs_again(a->edge, &e);
		explicit_bzero(text, strlen(text));
	}
	if (e.code == 0) {
		LOG(INFO, "a new certificate", "host=%s", a->host);
		free(map_remove_c(&a->failed, a->host));
	} else {
		note_failure(a, wait_us, &e);
	}
	loop_timer_start(a->edge->loop, &a->timer, BETWEEN_US, on_timer);
}

static void prove(void *arg, const char *cert_pem, const char *key_pem)
{
	edge_certs_prove(((const struct edge_acme *)arg)->edge, cert_pem, key_pem);
}

static void on_timer(struct loop_timer *t)
{
	struct edge_acme *a = container_of(t, struct edge_acme, timer);
	const char *host = a->running || a->edge->stopping ? NULL : next_host(a);
	loop_timer_start(t->loop, t, map_count(&a->failed) > 0 ? RETRY_US : LOOK_US, on_timer);
	if (!host)
		return;
	(void)str_put(a->host, sizeof(a->host), str_of(host));
	struct acme_config c = { .loop = t->loop, .directory = a->config.directory, .contact = a->config.contact, .hosts = a->host,
				 .secret = a->secret, .tls = a->tls, .done = on_done, .prove = prove, .arg = a };
	a->running = acme_start(&c);
}

void edge_acme_look(struct edge_acme *a)
{
	if (a && !a->running && a->edge->shared.worker == 0)
		loop_timer_start(a->edge->loop, &a->timer, 0, on_timer);
}

/* ---- start ---- */

/* Use the secret shared by all edges, or else our own, which is stored with the certificates. */
static int find_secret(struct edge_acme *a, struct err *e)
{
	const char *given = getenv("HAPROXY_ACME_SECRET");
	AUTO_FREE char *path = xasprintf("%s/secret", a->config.dir);
	AUTO_FREE char *text = NULL;
	char hex[2 * sizeof(a->secret) + 1];
	if (given && *given) {
		sha256(given, strlen(given), a->secret);
		return 0;
	}
	if (file_read(path, &text, e) == 0 && strlen(text) == sizeof(hex) - 1 && hex_decode(text, a->secret, sizeof(a->secret)))
		return 0;
	rnd_bytes(a->secret, sizeof(a->secret));
	hex_encode(a->secret, sizeof(a->secret), hex);
	return file_write(path, 0600, str_of(hex), e);
}

struct edge_acme *edge_acme_new(struct edge *edge, const struct edge_acme_config *c, struct err *e)
{
	struct edge_acme *a = xcalloc(1, sizeof(*a));
	AUTO_BUF struct buf ca = BUF_INIT;
	*a = (struct edge_acme){ .edge = edge, .config = *c };
	int rc = mkdir(c->dir, 0700) == 0 || access(c->dir, W_OK) == 0
			 ? 0
			 : err_sys(e, "use certificate directory '%s'", c->dir);
	if (rc == 0)
		rc = find_secret(a, e);
	if (rc == 0)
		rc = read_authorities(c->ca_file, &ca, e);
	if (rc == 0)
		rc = tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&ca) }, &a->tls, e);
	if (rc == 0)
		rc = acme_thumbprint(a->secret, edge->thumbprint, e);
	if (rc == 0)
		return a;
	edge_acme_free(a);
	return NULL;
}

void edge_acme_free(struct edge_acme *a)
{
	if (!a)
		return;
	loop_timer_stop(&a->timer);
	acme_cancel(a->running);
	tls_ctx_free(a->tls);
	map_each(&a->failed, entry)
		free(entry->value);
	map_fini(&a->failed);
	map_fini(&a->valid);
	explicit_bzero(a->secret, sizeof(a->secret));
	free(a);
}
