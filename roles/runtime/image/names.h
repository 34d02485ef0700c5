/* SPDX-License-Identifier: Apache-2.0 */
/* Parses names, digests and manifests (OCI distribution 1.1, image-spec 1.1). No I/O. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/str.h"

#define NAMES_DIGEST 65                  /* 64 hex digits and a NUL */

/* The keys under which the masters store the cluster's images. */
#define META_TAGS      "dcos/registry/tags/"         /* REPO/TAG -> digest */
#define NAMES_BLOBS_DIR "registry/blobs" /* in a state directory: the files of that node, named by digest */
#define META_MANIFESTS "dcos/registry/manifests/"    /* REPO/DIGEST -> media type, newline, manifest */
#define META_REPOS     "dcos/registry/repositories/" /* REPO -> nothing */
#define META_REFERRERS "dcos/registry/referrers/"    /* REPO/SUBJECT/DIGEST -> descriptor */

bool names_repo(struct str s);
bool names_tag(struct str s);
/* "sha256:<64 hex digits>" */
bool names_digest(struct str s, char out[NAMES_DIGEST]);

/* A parsed manifest or index. Its strings are in the arena. */
struct names_manifest {
	char *type;                      /* media type; NULL: absent */
	char **blobs;                    /* digests of config and non-foreign layers */
	int64_t *sizes;                  /* that it states for them */
	size_t count;
	char subject[NAMES_DIGEST];      /* the manifest it refers to; "": none */
	char *artifact;                  /* artifactType, or the config's media type */
};
/* E_MALFORMED, E_TOOBIG. */
int names_manifest(struct arena *a, struct str json, struct names_manifest *out, struct err *e);
