/* SPDX-License-Identifier: Apache-2.0 */
/* Why a role does not serve, read from its log. */
#include "roles/node/log_reason.h"

#include "tests/lib/test.h"

#define READY   "2026-12-24T11:48:13.692Z INFO  agent: ready role=agent node=a1 ip=10.9.0.2 note=\n"
#define FAILURE "2026-12-24T11:48:14.000Z ERROR agent: disk full\n"
#define WARNING "2026-12-24T11:48:14.692Z WARN  agent: cannot join the cluster yet reason=connect to 10.9.0.3:5060: Connection refused\n"
#define OUTAGE  "2026-12-24T11:48:15.000Z WARN  log: logs wait until they can be forwarded to=x\n"
#define OVER    "2026-12-24T11:48:16.000Z INFO  log: logs are forwarded again to=x\n"

TEST(log_reason, the_last_complaint_counts)
{
	struct log_reason r;
	TRUE(log_reason_find(STR("2026-12-24T11:48:13.692Z ERROR agent: old=1\n" READY WARNING), "agent", &r));
	EQ_STR(r.text, "cannot join the cluster yet reason=connect to 10.9.0.3:5060: Connection refused");
	FALSE(r.fatal);
}

TEST(log_reason, a_warning_does_not_hide_an_earlier_error)
{
	struct log_reason r;
	TRUE(log_reason_find(STR(READY FAILURE WARNING), "agent", &r));
	EQ_STR(r.error, "disk full");
	TRUE(log_reason_find(STR(FAILURE READY WARNING), "agent", &r));
	EQ_STR(r.error, "");
}

TEST(log_reason, an_outage_of_forwarding_is_an_error_while_it_lasts)
{
	struct log_reason r;
	TRUE(log_reason_find(STR(READY OUTAGE), "log", &r));
	EQ_STR(r.error, "logs wait until they can be forwarded to=x");
	TRUE(log_reason_find(STR(READY OUTAGE OVER), "log", &r));
	EQ_STR(r.error, "");
	TRUE(log_reason_find(STR(READY OUTAGE FAILURE OVER), "log", &r));
	EQ_STR(r.error, "disk full");
}

TEST(log_reason, what_a_role_ended_with_is_fatal)
{
	struct log_reason r;
	TRUE(log_reason_find(STR(READY "dcos-node agent: listen on 10.9.0.1:80: the address is in use by another process\n"), "agent", &r));
	EQ_STR(r.text, "listen on 10.9.0.1:80: the address is in use by another process");
	TRUE(r.fatal);
}

TEST(log_reason, a_role_that_became_ready_has_none)
{
	struct log_reason r;
	FALSE(log_reason_find(STR(WARNING READY), "agent", &r));
	FALSE(log_reason_find(STR("a line of its own\n\nx"), "agent", &r));
	FALSE(log_reason_find(STR(""), "agent", &r));
}
