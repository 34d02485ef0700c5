/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/members.h"

#include "net/http/acme.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/standing.h"

#define MEMBERS_US SEC /* so that strangers cannot make a role read the view more often */

static void add_member(struct cluster_members *m, const char *address)
{
	if (address)
		(void)map_put_c(&m->addresses, address, m);
}

static bool add_master(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster master;
	if (pb_read(&a, dcos_ViewMaster_fields, row, &master, NULL) == 0)
		add_member(arg, master.ip);
	return true;
}

static bool add_agent(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent agent;
	if (pb_read(&a, dcos_ViewAgent_fields, row, &agent, NULL) == 0)
		add_member(arg, agent.ip);
	return true;
}

static bool add_task(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct cluster_members *m = arg;
	dcos_ViewName task;
	if (pb_read(&a, dcos_ViewName_fields, row, &task, NULL) != 0)
		return true;
	unsigned reach = 0;
	for (size_t i = 0; i < task.group_networks_count; i++)
		reach |= group_network_reach(&task.group_networks[i]);
	for (size_t i = 0; i < task.container_ips_count; i++) {
		add_member(m, task.container_ips[i]);
		if (reach & REACH_CLUSTER)
			(void)map_put_c(&m->trusted, task.container_ips[i], m);
	}
	return true;
}

static void read_view(struct cluster_members *m, const struct node *node)
{
	AUTO_TXN struct kv_txn *view = NULL;
	if (loop_now_us(node->loop) < m->until_us || view_begin(node->view, &view, NULL) != 0)
		return;
	map_clear(&m->addresses);
	map_clear(&m->trusted);
	(void)view_each(view, dcos_ViewTable_VIEW_MASTER, add_master, m, NULL);
	(void)view_each(view, dcos_ViewTable_VIEW_AGENT, add_agent, m, NULL);
	(void)view_each(view, dcos_ViewTable_VIEW_NAME, add_task, m, NULL);
	m->until_us = loop_now_us(node->loop) + MEMBERS_US;
}

bool members_have(struct cluster_members *m, const struct node *node, const char *address)
{
	read_view(m, node);
	return cstr_eq(address, node->ip) || map_find_c(&m->addresses, address);
}

bool members_reach_cluster(struct cluster_members *m, const struct node *node, const char *address)
{
	read_view(m, node);
	return map_find_c(&m->trusted, address);
}

void members_fini(struct cluster_members *m)
{
	map_fini(&m->addresses);
	map_fini(&m->trusted);
}

bool members_are_not_required(const struct http_req *r)
{
	const struct str token = str_from(r->path, MIN(r->path.len, strlen(ACME_CHALLENGE)));
	const bool is_challenge = r->method == GET && str_starts(r->path, STR(ACME_CHALLENGE)) &&
				  token.len > 0 && str_find(token, '/') < 0 &&
				  str_find(token, '.') < 0 && str_find(token, '%') < 0;
	const bool is_standing = r->method == POST && str_eq_c(r->path, STANDING_PATH);
	return is_challenge || is_standing;
}
