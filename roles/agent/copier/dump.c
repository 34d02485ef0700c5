/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an app's dump command in its container, and sends the output. */
#include "net/base/time.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/inside.h"

#define SILENT_US  (15 * MINUTE)
#define MOST_HOURS 4

static int forward(struct copier_channel *c, struct inside_program *p, int64_t left_bytes,
		   struct err *e)
{
	const int64_t end_us = time_now_us() + MOST_HOURS * HOUR;
	for (struct str piece; inside_read(p, SILENT_US, &piece, e) == 0;) {
		if (piece.len == 0)
			return 0;
		left_bytes -= (int64_t)piece.len;
		if (left_bytes < 0)
			return err_set(e, E_TOOBIG,
				       "the command prints far more than its volume holds");
		if (time_now_us() > end_us)
			return err_set(e, E_TIMEOUT, "the command takes more than %d hours",
				       MOST_HOURS);
		if (channel_write(c, piece, e) != 0)
			break;
	}
	return e->code;
}

int copier_dump(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_INSIDE struct inside_program command = { 0 };
	dcos_ContainerSpec spec;
	if (inside_spec(&a, work, &spec, e) != 0 || inside_start(&command, work, &spec, e) != 0 ||
	    channel_confirm(c, e) != 0 || forward(c, &command, work->limit_bytes, e) != 0 ||
	    inside_wait(&command, e) != 0)
		return e->code;
	return channel_end(c, e);
}
