/* SPDX-License-Identifier: Apache-2.0 */
/* One block of PBKDF2-HMAC-SHA256 (RFC 8018, 5.2). 0 rounds count as 1. */
#pragma once

#include "net/base/str.h"

void pbkdf2(struct str password, struct str salt, uint32_t rounds, uint8_t out[32]);
/* The same result without SHA instructions. Tests compare the two. */
void pbkdf2_by_library(struct str password, struct str salt, uint32_t rounds, uint8_t out[32]);
