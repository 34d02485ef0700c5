/* SPDX-License-Identifier: Apache-2.0 */
/* The runs of the jobs shop.… share what the apps in /shop leave of that group's quota. */
#pragma once

#include "roles/master/metronome/metronome_int.h"

/* The group whose quota has no room for one more task of this run's spec, in the arena, or NULL. */
const char *run_quota_exceeded(const struct metronome *me, struct arena *a, const struct spec *s);
