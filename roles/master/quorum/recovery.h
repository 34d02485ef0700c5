/* SPDX-License-Identifier: Apache-2.0 */
/* Tells whether the replicated state may have gone back in time. */
#pragma once

#include "roles/master/quorum/quorum.h"

/* When the cluster was last restored from a backup or recovered from one master; 0: never. */
int64_t quorum_recovered_us(struct quorum *q);
