/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GET /forward/CONTAINER/PORT with "Upgrade: tcp" becomes a connection to that port of a task, for
 * `dcos task port-forward`. It needs the right to a terminal there.
 */
#pragma once

#include "net/http/http.h"

void port_forward_get(struct http_req *r);
