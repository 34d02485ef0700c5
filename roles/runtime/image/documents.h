/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the JSON documents of images, deterministically. image.c parses them. */
#pragma once

#include "roles/runtime/image/image.h"

#define TYPE_CONFIG "application/vnd.oci.image.config.v1+json"
#define TYPE_INDEX "application/vnd.oci.image.index.v1+json"
#define TYPE_LAYER "application/vnd.oci.image.layer.v1.tar"
#define TYPE_MANIFEST "application/vnd.oci.image.manifest.v1+json"

/* Returns a layer's media type from its magic bytes: plain, gzip or zstd. */
const char *documents_layer_type(const char *path);
/* Writes an OCI manifest. The blobs must have digests and sizes. */
void documents_manifest(struct buf *out, const struct image_manifest *m);

/* An image in an archive or a layout. */
struct documents_entry {
	const char *ref;                 /* normalised */
	const char *digest, *type;       /* of its manifest */
	int64_t size;
	const struct image_manifest *manifest;
};
/* Writes the index.json of an OCI layout. */
void documents_index(struct buf *out, const struct documents_entry *rows, size_t count);
/* Writes the manifest.json of `docker save`, which refers to the layout's blobs. */
void documents_docker(struct buf *out, const struct documents_entry *rows, size_t count);
