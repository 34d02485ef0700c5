/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the form of a request for a release (dist/docs/compose-api.md). */
#pragma once

#include "roles/compose/release/plan.h"

/* E_INVALID, E_TOOBIG. The files themselves are checked when they are loaded. */
int release_order_check(yyjson_val *order, enum release_kind *out_kind, struct err *e);
/* The same for the smaller requests about a project. */
enum order_form { ORDER_CHOICES, ORDER_PULL, ORDER_SETTINGS, ORDER_TOKEN, ORDER_UPDATES };
int release_order_check_as(enum order_form form, yyjson_val *order, struct err *e);
