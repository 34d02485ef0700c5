/* SPDX-License-Identifier: Apache-2.0 */
/* What the probe asks of a service, and which redirects it follows. Pure. */
#pragma once

#include "net/json.h"

/* One port of a service that has host names. Without any, a published port may stand for it. */
struct probed_site {
	uint16_t port;               /* of the container */
	const char *hosts;           /* joined by commas; each may begin with "*." */
	const char *root;            /* the path below which the edge leads here */
	const char *url;             /* of the first request; its scheme is always http */
	const char *text;            /* must appear in the page; or NULL */
	const char *strip, *rewrite; /* how the edge changes a path; "": not so */
	bool is_named;               /* the project has chosen the path */
	bool is_tried;               /* it belongs to the copy of a trial or proof */
	bool is_guessed;             /* a published port, which may not speak HTTP */
	bool has_tls;
	bool is_foreign; /* it expects HTTP/2 or the PROXY protocol, so it cannot be asked */
};

struct probed_sites {
	struct probed_site *rows;
	size_t count;
	bool has_own_check; /* the service defines a health check */
};

/* `app` is a definition of Marathon. The result is in the arena. */
struct probed_sites sites_read(struct arena *a, yyjson_val *app);
/* The URL to which a redirect from `url` leads, or NULL if that is outside the site. */
const char *sites_follow(struct arena *a, const struct probed_site *site, const char *url,
			 struct str location);
/* The URL with the scheme and the path that the container gets from the edge. */
const char *sites_inner_url(struct arena *a, const struct probed_site *site, const char *url);
const char *sites_name(const char *url); /* "shop.example.com/cart" */
const char *sites_path(const char *url); /* "/cart" */
