/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A group of apps and jobs is a tenant while the resource "dcos:tenant:/GROUP" exists. What is
 * defined in it is confined by default, whoever writes it (roles/master/marathon/scheduler/confine.h).
 */
#pragma once

#include "roles/node/access/access.h"

#define TENANT_RID  "dcos:tenant:"
#define TENANT_FACT "T" /* and the group: its key in the policy */

/* The innermost tenant that has this path, as a part of it; .len 0: none. door may be NULL. */
struct str tenant_of(const struct access_door *door, const char *path);
