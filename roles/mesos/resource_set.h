/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resources by reservation: an agent's total, an offer or what a task uses. A set has one entry for
 * unreserved resources ("*"), and one for each reservation, volume, separate disk and for revocable
 * resources. Pure. Source: Mesos' Resources class (which resources add up and which contain
 * others).
 */
#pragma once

#include "roles/mesos/resources.h"

/*
 * The properties of an entry besides role and amounts. NULL for the common case: unreserved or
 * statically reserved. Immutable and reference-counted, within one thread.
 */
struct kind {
	uint32_t refs;
	uint32_t hash;           /* of the first key_len bytes */
	bool dynamic;            /* the last reservation can be undone */
	bool revocable;
	bool shared;             /* several tasks may hold it at a time */
	bool refined;            /* reserved more than once: needs RESERVATION_REFINEMENT */
	bool whole;              /* indivisible: a volume or a MOUNT disk */
	char *volume;            /* id of the persistent volume, or NULL; owned */
	/*
	 * Two encoded mesos.v1.Resource messages: the fields that decide equality (key_len bytes),
	 * then all of reservations, disk, revocable, shared and provider_id.
	 */
	size_t key_len, len;
	uint8_t bytes[];
};

struct resource_entry {
	char *role;              /* owned; the reservation's role, "*": unreserved */
	struct kind *kind;       /* a reference; NULL: plain */
	uint32_t copies;         /* holders of a shared volume; r counts it once */
	struct resources r;
};

struct resource_set {
	struct resource_entry *v; /* owned; few, unordered */
	size_t count;
};

void resource_set_fini(struct resource_set *p);
/* The contents; *p is empty afterwards. */
static inline struct resource_set resource_set_move(struct resource_set *p)
{
	struct resource_set moved = *p;
	*p = (struct resource_set){ 0 };
	return moved;
}
/* The number of Resource messages that resource_set_to_v1 would produce. */
size_t resource_set_rows(const struct resource_set *p);
void resource_set_copy(struct resource_set *dst, const struct resource_set *src);
/* The role's plain entry, or NULL. */
const struct resources *resource_set_find(const struct resource_set *p, const char *role);
/* add to the role's plain entry */
void resource_set_put(struct resource_set *p, const char *role, const struct resources *r);
/* add to the entry of the same role and kind */
void resource_set_put_entry(struct resource_set *p, const struct resource_entry *from);
void resource_set_add(struct resource_set *a, const struct resource_set *b);
/* A shared volume needs one copy in a. An indivisible resource must match exactly. */
bool resource_set_contains(const struct resource_set *a, const struct resource_set *b);
void resource_set_sub(struct resource_set *a, const struct resource_set *b); /* asserts contains */
/* subtract what a has of b; never splits an indivisible resource */
void resource_set_sub_part(struct resource_set *a, const struct resource_set *b);
/*
 * Replace `from` by `to` in p. Returns false and leaves p unchanged if p does not contain `from`.
 */
bool resource_set_replace(struct resource_set *p, const struct resource_set *from,
			  const struct resource_set *to);
/* *dst = a - b, without empty entries. Shared volumes stay available, even while b holds them. */
void resource_set_less(struct resource_set *dst, const struct resource_set *a,
		       const struct resource_set *b);
/*
 * For sums over several agents. They count scalars only, in plain entries: ports of different
 * agents do not add up.
 */
void resource_set_add_scalars(struct resource_set *a, const struct resource_set *b);
/* asserts contains */
void resource_set_sub_scalars(struct resource_set *a, const struct resource_set *b);
bool resource_set_empty(const struct resource_set *p);
/* Sum over all entries into *out, which the caller has zeroed and finishes. */
void resource_set_total(const struct resource_set *p, struct resources *out);
/*
 * Rows in any format: `role` with `reservation`, or `reservations`. The role of each entry is its
 * last reservation's, else "*". allocation_info is left out.
 */
int resource_set_from_v1(struct resource_set *out, const mesos_v1_Resource *rows, size_t count,
			 struct err *e);
/*
 * As v1 rows in the arena. alloc_role: allocation_info of each row, NULL for none. refined: write
 * reservations as a list (for schedulers with RESERVATION_REFINEMENT). Otherwise write `role` and
 * `reservation`, and leave out what is reserved more than once.
 */
mesos_v1_Resource *resource_set_to_v1(struct arena *a, const struct resource_set *p,
				      const char *alloc_role, bool refined, size_t *out_count);
/*
 * The refined format, plus `role` and `reservation` for resources with at most one reservation, as
 * Mesos' endpoints write them.
 */
mesos_v1_Resource *resource_set_to_endpoint(struct arena *a, const struct resource_set *p,
					    size_t *out_count);
/* The reservations of a row as a list, whichever of the two formats it is in. */
mesos_v1_Resource_ReservationInfo *resource_set_reservations(struct arena *a, const mesos_v1_Resource *row, pb_size_t *out_count);
/* "cpus:1; mem:128; ports(slave_public):[80-80]", as Mesos prints resources in messages to people. Arena. */
const char *resource_set_text(struct arena *a, const struct resource_set *p);
