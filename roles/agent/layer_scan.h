/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sums up what a container has written to its layer, and finds SQL databases there. Temporary
 * files, caches, the runtime's own files and the paths of DCOS_NO_DATA do not count. Blocking code,
 * which follows no link: the container may change the tree meanwhile.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/volume.pb.h"

#define LAYER_SCAN_DATABASES_MAX 16

struct layer_scan {
	int upper_fd;          /* borrowed */
	int64_t ready_unix_us; /* files of a later date pile up; 0: the service is not ready */
	int64_t patience_us;   /* then the result is `partial` */
};

/*
 * Reads since_us, image and no_data of `layer`, and sets its directories, databases and partial, in
 * the arena. A directory without files of the image is one row with all below it.
 */
void layer_scan(struct arena *a, struct layer_scan how, volume_Layer *layer);

struct layer_sweep {
	const char *no_data; /* the label DCOS_NO_DATA, or NULL */
	int64_t log_bytes;   /* logs from this size are emptied */
	bool deletes;
};

/* For a full disk: empties large logs, and returns the bytes of the files that do not count. */
int64_t layer_scan_waste(const char *upper, struct layer_sweep how);
