/* SPDX-License-Identifier: Apache-2.0 */
/* See fortify.h. */
#pragma once
#include_next <unistd.h>
#include <fortify.h>

FORTIFY(ssize_t, read, (int __fd, void *__to, size_t __n), __n, __unchecked_read(__fd, __to, __n))
FORTIFY(ssize_t, pread, (int __fd, void *__to, size_t __n, off_t __at), __n,
	__unchecked_pread(__fd, __to, __n, __at))
FORTIFY(ssize_t, readlink, (const char *__path, char *__to, size_t __n), __n,
	__unchecked_readlink(__path, __to, __n))
