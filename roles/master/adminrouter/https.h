/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Admin Router over TLS. It uses the operator's certificate or an automatically renewed one from
 * the cluster's CA, and optionally one from a public CA for public host names.
 */
#pragma once

#include "roles/master/adminrouter/public_cert.h"

struct https;

struct https_config {
	uint16_t port;                       /* 0: none */
	const char *cert_file, *key_file;    /* both or none */
	struct public_cert_config public;
};

/* Where the master listens on one of its HTTP or HTTPS ports. */
int https_address(const struct master *m, uint16_t port, struct sock_addr *out, struct err *e);
/*
 * Listen on the TLS port. A port in use is only logged, because earlier versions did not need it.
 * E_INVALID if the given certificate is invalid.
 */
int https_listen(struct master *m, const struct http_routes *routes, const struct https_config *c, struct https **out, struct err *e);
/* Accept TLS on another port too, with the same certificate. s is borrowed and must outlive h. */
void https_also(struct https *h, struct http_server *s);
/*
 * Open another such port once the cluster is strict. Until then it stays free for the apps of an
 * agent on this machine. Port 0: none. `routes` is borrowed.
 */
void https_when_strict(struct https *h, uint16_t port, const struct http_routes *routes);
/* Also serve what this machine's edge passes on (behind_edge.h). *out is borrowed. */
int https_behind_edge(struct https *h, const struct http_routes *routes, struct http_server **out, struct err *e);
struct http_server *https_server(struct https *h);   /* borrowed */
void https_free(struct https *h);                    /* NULL ok */
