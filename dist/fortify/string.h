/* SPDX-License-Identifier: Apache-2.0 */
/* See fortify.h. */
#pragma once
#include_next <string.h>
#include <fortify.h>

FORTIFY(void *, memcpy, (void *__to, const void *__from, size_t __n), __n,
	__builtin_memcpy(__to, __from, __n))
FORTIFY(void *, memmove, (void *__to, const void *__from, size_t __n), __n,
	__builtin_memmove(__to, __from, __n))
FORTIFY(void *, memset, (void *__to, int __c, size_t __n), __n, __builtin_memset(__to, __c, __n))
FORTIFY(char *, strcpy, (char *__to, const char *__from), strlen(__from) + 1,
	__builtin_strcpy(__to, __from))
FORTIFY(char *, strncpy, (char *__to, const char *__from, size_t __n), __n,
	__unchecked_strncpy(__to, __from, __n))
FORTIFY(char *, strcat, (char *__to, const char *__from), strlen(__to) + strlen(__from) + 1,
	__unchecked_strcat(__to, __from))
