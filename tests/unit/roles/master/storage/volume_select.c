/* SPDX-License-Identifier: Apache-2.0 */
/* Names of volumes, which ones a word means, and what a restore replaces. */
#include "roles/master/storage/job/select.h"
#include "tests/lib/test.h"

#define UUID "0000000-0000-0000-0000-000000000000" /* without its first digit */
#define ADD(id, state, agent, dir, user)                                                           \
	add(&a, &all, id, volume_Volume_State_##state, agent, dir, user)

static volume_Volume *add(struct arena *a, struct volume_list *l, char *id,
			  volume_Volume_State state, char *agent, char *dir, char *user)
{
	volume_Volume v = { .id = id,
			    .name = volume_name_of_dir(a, dir),
			    .kind = select_kind(dir),
			    .state = state,
			    .agent_id = agent,
			    .node = agent,
			    .dir = dir };
	v.users = arena_new(a, char *);
	v.users[0] = user;
	v.users_count = user != NULL;
	return select_add(a, l, &v);
}

TEST(volume_select, names_and_directories_stay_in_their_places)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char *const bad[] = { "",    "/",       "shop/a", "/a/",  "/a//b",
					   "/..", "/a/../b", "/a+b",   "/a:b", "/A" };
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		EQ_INT(volume_check_name(bad[i], NULL), E_INVALID);
	EQ_INT(volume_check_name(arena_printf(&a, "/%0199d", 0), NULL), 0);
	EQ_INT(volume_check_name(arena_printf(&a, "/%0200d", 0), NULL), E_INVALID);
	EQ_STR(volume_name_of_dir(&a, volume_dir_of_name(&a, "/shop/db_data")), "/shop/db_data");
	FALSE(volume_dir_is_valid("roles/../x"));
	TRUE(volume_is_open_to("/shop/files", "/shop/eu/web"));
	FALSE(volume_is_open_to("/shop/files", "/shop2/web"));
	FALSE(volume_is_open_to("/files", "/web"));
}

TEST(volume_select, instances_are_apart_until_a_named_volume_joins_them)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct volume_list all = { 0 }, found;
	struct err e = { 0 };
	ADD("d1", READY, "s1", "roles/r/db#data#1" UUID, "/db");
	ADD("w1", READY, "s1", "roles/r/db#wal#1" UUID, "/db");
	ADD("d2", READY, "s1", "roles/r/db#data#2" UUID, "/db");
	ADD("old", TRASH, "s1", "roles/r/db#data#1" UUID, NULL);
	select_arrange(&a, &all);
	EQ_INT(select_one(&a, &all, "db", select_is_live, &found, &e), E_CONFLICT);
	EQ_INT(select_one(&a, &all, "d1", select_is_live, &found, &e), 0);
	EQ_INT(select_check_whole(&all, &found, &e), E_CONFLICT);
	EQ_STR(all.rows[3].group, all.rows[0].group);
	FALSE(cstr_eq(all.rows[1].group, all.rows[0].group));

	ADD("n", READY, "s1", "cluster/files", "/db");
	select_arrange(&a, &all);
	volume_each(&all, v)
		EQ_INT(cstr_eq(v->group, all.rows[0].group), select_is_live(v));
}

TEST(volume_select, a_restore_takes_the_newest_copies_and_never_guesses)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct volume_list all = { 0 }, copies, targets;
	struct err e = { 0 };
	ADD("moved", TRASH, "s1", "roles/r/db#data#1" UUID, NULL)->removed_us = HOUR;
	ADD("data", TRASH, "s2", "roles/r/db#data#1" UUID, NULL)->removed_us = DAY;
	ADD("wal", TRASH, "s2", "roles/r/db#wal#1" UUID, NULL)->removed_us = DAY + 1;
	select_arrange(&a, &all);
	EQ_INT(select_newest_spare(&a, &all, "/db", &copies, &e), 0);
	EQ_INT(copies.count, 2);
	EQ_STR(copies.rows[0].id, "data");
	EQ_INT(select_targets(&a, &all, &copies, "9" UUID, &targets, &e), 0);
	EQ_STR(targets.rows[1].dir, "roles/r/db#wal#9" UUID);

	ADD("one", READY, "s1", "roles/r/db#data#2" UUID, "/db");
	ADD("two", READY, "s2", "roles/r/db#data#3" UUID, "/db");
	ADD("stray", UNKNOWN, "s3", "roles/r/db#data#1" UUID, NULL);
	select_arrange(&a, &all);
	EQ_INT(select_targets(&a, &all, &copies, "9" UUID, &targets, &e), E_CONFLICT);
	EQ_INT(select_newest_spare(&a, &all, "/db", &copies, &e), E_CONFLICT);
}
