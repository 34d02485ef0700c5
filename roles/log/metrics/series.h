/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stores the resource usage of a machine or container in a fixed-size sparse file: one sample every
 * 10 s for two days, and 5-minute averages for a year. A sample's offset is computed from its time,
 * so a crash needs no recovery and a clock jump cannot grow the file.
 */
#pragma once

#include "net/base/err.h"

/* CPUs, bytes, bytes, bytes/s, bytes/s */
enum { USED_CPUS, USED_MEMORY, USED_DISK, USED_NET_IN, USED_NET_OUT, USED_VALUES };

struct series_sample {
	uint32_t at_sec;                 /* since 1970; 0: none */
	float used[USED_VALUES];         /* NAN: not measured */
};

/* The file header, which identifies the owner of the samples. */
struct series_head {
	uint32_t version;
	float cpus, memory;              /* limits; 0 if unknown */
	char container[256], executor[256];
};

#define SERIES_FINE_SEC 10
#define SERIES_FINE_ROWS (2 * 24 * 3600 / SERIES_FINE_SEC)
#define SERIES_COARSE_SEC 300
#define SERIES_COARSE_ROWS (365 * 24 * 3600 / SERIES_COARSE_SEC)

/* Adds a sample, creating the file if needed. Errors: E_IO. */
int series_add(const char *path, const struct series_head *head, const struct series_sample *s, struct err *e);
/*
 * Returns the samples in [from_sec, until_sec) as a heap array, oldest first, averaged over
 * step_sec and stamped at its multiples. now_sec determines which range still has 10 s samples.
 * Errors: E_NOTFOUND, E_IO.
 */
int series_read(const char *path, int64_t from_sec, int64_t until_sec, int64_t step_sec, int64_t now_sec, struct series_head *out_head,
		struct series_sample **out, size_t *out_count, struct err *e);
int series_read_head(const char *path, struct series_head *out, struct err *e);
/*
 * Deletes the least recently modified files until the directory uses at most max_bytes of disk.
 * Returns the number deleted.
 */
size_t series_prune(const char *dir, int64_t max_bytes);
