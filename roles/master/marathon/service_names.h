/* SPDX-License-Identifier: Apache-2.0 */
/* What an app of a Compose project is called outside of that project: "shop/my_db" for /shop/my-db. */
#pragma once

#include "net/dom.h"

struct causes;
struct marathon;

/* In the arena; NULL if the app is no service. */
const char *service_names_find(struct marathon *ma, struct arena *a, const char *id);
/* The `names` of mesos/causes.h for these causes, in their arena. */
const struct dom *service_names_in(struct marathon *ma, const struct causes *list);
