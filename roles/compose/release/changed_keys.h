/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the changed fields of an app into the changed keys of its service. Pure. */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/*
 * Gives each of the `fields` of a dry run's change its `key`. If that takes other rows, `appFields`
 * keeps Marathon's. `names` is of wording_learn; `before` and `after` are the app, or NULL.
 */
void changed_keys_name(struct dom *change, const struct dom *names, yyjson_val *before,
		       const struct dom *after);
