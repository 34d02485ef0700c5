/* SPDX-License-Identifier: Apache-2.0 */
/* Unpacks layers in parallel, one per CPU, while they are still downloading. */
#pragma once

#include "roles/runtime/image/image.h"

struct layer_job {
	struct image_blob *blob;         /* digest and size are filled in */
	const char *diff_id;
	char *const *layers;             /* directories of all layers of the image, lowest first */
	size_t index;                    /* this layer's index in `layers` */
};
/* Unpacks the layers into the store of `from`, in child processes. Blocks. */
int layers_unpack(const struct image_place *from, struct layer_job *jobs, size_t count, struct err *e);
