/* SPDX-License-Identifier: Apache-2.0 */
/* `docker save` and `docker load`. The archives are also OCI layouts. */
#pragma once

#include "roles/runtime/image/image.h"

/* An image stored with its original documents and layers, ready for export. Memory in the arena. */
struct image_whole {
	const char *ref;
	const char *digest, *type;       /* of the manifest */
	struct str text;                 /* the manifest itself */
	struct image_manifest manifest;
};
/* Finds such an image. E_NOTFOUND if it is unknown or its original blobs were not kept. */
int image_whole_find(struct arena *a, const char *store, const char *ref, struct image_whole *out, struct err *e);

/*
 * Writes the images to one tar, both an OCI layout and a `docker save` archive. name: for errors.
 */
int image_save(struct arena *a, const char *store, char *const *refs, size_t count, int fd, const char *name, struct err *e);
/* Imports all images of an archive or a layout and calls loaded() for each. */
int image_load(struct arena *a, const char *store, const char *path, void (*loaded)(const char *ref), struct err *e);
