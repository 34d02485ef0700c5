/* SPDX-License-Identifier: Apache-2.0 */
/* Finds in a role's log why it is not ready. */
#pragma once

#include "net/base/str.h"

struct log_reason {
	bool fatal;               /* the role exited with this error */
	bool warning;             /* only a warning */
	char text[240];
	char error[240];          /* the last error since the role became ready, or "" */
	int64_t crashed_unix_us;  /* when it last became ready after a crash, or 0 */
};

/*
 * Find the last warning or error in a log. Returns false if there is none or the role has since
 * become ready; `error` and `crashed_unix_us` are set even then. Until logs are forwarded again, their
 * outage counts as an error. Pure.
 */
bool log_reason_find(struct str log, const char *role, struct log_reason *out);
/* Like log_reason_find, on the tail of <state_dir>/<role>.log. */
bool log_reason_read(const char *state_dir, const char *role, struct log_reason *out);
