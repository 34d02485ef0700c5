/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks one instance for a page, as the edge would for a visitor. Redirects within the site are
 * followed with their cookies. Every request goes to the given address, whatever a redirect names.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/verdicts/rules.h"

struct site_probe;
struct site_probe_order {
	struct loop *loop;
	struct tls_ctx *tls;            /* for a site with TLS */
	const struct probed_site *site; /* borrowed until the end */
	struct sock_addr to;
	void (*done)(void *arg, const struct site_answer *a); /* the probe is freed before */
	void *arg;
};

struct site_probe *site_probe_start(const struct site_probe_order *order);
void site_probe_cancel(struct site_probe *p); /* NULL ok */
