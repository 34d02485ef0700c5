/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An agent lends an image to another agent that names it by digest and cannot pull it. Both sides
 * block, and run in `agent-image`; roles/agent/layer_share.c passes the request between them.
 *
 * Agents keep only unpacked layers, so the lender packs them again. The digest cannot verify such
 * layers. The borrower stores them under their own hashes, so they serve no other image.
 *
 * If a login has pulled the image, the borrower must have that login, or another one that the
 * registry lets read the image's tag.
 */
#pragma once

#include "proto/jobs.pb.h"
#include "roles/runtime/image/image.h"

#define LOAN_PATH   "/dcos/images"
#define LOAN_PROOFS "Dcos-Image-Proofs" /* a header: words that loan_is_permitted reads */

struct registry;

/* Stands for the registry's login without revealing it; "" if there is none. In its arena. */
const char *loan_fingerprint(const struct registry *r);
bool loan_is_permitted(const struct image *image, struct str proofs);
/* Writes the stored job->image to job->lend_to. */
int loan_pack(struct arena *a, const dcos_ImageJob *job, struct err *e);
/* Stores job->image from such a file, which a backup has kept, and deletes that file. */
int loan_load(struct arena *a, const dcos_ImageJob *job, const char *archive, struct err *e);
/* False if none of job->neighbours lends the image. The caller has entered the store. */
bool loan_borrow(struct arena *a, const dcos_ImageJob *job, struct image *out, char **out_source);
