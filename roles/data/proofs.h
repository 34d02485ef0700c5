/* SPDX-License-Identifier: Apache-2.0 */
/* What proofs and the masters share. Only administrators can change these keys. */
#pragma once

/* When the week began, in Unix seconds. Without this key, weekly proofs are off. */
#define PROOFS_KEY_WEEKLY   "dcos/proofs/weekly"
#define PROOFS_KEY_CURSOR   "dcos/proofs/cursor" /* the last project of this week's proofs so far */
#define PROOFS_KEY_PROJECTS "dcos/proofs/projects" /* and its id: {verdict, reason, backup, time} */
/* And /BACKUP: its files are damaged. And /BACKUP and a project's id: it has failed that proof. */
#define PROOFS_KEY_FLAWS    "dcos/proofs/flaws"
#define PROOFS_KEY_PASSED   "dcos/proofs/passed" /* and a project's id: {backup, contents} */
#define PROOFS_KEY_DAMAGE   "dcos/proofs/damage" /* why a recovery from off site would fail */
/* And a project's id: its last pass or else when it became due, in Unix seconds; or PROOFS_OFF. */
#define PROOFS_KEY_SINCE    "dcos/proofs/since"
#define PROOFS_OFF          "off"
#define PROOFS_FAILED       "failed"

/* The copies are deployed with an administrator's rights, so they stay out of their owners' reach. */
#define PROOFS_GROUP "/dcos-proofs"
#define PROOFS_TASKS "dcos-proofs_" /* how the ids of their tasks begin */

#define STORE_OFF_SITE "off-site" /* in place of a store: the schedule's restic repository */

#define PROOFS_RELATIONS " FROM pg_class WHERE oid >= 16384 AND relpersistence = 'p' AND "
/* Prints a volume.Database on one line, with at most so many tables. */
#define PROOFS_CENSUS_SQL(most)                                                                    \
	"SET search_path = pg_catalog; SET lock_timeout = '2s';"                                   \
	"WITH t AS (SELECT oid::regclass::text AS name, pg_relation_size(oid) AS "                 \
	"bytes" PROOFS_RELATIONS                                                                   \
	"relkind = 'r') SELECT jsonb_build_object('name', current_database(),"                     \
	" 'filled', (SELECT count(*) FROM t WHERE bytes > 0), 'tables', coalesce(jsonb_agg(l), "   \
	"'[]'))"                                                                                   \
	" FROM (SELECT * FROM t WHERE bytes > 0 ORDER BY bytes DESC, name LIMIT " #most ") l;"
