/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which builds of a project are forgotten, and which images go with them. Pure. */
#pragma once

#include "net/base/base.h"

struct build_expiry {
	const char *image; /* NULL: it has made none */
	int64_t age_us;    /* since its end */
	bool needed;       /* something names its image */
	bool forget, remove_image;
};

/*
 * `builds` is oldest first. A needed image keeps the build that first made it, and so that log. Other
 * builds go after keep_us, or sooner if LIMIT_BUILDS_KEPT are newer. An image goes with its last build.
 */
void build_expiry_decide(struct build_expiry *builds, size_t count, int64_t keep_us);
