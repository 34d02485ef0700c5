/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See download.h.
 *
 *   ASKING ── redirect ──> ASKING
 *     │ 200                   │ 304, error
 *     v                       v
 *   PARSING (worker) ──────> done
 */
#include "roles/master/cosmos/download.h"

#include "gen/version.h"
#include "net/http/gzip.h"
#include "net/http/redirect.h"

#define REDIRECTS_MAX 5
#define TIMEOUT_US (30 * SEC)
#define LOADED "http://registry.component.thisdcos.directory:5000/v2/dcos/packages/blobs/sha256:"     /* OWN_BLOBS in roles/cli */
#define ACCEPT(version) "application/vnd.dcos.universe.repo+json;charset=utf-8;version=" version

struct download {
	struct arena arena;
	struct loop *loop;
	struct download_spec spec;
	struct http_call *call;          /* NULL: no request in flight */
	struct work work;
	bool parsing;
	int redirects;
	struct buf body;
	struct download_result result;
	void (*done)(void *arg, const struct download_result *result);
	void *arg;
};

bool download_own_address(const char *url, const char *own_ip, struct sock_addr *out)
{
	static const char *const names[] = { "master.mesos", "leader.mesos", "registry.component.thisdcos.directory" };
	struct url u;
	if (!url_parse(url, &u))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_ieq(u.host, str_of(names[i])))
			return sock_addr_parse(out, own_ip, u.port, NULL) == 0;
	return false;
}

bool download_is_loaded(const char *url)
{
	const char *digest = cstr_starts(url, LOADED) ? url + strlen(LOADED) : "";
	return strspn(digest, "0123456789abcdef") == 64 && (digest[64] == '\0' || digest[64] == '?');
}

static void free_download(struct download *d)
{
	buf_fini(&d->body);
	arena_fini(&d->arena);
	free(d);
}

static void finish(struct download *d)
{
	d->done(d->arg, &d->result);
	free_download(d);
}

/* ---- parsing ---- */

/* Returns the first file if text is a tar archive (a `dcos package bundle` layer), else text. */
static struct str first_file(struct str text)
{
	while (text.len >= 512 && memcmp(text.p + 257, "ustar", 5) == 0) {
		size_t size = strtoul(text.p + 124, NULL, 8), padded = (size + 511) / 512 * 512;
		if (size > text.len - 512)
			break;
		if ((text.p[156] == '0' || text.p[156] == '\0') && size > 0)
			return str_n(text.p + 512, size);
		text = str_from(text, MIN(512 + padded, text.len));
	}
	return text;
}

/* Repositories for DC/OS 1.7 and earlier were zip archives of the packages' directories. */
static int load(struct catalogue *packages, struct str text, struct err *e)
{
	if (str_starts(text, STR("PK\3\4")))
		return err_set(e, E_INVALID,
			       "this is a zip archive, not JSON. Unpack it, then run "
			       "`dcos package build DIRECTORY` and `dcos package load`");
	return catalogue_load(packages, first_file(text), e);
}

static void parse(struct work *w)
{
	struct download *d = container_of(w, struct download, work);
	AUTO_BUF struct buf plain = { .max = LIMIT_REPOSITORY_BYTES };
	struct catalogue *packages = xcalloc(1, sizeof(*packages));
	struct err *e = &d->result.err;
	bool gzip = d->body.len > 2 && d->body.data[0] == 0x1f && d->body.data[1] == 0x8b;
	if ((gzip && gzip_read(buf_view(&d->body), &plain, e) != 0) ||
	    load(packages, buf_view(gzip ? &plain : &d->body), e) != 0)
		free(MOVE(packages));
	d->result.packages = packages;
}

static void parsed(struct work *w)
{
	struct download *d = container_of(w, struct download, work);
	if (!w->cancelled) {
		finish(d);
		return;
	}
	if (d->result.packages)
		catalogue_fini(d->result.packages);
	free(d->result.packages);
	free_download(d);
}

/* ---- HTTP requests ---- */

static void ask(struct download *d);

static void on_answer(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct download *d = http_call_arg(c);
	struct str etag = e->code == 0 ? http_header_get(&a->headers, "ETag") : str_n(NULL, 0);
	d->call = NULL;
	d->result.etag = etag.p ? arena_str(&d->arena, etag) : NULL;
	if (e->code != 0) {
		d->result.err = *e;
	} else if (a->status >= 301 && a->status <= 308 && a->status != 304) {
		struct str location = http_header_get(&a->headers, "Location");
		d->spec.url = redirect_resolve(&d->arena, d->spec.url, location);
		if (d->spec.url && ++d->redirects <= REDIRECTS_MAX) {
			ask(d);
			return;
		}
		(void)err_set(&d->result.err, E_BADGATEWAY, "the server redirects %s", d->spec.url ? "too often" : "to an unusable address");
	} else if (a->status == 200) {
		buf_append(&d->body, a->body.p, a->body.len);
		d->parsing = true;
		work_submit(d->loop, &d->work, parse, parsed);
		return;
	} else if (a->status != 304) {
		d->result.status = a->status;
		(void)err_set(&d->result.err, E_BADGATEWAY, "the server answered %d %s", a->status, http_status_text(a->status));
	}
	finish(d);
}

static void ask(struct download *d)
{
	static const struct http_call_events events = { .done = on_answer };
	const char *headers[] = { "Accept: " ACCEPT("v5") ", " ACCEPT("v4") ", " ACCEPT("v3") ", application/json;q=0.1", "Accept-Encoding: gzip",
				  "User-Agent: cosmos/" DCOS_NODE_VERSION " dcos/1.13",
				  NULL, NULL, NULL };
	size_t count = 3;
	struct sock_addr own;
	if (d->spec.etag)
		headers[count++] = arena_printf(&d->arena, "If-None-Match: %s", d->spec.etag);
	if (d->spec.own_login && download_is_loaded(d->spec.url))
		headers[count++] = d->spec.own_login;
	struct http_call_spec spec = { .method = GET, .url = d->spec.url, .headers = headers, .tls = d->spec.tls, .timeout_us = TIMEOUT_US,
				       .body_max = LIMIT_REPOSITORY_BYTES, .proxy = http_proxy_for(d->spec.url) };
	if (download_own_address(d->spec.url, d->spec.own_ip, &own)) {
		spec.addr = &own;
		spec.proxy = NULL;
	}
	d->call = http_call_start(d->loop, &spec, &events, d);
}

struct download *download_start(struct loop *l, const struct download_spec *spec, void (*done)(void *arg, const struct download_result *result),
				void *arg)
{
	struct download *d = xcalloc(1, sizeof(*d));
	arena_init(&d->arena, ARENA_MAX_DEFAULT);
	d->body.max = LIMIT_REPOSITORY_BYTES;
	d->loop = l;
	d->done = done;
	d->arg = arg;
	d->spec = (struct download_spec){ .url = arena_strdup(&d->arena, spec->url), .etag = arena_strdup(&d->arena, spec->etag),
					  .own_ip = arena_strdup(&d->arena, spec->own_ip),
					  .own_login = arena_strdup(&d->arena, spec->own_login), .tls = spec->tls };
	ask(d);
	return d;
}

void download_cancel(struct download *d)
{
	if (!d)
		return;
	if (d->parsing && !work_cancel(&d->work))
		return;                  /* the worker is running; parsed() frees it */
	http_call_cancel(d->call);
	free_download(d);
}
