/* SPDX-License-Identifier: Apache-2.0 */
/* For a handler that names several missing permissions in one answer. Defined in access.c. */
#pragma once

#include "net/http/http.h"
#include "roles/mesos/words.h"

/* The message of access_permits_because for the action `full`, in r's arena. */
const char *access_refusal(struct http_req *r, const char *rid, const char *reason,
			   enum words words);
