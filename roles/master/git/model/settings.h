/* SPDX-License-Identifier: Apache-2.0 */
/* A project's settings for git, as dist/docs/git-api.md lists them. Pure. */
#pragma once

#include "net/dom_json.h"

/*
 * Merges `patch` into the settings as RFC 7396 does, and fills in defaults.
 * After E_INVALID the settings are half changed, so pass a copy.
 */
int git_settings_merge(struct dom *settings, yyjson_val *patch, struct err *e);
