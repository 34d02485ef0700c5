/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a registry what a tag stands for, without pulling. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/jobs.pb.h"
#include "roles/runtime/image/image.h"

#define MANIFEST_TYPES                                                                             \
	"application/vnd.oci.image.index.v1+json, "                                                \
	"application/vnd.docker.distribution.manifest.list.v2+json, "                              \
	"application/vnd.oci.image.manifest.v1+json, "                                             \
	"application/vnd.docker.distribution.manifest.v2+json"

/* *out: "sha256:…". Blocks, and gives up root. */
int tag_digest(struct arena *a, const dcos_ImageJob *job, const char **out, struct err *e);
/* The settings of the image for this platform. Blocks likewise. */
int tag_config(struct arena *a, const dcos_ImageJob *job, struct image_config *out, struct err *e);
