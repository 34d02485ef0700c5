/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/image_moved.h"

const struct problem_rule problem_image_moved = {
	.code = "image-moved",
	.kind = ABOUT_APP,
	.topic = "update",
	.severity = SEVERITY_NOTICE,
	.remedy = "to take it, run `dcos compose up -d --pull always` in the project's folder",
};
