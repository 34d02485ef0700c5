/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the plan share. */
#pragma once

#include "roles/compose/release/members.h"
#include "roles/compose/release/plan.h"

/* plan.c */
/* The service of one of the project's standing apps; NULL for one-off instances and foreign apps. */
const char *plan_service_of(const struct release_plan *p, yyjson_val *app);
yyjson_val *plan_app_of(struct release_plan *p, const char *service);
const char *plan_service_in(const struct dom *definition);
struct dom *plan_definition(const struct release_plan *p, const char *id);
/* The definition that runs, or else the last released one; or NULL. */
yyjson_val *plan_present_app(const struct release_plan *p, const char *id);
/* The innermost row of the app's volumes that holds the path, or NULL. */
const struct dom *plan_mount_around(const struct dom *app, const char *path);
/* The row of this app in a dry run's `changes`, or NULL. */
yyjson_val *plan_change_of(yyjson_val *changes, const char *id);
/* Whether the plan creates the app, or changes a field whose name begins with `field`. */
bool plan_touches(const struct release_plan *p, const char *id, const char *field);
/* "A, B, and more": the first keys of a map. */
const char *plan_list_keys(struct release_plan *p, const struct dom *map);

/* clone.c */
void plan_aim(struct release_plan *p);              /* sets the target's clone and domains */
void plan_confine_proof(struct release_plan *p);    /* after the definitions */
void plan_name_old_volumes(struct release_plan *p); /* on which a new project would start */
/* The operation that copies the original's volumes, or NULL. */
struct dom *plan_data_copy(struct release_plan *p);

/* from_files.c */
bool plan_can_store(const char *name);
bool plan_names_a_key(const char *variable); /* or a password, or an address that may hold one */
bool plan_is_same(const struct dom *a, const struct dom *b);
const struct dom *plan_find_service(const struct dom *apps, const char *service);
int plan_load(struct compose *c, const struct compose_source *source, const char *name,
	      const struct dom *variables);
void plan_load_files(struct release_plan *p);
void plan_define_files(struct release_plan *p);
void plan_define_variables(struct release_plan *p);

/* loaded.c */
void plan_take_loaded(struct release_plan *p); /* amends `apps`, `services` and `changes` */

/* pushed.c */
bool plan_check_inherited_inputs(struct release_plan *p); /* false: there is nothing to check */
void plan_check_shipped(struct release_plan *p);          /* after the changes are known */
void plan_skip_inherited_steps(struct release_plan *p);
void plan_inherit_domains(struct release_plan *p);
void plan_check_inherited_domains(struct release_plan *p);

/* restore.c */
void plan_define_restored(struct release_plan *p);
void plan_warn_of_data(struct release_plan *p);
void plan_offer_further_back(struct release_plan *p); /* for a rollback that changes nothing */
/* Whether a rollback changes more than variables. */
bool plan_returns_code(const struct release_plan *p);
/* Whether the app is the old version of a step that a rollback has skipped. Warns if so. */
bool plan_stays_skipped(struct release_plan *p, const struct dom *app);

/* kept_variables.c */
void plan_keep_domains(struct release_plan *p);
void plan_keep_variables(struct release_plan *p);
/* Carries on the values that a rollback has kept from an env file, or ends them for new files. */
void plan_pass_on_kept(struct release_plan *p);

/* differences.c */
void plan_find_differences(struct release_plan *p, yyjson_val *compared);
/* Whether more than the app's number of instances was changed outside of releases. */
bool plan_was_edited(const struct release_plan *p, const char *id);
bool plan_overwrites(const struct release_plan *p, const char *id, const char *field);
void plan_warn_of_differences(struct release_plan *p);

/* forgotten_files.c */
void plan_check_forgotten_files(struct release_plan *p);

/* others_work.c */
void plan_check_losses(struct release_plan *p); /* those that no earlier stage reports */

/* clashes.c */
struct dom *plan_sites_of(const struct dom *apps);
bool plan_claims_sites(struct release_plan *p);
void plan_check_sites(struct release_plan *p, yyjson_val *exposed);
void plan_check_shared_files(struct release_plan *p);

/* points.c */
void plan_choose_point(struct release_plan *p); /* sets `point` or `restored_point` */
/* Whether the project has databases, and the undo returns the data of none. Needs only `apps`. */
bool plan_undo_spares_databases(struct release_plan *p);
/* Names other projects that reach the services whose data an undo replaces. `all` lists the apps. */
void plan_warn_of_clients(struct release_plan *p, yyjson_val *all);
/* Adds the step that copies the point's volumes. Returns NULL if none is needed. */
struct plan_step *plan_save_point(struct release_plan *p);
void plan_restore_point(struct release_plan *p); /* adds the steps before the definitions */
/* Refuses a rollback of code alone if a later release has converted the volume. */
void plan_check_unconverted(struct release_plan *p, const char *volume, bool runs_newer);

/* postgres.c */
void plan_find_upgrades(struct release_plan *p);
void plan_upgrade_postgres(struct release_plan *p); /* adds the steps before the definitions */

/* steps.c */
void plan_make_steps(struct release_plan *p);
