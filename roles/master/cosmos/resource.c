/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GET /package/resource?url=URL streams a package's file through the master, so that browsers and
 * the CLI need no direct access to its server. Only URLs listed in a known package are fetched.
 */
#include <ctype.h>

#include "net/http/redirect.h"
#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/cosmos/download.h"
#include "roles/node/identity/node_token.h"

#define REDIRECTS_MAX 5
#define TIMEOUT_US (60 * SEC)

/* ---- allowed URLs ---- */

/* Whether v or any value nested in it is the string `url`. */
static bool names(yyjson_val *v, const char *url)
{
	size_t i, n;
	yyjson_val *key, *below;
	if (yyjson_is_str(v))
		return strcmp(yyjson_get_str(v), url) == 0;
	if (yyjson_is_obj(v)) {
		yyjson_obj_foreach(v, i, n, key, below)
			if (names(below, url))
				return true;
	} else if (yyjson_is_arr(v)) {
		yyjson_arr_foreach(v, i, n, below)
			if (names(below, url))
				return true;
	}
	return false;
}

static bool is_known(const struct catalogue *c, const char *url)
{
	AUTO_FREE char *quoted = xasprintf("\"%s\"", url);
	for (size_t i = 0; i < c->count; i++) {
		struct str template = c->rows[i].template;
		yyjson_val *resource = yyjson_obj_get(c->rows[i].definition, "resource");
		if (names(yyjson_obj_get(resource, "images"), url) || names(json_at(resource, "assets.uris"), url) ||
		    names(yyjson_obj_get(resource, "cli"), url) || (template.p && memmem(template.p, template.len, quoted, strlen(quoted))))
			return true;
	}
	return false;
}

/* ---- rewriting URLs for clients ---- */

/* Rewrites url to go through the master that the client called. Its own files need no proxy. */
static const char *own_url(struct http_req *r, const char *url)
{
	static const char masters[] = "http://master.mesos";
	AUTO_BUF struct buf out = BUF_INIT;
	struct str host = http_req_header(r, "Host"), scheme = http_req_header(r, "X-Forwarded-Proto");
	bool tls = scheme.p ? str_ieq(scheme, STR("https")) : r->tls;
	buf_printf(&out, "%s://" STR_FMT, tls ? "https" : "http", STR_ARG(host));
	if (cstr_starts(url, masters) && cstr_starts(url + strlen(masters), "/package/")) {
		buf_puts(&out, url + strlen(masters));
	} else {
		buf_puts(&out, "/package/resource?url=");
		url_encode(&out, str_of(url));
	}
	return arena_str(&r->arena, buf_view(&out));
}

/* Rewrites all HTTP URLs in v, recursively. */
static void replace_urls(struct http_req *r, yyjson_mut_val *v)
{
	size_t i, n;
	yyjson_mut_val *key, *below;
	const char *text = yyjson_mut_get_str(v);
	if (text && (cstr_starts(text, "http://") || cstr_starts(text, "https://"))) {
		const char *url = own_url(r, text);
		unsafe_yyjson_set_strn(v, url, strlen(url));
	} else if (yyjson_mut_is_obj(v)) {
		yyjson_mut_obj_foreach(v, i, n, key, below)
			replace_urls(r, below);
	} else if (yyjson_mut_is_arr(v)) {
		yyjson_mut_arr_foreach(v, i, n, below)
			replace_urls(r, below);
	}
}

void resource_replace(struct http_req *r, yyjson_mut_val *resource)
{
	if (!http_req_header(r, "Host").p)
		return;
	replace_urls(r, yyjson_mut_obj_get(resource, "images"));
	replace_urls(r, yyjson_mut_obj_get(resource, "cli"));
}

void write_resource(struct http_req *r, struct jw *w, const char *key, yyjson_val *resource)
{
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *copy = yyjson_val_mut_copy(doc, resource);
	resource_replace(r, copy);
	write_mut(w, key, copy);
}

void write_resource_member(struct http_req *r, struct jw *w, yyjson_val *definition, const char *member)
{
	yyjson_val *v = yyjson_obj_get(yyjson_obj_get(definition, "resource"), member);
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *only = yyjson_mut_obj(doc);
	if (!v)
		return;
	(void)yyjson_mut_obj_add_val(doc, only, member, yyjson_val_mut_copy(doc, v));
	resource_replace(r, only);
	write_mut(w, member, yyjson_mut_obj_get(only, member));
}

void write_package(struct http_req *r, struct jw *w, const char *key, yyjson_val *definition)
{
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *copy = yyjson_val_mut_copy(doc, definition);
	resource_replace(r, yyjson_mut_obj_get(copy, "resource"));
	write_mut(w, key, copy);
}

/* ---- streaming ---- */

struct resource_transfer {                        /* in the request's arena */
	struct http_req *r;
	struct http_call *call;
	const char *url;                 /* changes with redirects */
	const char *name;                /* last segment of the requested URL */
	const char *redirect;            /* target of the current redirect, or NULL */
	int redirects;
	bool streaming;
};

static void ask(struct resource_transfer *t);

static void on_gone(struct http_req *r)
{
	struct resource_transfer *t = r->user;
	http_call_cancel(t->call);
}

static void on_drained(struct http_req *r)
{
	struct resource_transfer *t = r->user;
	http_call_pause(t->call, false);
}

static void on_head(struct http_call *c, const struct http_answer *a)
{
	struct resource_transfer *t = http_call_arg(c);
	struct str type = http_header_get(&a->headers, "Content-Type"), length = http_header_get(&a->headers, "Content-Length");
	uint64_t bytes = 0;
	if (a->status >= 301 && a->status <= 308 && a->status != 304)
		t->redirect = redirect_resolve(&t->r->arena, t->url, http_header_get(&a->headers, "Location"));
	if (a->status != 200)
		return;
	bool sized = length.p && str_u64(length, &bytes) && bytes <= INT64_MAX;
	t->streaming = true;
	/* Foreign content served from our origin: browsers must not render it as a page. */
	http_set_header(t->r, "Content-Disposition", "attachment; filename=\"%s\"", t->name);
	http_set_header(t->r, "X-Content-Type-Options", "nosniff");
	http_stream_start(t->r, 200, type.p ? arena_str(&t->r->arena, type) : "application/octet-stream", sized ? (int64_t)bytes : -1);
}

static void on_body(struct http_call *c, struct str piece)
{
	struct resource_transfer *t = http_call_arg(c);
	if (t->streaming && !http_stream_write(t->r, piece.p, piece.len))
		http_call_pause(c, true);
}

static void on_done(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct resource_transfer *t = http_call_arg(c);
	struct http_req *r = t->r;
	t->call = NULL;
	if (t->streaming && e->code == 0) {
		http_stream_end(r);
	} else if (t->streaming) {
		http_stream_abort(r);
	} else if (t->redirect && ++t->redirects <= REDIRECTS_MAX) {
		t->url = t->redirect;
		ask(t);
	} else {
		r->gone = NULL;
		ask_fail(r, COSMOS_GENERIC_HTTP, ask_data(r, "uri", t->url), "The resource [%s] cannot be fetched: %s", t->url,
			 e->code != 0 ? e->text : arena_printf(&r->arena, "its server answered %d", a->status));
	}
}

static void ask(struct resource_transfer *t)
{
	static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_done };
	struct cosmos *cosmos = t->r->arg;
	struct sock_addr own;
	const char *headers[] = { download_is_loaded(t->url) ? node_token_header(&cosmos->master->node, &t->r->arena) : NULL, NULL };
	struct http_call_spec spec = { .method = GET, .url = t->url, .headers = headers, .tls = repositories_tls(cosmos->repositories, NULL),
				       .proxy = http_proxy_for(t->url), .timeout_us = TIMEOUT_US, .streaming = true };
	if (download_own_address(t->url, cosmos->master->node.ip, &own)) {
		spec.addr = &own;
		spec.proxy = NULL;
	}
	t->redirect = NULL;
	t->call = http_call_start(t->r->loop, &spec, &events, t);
}

/* Returns the URL's file name, reduced to letters, digits and ".-_" for use in a header. */
static char *file_name(struct arena *a, const char *url)
{
	const char *slash = strrchr(url, '/');
	char *name = arena_strdup(a, slash ? slash + 1 : url);
	name[strcspn(name, "?#")] = '\0';
	for (char *p = name; *p; p++)
		if (!isalnum((unsigned char)*p) && !strchr(".-_", *p))
			*p = '_';
	return name;
}

static void resource(struct http_req *r)
{
	struct cosmos *cosmos = r->arg;
	struct str url = http_query(r, "url");
	struct resource_transfer *t = arena_new(&r->arena, struct resource_transfer);
	*t = (struct resource_transfer){ .r = r, .url = url.p ? arena_str(&r->arena, url) : "" };
	if (!is_known(packages_of(cosmos), t->url)) {
		ask_fail(r, COSMOS_FORBIDDEN, ask_data(r, "destination", t->url),
			 "No known package refers to the resource [%s]", t->url);
		return;
	}
	t->name = file_name(&r->arena, t->url);
	r->user = t;
	r->gone = on_gone;
	r->drained = on_drained;
	ask(t);
}

void api_resource(struct http_req *r) { with_packages(r, resource); }
