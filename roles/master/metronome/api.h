/* SPDX-License-Identifier: Apache-2.0 */
/* Metronome's HTTP API. Servers add it with metronome_routes_add. */
#pragma once

#include "net/http/http.h"

extern const struct route metronome_routes[];
