/* SPDX-License-Identifier: Apache-2.0 */
/* Pushes an image to its registry. */
#pragma once

#include "roles/runtime/image/pull.h"
#include "roles/runtime/image/save.h"

struct push {
	const dcos_ImageJob *job;        /* image, store and registry settings */
	void (*told)(const char *digest, const char *what);      /* layer result: "Pushed", "Layer already exists", … */
	pull_progress *progress;
};
/* Blocks. Permanently drops root privileges before connecting. *out: the pushed image. */
int image_push(struct arena *a, const struct push *p, struct image_whole *out, struct err *e);
