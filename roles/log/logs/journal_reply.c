/* SPDX-License-Identifier: Apache-2.0 */
/* Sends the replies of the journal API, for our own logs and for systemd's journal alike. */
#include <zlib.h>

#include "roles/log/logs/journal.h"

void journal_ask_fini(struct log_ask *ask)
{
	if (ask->gzip)
		(void)deflateEnd(ask->gzip);
	free(MOVE(ask->gzip));
}

void journal_set_headers(struct http_req *r, const struct log_ask *ask, int64_t forth, int64_t back)
{
	http_set_header(r, "X-Journal-Skip-Next", "%lld", (long long)forth);
	http_set_header(r, "X-Journal-Skip-Prev", "%lld", (long long)MAX(back, (int64_t)0));
	http_set_header(r, "Cache-Control", "no-cache");
	http_set_header(r, "Access-Control-Allow-Origin", "*");
	if (ask->follows)
		http_set_header(r, "X-Accel-Buffering", "no");
}

void journal_begin(struct http_req *r, const struct log_ask *ask)
{
	static const char *const types[] = { [LOG_AS_TEXT] = "text/plain", [LOG_AS_JSON] = "application/json", [LOG_AS_EVENTS] = "text/event-stream" };
	http_stream_start(r, 200, ask->gzip ? "application/octet-stream" : types[ask->form], -1);
}

/* Compresses and sends `text`. Returns false if the send buffer is full. */
static bool send_packed(struct http_req *r, z_stream *gzip, struct str text, int flush)
{
	unsigned char piece[4096];
	bool room = true;
	gzip->next_in = (unsigned char *)(uintptr_t)text.p;
	gzip->avail_in = (unsigned)text.len;
	do {
		gzip->next_out = piece;
		gzip->avail_out = sizeof(piece);
		(void)deflate(gzip, flush);
		if (gzip->avail_out < sizeof(piece))
			room = http_stream_write(r, piece, sizeof(piece) - gzip->avail_out);
	} while (gzip->avail_out == 0);
	return room;
}

bool journal_send(struct http_req *r, const struct log_ask *ask, struct str entries)
{
	return ask->gzip ? send_packed(r, ask->gzip, entries, Z_NO_FLUSH)
			 : http_stream_write(r, entries.p, entries.len);
}

void journal_flush(struct http_req *r, const struct log_ask *ask)
{
	if (ask->gzip)
		(void)send_packed(r, ask->gzip, STR(""), Z_FINISH);
}
