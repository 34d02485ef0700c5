/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the form of a request for a release (dist/docs/compose-api.md). */
#pragma once

#include "roles/compose/release/plan.h"

/* E_INVALID, E_TOOBIG. The files themselves are checked when they are loaded. */
int release_order_check(yyjson_val *order, enum release_kind *out_kind, struct err *e);
/* The same for {"name", "group", "pulled"}, with which `dcos compose pull` leaves digests. */
int release_order_check_pull(yyjson_val *order, struct err *e);
/* The same for {"name", "expiresSeconds", "allow"}, which asks for a deploy token. */
int release_order_check_token(yyjson_val *order, struct err *e);
int release_order_check_settings(yyjson_val *order, struct err *e);
int release_order_check_updates(yyjson_val *order, struct err *e);
int release_order_check_choices(yyjson_val *order, struct err *e);
