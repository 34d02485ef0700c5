/* SPDX-License-Identifier: Apache-2.0 */
/* The lb role's HTTP API, which is dcos-net's. */
#pragma once

#include "net/http/http.h"

extern const struct route lb_routes[];
