/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives projects the switches that the cluster's safeguards stand for (safeguards/table.h). The
 * settings of a record have:
 *
 *     guarded   switch -> the project's own value. A switch is given once, so a later
 *               `dcos compose strict off` lasts, and the end of a safeguard puts that value back
 *     wal       {release, checked, looks, error, done, left}: the last look for PostgreSQL
 */
#pragma once

#include "roles/compose/release/record.h"
#include "roles/master/safeguards/defaults.h"

/* Makes the record agree with the default. Returns whether it has changed. */
bool guarding_apply(const struct master *m, const struct dom *defaults,
		    struct project_record *record);
/* The same for all projects, which also look for their databases again. */
int guarding_apply_all(struct master *m, const struct dom *defaults, struct err *e);
/* A project gets its switches with its first release. Until then, returns a copy that has them. */
struct project_record *guarding_preview(const struct master *m, struct arena *a,
					struct project_record *record);
/* The user has set these switches, so they are the project's own from now on. */
void guarding_note_choices(struct project_record *record, yyjson_val *switches);
/* Why restore points do not fit the project, in the record's arena; or NULL. */
const char *guarding_misfit(const struct master *m, const struct project_record *record);

/* The records of the projects that have services and are no clones. The list ends with NULL. */
const struct project_record **guarding_projects(struct master *m, struct arena *a);

/* When the job `wal` should look for unprotected databases, in Unix seconds; or INT64_MAX. */
int64_t guarding_wal_due_s(const struct project_record *record);
bool guarding_wal_is_pending(const struct project_record *record);
void guarding_note_wal(struct project_record *record, const struct dom *result, int64_t now_s);
