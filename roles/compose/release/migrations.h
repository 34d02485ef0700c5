/* SPDX-License-Identifier: Apache-2.0 */
/* What a release does to the schemas of the project's databases. Pure. */
#pragma once

#include "roles/compose/release/plan.h"

enum database_kind { DATABASE_NONE, DATABASE_POSTGRES, DATABASE_MYSQL };

/* Judges a definition by its image and mounts. */
enum database_kind migrations_database_of(const struct dom *app);
/* Whether the usual images of databases keep their files at this path of a container. */
bool migrations_is_data_directory(const char *path);
/* Whether the plan changes an image or a mounted file. */
bool migrations_have_new_code(const struct release_plan *p);
/* Whether it does that, or runs a one-time step. */
bool migrations_are_possible(const struct release_plan *p);
/* Whether the schemas are worth comparing if the plan fails. */
bool migrations_need_watch(const struct release_plan *p);
/* Whether a PostgreSQL gets another image. */
bool migrations_replace_postgres(const struct release_plan *p);
/* Whether the old version must give way to a migration: after a trial, or with saved data. */
bool migrations_have_priority(const struct release_input *in);
/* Lets the old version stop first where its locks could block a migration. Amends the plan. */
void migrations_order_updates(struct release_plan *p);

/* Both map services to fingerprints. Returns a service that has another one now, or NULL. */
const char *migrations_find_changed(const struct dom *before, const struct dom *after);
/* The first failed release that has changed a schema, unless code has started on that since. */
const struct release *migrations_unresolved(const struct project_record *record);

/* A cancelled release whose schemas are yet to be compared, if no release is pending; or NULL. */
struct release *migrations_uncompared(const struct project_record *record);
/* Whether the point has the database that `failed` has migrated. */
bool migrations_point_covers(const struct dom *point, const struct release *failed);
/* The release with the newest such point between the last good release and that migration; or NULL. */
const struct release *migrations_saved_by(const struct project_record *record,
					  const struct release *failed);

struct migration_advice {
	const char *cause, *remedy;
	const char *undo; /* the command that returns code and data; NULL without a restore point */
};
struct migration_advice migrations_advise(struct arena *a, const struct project_record *record,
					  const struct release *failed, int64_t unix_us);
