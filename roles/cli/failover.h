/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when and at which master to retry a request. No I/O. */
#pragma once

#include "net/http/http.h"

/* Retry state. Zero it at the start of a request. */
struct tries {
	size_t at;               /* index of the master to try */
	size_t failed;           /* consecutive failures */
	int64_t since_us;        /* first failure */
	int64_t heard_us;        /* last time a master answered "unavailable" */
};

/*
 * Whether a failed request is safe to retry: it is a read, or was certainly not executed. status 0:
 * no response. sent: the executing master may have received it.
 */
bool tries_safe(enum http_method method, int status, bool sent);
/*
 * Advances t->at after a failure. Returns the delay before the next try, or -1 to give up.
 * `answered`: the master reported that it is unavailable, as during an election, or is expected
 * back. If no master answers for some seconds, the cluster is considered down.
 */
int64_t tries_next(struct tries *t, size_t masters, bool answered, int64_t now_us);
