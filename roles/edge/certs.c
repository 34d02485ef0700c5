/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The edge's certificates: PEM with their keys, from the environment, files and directories. Files
 * are polled every two seconds. New connections use a changed certificate; if it is unusable, the
 * previous certificates stay in use. The first worker to see a change announces it on the board,
 * and the others reload before their next handshake.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/tls/alpn_proof.h"
#include "roles/edge/edge_int.h"

#define PEM_BYTES_MAX (1024 * 1024)
#define LOOK_US (2 * SEC)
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
		memcpy(facts, (int64_t[]){ (int64_t)st.st_ino, st.st_size, st.st_mtim.tv_sec, st.st_mtim.tv_nsec }, sizeof(facts));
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

/* Add all certificates of a PEM text to *tls, which the first one creates. */
static int add_certs(struct tls_ctx **tls, const char *const *alpn, const char *pem, const char *from, struct err *err)
{
	int rc = 0;
	do {
		size_t len = pair_length(pem);
		AUTO_FREE char *pair = str_dup(str_n(pem, len));
		struct tls_config c = { .server = true, .cert_pem = pair, .key_pem = pair, .alpn = alpn };
		rc = *tls ? tls_ctx_add_cert(*tls, pair, pair, err) : tls_ctx_new(&c, tls, err);
		explicit_bzero(pair, len);
		pem += len;
	} while (rc == 0 && strstr(pem, KEY));
	return rc == 0 ? 0 : err_wrap(err, "certificate of %s (expected PEM: each certificate, its chain, then its unencrypted key)", from);
}

static int add_env_cert(struct edge *e, const char *name, struct err *err)
{
	AUTO_BUF struct buf pem = BUF_INIT;
	return read_variable(name, &pem) ? add_certs(&e->tls, protocols, buf_cstr(&pem), name, err) : 0;
}

static int add_file(void *arg, const char *path, struct err *err)
{
	AUTO_BUF struct buf pem;
	buf_init(&pem, PEM_BYTES_MAX);
	int rc = read_pem(path, &pem, err);
	return rc == 0 ? add_certs(arg, protocols, buf_cstr(&pem), path, err) : rc;
}

static int load(struct edge *e, struct err *err)
{
	e->certs_mark = mark_of(e->cert_paths);
	int rc = add_env_cert(e, "HAPROXY_SSL_CERT", err);
	for (int i = 0; i <= 100 && rc == 0; i++) {
		char name[32];
		(void)snprintf(name, sizeof(name), "HAPROXY_SSL_CERT%d", i);
		rc = add_env_cert(e, name, err);
	}
	if (rc == 0)
		rc = each_file(e->cert_paths, add_file, &e->tls, err);
	e->certified |= rc == 0 && e->tls;
	return rc;
}

static void announce(struct edge *e) { e->shared.board->certs_version++; }

int edge_certs_again(struct edge *e, struct err *err)
{
	struct tls_ctx *old = MOVE(e->tls);
	announce(e);
	int rc = load(e, err);
	if (rc == 0 && e->tls) {
		e->tls_changed(e, old, e->tls);
		tls_ctx_free(old);
	} else {
		tls_ctx_free(e->tls);
		e->tls = old;
	}
	return rc;
}

/* ---- ACME's challenge tls-alpn-01 ---- */

/* Enable TLS on port 443, with a self-signed certificate until the first real one arrives. */
static int open_tls(struct edge *e, struct err *err)
{
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *key = NULL;
	int rc = pki_ca_new("no certificate yet", &cert, &key, err);
	if (rc == 0)
		rc = tls_ctx_new(&(struct tls_config){ .server = true, .cert_pem = cert, .key_pem = key }, &e->tls, err);
	if (rc == 0)
		e->tls_changed(e, NULL, e->tls);
	return rc;
}

static void follow_proof(struct edge *e)
{
	const struct edge_board *b = e->shared.board;
	struct err err = { 0 };
	edge_shared_lock(&e->shared, EDGE_LOCK_PROOF);
	if (e->proof_version != b->proof_version && (e->tls || open_tls(e, &err) == 0))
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
	AUTO_BUF struct buf pem;
	buf_init(&pem, PEM_BYTES_MAX);
	int rc = read_pem(own->path, &pem, &err);
	if (rc == 0 && add_certs(&tls, own->http ? protocols : NULL, buf_cstr(&pem), own->path, &err) == 0)
		return tls;
	EDGE_LOG(e, ERROR, "the certificate of a service's port cannot be used", "file=%s reason=\"%s\"",
		 own->path, err.text);
	tls_ctx_free(tls);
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
	e->tls_changed(e, old, fresh);
	tls_ctx_free(old);
	EDGE_LOG(e, INFO, "the certificate of a service's port has changed", "file=%s", own->path);
}

/* ---- loading and reloading ---- */

static void look(struct edge *e)
{
	struct err err;
	e->certs_version = e->shared.board->certs_version;
	if (mark_of(e->cert_paths) != e->certs_mark) {
		if (edge_certs_again(e, &err) == 0)
			EDGE_LOG(e, INFO, "the certificates of virtual hosts have changed", "from=%s", e->cert_paths);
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
	loop_timer_start_lazy(e->loop, t, LOOK_US, on_look);
}

int edge_certs_load(struct edge *e, struct err *err)
{
	loop_timer_start_lazy(e->loop, &e->certs_look, LOOK_US, on_look);
	return load(e, err);
}

void edge_certs_free(struct edge *e)
{
	loop_timer_stop(&e->certs_look);
	tls_ctx_free(MOVE(e->tls));
	map_each(&e->own_certs, entry) {
		struct own_cert *own = entry->value;
		tls_ctx_free(own->tls);
		free(own->path);
		free(own);
	}
	map_fini(&e->own_certs);
}
