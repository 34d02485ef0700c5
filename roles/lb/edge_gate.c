/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/edge_gate.h"

#include <fcntl.h>

#include "net/http/local_user.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/node/access/access.h"
#include "roles/node/safe_defaults.h"

static void refuse(struct http_req *r)
{
	http_reply_message(r, 403,
			   "In strict mode an edge must be started as this machine's root; use the "
			   "package marathon-lb");
}

/* What a privileged edge does for itself: see reuse_ports in roles/edge/edge.c. */
static void reuse_ports(void)
{
	AUTO_FD int fd = open("/proc/sys/net/ipv4/tcp_tw_reuse", O_WRONLY | O_CLOEXEC);
	if (fd >= 0)
		(void)!write(fd, "1", 1);
}

const struct route *edge_gate(void *routes, const struct http_req *r)
{
	static const struct route refusal = { .fn = refuse, .body_max = HTTP_BODY_STREAM };
	const struct access_door *door = access_door_of(routes);
	struct str path = r->path;
	while (str_starts(path, STR("/")))
		path = str_from(path, 1);
	if (!str_starts(path, STR("edge/")))
		return NULL;
	const int64_t user = http_local_user(r);
	if (user == EDGE_USER_ID && r->method == GET)
		reuse_ports();
	if (user == 0 || user == EDGE_USER_ID || !door)
		return NULL;
	return access_mode(door->access) == iam_Mode_STRICT &&
			       safe_defaults_apply(access_node(door->access))
		       ? &refusal
		       : NULL;
}
