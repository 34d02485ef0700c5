/* SPDX-License-Identifier: Apache-2.0 */
/* The recovery file, and whether a restored cluster still waits for `dcos backup recover`. */
#pragma once

#include "net/http/http.h"

struct storage;

/* Handlers of storage_routes. */
void recovery_get_file(struct http_req *r);
void recovery_get_progress(struct http_req *r);
/* Whether an administrator has said that the servers from before the last restore are gone. */
bool recovery_is_confirmed(struct storage *s);
