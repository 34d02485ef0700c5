/* SPDX-License-Identifier: Apache-2.0 */
/* snprintf and vsnprintf, several times faster than libc's if the format has only %s, %.*s and %u. */
#pragma once

#include <stdarg.h>

#include "net/base/base.h"

int format_text(char *out, size_t size, const char *fmt, ...) PRINTF(3, 4);
int format_list(char *out, size_t size, const char *fmt, va_list ap) PRINTF(3, 0);
