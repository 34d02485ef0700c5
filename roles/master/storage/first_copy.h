/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells a first copy that is under way from one that is stuck. Nobody relies on a first copy yet, so
 * only a stuck one is a problem. The leader sees the data that it passes on. Other steps are silent,
 * such as the conversion to btrfs, a standby's replay and restic's upload, and get a time by size. Pure.
 */
#pragma once

#include "net/base/base.h"
#include "proto/protect.pb.h"

/* With moved_us 0, the copy is not a first one. Times are of the wall clock. */
struct first_copy {
	int64_t moved_us;  /* when it became due, or last got data */
	bool flows;        /* a transfer has begun and not ended */
	bool has_followed; /* at the last report */
};

/* Call with each piece of a transfer, and with `ends` after the last one. */
void first_copy_note_piece(struct first_copy *f, const protect_Replica *r, bool ends,
			   int64_t unix_us);
/* Once a copy has caught up or has stopped following, it is no longer a first one. */
void first_copy_note_report(struct first_copy *f, const protect_Replica *r, int64_t unix_us);
/* bytes: the size of the volumes. */
bool first_copy_goes_on(const struct first_copy *f, const protect_Replica *r, int64_t bytes,
			int64_t unix_us);
