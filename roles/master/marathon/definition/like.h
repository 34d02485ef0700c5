/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Regular expressions of the LIKE and UNLIKE constraints: Java syntax as in Marathon, matched
 * against the whole value. Pure.
 */
#pragma once

#include "net/base/err.h"

int like_check(const char *pattern, struct err *e);      /* E_INVALID with the reason, or E_TOOBIG */
bool like_matches(const char *pattern, const char *value);
