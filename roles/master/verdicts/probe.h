/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks one instance for a page, as the edge would for a visitor. Redirects within the site are
 * followed with their cookies. Every request goes to the given address, whatever a redirect names.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/verdicts/rules.h"

struct site_page {
	const char *url; /* after the redirects */
	struct str body; /* empty without keeps_body */
};

struct site_probe;
struct site_probe_order {
	struct loop *loop;
	struct tls_ctx *tls;            /* for a site with TLS */
	const struct probed_site *site; /* borrowed until the end */
	struct sock_addr to;
	bool keeps_body;
	bool (*is_elsewhere)(void *arg, const char *url); /* another site serves this URL */
	/* The probe frees itself afterwards. */
	void (*done)(void *arg, struct site_answer a, const struct site_page *page);
	void *arg;
};

struct site_probe *site_probe_start(const struct site_probe_order *order);
void site_probe_cancel(struct site_probe *p); /* NULL ok */
