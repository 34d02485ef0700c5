/* SPDX-License-Identifier: Apache-2.0 */
/* upgradeStrategy.irreversible */
#pragma once

#include "roles/master/marathon/model.h"

/*
 * Whether the image that `d` brought may have converted the app's data since `version`,
 * so that only a person may go back to that. app and version may be NULL.
 */
bool irreversible_since(const struct app *app, const struct deployment *d, const char *version);
/* The app for whose data alone `app` is not rolled back, as both run one built image; or NULL. */
const char *irreversible_sibling(const struct app *app, const struct deployment *d,
				 const char *version);
