/* SPDX-License-Identifier: Apache-2.0 */
/* See fortify.h. */
#pragma once
#include_next <stdio.h>
#include <fortify.h>

FORTIFY(int, snprintf, (char *__to, size_t __n, const char *__format, ...), __n,
	__unchecked_snprintf(__to, __n, __format, __builtin_va_arg_pack()))
FORTIFY(int, vsnprintf, (char *__to, size_t __n, const char *__format, __builtin_va_list __args),
	__n, __unchecked_vsnprintf(__to, __n, __format, __args))
FORTIFY(char *, fgets, (char *__to, int __n, FILE *__file), (size_t)__n,
	__unchecked_fgets(__to, __n, __file))
FORTIFY(size_t, fread, (void *__to, size_t __size, size_t __n, FILE *__file), __size *__n,
	__unchecked_fread(__to, __size, __n, __file))
