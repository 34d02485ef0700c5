/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names that a task in groups' networks resolves. Pure.
 *
 *   db                 the app's address; in its own tasks their own, on which they can listen
 *   tasks.db           the address of each instance
 *   shop-db-2          that of one instance, in the order of the tasks' ids; the app's if it has only one
 *   NAME.shop_default  any of these in that network
 */
#pragma once

#include "roles/discovery/group_tasks.h"

/* Write up to `max` addresses that the name has for this task, and return their number. */
size_t group_lookup_name(const struct group_tasks *g, const struct group_task *asker,
			 struct str name, uint32_t *out, size_t max);
/*
 * The virtual name of the app with this short name beside the asker's own app, or NULL. That is how
 * a project finds its packages, which are in none of its networks.
 */
const char *group_lookup_package(const struct group_tasks *g, const struct group_task *asker,
				 struct str name);
/* The name of an app or task that shares a network with the asker, or NULL. The caller frees it. */
char *group_lookup_address(const struct group_tasks *g, const struct group_task *asker,
			   uint32_t ip4);
