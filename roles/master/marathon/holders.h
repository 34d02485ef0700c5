/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps an app from taking over an external volume that another app's task still uses. */
#pragma once

#include "roles/master/marathon/model.h"

/* Whether a reachable instance of another app uses one of the app's exclusive volumes. */
bool app_volume_is_held(const struct app *app);
