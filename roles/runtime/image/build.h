/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds an image from a directory tree, on a base image or from scratch. Builds are reproducible.
 */
#pragma once

#include "roles/runtime/image/image.h"

/* Settings as in a Dockerfile. Lists have one entry per line; NULL keeps the base image's value. */
struct build_settings {
	const char *entrypoint, *cmd;    /* ["a","b"], or a shell command */
	const char *env, *labels, *expose;
	const char *workdir, *user;
	int64_t unix_s;                  /* creation time, and mtime of every file */
};
/*
 * Writes the new image's config: the base's (below.p NULL: none) plus one layer. Pure. E_INVALID,
 * E_MALFORMED.
 */
int build_config(struct arena *a, struct str below, const struct build_settings *s, const char *diff_id, struct buf *out, struct err *e);

struct build {
	const char *store, *ref;
	const char *dir;
	bool keep_owners;
	const struct image *from;        /* base image with its original blobs; NULL: none */
	struct build_settings settings;
};
/* Builds the image into the store. *out_digest: its manifest's digest. */
int build_image(struct arena *a, const struct build *b, char **out_digest, struct err *e);
