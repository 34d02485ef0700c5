/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list of package repositories and their content. The list is stored under the key
 * "dcos/cosmos/repositories"; the default is the built-in catalogue alone. Each master caches the
 * content in memory and revalidates it on demand after a minute. An unreachable or slow
 * repository is served from the cache.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/cosmos/catalogue.h"

struct master;
struct download;
struct download_result;
struct repositories;

struct repository {
	char *name, *uri;                /* owned */
	struct catalogue *packages;      /* owned, except the built-in one; NULL: never fetched */
	char *etag;                      /* owned */
	int64_t asked_us;                /* end of the last download; 0: none yet */
	int status;                      /* HTTP status of a failed download, or 0 */
	struct err trouble;              /* of the last download; code 0: it succeeded */
	struct download *download;       /* under way, or NULL */
	bool awaited;                    /* requests wait for the download */
	struct loop_timer patience;      /* ends that wait */
	struct repositories *all;
};

struct repositories *repositories_new(struct master *m);
void repositories_free(struct repositories *s);  /* NULL ok */
/* Refreshes the packages, then calls `then`, now or later, unless the client disconnects. */
void repositories_use(struct repositories *s, struct http_req *r, void (*then)(struct http_req *r));
/* Returns all packages. Valid until the next loop iteration; use package_copy to keep one. */
const struct catalogue *repositories_packages(const struct repositories *s);
/* Like repositories_packages outside of repositories_use: follows the list, but downloads nothing. */
const struct catalogue *repositories_cached(struct repositories *s);
/* Returns the first repository that was never fetched (so packages may be missing), or NULL. */
const struct repository *repositories_unreachable(const struct repositories *s);
/* The same, among the repositories listed before `uri`. */
const struct repository *repositories_unreachable_before(const struct repositories *s,
							 const char *uri);
/* Returns this master's copy of the list, in priority order. */
struct repository *const *repositories_list(struct repositories *s, size_t *out_count);

/* Insert a repository at `place`, or with uri NULL remove the one there. */
struct repository_change {
	size_t place;
	const char *name, *uri;
	const char *replaced;            /* repository to remove in the same change, or NULL */
};
/*
 * Commits a change that the caller has validated. Calls done unless the client disconnects, with
 * E_CONFLICT if the list was changed concurrently.
 */
void repositories_change(struct repositories *s, struct http_req *r, const struct repository_change *what,
			 void (*done)(void *arg, const struct err *e), void *arg);
/* Calls download_start with this master's address and token. NULL and e if TLS setup fails. */
struct download *repositories_download(struct repositories *s, const char *uri, const char *etag,
				       void (*done)(void *arg, const struct download_result *result), void *arg, struct err *e);
/* Returns the TLS context for repositories, creating it on first use. */
struct tls_ctx *repositories_tls(struct repositories *s, struct err *e);
