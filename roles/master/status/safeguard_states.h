/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out how far each safeguard holds, from the settings that it stands for. */
#pragma once

#include "roles/master/alerts/alerts.h"

/* Writes the answer of GET /dcos/v1/safeguards. */
void safeguard_states_write(struct master *m, struct alerts *al, struct http_req *r,
			    struct buf *out);
