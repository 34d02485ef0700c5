/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between parsed JSON and documents that can be changed. */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* Copies v with its texts; NULL gives an empty map. Maps are filled by search, so bound their size. */
struct dom *dom_json_read(struct arena *a, yyjson_val *v);
/* Both results are in the arena. t may be NULL, which gives NULL. */
const char *dom_json_text(struct arena *a, const struct dom *t);
yyjson_val *dom_json_value(struct arena *a, const struct dom *t);
