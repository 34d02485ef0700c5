/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which versions of an app have worked. The current one is judged by its instances. That verdict is
 * stored in the record of the version that replaces it, so it needs no write of its own.
 */
#pragma once

#include "roles/master/marathon/model.h"

struct judged_version {
	const char *version, *config; /* config: its lastConfigChangeAt, restarts aside */
	enum version_verdict verdict;
};

enum version_verdict versions_verdict(const struct app *app); /* of the current version */
/* Lists the kept versions in the arena, newest first. */
int versions_judge(const struct app *app, struct arena *a, struct judged_version **out,
		   size_t *out_count, struct err *e);
/* The version to return to, or NULL. It is the current one if that has just undone a failed one. */
const char *versions_last_good(const struct judged_version *all, size_t count);
/* Loads the version if it was good and can run beside the current one. Free with spec_free. */
struct spec *versions_fallback(const struct app *app, const char *version);
