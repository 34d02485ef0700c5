/* SPDX-License-Identifier: Apache-2.0 */
/* Whether commands print the names of Compose services, or the ids of their apps. */
#pragma once

#include "roles/cli/cli.h"

/* True in a pipe, as scripts match the ids. */
bool names_are_ids(void);
/* "shop/my_db" gives "/shop/my-db". The caller frees it; NULL if `name` has no such form. */
char *names_to_id(const char *name);
/* "shop/my_db" and "shop.my_db" give "shop.my-db"; other texts stay. The caller frees it. */
char *names_to_job(const char *name);
