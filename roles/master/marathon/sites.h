/* SPDX-License-Identifier: Apache-2.0 */
/* The host names in the apps' definitions, for which certificates are ordered. Leader only. */
#pragma once

#include "roles/master/marathon/marathon.h"

struct spec;

/* A number, never 0, that changes when a definition that concerns edges does. */
uint64_t marathon_sites_mark(struct marathon *ma);
/* Whether an app is an edge that takes the cluster's certificates. */
bool marathon_sites_have_edge(struct marathon *ma);
/* Whether any app looks like an edge. An edge that was started by hand is unknown here. */
bool marathon_sites_have_any_edge(struct marathon *ma);
bool marathon_site_has_host(const struct spec *s);

enum site_certificate {
	SITE_MANUAL,      /* the edge serves a certificate that somebody has given it */
	SITE_AUTOMATIC,   /* by its label, or in the group `external` or in that of such an edge */
	SITE_PASSTHROUGH, /* the app ends TLS itself */
};
/* Call fn for each virtual host, maybe several times. */
typedef void marathon_site_fn(void *arg, const char *host, const char *app,
			      enum site_certificate certificate);
void marathon_sites_each(struct marathon *ma, marathon_site_fn *fn, void *arg);
