/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts a stored definition of an earlier release as it is loaded. The app keeps its version, so
 * nothing restarts, and its next change stores the converted form. Pure.
 */
#pragma once

#include "net/json.h"

/* Returns NULL if *doc is as this release stores it. Else replaces *doc, and returns its heap JSON. */
char *older_definition_convert(yyjson_doc **doc);
