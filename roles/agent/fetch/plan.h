/* SPDX-License-Identifier: Apache-2.0 */
/* Interprets a task's URIs by Mesos' rules: source, name in the sandbox, extraction. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/jobs.pb.h"
#include "proto/mesos.pb.h"

/*
 * Fills out->items, allocating in the arena. Cached items get a file in cache_dir, named by user
 * and URI.
 * Errors: E_INVALID (bad output name), E_UNSUPPORTED (scheme), E_TOOBIG (LIMIT_FETCH_URIS).
 */
int fetch_plan(struct arena *a, const mesos_v1_CommandInfo *c, const char *cache_dir, dcos_FetchJob *out, struct err *e);

/* Classify a file by its name: a tar or zip archive, or a single gzipped file. */
bool fetch_is_archive(const char *name);
bool fetch_is_gzip(const char *name);
