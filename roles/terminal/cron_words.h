/* SPDX-License-Identifier: Apache-2.0 */
/* Says a cron expression in words. Pure. */
#pragma once

#include "net/base/arena.h"

/* "on Tuesdays at 03:00 UTC". A schedule that is neither daily nor weekly is quoted. */
const char *cron_words(struct arena *a, const char *cron);
