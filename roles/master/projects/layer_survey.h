/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the agents what a project's containers have written, and answers a request with that. */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

/*
 * Answers {layers: [volume.Layer], unseen: {APP: why}} within a few seconds. The query's `apps`,
 * with commas, selects services. An agent that is not connected is left out.
 */
void layer_survey_reply(struct master *m, struct http_req *r, const char *project);
