/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/local_user.h"

#include "net/http/http_int.h"
#include "net/linux/sock_diag.h"

int64_t http_local_user(const struct http_req *r)
{
	const struct stream *s = r->conn->stream;
	struct sock_addr own;
	return s && sock_local_addr(stream_fd(s), &own, NULL) == 0 ? sock_peer_user(&own, &r->peer)
								   : -1;
}
