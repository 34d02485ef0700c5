/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/buf.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/zones.h"
#include "tests/lib/test.h"

static bool put(struct zones *z, const char *id, const char *ip, const char *zone)
{
	mesos_v1_DomainInfo_FaultDomain_RegionInfo region = { .name = "eu" };
	mesos_v1_DomainInfo_FaultDomain_ZoneInfo in = { .name = (char *)zone };
	mesos_v1_DomainInfo_FaultDomain fault = { .region = &region, .zone = &in };
	mesos_v1_DomainInfo domain = { .fault_domain = &fault };
	mesos_v1_AgentInfo info = { .hostname = (char *)ip, .domain = zone ? &domain : NULL };
	dcos_ViewAgent agent = { .info = &info, .ip = (char *)ip };
	AUTO_BUF struct buf row = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewAgent_fields, &agent, &row, NULL), 0);
	return zones_put(z, str_of(id), buf_view(&row));
}

TEST(zones, nodes_are_near_when_their_zones_are_the_same)
{
	struct zones z = { 0 };
	TRUE(put(&z, "1", "10.0.0.1", "a"));
	TRUE(put(&z, "2", "10.0.0.2", "a"));
	TRUE(put(&z, "3", "10.0.0.3", "b"));
	FALSE(put(&z, "4", "10.0.0.4", NULL));
	FALSE(put(&z, "5", "10.0.0.5", NULL));
	TRUE(zones_same(&z, 0x0a000001, 0x0a000002));
	FALSE(zones_same(&z, 0x0a000001, 0x0a000003));
	FALSE(zones_same(&z, 0x0a000004, 0x0a000005));       /* nobody knows */
	FALSE(put(&z, "2", "10.0.0.2", "a"));                /* nothing new */
	TRUE(put(&z, "2", "10.0.0.2", "b"));
	TRUE(zones_same(&z, 0x0a000002, 0x0a000003));
	zones_fini(&z);
}

TEST(zones, an_agent_that_comes_with_a_new_id_keeps_its_zone)
{
	struct zones z = { 0 };
	put(&z, "1", "10.0.0.1", "a");
	put(&z, "old", "10.0.0.2", "a");
	put(&z, "new", "10.0.0.2", "a");
	TRUE(zones_put(&z, STR("old"), (struct str){ 0 }));
	TRUE(zones_same(&z, 0x0a000001, 0x0a000002));
	TRUE(zones_put(&z, STR("new"), (struct str){ 0 }));
	FALSE(zones_same(&z, 0x0a000001, 0x0a000002));
	zones_fini(&z);
}
