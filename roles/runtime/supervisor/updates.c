/* SPDX-License-Identifier: Apache-2.0 */
/* A supervisor's queue of status updates, see updates.h. */
#include "roles/runtime/supervisor/updates.h"

#include "net/base/rnd.h"

struct update *updates_add(struct updates *u, bool of_checks)
{
	if (of_checks && u->count == UPDATES_MAX - 2) {
		struct update *last = &u->rows[--u->count];
		assert(last->of_checks);
		buf_fini(&last->bytes);
	}
	assert(u->count < UPDATES_MAX);
	struct update *row = &u->rows[u->count++];
	*row = (struct update){ .of_checks = of_checks, .bytes = BUF_INIT };
	rnd_bytes(row->uuid, sizeof(row->uuid));
	return row;
}

void updates_acknowledge(struct updates *u, const uint8_t uuid[16])
{
	for (size_t i = 0; i < u->count; i++) {
		if (memcmp(u->rows[i].uuid, uuid, sizeof(u->rows[i].uuid)) != 0)
			continue;
		buf_fini(&u->rows[i].bytes);
		u->count--;
		memmove(&u->rows[i], &u->rows[i + 1], (u->count - i) * sizeof(u->rows[0]));
		return;
	}
}
