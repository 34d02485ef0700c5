/* SPDX-License-Identifier: Apache-2.0 */
/* The notice of the safeguard `new-images`. Receivers get it once, as they get `update-deployed`. */
#pragma once

#include "roles/master/problems/rules.h"

extern const struct problem_rule problem_image_moved;
