/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/insiders.h"

#include "net/base/parse.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"

#define READ_EVERY_US SEC

void insiders_fini(struct insiders *in) { map_fini(&in->nodes); }

static bool add_master(void *arg, struct str ip, struct str row UNUSED)
{
	struct insiders *in = arg;
	(void)map_put(&in->nodes, ip, in);
	return true;
}

static bool add_agent(void *arg, struct str id UNUSED, struct str row)
{
	struct insiders *in = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	dcos_ViewAgent agent;
	if (pb_read(&a, dcos_ViewAgent_fields, row, &agent, &e) == 0 && agent.ip)
		(void)map_put_c(&in->nodes, agent.ip, in);
	return true;
}

static void read_nodes(struct insiders *in, struct node *n)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	if (loop_now_us(n->loop) < in->next_read_us || view_begin(n->view, &txn, &e) != 0)
		return;
	in->next_read_us = loop_now_us(n->loop) + READ_EVERY_US;
	map_clear(&in->nodes);
	(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, in, &e);
	(void)view_each(txn, dcos_ViewTable_VIEW_AGENT, add_agent, in, &e);
}

bool insiders_have(struct insiders *in, struct node *n, const char *address)
{
	struct ip_range range;
	if (cstr_eq(address, n->ip) || cstr_starts(address, "127.") || map_find_c(&in->nodes, address))
		return true;
	for (struct str rest = str_of(n->config->plain_http); rest.p;)
		if (parse_ip_range(str_cut(&rest, '\n'), &range) && ip_range_has(&range, str_of(address)))
			return true;
	read_nodes(in, n);
	return map_find_c(&in->nodes, address);
}
