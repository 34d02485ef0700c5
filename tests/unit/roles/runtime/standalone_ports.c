/* SPDX-License-Identifier: Apache-2.0 */
/* What `--publish` of containers by hand means: the cases of Docker's own tests (go-connections, nat_test.go), and ours. */
#include "net/limits.h"
#include "roles/runtime/cli/container_cli.h"
#include "tests/lib/test.h"

static struct arena a = ARENA_INIT;
static struct err e;

/* "first-last>container/protocol" of each, the address before those that have one. */
static const char *published(const char *given)
{
	dcos_StandaloneContainer row = { .ports_count = 0 };
	char *out = "";
	int rc = ports_publish(&a, given, &row, &e);
	for (size_t i = 0; i < row.ports_count; i++) {
		const dcos_PublishedPort *p = &row.ports[i];
		out = arena_printf(&a, "%s%s%s%s%u-%u>%u/%s", out, i ? " " : "", p->host_ip ? p->host_ip : "", p->host_ip ? "|" : "", p->first,
				   p->last, p->container_port, p->protocol);
	}
	return rc == 0 ? out : rc == E_USAGE ? "usage" : rc == E_UNSUPPORTED ? "unsupported" : rc == E_TOOBIG ? "too big" : "?";
}

TEST(standalone_ports, are_read_as_docker_reads_them)
{
	static const struct { const char *given, *want; } rows[] = {
		{ "80",                              "0-0>80/tcp" },
		{ "80/",                             "0-0>80/tcp" },
		{ ":80",                             "0-0>80/tcp" },
		{ "0:80",                            "0-0>80/tcp" },
		{ "53/UDP",                          "0-0>53/udp" },
		{ "8080:80",                         "8080-8080>80/tcp" },
		{ "80-82",                           "0-0>80/tcp 0-0>81/tcp 0-0>82/tcp" },
		{ "8000-8001:80-81/udp",             "8000-8000>80/udp 8001-8001>81/udp" },
		{ "8000-8010:80",                    "8000-8010>80/tcp" },
		{ "127.0.0.1:8080:80",               "127.0.0.1|8080-8080>80/tcp" },
		{ "192.168.1.100::6000/udp",         "192.168.1.100|0-0>6000/udp" },
		{ "0.0.0.0:1234-1235:3333-3334/tcp", "1234-1234>3333/tcp 1235-1235>3334/tcp" },
		{ "[::1]:80:80",                     "unsupported" },
		{ "2001:4860:0:2001::68::333",       "unsupported" },
		{ "localhost:80:80",                 "usage" },
		{ "192.168.1.100",                   "usage" },
		{ "192.168.1.100:-1:-1",             "usage" },
		{ "8000-8002:80-81",                 "usage" },
		{ "8000:80-81",                      "usage" },
		{ "82-80",                           "usage" },
		{ "8080:0",                          "usage" },
		{ "8080:65536",                      "usage" },
		{ "8080:",                           "usage" },
		{ "",                                "usage" },
		{ "80/sctp",                         "usage" },
		{ "1-512",                           NULL },
		{ "1-513",                           "too big" },
	};
	static_assert(LIMIT_PORT_MAPPINGS == 512, "the last two rows");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *got = published(rows[i].given);
		if (rows[i].want && strcmp(got, rows[i].want) != 0)
			FAIL("'%s' became '%s'", rows[i].given, got);
		if (!rows[i].want && !cstr_starts(got, "0-0>1/tcp"))
			FAIL("'%s' became '%s'", rows[i].given, got);
	}
	arena_fini(&a);
}
