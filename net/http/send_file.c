/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/send_file.h"

#include <ctype.h>
#include <sys/stat.h>

#define PIECE (64 * KIB)

struct file_sender {
	int fd;
	char piece[PIECE];
};

static void sending_free(struct http_req *r)
{
	struct file_sender *s = r->user;
	(void)close(s->fd);
	free(s);
}

static void write_on(struct http_req *r)
{
	struct file_sender *s = r->user;
	bool more = true;
	ssize_t n = 1;
	while (more && (n = read(s->fd, s->piece, sizeof(s->piece))) > 0)
		more = http_stream_write(r, s->piece, (size_t)n);
	if (n > 0)
		return;
	sending_free(r);
	r->gone = NULL;
	if (n == 0)
		http_stream_end(r);
	else
		http_stream_abort(r);
}

static bool is_token(struct str s)
{
	bool ok = s.len > 0;
	for (size_t i = 0; i < s.len; i++)
		ok = ok && (isalnum((unsigned char)s.p[i]) || s.p[i] == '.' || s.p[i] == '-' || s.p[i] == '_');
	return ok;
}

/* Quote the name only if necessary: Mesos clients compare the text. */
void http_set_attachment(struct http_req *r, struct str name)
{
	const char *quote = is_token(name) ? "" : "\"";
	http_set_header(r, "Content-Disposition", "attachment; filename=%s" STR_FMT "%s", quote, STR_ARG(name), quote);
}

static void send_from(struct http_req *r, int status, int fd, const char *content_type, int64_t length)
{
	struct file_sender *s = xcalloc(1, sizeof(*s));
	s->fd = fd;
	r->user = s;
	r->gone = sending_free;
	r->drained = write_on;
	http_stream_start(r, status, content_type, length);
	http_stream_bulk(r);
	write_on(r);
}

void http_reply_file_rest(struct http_req *r, int fd, const char *content_type)
{
	send_from(r, 200, fd, content_type, -1);
}

void http_reply_file_part(struct http_req *r, int status, int fd, int64_t length)
{
	send_from(r, status, fd, NULL, length);
}

void http_reply_file(struct http_req *r, int fd, const char *content_type, const char *name)
{
	struct stat st;
	if (fstat(fd, &st) != 0) {
		(void)close(fd);
		http_reply_message(r, 500, "'%s' cannot be read", name);
		return;
	}
	http_set_attachment(r, str_of(name));
	send_from(r, 200, fd, content_type, (int64_t)st.st_size);
}
