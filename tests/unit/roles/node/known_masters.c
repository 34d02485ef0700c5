/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/known_masters.h"
#include "tests/lib/test.h"

static void check(const char *given, const char *lines)
{
	AUTO_FREE char *got = known_masters_lines(given);
	EQ_STR(got, lines);
}

TEST(known_masters, hosts_of_a_zk_url_are_masters)
{
	check("zk://10.0.0.1:2181,10.0.0.2:2181,10.0.0.3:2181/mesos", "10.0.0.1\n10.0.0.2\n10.0.0.3");
	check("zk://user:p@ss@10.0.0.1,10.0.0.2:2181", "10.0.0.1\n10.0.0.2");
	check("10.0.0.1:5061\nzk://10.0.0.2:2181/\n10.0.0.3", "10.0.0.1:5061\n10.0.0.2\n10.0.0.3");
	check("10.0.0.1, 10.0.0.2:5061\nhttp://m.example/", "10.0.0.1\n10.0.0.2:5061\nm.example");
	check("zk://", "");
	check("", "");
}
