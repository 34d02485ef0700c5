/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resources and volumes that instances keep between their tasks. reservations_grow.c enlarges them;
 * reservations_end.c releases them.
 */
#pragma once

#include "roles/master/marathon/model.h"

/* ---- reservations.c ---- */
/*
 * The operations that accompany a LAUNCH in an ACCEPT: reserve and create before it, unreserve
 * after it.
 */
struct reservation_operations {
	mesos_v1_Resource *reserve, *create, *unreserve;
	size_t reserve_count, create_count, unreserve_count;
};
struct reservation *reservation_find(struct marathon *ma, const char *id);         /* id may be NULL */
char *reservation_volume_id(struct arena *a, const struct app *app, const char *path, const char *reservation);
struct reservation *reservation_new(struct marathon *ma, const rec_Reservation *r);
void reservation_forget(struct marathon *ma, struct reservation *rv);              /* in memory only */
rec_Reservation reservation_record(const struct reservation *rv);                  /* borrows from rv */
void reservations_clear(struct marathon *ma);
/* Whether the reservation belongs to the app and no instance uses it. */
static inline bool reservation_is_free(const struct app *app, const struct reservation *rv)
{
	return !rv->given_up && strcmp(rv->app_id, app->id) == 0 &&
	       !map_find_c(&app->ma->reservation_users, rv->id);
}
/* whether the app has a free one */
bool reservation_free_for(const struct app *app);
/* Whether the app's free reservations cover all instances to launch. */
bool reservations_suffice(const struct app *app);
/* Adds the agents on which the app has a free reservation to the set. */
void reservations_free_agents(const struct app *app, struct map *agent_ids);
/* The ids of an app's reservations that were free when a round of offers began. Each offer is tested against these alone. */
struct reservation_ids { const char **v; size_t count; };
struct reservation_ids reservations_free_ids(struct arena *a, const struct app *app);
/*
 * Returns a free reservation of the app in this offer. Otherwise returns NULL and sets *out_make if
 * a new one may be made.
 */
struct reservation *reservations_pick(struct app *app, struct reservation_ids own, const mesos_v1_Offer *offer, bool *out_make);
/*
 * Returns what a new reservation's constraints are checked against: the app's instances, and a
 * placeholder for each free reservation on an active agent. Valid until the app or an agent changes.
 */
struct placed reservations_placed(struct arena *a, const struct app *app, struct reservation_ids own);
/* Appends operations to `ops` that reserve the taken resources and create the app's volumes. */
void reservation_make(struct arena *a, const struct app *app, const char *reservation, struct taken *t, struct reservation_operations *ops);
/*
 * Prepares a launch on an existing reservation: adds its volumes to `t`, and appends operations to
 * `ops` that reserve any additional resources and release those no longer needed.
 */
void reservation_use(struct marathon *ma, const mesos_v1_Offer *offer, const struct offer_pool *pool, const struct reservation *rv, struct taken *t,
		     struct reservation_operations *ops);
/* Returns the reserved `disk` as a volume. */
mesos_v1_Resource reservation_volume(struct arena *a, char *id, const char *path, const mesos_v1_Resource *disk);
/* Marks an unreserved resource as belonging to a reservation. */
void reservation_mark(struct marathon *ma, struct arena *a, const char *reservation, const char *role, mesos_v1_Resource *row);

/* ---- reservations_grow.c ---- */
/*
 * Grows volumes to the size that their app now requires. Returns true if that used the offer; the
 * agent is then offered again at once.
 */
bool reservations_grow(struct marathon *ma, struct arena *a, const mesos_v1_Offer *offer);

/* ---- reservations_end.c ---- */
void reservation_give_up(struct marathon *ma, struct reservation *rv);             /* recorded */
/* Gives up the instance's reservation if no task ever ran on it. */
void reservation_drop_unproven(const struct instance *i);
/* Forgets the reservations that are given up and will never be offered. */
void reservations_sweep(struct marathon *ma);
bool reservation_is_ours(const struct marathon *ma, const mesos_v1_Resource *r);
void reservations_give_up_app(struct marathon *ma, const char *app_id);
/*
 * Destroys given-up volumes and unreserves what no reservation needs. Returns true if that used the offer.
 */
bool reservations_clean_up(struct marathon *ma, struct arena *a, const mesos_v1_Offer *offer);
