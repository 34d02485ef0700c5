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
#include "net/http/acme_renewer.h"
#include "net/tls/public.h"
#include "roles/edge/edge_int.h"
#include "roles/node/machine/authorities.h"

#define LOOK_US HOUR

struct edge_acme {
	struct edge *edge;
	struct edge_acme_config config;      /* its strings are borrowed */
	struct acme_renewer renewer;
	struct map valid;                    /* hosts whose file needs no renewal, so it is not read again */
	int64_t valid_until_us;              /* when `valid` is forgotten */
};

static char *file_of(const struct edge_acme *a, const char *host) { return xasprintf("%s/%s.pem", a->config.dir, host); }

/* Whether a CA can certify the host: it must be a dotted DNS name and not a wildcard. */
static bool can_be_certified(const char *host)
{
	const char *last = strrchr(host, '.');
	return host[0] != '*' && last && last[1] != '\0' && (last[1] < '0' || last[1] > '9');
}

static bool is_due(const struct edge_acme *a, const char *host)
{
	AUTO_FREE char *path = file_of(a, host);
	AUTO_FREE char *pem = NULL;
	struct err e;
	if (file_read(path, &pem, &e) != 0)
		return !a->edge->tls || !tls_ctx_covers(a->edge->tls, str_of(host));
	return acme_renewer_is_due(&a->renewer, pem);
}

/* Return the next host that needs a certificate and has not failed recently, or NULL. */
static const char *next_host(struct acme_renewer *renewer)
{
	struct edge_acme *a = container_of(renewer, struct edge_acme, renewer);
	const struct edge *e = a->edge;
	int64_t now_us = loop_now_us(e->loop);
	if (now_us >= a->valid_until_us) {
		map_fini(&a->valid);
		a->valid_until_us = now_us + LOOK_US;
	}
	for (const struct edge_route *r = e->table.routes; r && !e->stopping; r = r->next) {
		if (r->service->rules.acme == EDGE_NO)
			continue;
		if (!can_be_certified(r->host) || acme_renewer_waits(renewer, r->host) || map_find_c(&a->valid, r->host))
			continue;
		if (is_due(a, r->host))
			return r->host;
		(void)map_put_c(&a->valid, r->host, a);
	}
	return NULL;
}

static int store(struct acme_renewer *r, const char *host, const char *pem, struct err *e)
{
	struct edge_acme *a = container_of(r, struct edge_acme, renewer);
	AUTO_FREE char *path = file_of(a, host);
	const int rc = file_write(path, 0600, str_of(pem), e);
	return rc == 0 ? edge_certs_again(a->edge, e) : rc;
}

static void prove(void *r, const char *cert_pem, const char *key_pem)
{
	edge_certs_prove(container_of(r, struct edge_acme, renewer)->edge, cert_pem, key_pem);
}

void edge_acme_look(struct edge_acme *a)
{
	if (a && a->edge->shared.worker == 0)
		acme_renewer_look(&a->renewer, 0);
}

/* ---- start ---- */

/* Use the secret shared by all edges, or else our own, which is stored with the certificates. */
static int find_secret(struct edge_acme *a, struct err *e)
{
	const char *given = getenv("HAPROXY_ACME_SECRET");
	AUTO_FREE char *path = xasprintf("%s/secret", a->config.dir);
	AUTO_FREE char *text = NULL;
	char hex[2 * sizeof(a->renewer.secret) + 1];
	if (given && *given) {
		sha256(given, strlen(given), a->renewer.secret);
		return 0;
	}
	if (file_read(path, &text, e) == 0 && strlen(text) == sizeof(hex) - 1 && hex_decode(text, a->renewer.secret, sizeof(a->renewer.secret)))
		return 0;
	rnd_bytes(a->renewer.secret, sizeof(a->renewer.secret));
	hex_encode(a->renewer.secret, sizeof(a->renewer.secret), hex);
	return file_write(path, 0600, str_of(hex), e);
}

struct edge_acme *edge_acme_new(struct edge *edge, const struct edge_acme_config *c, struct err *e)
{
	struct edge_acme *a = xcalloc(1, sizeof(*a));
	AUTO_BUF struct buf ca = BUF_INIT;
	*a = (struct edge_acme){ .edge = edge, .config = *c };
	a->renewer = (struct acme_renewer){ .loop = edge->loop, .directory = c->directory, .contact = c->contact, .retry_us = MINUTE,
					    .retry_max_us = DAY, .next = next_host, .store = store, .prove = prove };
	int rc = mkdir(c->dir, 0700) == 0 || access(c->dir, W_OK) == 0
			 ? 0
			 : err_sys(e, "use certificate directory '%s'", c->dir);
	if (rc == 0)
		rc = find_secret(a, e);
	if (rc == 0)
		rc = read_authorities(c->ca_file, &ca, e);
	if (rc == 0)
		rc = tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .ca_pem = buf_cstr(&ca) }, &a->renewer.tls, e);
	if (rc == 0)
		rc = acme_thumbprint(a->renewer.secret, edge->thumbprint, e);
	if (rc == 0)
		return a;
	edge_acme_free(a);
	return NULL;
}

void edge_acme_free(struct edge_acme *a)
{
	if (!a)
		return;
	acme_renewer_fini(&a->renewer);
	map_fini(&a->valid);
	free(a);
}
