/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the processes of this machine apart, where an address alone would admit every task. */
#pragma once

#include "net/http/http.h"

/* The Linux user who has sent the request over IPv4 and HTTP/1; -1 for all other clients. */
int64_t http_local_user(const struct http_req *r);
