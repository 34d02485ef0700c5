/* SPDX-License-Identifier: Apache-2.0 */
/* Streamed responses whose reader may pause, such as a command's output that goes to a pager. */
#pragma once

#include "net/http/http.h"

/* The header of such a response. http_proxy waits for its own client in the same way. */
#define HTTP_PATIENT "Dcos-Reader-May-Pause"

/* Let the client read nothing for a day, for the rest of this connection. */
void http_stream_be_patient(struct http_req *r);
