/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What this version changes for the clusters and projects of earlier releases, as a table. The
 * command behind `dcos-node upgrade --dry-run` prints the rows that touch a cluster. Pure.
 */
#pragma once

#include "net/json.h"

/* A Compose project under the previous release. Without `id`, it stands for the cluster. */
struct upgraded {
	const char *id;
	uint32_t began;      /* the feature level at which the project or the cluster began */
	yyjson_val *project; /* GET /dcos/v1/compose/projects/ID */
	yyjson_val *apps;    /* the project's, or all; a list as in GET /v2/apps */
	yyjson_val *git;     /* the project's row of GET /dcos/v1/git/projects, or NULL */
	bool has_logins;     /* the cluster requires them */
	bool has_backups;    /* it has a schedule for them */
};

struct upgrade_change {
	uint32_t since; /* it touches what began below this level; FEATURE_LEVEL: everything */
	bool (*touches)(const struct upgraded *u); /* NULL: always */
	const char *change, *step;                 /* sentences without their full stop */
};
/* Both end with .change = NULL. */
extern const struct upgrade_change cluster_changes[], project_changes[];
