/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reports each new, changed or removed row of the view to a role that mirrors it (names, virtual
 * IPs). Large views and bursts of changes are delivered in slices of about half a millisecond, so
 * the loop stays responsive.
 */
#pragma once

#include "net/base/map.h"
#include "store/view.h"

struct view_rows {
	/* Set before view_rows_start: */
	struct loop *loop;                         /* borrowed */
	struct view *view;                         /* borrowed */
	const int *tables;                         /* dcos.ViewTable values, ending with 0 */
	/*
	 * A row's new value; value.p is NULL if it was removed. key and value are valid only during
	 * the call.
	 */
	void (*row)(struct view_rows *r, int table, struct str key, struct str value);
	/* All rows of version r->seen have been delivered. */
	void (*settled)(struct view_rows *r);
	/*
	 * Asks this process to call view_applied once r->seen is in effect. If NULL, it is in
	 * effect after `settled`.
	 */
	void (*applied)(struct view_rows *r, uint64_t round);

	/* Private: */
	struct view_version seen;                  /* delivered up to this version */
	struct view_version told;                  /* version at the last call of `settled` */
	struct view_watch watch;
	struct view_applier applier;
	struct loop_timer again;                   /* runs the next slice */
	uint64_t round;                            /* to be answered when settled; 0: none */
	struct map prints;                         /* table and key -> fingerprint of the last delivered value */
	/* State of a full scan, as after a change of leader: */
	bool reading;
	size_t table;                              /* index of the current table */
	struct buf key;                            /* key to resume at */
	bool more;                                 /* the slice ended within that table */
	struct map found;                          /* keys as in `prints`: the rows found so far */
	int64_t until_us;                          /* deadline of this slice */
};

/*
 * Start following; the caller provides the storage. `role` names this process's view_applier (at
 * most one per process), or is NULL if nothing waits for it.
 */
void view_rows_start(struct view_rows *r, const char *role);
/* Deliver one slice of the pending changes now. Returns true if more follow. */
bool view_rows_deliver_some(struct view_rows *r);
/* Deliver all pending changes now, however long it takes. */
void view_rows_catch_up(struct view_rows *r);
void view_rows_stop(struct view_rows *r);      /* harmless when not started */
