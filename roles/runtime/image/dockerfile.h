/* SPDX-License-Identifier: Apache-2.0 */
/* Builds from a Dockerfile with the user's docker, podman or buildah, and stores the result. */
#pragma once

#include "roles/runtime/image/cmd.h"

#define DOCKERFILE_ON_CLUSTER "cluster" /* as the builder; only `dcos compose` follows it */

/* Whether this machine has a builder that this user can use. */
bool dockerfile_has_builder(struct arena *a);
/* The Dockerfile or Containerfile of a directory; NULL if there is none. */
const char *dockerfile_in(struct arena *a, const char *dir);
/* -f, or else that. */
const char *dockerfile_find(struct image_cmd *c);
/* Builds the image c->ref. The builder's output goes to standard error. Blocks. */
int dockerfile_build(struct image_cmd *c, const char *dockerfile, char **out_digest, struct err *e);
