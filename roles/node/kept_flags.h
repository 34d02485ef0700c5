/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps an upgraded machine working where a default has changed. When a role first starts on the
 * state of an earlier release, it writes the values that were in force into its file of flags in the
 * state directory. From then on they are settings like any other, and nothing asks for the age of
 * the cluster. Earlier releases read none of these files:
 *
 *   ROLE.conf    flags of that role, below those of --config, the environment and the command line
 *   ROLE.older   the role has not started since the upgrade; has the level at which the cluster began
 *   ROLE.unsafe  the lines of ROLE.conf whose unsafe value the running role has
 *   level        the feature level of the release that has last prepared this directory
 */
#pragma once

#include "roles/node/node.h"

struct role_flags {
	const struct node *node;
	const struct flag *const *tables; /* of node->config */
};

struct kept_flag {
	uint32_t since; /* clusters that began below this feature level had `value` */
	const char *roles, *flag, *value;              /* several roles only without `safe` */
	bool (*is_needed)(const struct role_flags *f); /* NULL: always */
	const char *effect;                            /* of `value`, as a clause */
	const char
		*safe; /* `dcos status` warns until the flag has another value; NULL: it does not */
	const char *loses; /* what may stop working with `safe` */
};
extern const struct kept_flag kept_flags[]; /* ends with .flag = NULL */

/* Writes ROLE.conf if this is the role's first start on an older state. Blocks. */
int kept_flags_store(const struct role_flags *f, struct err *e);
/* Writes or removes ROLE.unsafe, once all flags are read. Not every role can report to the leader. */
void kept_flags_note_unsafe(const struct role_flags *f);
/* Whether a role of this node runs with the row's unsafe value. */
bool kept_flags_is_unsafe(const struct node *n, const struct kept_flag *row);
/* The row of this role and flag, or NULL. */
const struct kept_flag *kept_flags_find(const char *role, const char *flag);
