/* SPDX-License-Identifier: Apache-2.0 */
/* Server certificates for HTTPS. Only masters can issue them, because they have the CA key. */
#pragma once

#include "roles/node/node.h"

#define SERVER_CERT_DAYS 90

/*
 * Create a context for http_listen, with a new key and a certificate for these comma-separated
 * names and addresses. It offers HTTP/2.
 */
int server_cert_new(struct node *n, const char *alt_names, struct tls_ctx **out, struct err *e);
/*
 * Create a context with the node's own certificate, for nodes without the CA key. E_NOTFOUND if the
 * node has not joined yet.
 */
int server_cert_of_node(struct node *n, struct tls_ctx **out, struct err *e);
/* Create a context from the operator's certificate and key files. */
int server_cert_read(const char *cert_file, const char *key_file, struct tls_ctx **out, struct err *e);
/*
 * Create a context that has both: the operator's certificate for its names, and a new one for
 * `alt_names`. A client that connects to an address sends no name. It gets the operator's
 * certificate only if that has an address.
 */
int server_cert_both(struct node *n, const char *alt_names, const char *cert_file, const char *key_file,
		     struct tls_ctx **out, struct err *e);
