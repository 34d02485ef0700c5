/* SPDX-License-Identifier: Apache-2.0 */
/* Which defaults an upgrade keeps for a project. */
#include "roles/compose/release/kept_defaults.h"

#include "tests/lib/test.h"

#define SITE(port, labels, reach)                                                                  \
	"[{\"container\": {\"portMappings\": [{\"containerPort\": " port "}]},"                    \
	"\"labels\": {\"HAPROXY_0_VHOST\": \"a\"" labels "},"                                      \
	"\"networks\": [{\"name\": \"/p/default\", \"labels\": {" reach "}}]}]"

static void keeps(uint32_t began, uint32_t cluster_began, const char *apps, const char *names)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf found = BUF_INIT;
	struct older_project p = { began, cluster_began, NULL };
	EQ_INT(json_parse_in(&a, str_of(apps), &p.apps, NULL), 0);
	dom_each(kept_defaults_of(&a, &p), kept)
		buf_printf(&found, "%s ", kept->key);
	EQ_STR(buf_cstr(&found), names);
}

TEST(kept_defaults, are_those_that_the_services_show)
{
	keeps(4, 4, SITE("80", "", ""), "DEFAULTS port reach ");
	keeps(4, 4, SITE("443", "", "\"reach\": \"outside\""), "DEFAULTS BACKEND_TLS ");
	keeps(4, 7, SITE("3000", ", \"HAPROXY_0_DEFAULTS\": \"caddy\"", ""), "");
	keeps(4, 7, "[{\"id\": \"/p/worker\"}]", "");
}

TEST(kept_defaults, a_later_project_keeps_only_the_reach_of_its_cluster)
{
	keeps(5, 4, SITE("80", "", ""), "reach ");
	keeps(7, 5, SITE("80", "", ""), "");
}

TEST(kept_defaults, a_project_without_services_keeps_all_that_it_had)
{
	keeps(4, 7, "[]", "DEFAULTS port BACKEND_TLS ports ");
	keeps(7, 3, "[]", "reach ports ");
}

#define PUBLISHES(port, where)                                                                     \
	"[{\"container\": {\"portMappings\": [{\"containerPort\": " port                           \
	", \"publish\": [\"" where "\"]}]}}]"

TEST(kept_defaults, an_open_port_of_a_database_is_kept_in_a_project_of_any_age)
{
	keeps(7, 7, PUBLISHES("5432", "5432"), "ports ");
	keeps(7, 7, PUBLISHES("5432", "127.0.0.1:5432"), "");
	keeps(7, 7, PUBLISHES("8000", "5432"), "");
}
