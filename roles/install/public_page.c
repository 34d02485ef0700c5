/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/public_page.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "net/http/http.h"
#include "roles/node/machine/authorities.h"

#define VISIT_TIMEOUT_US (10 * SEC)
#define LISTEN_FLAG      "--role-flag master.adminrouter-ip=0.0.0.0"

const char *public_page_address(const struct site *s)
{
	const char *address = json_str(yyjson_doc_get_root(s->config), "public_ip_address", "");
	for (size_t i = 0; i < s->master_count; i++)
		if (cstr_eq(address, s->hosts[i].ip))
			return NULL;
	return address[0] ? address : NULL;
}

static bool has_logins(const struct site *s)
{
	return !cstr_eq(s->security, "disabled");
}

/* Only an IPv4 address goes into a shell's command; the key may also hold a host name. */
static const char *flags_for(struct arena *a, const char *address, const struct site_host *h)
{
	struct in_addr ip;
	return arena_printf(a, "%s%s", has_edge(h->kind) ? "" : " " LISTEN_FLAG,
			    inet_pton(AF_INET, address, &ip) == 1
				    ? arena_printf(a, " --public-ip %s", address)
				    : "");
}

const char *public_page_flags(struct arena *a, const struct site *s, const struct site_host *h)
{
	const char *address = public_page_address(s);
	return address && has_logins(s) ? flags_for(a, address, h) : "";
}

struct page_visit {
	struct loop *loop;
	struct buf *body;
	struct err *err;
	int rc;
};

static void visit_on_done(struct http_call *call, const struct http_answer *a,
			  const struct err *failure)
{
	struct page_visit *v = http_call_arg(call);
	loop_stop(v->loop);
	if (failure->code != 0)
		v->rc = err_set(v->err, failure->code, "%s", failure->text);
	else if (a->status >= 400)
		v->rc = err_set(v->err, E_IO, "HTTP %d", a->status);
	else
		(void)buf_str(v->body, a->body);
}

/* GET the URL, and append its body to `out`. `authorities` verify HTTPS; NULL for HTTP. */
static int visit(const char *url, const char *authorities, struct buf *out, struct err *e)
{
	static const struct http_call_events events = { .done = visit_on_done };
	const struct http_call_spec spec = { .method = GET,
					     .url = url,
					     .timeout_us = VISIT_TIMEOUT_US };
	struct page_visit v = { .loop = loop_new(), .body = out, .err = e };
	if (authorities)
		v.rc = http_client_trust(v.loop, authorities, e);
	if (v.rc == 0) {
		(void)http_call_start(v.loop, &spec, &events, &v);
		loop_run(v.loop);
	}
	loop_free(v.loop);
	return v.rc;
}

static int visit_page(struct arena *a, const struct site *s, const char *address, struct err *e)
{
	AUTO_BUF struct buf authorities = BUF_INIT, page = BUF_INIT;
	if (!has_logins(s))
		return visit(arena_printf(a, "http://%s/", address), NULL, &page, e);
	int rc = visit(arena_printf(a, "http://%s/ca/dcos-ca.crt", address), NULL, &authorities, e);
	if (rc != 0)
		return rc;
	(void)buf_putc(&authorities, '\n');
	/* The machine's authorities matter only for a certificate of the operator's own. */
	(void)read_authorities(NULL, &authorities, &(struct err){ 0 });
	return visit(arena_printf(a, "https://%s/", address), buf_cstr(&authorities), &page, e);
}

void public_page_try(const struct site *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *address = public_page_address(s);
	struct err e = { 0 };
	if (!address || s->master_count == 0)
		return;
	if (visit_page(&a, s, address, &e) == 0) {
		printf("The page answers at %s.\n", address);
		return;
	}
	const char *flags = flags_for(&a, address, &s->hosts[0]);
	printf(PUBLIC_PAGE_WARNING "%s from this machine (%s). %sCheck that your provider passes "
				   "ports 80 and 443, and run `dcos-node install%s` on the master "
				   "that the address leads to.\n",
	       address, e.text,
	       has_logins(s) ? "" : "Require logins first, with `dcos security enable strict`. ",
	       flags);
}
