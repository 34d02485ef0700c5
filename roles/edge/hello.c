/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/hello.h"

#define HANDSHAKE    22
#define CLIENT_HELLO 1
#define SERVER_NAME  0
#define RANDOM_BYTES 32

/* Cut off `len` bytes. If they are not there, in->p becomes NULL, and stays so. */
static struct str take(struct str *in, size_t len)
{
	if (!in->p || len > in->len)
		return *in = str_n(NULL, 0);
	const struct str part = str_head(*in, len);
	*in = str_from(*in, len);
	return part;
}

static size_t take_number(struct str *in, size_t len)
{
	const struct str bytes = take(in, len);
	size_t n = 0;
	for (size_t i = 0; i < bytes.len; i++)
		n = n << 8 | (uint8_t)bytes.p[i];
	return n;
}

static struct str take_vector(struct str *in, size_t length_bytes)
{
	return take(in, take_number(in, length_bytes));
}

static enum edge_hello read_extensions(struct str in, struct str *out_name)
{
	const size_t total = in.len > 0 ? take_number(&in, 2) : 0;
	const bool whole = total <= in.len;
	for (in.len = MIN(in.len, total); in.len > 0;) {
		const size_t type = take_number(&in, 2);
		struct str body = take_vector(&in, 2);
		if (type != SERVER_NAME)
			continue;
		(void)take(&body, 2 + 1); /* the list's length, the name's type */
		*out_name = take_vector(&body, 2);
		return body.p ? EDGE_HELLO_READ : EDGE_HELLO_OTHER;
	}
	*out_name = STR("");
	return in.p && whole ? EDGE_HELLO_READ : EDGE_HELLO_OTHER;
}

enum edge_hello edge_hello_tls(struct str in, struct str *out_name)
{
	if (in.len > 0 && in.p[0] != HANDSHAKE)
		return EDGE_HELLO_OTHER;
	(void)take(&in, 1 + 2); /* type, version */
	struct str record = take_vector(&in, 2);
	if (!record.p)
		return EDGE_HELLO_MORE;
	if (take_number(&record, 1) != CLIENT_HELLO)
		return EDGE_HELLO_OTHER;
	(void)take(&record, 3 + 2 + RANDOM_BYTES); /* length, version, random */
	(void)take_vector(&record, 1);             /* session */
	(void)take_vector(&record, 2);             /* ciphers */
	(void)take_vector(&record, 1);             /* compression */
	return read_extensions(record, out_name);
}

enum edge_hello edge_hello_http(struct str in, struct str *out_name, struct str *out_target)
{
	if (in.len > 0 && (in.p[0] < 'A' || in.p[0] > 'Z'))
		return EDGE_HELLO_OTHER;
	struct str line = str_cut(&in, '\n');
	if (!in.p)
		return EDGE_HELLO_MORE;
	(void)str_cut(&line, ' ');
	*out_target = str_cut(&line, ' ');
	*out_name = STR("");
	if (!str_starts(*out_target, STR("/")))
		return EDGE_HELLO_OTHER;
	for (line = str_cut(&in, '\n'); in.p; line = str_cut(&in, '\n')) {
		line.len -= str_ends(line, STR("\r"));
		if (line.len == 0)
			return EDGE_HELLO_READ;
		if (str_ieq(str_cut(&line, ':'), STR("Host")) && line.p) {
			*out_name = str_trim(line);
			return EDGE_HELLO_READ;
		}
	}
	return EDGE_HELLO_MORE;
}
