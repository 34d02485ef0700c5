/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes images when the disk fills up (as Mesos' --image_gc_config) or on an operator's request.
 */
#pragma once

#include "net/base/arena.h"
#include "net/http/http.h"
#include "proto/mesos.pb.h"

struct agent;
struct image_gc;

struct image_gc_config {
	double headroom;                 /* fraction of the disk to keep free */
	int64_t every_us;                /* interval between checks */
	char *excluded;                  /* full names of images to keep, one per line */
};
/* Parses the flag's JSON (mesos.ImageGcConfig) into the arena. NULL: DC/OS' defaults. E_INVALID. */
int image_gc_config_read(struct arena *a, const char *json, struct image_gc_config *out, struct err *e);

struct image_gc *image_gc_start(struct agent *a);
void image_gc_stop(struct image_gc *g);              /* NULL ok */
/* Runs once now, as if a further share of the disk were used. */
void image_gc_reclaim(struct image_gc *g, double share);
bool image_gc_is_busy(const struct image_gc *g);
/* PRUNE_IMAGES: removes all unused images except `excluded`. Responds when done. */
void image_gc_prune(struct image_gc *g, struct http_req *r, const mesos_v1_Image *excluded, size_t count);
