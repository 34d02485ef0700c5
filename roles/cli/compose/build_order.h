/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a service's `build` into the order for a builder of the cluster (roles/runtime/build/channel.h). */
#pragma once

#include "roles/cli/compose/project_int.h"
#include "roles/runtime/build/context.h"

/* All of it is in the arena of `files`. */
struct build_order {
	struct context_list files;
	struct dom *members;   /* of the order, besides `files` */
	struct dom *own_bases; /* the repositories of the cluster that the builder may read */
};

/* Set out->files.arena first. It reads all files of the contexts. */
int build_order_make(struct project *p, const struct dom *service, struct build_order *out,
		     struct err *e);
void build_order_write(const struct build_order *o, struct buf *out);
