/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/first_copy.h"

#define PIECE_US      MINUTE       /* between two pieces of a transfer */
#define SILENT_US     (3 * MINUTE) /* for a silent step, besides the time for its data */
#define SLOWEST_BYTES (5 * MIB)    /* in each second of such a step */
#define CAUGHT_UP_US  (10 * SEC)

static bool follows(const protect_Replica *r)
{
	return r->state == protect_Replica_State_IN_SYNC ||
	       r->state == protect_Replica_State_FOLLOWING;
}

/* The later rounds do not count, or a copy that never catches up would be excused for ever. */
void first_copy_note_piece(struct first_copy *f, const protect_Replica *r, bool ends,
			   int64_t unix_us)
{
	if (f->moved_us != 0 && r->state == protect_Replica_State_STARTING && (f->flows || !ends))
		*f = (struct first_copy){ .moved_us = unix_us, .flows = !ends };
}

void first_copy_note_report(struct first_copy *f, const protect_Replica *r, int64_t unix_us)
{
	const bool has_followed = f->has_followed;
	f->has_followed = follows(r);
	if (follows(r) ? unix_us - r->as_of_us <= CAUGHT_UP_US : has_followed)
		*f = (struct first_copy){ 0 };
}

bool first_copy_goes_on(const struct first_copy *f, const protect_Replica *r, int64_t bytes,
			int64_t unix_us)
{
	const int64_t patience_us = f->flows ? PIECE_US : SILENT_US + bytes / SLOWEST_BYTES * SEC;
	return f->moved_us != 0 && (r->state == protect_Replica_State_STARTING || follows(r)) &&
	       unix_us - f->moved_us <= patience_us;
}
