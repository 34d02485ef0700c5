/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "net/base/buf.h"

/* Appends an unsigned big-endian number of any length in decimal. Its time reveals the number. */
void decimal_write(struct buf *out, struct str number);
