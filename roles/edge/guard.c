/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rate limits and authentication of the edge. Hashing a password deliberately takes milliseconds,
 * so it runs in a thread. Digests of accepted passwords are cached, so only a client's first
 * request waits.
 */
#include "net/base/base64.h"
#include "net/http/http.h"
#include "net/limits.h"
#include "net/tls/htpasswd.h"
#include "roles/edge/conn_int.h"

bool edge_guard_rate(struct edge_svc *s, uint32_t client_id, int64_t now_us)
{
	return s->rules.rate == 0 || edge_shared_admit(&s->edge->shared, s->slot, client_id, s->rules.rate, now_us);
}

/* ---- passwords ---- */

/* Return the Basic credentials as "user:password", or a slice with p = NULL. */
static struct str credentials(const struct http_headers *h, struct arena *a)
{
	struct str value = http_header_get(h, "Authorization"), scheme = str_cut(&value, ' ');
	size_t len = 0;
	value = str_trim(value);
	if (!value.p || !str_ieq(scheme, STR("Basic")))
		return (struct str){ NULL, 0 };
	uint8_t *out = arena_alloc(a, base64_room(value.len));
	return base64_read(value, out, &len) ? str_n((const char *)out, len) : (struct str){ NULL, 0 };
}

static bool fitted_lately(const struct edge_svc *s, const uint8_t digest[32])
{
	for (size_t i = 0; i < ARRAY_LEN(s->passwords); i++)
		if (memcmp(s->passwords[i], digest, 32) == 0)
			return true;
	return false;
}

struct edge_check {
	struct work work;
	struct edge *edge;
	struct edge_conn *conn;          /* NULL: the client has disconnected */
	edge_checked_fn *checked;
	char *password, *hash;
	uint8_t digest[32];
	bool fits;
};

static void check_free(struct edge_check *k)
{
	k->edge->checks--;
	free(k->password);
	free(k->hash);
	free(k);
}

static void check_run(struct work *w)
{
	struct edge_check *k = container_of(w, struct edge_check, work);
	k->fits = htpasswd_fits(str_of(k->password), str_of(k->hash));
}

static void check_done(struct work *w)
{
	struct edge_check *k = container_of(w, struct edge_check, work);
	struct edge_conn *c = k->conn;
	if (c) {
		struct edge_svc *s = c->svc;
		c->check = NULL;
		if (k->fits)
			memcpy(s->passwords[s->password_next++ % ARRAY_LEN(s->passwords)], k->digest, sizeof(k->digest));
		k->checked(c, k->fits ? EDGE_FITS : EDGE_WRONG);
	}
	check_free(k);
}

enum edge_password edge_guard_password(struct edge_conn *c, const struct edge_rules *r, edge_checked_fn *checked)
{
	struct str given = credentials(&c->head.headers, &c->arena), password = given;
	struct str user = str_cut(&password, ':');
	uint8_t digest[32];
	c->realm = arena_strdup(&c->arena, r->realm);
	const struct str hash = edge_rules_hash_of(r, user);
	if (!password.p || !hash.p)
		return EDGE_WRONG;
	hmac_sha256(hash, password, digest);
	if (fitted_lately(c->svc, digest))
		return EDGE_FITS;
	if (c->edge->checks >= LIMIT_EDGE_CHECKS)
		return EDGE_BUSY;
	struct edge_check *k = xcalloc(1, sizeof(*k));
	*k = (struct edge_check){ .edge = c->edge, .conn = c, .checked = checked, .password = str_dup(password), .hash = str_dup(hash) };
	memcpy(k->digest, digest, sizeof(digest));
	c->edge->checks++;
	c->check = k;
	work_submit(c->edge->loop, &k->work, check_run, check_done);
	return EDGE_LATER;
}

void edge_guard_leave(struct edge_conn *c)
{
	struct edge_check *k = MOVE(c->check);
	if (!k)
		return;
	k->conn = NULL;
	if (work_cancel(&k->work))
		check_free(k);
}
