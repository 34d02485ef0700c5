/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an app's dump command in its container, and sends the output or writes it into the store. */
#include "net/base/time.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/inside.h"
#include "roles/agent/copier/stored.h"

#define SILENT_US  (15 * MINUTE)
#define MOST_HOURS 4

struct dump_command {
	struct inside_program *program;
	int64_t limit_bytes;
};

static int forward(void *command, tar_write_fn *write, void *arg, struct err *e)
{
	struct inside_program *p = ((struct dump_command *)command)->program;
	int64_t left_bytes = ((struct dump_command *)command)->limit_bytes;
	const int64_t end_us = time_now_us() + MOST_HOURS * HOUR;
	for (struct str piece; inside_read(p, SILENT_US, &piece, e) == 0;) {
		if (piece.len == 0)
			return inside_wait(p, e);
		left_bytes -= (int64_t)piece.len;
		if (left_bytes < 0)
			return err_set(e, E_TOOBIG,
				       "the command prints far more than its volume holds");
		if (time_now_us() > end_us)
			return err_set(e, E_TIMEOUT, "the command takes more than %d hours",
				       MOST_HOURS);
		if (write(arg, piece, e) != 0)
			break;
	}
	return e->code;
}

int copier_dump(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_INSIDE struct inside_program command = { 0 };
	dcos_ContainerSpec spec;
	if (inside_spec(&a, work, &spec, e) != 0 || inside_start(&command, work, &spec, e) != 0)
		return e->code;
	struct dump_command dump = { &command, work->limit_bytes };
	if (work->path)
		return copier_put_produced(c, work, forward, &dump, e);
	return channel_confirm(c, e) != 0 || forward(&dump, channel_write, c, e) != 0
		       ? e->code
		       : channel_end(c, e);
}
