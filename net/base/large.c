/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/large.h"

#include <malloc.h>

#define LARGE_BYTES_MIN ((size_t)(256 * KIB))
#define LARGE_BYTES     ((size_t)(1280 * KIB)) /* of each cached block; untouched pages are free */
#define LARGE_SPARES    6

static thread_local void *spares[LARGE_SPARES];
static thread_local size_t spare_count;
static thread_local bool keeps_spares;
static thread_local size_t bytes_min = LARGE_BYTES_MIN;

static bool is_cached(size_t size)
{
	return keeps_spares && size > bytes_min && size <= LARGE_BYTES;
}

void *large_resize(void *block, size_t used, size_t size)
{
	if (!is_cached(size))
		return xrealloc(block, size);
	if (malloc_usable_size(block) >= size)
		return block;
	void *large = spare_count > 0 ? spares[--spare_count] : xmalloc(LARGE_BYTES);
	if (block)
		memcpy(large, block, used);
	free(block);
	return large;
}

void large_free(void *block, size_t size)
{
	if (is_cached(size) && spare_count < LARGE_SPARES &&
	    malloc_usable_size(block) >= LARGE_BYTES)
		spares[spare_count++] = block;
	else
		free(block);
}

void large_keep_above(size_t bytes)
{
	bytes_min = bytes;
}

void large_keep_spares(bool on)
{
	keeps_spares = on;
	while (!on && spare_count > 0)
		free(spares[--spare_count]);
}
