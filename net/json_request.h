/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the body of a request that may be many megabytes long, on the thread that serves clients. */
#pragma once

#include "net/json.h"

/* Like json_parse, but E_TOOBIG if the text has more than LIMIT_JSON_VALUES values. */
int json_parse_request(struct str body, yyjson_doc **out, struct err *e);
