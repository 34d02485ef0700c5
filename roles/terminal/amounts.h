/* SPDX-License-Identifier: Apache-2.0 */
/* Rounded sizes and ages for people. */
#pragma once

#include "net/base/arena.h"

char *amounts_bytes(struct arena *a, int64_t bytes); /* "12 KB", "1.5 GB" */
char *amounts_age(struct arena *a, int64_t us);      /* "5 minutes", "30 hours" */
