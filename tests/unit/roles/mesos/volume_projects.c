/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/volume_names.h"
#include "tests/lib/test.h"

TEST(volume_projects, a_volume_belongs_to_its_users_and_then_to_its_group)
{
	static const struct {
		const char *name;
		char *users[3];
		const char *projects;
	} rows[] = {
		{ "/shop/data", { NULL }, " /shop" },
		{ "/shop/data", { "/shop/web", "/shop/worker" }, " /shop" },
		{ "/shop/db:var/lib", { NULL }, " /shop" },
		{ "/shop/eu/data", { NULL }, " /shop/eu" },
		{ "/named-files", { "/shop/web" }, " /shop" },
		{ "/shop/data", { "/blog/web", "/shop/web" }, " /blog /shop" },
		{ "/loose", { "/app" }, "" },
		{ "docker:a/b", { NULL }, "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const size_t count =
			(size_t)(rows[i].users[0] != NULL) + (rows[i].users[1] != NULL);
		const char *text = "";
		for (char **id = volume_projects(&a, rows[i].name, rows[i].users, count); *id; id++)
			text = arena_printf(&a, "%s %s", text, *id);
		EQ_STR(text, rows[i].projects);
	}
}

TEST(volume_projects, a_group_holds_no_volume_of_a_group_below_or_beside_it)
{
	TRUE(volume_is_in("/shop/db:var/lib", "/shop"));
	FALSE(volume_is_in("/shop/eu/data", "/shop"));
	FALSE(volume_is_in("/shop-2/data", "/shop"));
	FALSE(volume_is_in("/shop", "/shop"));
}
