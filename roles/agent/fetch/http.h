/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking HTTP downloads for the fetcher process. */
#pragma once

#include "net/base/err.h"
#include "net/tls/tls.h"

struct fetch_access {
	struct tls_ctx *tls;             /* for https; NULL: refused */
	/*
	 * The cluster's registry ("IP:PORT"), which serves package files, and its auth header line.
	 * NULL: none.
	 */
	const char *own_registry, *own_login;
};
/*
 * Downloads an http or https URL into fd, following redirects. Calls progress(arg, bytes, total)
 * periodically; total is -1 if unknown. A login in the URL goes only to that URL's server.
 */
int fetch_http(const char *url, const struct fetch_access *access, int fd, void (*progress)(void *arg, int64_t bytes, int64_t total), void *arg,
	       struct err *e);
