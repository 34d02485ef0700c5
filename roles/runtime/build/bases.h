/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the images that a Dockerfile takes files from, so that its builder gets access to those and
 * to no others. An image that is missed here is still pulled, without a login. Pure.
 */
#pragma once

#include "net/dom.h"

struct dockerfile_reading {
	struct dom *
		images; /* the names after FROM, --from= and --mount=from=, except those of stages */
	/* buildah 1.43 takes a step from its cache although the files that it mounts have changed, */
	const char *text;  /* unless the mount states its type, as all do in this copy; */
	bool mounts_stage; /* and even then, if they are another stage's (buildah's issue 6609) */
	const char *
		pitfall; /* a form that it builds differently from Docker, without an error; or NULL */
};

/* `arguments` maps the names of build arguments to their values. */
struct dockerfile_reading bases_find(struct arena *a, struct str dockerfile,
				     const struct dom *arguments);
