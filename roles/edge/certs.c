/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The edge's certificates: PEM with their keys, from the environment, files and directories, and
 * from the masters' bundle. The operator's own win over those from ACME. Files are polled, and only
 * changed certificates are parsed. New connections use them; if one is unusable, the previous
 * certificates stay in use. The first worker to see a change announces it on the board, and the
 * others reload before their next handshake.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/tls/alpn_proof.h"
#include "net/tls/issue.h"
#include "net/tls/public.h"
#include "roles/edge/edge_int.h"

#define PEM_BYTES_MAX (1024 * 1024)
#define LOOK_US SEC
#define PLACEHOLDER_DAYS 365
#define KEY "PRIVATE KEY-----"           /* ends the first and the last line of a key */
#define CERT "-----BEGIN CERTIFICATE"

static const char *const protocols[] = { "h2", "http/1.1", "http/1.0", NULL };

/* A service's certificate for its own port. */
struct own_cert {
	char *path;                      /* owned */
	struct tls_ctx *tls;             /* owned; NULL: the file cannot be used */
	uint64_t mark;                   /* fingerprint of the file when it was read */
	bool http;
};

/* ---- files ---- */

/* Read an environment variable, where newlines may be written as "\n". Returns false if it is empty. */
static bool read_variable(const char *name, struct buf *out)
{
	const char *value = getenv(name);
	for (const char *c = value; c && *c; c++) {
		bool escaped = c[0] == '\\' && c[1] == 'n';
		(void)buf_putc(out, escaped ? '\n' : *c);
		c += escaped;
	}
	return out->len > 0;
}

/* Marathon-LB writes HAPROXY_SSL_CERTn to /etc/ssl/certn.pem, and labels and flags name that file. */
static bool read_variable_of(const char *path, struct buf *out)
{
	static const char start[] = "/etc/ssl/cert";
	char name[32];
	if (!cstr_starts(path, start))
		return false;
	const char *number = path + strlen(start);
	int digits = (int)strspn(number, "0123456789");
	(void)snprintf(name, sizeof(name), "HAPROXY_SSL_CERT%.*s", digits, number);
	return cstr_eq(number + digits, ".pem") && read_variable(name, out);
}

static int read_pem(const char *path, struct buf *out, struct err *e)
{
	if (read_variable_of(path, out))
		return 0;
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (read_whole(fd, out) == 0)
		return 0;
	if (errno != EFBIG)
		return err_sys(e, "read certificate '%s'", path);
	return err_set(e, E_TOOBIG, "certificate '%s' is larger than %d bytes", path, PEM_BYTES_MAX);
}

static int by_name(const struct dirent **a, const struct dirent **b) { return strcmp((*a)->d_name, (*b)->d_name); }
static int is_pem(const struct dirent *d) { return str_ends(str_of(d->d_name), STR(".pem")); }

typedef int file_fn(void *arg, const char *path, struct err *err);

/* Call fn for each NAME.pem in the directory, in name order. */
static int each_of_directory(const char *path, file_fn *fn, void *arg, struct err *err)
{
	struct dirent **rows = NULL;
	int count = scandir(path, &rows, is_pem, by_name),
	    rc = count < 0 ? err_sys(err, "read certificate directory '%s'", path) : 0;
	for (int i = 0; i < count; i++) {
		AUTO_FREE char *file = xasprintf("%s/%s", path, rows[i]->d_name);
		rc = rc == 0 ? fn(arg, file, err) : rc;
		free(rows[i]);
	}
	free(rows);
	return rc;
}

/*
 * Call fn for each file of a comma-separated list of files and directories. Stops at the first
 * error.
 */
static int each_file(const char *paths, file_fn *fn, void *arg, struct err *err)
{
	int rc = 0;
	for (struct str rest = str_of(paths); rest.p && rc == 0; ) {
		AUTO_FREE char *path = str_dup(str_trim(str_cut(&rest, ',')));
		struct stat st;
		if (*path)
			rc = stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? each_of_directory(path, fn, arg, err) : fn(arg, path, err);
	}
	return rc;
}

/* Mix the file into a fingerprint that changes when any file is replaced or modified. */
static int add_mark(void *arg, const char *path, struct err *err UNUSED)
{
	uint64_t *mark = arg;
	struct stat st;
	int64_t facts[4] = { 0 };
	if (stat(path, &st) == 0)
		memcpy(facts, (int64_t[]){ (int64_t)st.st_ino, st.st_size, st.st_ctim.tv_sec, st.st_ctim.tv_nsec }, sizeof(facts));
	*mark = *mark * 31 + map_hash(path, strlen(path)) + map_hash(facts, sizeof(facts));
	return 0;
}

static uint64_t mark_of(const char *paths)
{
	uint64_t mark = 0;
	struct err e;
	(void)each_file(paths, add_mark, &mark, &e);     /* an unreadable directory counts as empty */
	return mark;
}

/* ---- virtual hosts ---- */

/* Return the end of the first key in a PEM text, or NULL. */
static const char *key_end(const char *pem)
{
	const char *first_line = strstr(pem, KEY), *last_line = first_line ? strstr(first_line + 1, KEY) : NULL;
	return last_line ? last_line + strlen(KEY) : NULL;
}

/* Whether the text begins with the certificate of the key that ends at `end`. */
static bool is_pair(const char *pem, const char *end)
{
	AUTO_FREE char *pair = str_dup(str_n(pem, (size_t)(end - pem)));
	struct tls_ctx *tls = NULL;
	struct err e;
	int rc = tls_ctx_new(&(struct tls_config){ .server = true, .cert_pem = pair, .key_pem = pair }, &tls, &e);
	tls_ctx_free(tls);
	explicit_bzero(pair, (size_t)(end - pem));
	return rc == 0;
}

/*
 * Return the length of the first certificate chain and its key. A PEM text may hold several, each
 * with its key before or after the chain. A chain after its key ends at the next key, or at an
 * earlier certificate that belongs to the next key.
 */
static size_t pair_length(const char *pem)
{
	const char *end = key_end(pem), *next = end ? strstr(end, KEY) : NULL, *own = strstr(pem, CERT);
	if (!own || !next)
		return strlen(pem);
	if (own < end)
		return (size_t)(end - pem);
	const char *next_end = key_end(end);
	for (const char *c = strstr(own + 1, CERT); next_end && c && c < next; c = strstr(c + 1, CERT))
		if (is_pair(c, next_end))
			return (size_t)(c - pem);
	while (next > end && *next != '\n')
		next--;
	return (size_t)(next - pem);
}

/* Certificates with their keys, gathered for one context. */
struct cert_list {
	struct arena arena;
	struct cert_text { char *pem; const char *from; } *rows;
	size_t count, cap;
};

static void cert_list_fini(struct cert_list *l)
{
	for (size_t i = 0; i < l->count; i++)
		explicit_bzero(l->rows[i].pem, strlen(l->rows[i].pem));
	arena_fini(&l->arena);
}
#define AUTO_CERTS __attribute__((cleanup(cert_list_fini)))

static void add_text(struct cert_list *l, const char *pem, const char *from)
{
	do {
		size_t len = pair_length(pem);
		ARRAY_GROW_IN(&l->arena, l->rows, l->count, l->cap, 16);
		l->rows[l->count++] = (struct cert_text){ arena_str(&l->arena, str_n(pem, len)), arena_strdup(&l->arena, from) };
		pem += len;
	} while (strstr(pem, KEY));
}

static void add_variables(struct cert_list *l)
{
	for (int i = -1; i <= 100; i++) {
		AUTO_BUF struct buf pem = BUF_INIT;
		const char *name = i < 0 ? "HAPROXY_SSL_CERT" : arena_printf(&l->arena, "HAPROXY_SSL_CERT%d", i);
		if (read_variable(name, &pem))
			add_text(l, buf_cstr(&pem), name);
	}
}

static int add_file(void *arg, const char *path, struct err *err)
{
	AUTO_BUF struct buf pem;
	buf_init(&pem, PEM_BYTES_MAX);
	int rc = read_pem(path, &pem, err);
	if (rc == 0)
		add_text(arg, buf_cstr(&pem), path);
	return rc;
}

/* Also takes the bundle's other contents. On a server it is missing until the master has started. */
static int add_bundle(struct edge *e, struct cert_list *l, struct err *err)
{
	AUTO_BUF struct buf text = { .max = LIMIT_TASK_SECRETS_BYTES };
	AUTO_FD int fd = open(e->bundle_path, O_RDONLY | O_CLOEXEC);
	struct arena *texts = &e->bundle_texts;
	struct edge_bundle b;
	if (read_whole(fd, &text) != 0)
		return edge_awaits_master(e) ? 0 : err_sys(err, "read '%s'", e->bundle_path);
	if (edge_bundle_read(&l->arena, buf_view(&text), &b, err) != 0)
		return err_wrap(err, "read '%s'", e->bundle_path);
	for (size_t i = 0; i < b.cert_count; i++)
		add_text(l, b.certs[i], "the cluster");
	bool tickets = b.ticket_secret && hex_decode(b.ticket_secret, e->ticket_secret, sizeof(e->ticket_secret));
	arena_reset(texts);
	e->bundle = (struct edge_bundle){
		.thumbprint = arena_strdup(texts, b.thumbprint), .ticket_secret = tickets ? arena_strdup(texts, b.ticket_secret) : NULL,
		.names = arena_strdup(texts, b.names), .machine = arena_strdup(texts, b.machine),
	};
	return 0;
}

/*
 * Names without a certificate get one that nobody trusts. A CDN that forces HTTPS sends ACME's first
 * challenge to port 443, and does not verify it. A CA's own certificate cannot sign a handshake.
 */
static int add_placeholder(struct cert_list *l, struct err *err)
{
	static const struct issue_subject subject = { .cn = "no certificate yet" };
	AUTO_FREE char *ca = NULL;
	AUTO_FREE char *ca_key = NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *key = NULL;
	AUTO_FREE char *cert = NULL;
	int rc = pki_ca_new("temporary authority of the edge", &ca, &ca_key, err);
	if (rc == 0)
		rc = issue_request(&subject, &(struct issue_key){ .algo = "ecdsa" }, NULL, &key, &request, err);
	if (rc == 0)
		rc = issue_sign(ca, ca_key, request, NULL, PLACEHOLDER_DAYS, &cert, err);
	if (rc == 0)
		add_text(l, arena_printf(&l->arena, "%s\n%s", cert, key), "the edge");
	return rc;
}

/* Later certificates win. A client that names none of them gets the one at `fallback`. */
static int make_tls(const struct edge *e, const struct cert_list *l, size_t fallback, bool http, struct tls_ctx **out, struct err *err)
{
	const struct cert_text *c = &l->rows[fallback];
	const uint8_t *daily = e->shared.board->ticket_secret;
	struct tls_ctx *tls = NULL;
	int rc = tls_ctx_new(&(struct tls_config){ .server = true, .cert_pem = c->pem, .key_pem = c->pem, .alpn = http ? protocols : NULL }, &tls, err);
	for (size_t i = 0; i < l->count && rc == 0; i++) {
		c = &l->rows[i];
		rc = tls_ctx_share_cert(tls, e->tls, c->pem, err);
	}
	if (rc != 0) {
		tls_ctx_free(tls);
		return err_wrap(err, "certificate of %s (expected PEM: each certificate, its chain, then its unencrypted key)", c->from);
	}
	tls_ctx_resume_anyone(tls, e->bundle.ticket_secret ? e->ticket_secret : daily, daily);
	*out = tls;
	return 0;
}

static uint64_t mark_of_all(const struct edge *e) { return mark_of(e->cert_paths) + mark_of(e->acme_dir) + mark_of(e->bundle_path); }

/* *out is untouched if there is no certificate, and no need for one. */
static int load(struct edge *e, struct tls_ctx **out, struct err *err)
{
	AUTO_CERTS struct cert_list l = { .arena = ARENA_INIT };
	e->certs_mark = mark_of_all(e);
	int rc = each_file(e->acme_dir, add_file, &l, err);
	if (rc == 0 && e->bundle_path)
		rc = add_bundle(e, &l, err);
	const size_t ordered = l.count;
	add_variables(&l);
	if (rc == 0)
		rc = each_file(e->cert_paths, add_file, &l, err);
	const bool certified = l.count > 0 || e->bundle.thumbprint;
	if (rc == 0 && l.count == ordered && e->bundle_path)
		rc = add_placeholder(&l, err);
	if (rc != 0 || l.count == 0)
		return rc;
	rc = make_tls(e, &l, l.count > ordered ? ordered : 0, true, out, err);
	if (rc == 0)
		e->certified = certified;
	return rc;
}

static void announce(struct edge *e) { e->shared.board->certs_version++; }

int edge_certs_again(struct edge *e, struct err *err)
{
	struct tls_ctx *old = e->tls;
	announce(e);
	int rc = load(e, &e->tls, err);
	if (e->tls != old) {
		edge_services_tls_changed(e, old, e->tls);
		tls_ctx_free(old);
	}
	return rc;
}

/* ---- ACME's challenge tls-alpn-01 ---- */

int edge_certs_open(struct edge *e, struct err *err)
{
	AUTO_CERTS struct cert_list l = { .arena = ARENA_INIT };
	int rc = add_placeholder(&l, err);
	if (rc == 0)
		rc = make_tls(e, &l, 0, true, &e->tls, err);
	if (rc == 0)
		edge_services_tls_changed(e, NULL, e->tls);
	return rc;
}

static void follow_proof(struct edge *e)
{
	const struct edge_board *b = e->shared.board;
	struct err err = { 0 };
	edge_shared_lock(&e->shared, EDGE_LOCK_PROOF);
	if (e->proof_version != b->proof_version && (e->tls || edge_certs_open(e, &err) == 0))
		(void)tls_ctx_add_proof(e->tls, b->proof_cert, b->proof_key, &err);
	e->proof_version = b->proof_version;
	edge_shared_unlock(&e->shared, EDGE_LOCK_PROOF);
	if (err.code != 0)
		LOG(WARN, "cannot prepare an ACME challenge", "reason=\"%s\"", err.text);
}

void edge_certs_prove(struct edge *e, const char *cert_pem, const char *key_pem)
{
	struct edge_board *b = e->shared.board;
	edge_shared_lock(&e->shared, EDGE_LOCK_PROOF);
	(void)str_put(b->proof_cert, sizeof(b->proof_cert), str_of(cert_pem));
	(void)str_put(b->proof_key, sizeof(b->proof_key), str_of(key_pem));
	b->proof_version++;
	edge_shared_unlock(&e->shared, EDGE_LOCK_PROOF);
	announce(e);
	follow_proof(e);
}

/* ---- services with a certificate of their own ---- */

/* Load a service's certificate. Mode tcp offers no ALPN, because the protocol is unknown. */
static struct tls_ctx *read_own(const struct edge *e, const struct own_cert *own)
{
	struct tls_ctx *tls = NULL;
	struct err err;
	AUTO_CERTS struct cert_list l = { .arena = ARENA_INIT };
	if (add_file(&l, own->path, &err) == 0 && make_tls(e, &l, 0, own->http, &tls, &err) == 0)
		return tls;
	EDGE_LOG(e, ERROR, "the certificate of a service's port cannot be used", "file=%s reason=\"%s\"",
		 own->path, err.text);
	return NULL;
}

struct tls_ctx *edge_certs_of(struct edge *e, const char *path, bool http)
{
	AUTO_FREE char *key = xasprintf("%s %s", http ? "http" : "tcp", path);
	struct own_cert *own = map_find_c(&e->own_certs, key);
	if (!own) {
		own = xcalloc(1, sizeof(*own));
		*own = (struct own_cert){ .path = xstrdup(path), .http = http, .mark = mark_of(path) };
		own->tls = read_own(e, own);
		(void)map_put_c(&e->own_certs, key, own);
	}
	return own->tls;
}

static void follow_own(struct edge *e, struct own_cert *own)
{
	uint64_t mark = mark_of(own->path);
	struct tls_ctx *fresh = mark == own->mark ? NULL : read_own(e, own), *old = own->tls;
	own->mark = mark;
	if (!fresh)
		return;
	own->tls = fresh;
	announce(e);
	edge_services_tls_changed(e, old, fresh);
	tls_ctx_free(old);
	EDGE_LOG(e, INFO, "the certificate of a service's port has changed", "file=%s", own->path);
}

/* ---- loading and reloading ---- */

static void renew_ticket_secret(const struct edge *e)
{
	struct edge_board *b = e->shared.board;
	if (e->shared.worker > 0 || loop_now_us(e->loop) < b->ticket_until_us)
		return;
	rnd_bytes(b->ticket_secret, sizeof(b->ticket_secret));
	b->ticket_until_us = loop_now_us(e->loop) + DAY;
}

static void look(struct edge *e)
{
	struct err err;
	e->certs_version = e->shared.board->certs_version;
	renew_ticket_secret(e);
	if (mark_of_all(e) != e->certs_mark) {
		if (edge_certs_again(e, &err) == 0)
			EDGE_LOG(e, INFO, "the certificates of virtual hosts have changed", "from=%s",
				 e->cert_paths ? e->cert_paths : e->acme_dir ? e->acme_dir : e->bundle_path);
		else
			EDGE_LOG(e, ERROR, "changed certificates cannot be used, those before them stay",
				 "reason=\"%s\"", err.text);
	}
	map_each(&e->own_certs, entry)
		follow_own(e, entry->value);
	follow_proof(e);
}

void edge_certs_follow(struct edge *e)
{
	if (e->certs_version != e->shared.board->certs_version)
		look(e);
}

static void on_look(struct loop_timer *t)
{
	struct edge *e = container_of(t, struct edge, certs_look);
	look(e);
	loop_timer_start_lazy(e->loop, t, edge_awaits_master(e) ? LOOK_US / 10 : LOOK_US, on_look);
}

int edge_certs_load(struct edge *e, struct err *err)
{
	loop_timer_start_lazy(e->loop, &e->certs_look, LOOK_US / 10, on_look);
	renew_ticket_secret(e);
	int rc = tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_NONE }, &e->backend_tls, err);
	return rc != 0 ? rc : load(e, &e->tls, err);
}

void edge_certs_free(struct edge *e)
{
	loop_timer_stop(&e->certs_look);
	tls_ctx_free(MOVE(e->tls));
	tls_ctx_free(MOVE(e->backend_tls));
	map_each(&e->own_certs, entry) {
		struct own_cert *own = entry->value;
		tls_ctx_free(own->tls);
		free(own->path);
		free(own);
	}
	map_fini(&e->own_certs);
	arena_fini(&e->bundle_texts);
}
