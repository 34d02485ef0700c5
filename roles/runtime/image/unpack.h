/* SPDX-License-Identifier: Apache-2.0 */
/* Reads archives for the child that prepares images. libarchive stays behind this interface. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

/* Computes a file's SHA-256 as hex. */
int unpack_digest(const char *path, char out[65], struct err *e);
/*
 * Reads at most max bytes of the member `name` of a (compressed) tar archive, ignoring a leading
 * "./". E_NOTFOUND if there is no such member.
 */
int unpack_member(const char *archive, const char *name, size_t max, struct buf *out, struct err *e);
/* Extracts an archive into the existing directory `dir`. Names and links cannot escape it. */
int unpack_all(const char *archive, const char *dir, struct err *e);
/*
 * Extracts a fetched tar or zip archive into `dir` as the current user. Refuses devices and sockets
 * and clears bits such as setuid. fd must be at offset 0 and is not closed. bzip2 and xz need those
 * programs on the host.
 */
int unpack_fetched(int fd, const char *name, const char *dir, struct err *e);
/* Decompresses one gzip file into to_fd. */
int unpack_gzip(int fd, const char *name, int to_fd, struct err *e);
/* A layer's input stream, which may still be downloading. It is hashed as it is read. */
struct unpack_source {
	const char *name;                /* for error messages */
	int fd;
	/*
	 * Called at EOF. Returns 1 if more data has arrived, 0 at the real end, or an error. May be
	 * NULL.
	 */
	int (*more)(struct unpack_source *s, struct err *e);
	char *const *below;              /* directories of the lower layers, lowest first, for hard links */
	size_t below_count;
	bool checked;                    /* the raw bytes are verified elsewhere; do not hash them */
	char digest[65];                 /* result: digest of the raw bytes, unless `checked` */
	int64_t size;                    /* afterwards */
};
/*
 * Unpacks a layer in overlayfs format: whiteouts become 0:0 devices and opaque directories.
 * E_CORRUPT unless the uncompressed tar has the digest `diff_id` (hex).
 */
int unpack_layer(struct unpack_source *s, const char *dir, const char *diff_id, struct err *e);
