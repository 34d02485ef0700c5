/* SPDX-License-Identifier: Apache-2.0 */
/* An app whose data is in a hostPath gets an empty named volume, which binds it to that node. */
#pragma once

#include "net/base/str.h"

#define ANCHOR_VOLUME_ENDING ".host-path" /* after the app's id */

static inline bool volume_is_anchor(const char *name)
{
	return str_ends(str_of(name), STR(ANCHOR_VOLUME_ENDING));
}
