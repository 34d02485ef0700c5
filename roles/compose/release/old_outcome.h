/* SPDX-License-Identifier: Apache-2.0 */
/* Marathon drops old outcomes of deployments, so such an outcome is inferred from its apps. */
#pragma once

#include "roles/mesos/deployment_outcome.h"

struct old_deployment {
	const char *version;
	const struct dom
		*expected; /* app id -> the time of the configuration that it got; or NULL */
	yyjson_val *told;  /* the answer of /v2/deployments/ID, or NULL */
	yyjson_val *apps;  /* as they are now */
};

/* The result is in the arena. */
struct deployment_outcome *old_outcome_infer(struct arena *a, const struct old_deployment *d);
