/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/master_choice.h"

#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/known_masters.h"

#define LEADER_US (8 * SEC) /* long enough for several elections */
#define PAUSE_US  (100 * MSEC)

void master_choice_init(struct master_client *c, struct node *n, const char *master)
{
	*c = (struct master_client){ .node = n, .master = master, .reply = BUF_INIT };
	n->loop = loop_new();
}

static size_t candidates(struct master_client *c, struct sock_addr out[KNOWN_MASTERS_MAX],
			 struct err *e)
{
	if (c->master)
		return sock_addr_parse_hostport(&out[0], c->master, RPC_PORT_MASTER, e) == 0;
	size_t count = known_masters_file(c->node, out);
	if (count == 0)
		count = sock_addr_parse(&out[0], "127.0.0.1", RPC_PORT_MASTER, e) == 0;
	return count;
}

int master_call_any(struct master_client *c, uint32_t method, struct str payload,
		    struct sock_addr *out_at, struct err *e)
{
	struct sock_addr all[KNOWN_MASTERS_MAX];
	size_t count = candidates(c, all, e);
	int rc = count == 0 ? e->code : E_IO;
	for (size_t i = 0; i < count && rc != 0; i++) {
		*out_at = all[i];
		rc = master_call_at(c, &all[i], method, payload, e);
	}
	return rc;
}

int master_call_find_leader(struct master_client *c, struct sock_addr *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_Leader l = { 0 };
	int rc = master_call_any(c, dcos_Method_WHO_LEADS, STR(""), out, e);
	if (rc == 0)
		rc = pb_read(&a, dcos_Leader_fields, buf_view(&c->reply), &l, e);
	if (rc != 0 || l.self)
		return rc;
	if (!l.ip || !l.ip[0] || l.rpc_port > UINT16_MAX)
		return err_set(e, E_NOTLEADER, "the masters have no leader at this moment");
	return sock_addr_parse(out, l.ip, (uint16_t)l.rpc_port, e);
}

int master_call_leader(struct master_client *c, uint32_t method, struct str payload, struct err *e)
{
	int64_t deadline = time_now_us() + LEADER_US;
	struct sock_addr at;
	for (;;) {
		int rc = master_call_find_leader(c, &at, e);
		if (rc == 0)
			rc = master_call_at(c, &at, method, payload, e);
		bool again = rc == E_NOTLEADER || rc == E_CLOSED || rc == E_BUSY;
		if (!again || time_now_us() > deadline)
			return rc;
		(void)usleep((useconds_t)PAUSE_US);
	}
}
