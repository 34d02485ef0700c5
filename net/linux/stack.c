/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/stack.h"

#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

#define MARGIN_BYTES 512   /* for the frames of stack_trim and madvise */
#define TRIM_BYTES   65536 /* Linux maps twice as much at exec */

void stack_trim(void)
{
	uintptr_t in_page = (uintptr_t)getpagesize() - 1;
	uintptr_t end = ((uintptr_t)__builtin_frame_address(0) - MARGIN_BYTES) & ~in_page;
	(void)madvise((void *)(end - TRIM_BYTES), TRIM_BYTES,
		      MADV_DONTNEED); /* only saves memory */
}
