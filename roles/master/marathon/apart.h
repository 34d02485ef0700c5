/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the instances of a stateless site on different servers, and the site itself on any. */
#pragma once

#include "roles/master/marathon/model.h"

/* For this long after an election, other servers may still be booting. */
#define APART_BOOT_US (45 * SEC)

/* Whether it takes visitors, and an instance may start anywhere beside the one that it replaces. */
bool apart_is_stateless_site(const struct spec *s);
/* Whether the site is stateless, and the safeguard `rebalancing` holds for its project. */
bool apart_is_rebalanced(const struct app *app);
/*
 * Whether the site's next instance should rather wait for another server than join one that this
 * agent has. After a common reboot, the first server to return would otherwise get them all.
 */
bool apart_awaits_other_agent(const struct app *app, const char *agent_id);
/* Whether a rebalanced site has only lost instances, and another server could run it now. */
bool apart_replaces_at_once(const struct app *app);
