/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/build/channel.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>

#include "net/base/file.h"
#include "net/http/gzip.h"
#include "net/limits.h"

#define FRAME_BYTES_MAX (2 * CHANNEL_PIECE_BYTES)

static void pack_frame(struct str packed, struct buf *out)
{
	const uint32_t length = htonl((uint32_t)packed.len);
	buf_append(out, &length, sizeof(length));
	buf_str(out, packed);
}

int channel_pack(struct str bytes, struct buf *out, struct err *e)
{
	while (bytes.len > 0) {
		AUTO_BUF struct buf packed = BUF_INIT;
		const struct str piece = str_head(bytes, MIN(bytes.len, CHANNEL_PIECE_BYTES));
		if (gzip_write(piece, &packed, e) != 0)
			return e->code;
		pack_frame(buf_view(&packed), out);
		bytes = str_from(bytes, piece.len);
	}
	return 0;
}

void channel_pack_end(struct buf *out)
{
	pack_frame(STR(""), out);
}

static int read_exactly(int fd, void *to, size_t len, struct err *e)
{
	for (size_t at = 0; at < len;) {
		ssize_t n = read(fd, (char *)to + at, len - at);
		if (n == 0 || (n < 0 && errno != EINTR))
			return err_set(e, E_CLOSED, "the build's client has left");
		at += n > 0 ? (size_t)n : 0;
	}
	return 0;
}

/* Returns 1 with a piece in `out`, 0 at the empty frame, or an error. */
static int read_frame(int fd, struct buf *out, struct err *e)
{
	uint32_t length = 0;
	if (read_exactly(fd, &length, sizeof(length), e) != 0)
		return e->code;
	length = ntohl(length);
	if (length == 0)
		return 0;
	if (length > FRAME_BYTES_MAX)
		return err_set(e, E_MALFORMED, "the client sent a frame of %u bytes", length);
	AUTO_FREE char *packed = xmalloc(length);
	buf_reset(out);
	if (read_exactly(fd, packed, length, e) != 0 ||
	    gzip_read(str_n(packed, length), out, e) != 0)
		return e->code;
	return 1;
}

int channel_read_json(int fd, struct arena *a, yyjson_val **out, struct err *e)
{
	AUTO_BUF struct buf piece = { .max = FRAME_BYTES_MAX };
	AUTO_BUF struct buf text = { .max = LIMIT_BUILD_ORDER_BYTES };
	int rc;
	while ((rc = read_frame(fd, &piece, e)) > 0)
		if (!buf_str(&text, buf_view(&piece)))
			return err_set(e, E_TOOBIG,
				       "the list of the build's files is too long; leave more out "
				       "in .dockerignore");
	return rc != 0 ? rc : json_parse_in(a, str_n(buf_cstr(&text), text.len), out, e);
}

int channel_read_file(int fd, const char *path, struct err *e)
{
	AUTO_BUF struct buf piece = { .max = FRAME_BYTES_MAX };
	AUTO_FD int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	int rc;
	if (to < 0)
		return err_sys(e, "create '%s'", path);
	while ((rc = read_frame(fd, &piece, e)) > 0)
		if (file_write_all(to, buf_view(&piece)) != 0)
			return err_sys(e, "write '%s'", path);
	return rc;
}

int channel_ask(int fd, const char *key, struct str json, struct err *e)
{
	AUTO_FREE char *line = xasprintf("{\"%s\":" STR_FMT "}\n", key, STR_ARG(json));
	return file_write_all(fd, str_of(line)) != 0 ? err_sys(e, "write to the build's client")
						     : 0;
}

int channel_ask_text(int fd, const char *key, struct str text, struct err *e)
{
	AUTO_BUF struct buf json = BUF_INIT;
	buf_json_str(&json, text);
	return channel_ask(fd, key, buf_view(&json), e);
}
