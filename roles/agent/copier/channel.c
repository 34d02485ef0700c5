/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/channel.h"

#include "net/base/file.h"
#include "net/limits.h"

#define SMALL_BYTES  (16 * KIB)
#define IDLE_ANSWERS 8

/* The copiers of a WAL live for weeks, and most are idle. Those return the memory of large pieces. */
static void note_answer(struct copier_channel *c)
{
	c->small_answers = c->in.len < SMALL_BYTES ? c->small_answers + 1 : 0;
	if (c->small_answers != IDLE_ANSWERS)
		return;
	buf_fini(&c->in);
	buf_keep_spares(false);
	buf_keep_spares(true);
}

int channel_await(struct copier_channel *c, struct err *e)
{
	struct str rest = { 0 }, frame;
	if (c->asked)
		return 0;
	buf_reset(&c->in);
	while (!frame_cut(&rest, &frame)) {
		uint8_t *room = buf_room(&c->in, LIMIT_VOLUME_PIECE_BYTES);
		ssize_t n = room ? read(STDIN_FILENO, room, LIMIT_VOLUME_PIECE_BYTES) : -1;
		if (n <= 0)
			return err_set(e, E_CLOSED, "the agent has ended the session");
		buf_grew(&c->in, (size_t)n);
		rest = buf_view(&c->in);
	}
	c->asked = true;
	c->small_answers = frame.len < SMALL_BYTES ? c->small_answers : 0;
	arena_reset(&c->arena);
	return pb_read(&c->arena, volume_Ask_fields, frame, &c->ask, e);
}

int channel_answer(struct copier_channel *c, const volume_Piece *piece, struct err *e)
{
	if (channel_await(c, e) != 0)
		return e->code;
	buf_reset(&c->in); /* decoded already; its memory serves for the answer */
	if (frame_put(&c->in, volume_Piece_fields, piece, e) != 0)
		return e->code;
	c->asked = false;
	if (file_write_all(STDIN_FILENO, buf_view(&c->in)) != 0)
		return err_sys(e, "answer the agent");
	note_answer(c);
	return 0;
}

int channel_confirm(struct copier_channel *c, struct err *e)
{
	return channel_answer(c, &(volume_Piece){ 0 }, e);
}

static int flush(struct copier_channel *c, bool end, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Piece piece = { .data = pb_bytes_put(&a, buf_view(&c->out)), .end = end };
	buf_reset(&c->out);
	return channel_answer(c, &piece, e);
}

int channel_write(void *channel, struct str bytes, struct err *e)
{
	struct copier_channel *c = channel;
	while (bytes.len > 0) {
		size_t len = MIN(bytes.len, (size_t)LIMIT_VOLUME_PIECE_BYTES - c->out.len);
		buf_append(&c->out, bytes.p, len);
		bytes = str_from(bytes, len);
		if (bytes.len > 0 && flush(c, false, e) != 0)
			return e->code;
	}
	return 0;
}

int channel_end(struct copier_channel *c, struct err *e)
{
	return flush(c, true, e);
}

int channel_read(void *channel, struct str *out, struct err *e)
{
	struct copier_channel *c = channel;
	*out = STR("");
	while (out->len == 0) {
		if (channel_await(c, e) != 0)
			return e->code;
		if (c->ask.end)
			return 0;
		*out = pb_bytes_view(c->ask.data);
		if (channel_confirm(c, e) != 0)
			return e->code;
	}
	return 0;
}
