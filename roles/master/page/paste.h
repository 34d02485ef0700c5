/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Translates Compose files for a program that deploys the apps itself. This reads and changes no
 * state: the caller sends what it sees of the cluster. The page makes releases instead (projects/).
 */
#pragma once

#include "net/http/http.h"

void paste_post(struct loop *loop, struct http_req *r);
void paste_get_limits(struct http_req *r);
