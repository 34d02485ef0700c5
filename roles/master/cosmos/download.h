/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches a package repository: HTTP with redirects and gzip, then parsing on a worker thread. */
#pragma once

#include "net/http/http.h"
#include "roles/master/cosmos/catalogue.h"

struct download;
struct download_spec {
	const char *url;
	const char *etag;                /* of the cached copy; NULL: none */
	const char *own_ip;              /* address to use for the cluster's own names */
	const char *own_login;           /* auth header if download_is_loaded(); may be NULL */
	struct tls_ctx *tls;             /* borrowed */
};
struct download_result {
	struct catalogue *packages;      /* heap, the caller's; NULL: failed, or not modified */
	const char *etag;                /* NULL: none */
	int status;                      /* HTTP status of the failure; 0: other failure */
	struct err err;
};
/* Calls done once, unless cancelled, and then frees the download. */
struct download *download_start(struct loop *l, const struct download_spec *spec, void (*done)(void *arg, const struct download_result *result),
				void *arg);
void download_cancel(struct download *d);        /* NULL ok */

/* Resolves the cluster's own names (master.mesos, the registry, …) to own_ip without DNS. */
bool download_own_address(const char *url, const char *own_ip, struct sock_addr *out);
/*
 * Whether url is a file that `dcos package load` put into the cluster's registry. Users choose the
 * URLs, so a master must send its node_token to no other.
 */
bool download_is_loaded(const char *url);
