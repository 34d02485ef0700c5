/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the list of a project's data (roles/compose/release/data_list.h) in the API. */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

/* Leader only. The caller has checked that the user may read the project. */
void data_places_reply(struct master *m, struct http_req *r, const char *project);
