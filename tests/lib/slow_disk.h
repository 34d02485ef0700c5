/* SPDX-License-Identifier: Apache-2.0 */
/* A loop on virtual time whose worker jobs, such as the store's writes, can be held back. */
#pragma once

#include "net/loop/loop.h"

/* Only one such loop may exist at a time. */
struct loop *slow_disk_loop(void);
/* Advances the clocks. Worker jobs wait until a call with disk_works. */
void slow_disk_pass(struct loop *l, int64_t us, bool disk_works);
