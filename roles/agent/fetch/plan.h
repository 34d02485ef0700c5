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

/* Returns the URL without "USER:PASSWORD@". *out_login is that part, still encoded, or empty. */
const char *fetch_split_login(struct arena *a, const char *url, struct str *out_login);

/* Returns the URI for messages and logs: without its login, and short enough to fit a cause. */
const char *fetch_shown(struct arena *a, const char *uri);

/* Classify a file by its name: a tar or zip archive, or a single gzipped file. */
bool fetch_is_archive(const char *name);
bool fetch_is_gzip(const char *name);
