/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the masters give their edges: certificates with their keys, and the names that belong to
 * Admin Router. A server's master writes it into a directory that only its edge can read; an edge
 * that is a task gets it as a secret. It is JSON, and versions differ during upgrades. Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"

#define EDGE_BUNDLE_FILE      "bundle.json" /* in the directory of a master and its edge */
#define EDGE_ROUTER_SOCKET    "adminrouter" /* there too: takes accepted connections */
#define EDGE_USER_ID          61080         /* user and group; no distribution assigns it */
#define EDGE_UNPRIVILEGED_ENV "DCOS_EDGE_UNPRIVILEGED" /* true: the edge becomes that user */

struct edge_bundle {
	const char *thumbprint;    /* of the ACME account; NULL: automatic HTTPS is off */
	const char *ticket_secret; /* in hex */
	const char *names;         /* of the cluster, comma-separated */
	const char *machine;       /* this server's host name */
	const char **certs;        /* each has a chain and its key; later ones win */
	size_t cert_count;
};

void edge_bundle_write(const struct edge_bundle *b, struct buf *out);
int edge_bundle_read(struct arena *a, struct str text, struct edge_bundle *out, struct err *e);

enum edge_owner {
	EDGE_OWNER_APPS,
	EDGE_OWNER_MACHINE, /* an address or the host name: Admin Router's, unless an app has it */
	EDGE_OWNER_CLUSTER, /* always Admin Router's */
};
/* `host` may have a port. */
enum edge_owner edge_bundle_owner(const struct edge_bundle *b, struct str host);
