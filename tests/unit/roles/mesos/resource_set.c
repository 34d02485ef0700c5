/* SPDX-License-Identifier: Apache-2.0 */
/* Resources by what they are: which add up, which contain others, and both formats of reservations. */
#include "roles/mesos/resource_set.h"

#include "tests/lib/test.h"

static struct resource_set from_json(const char *json)
{
	struct arena arena = ARENA_INIT;
	struct resource_set p = { 0 };
	struct err e = { 0 };
	mesos_v1_Resource *rows;
	size_t count;
	EQ_INT(resources_parse(&arena, json, "*", &rows, &count, &e), 0);
	EQ_INT(resource_set_from_v1(&p, rows, count, &e), 0);
	arena_fini(&arena);
	return p;
}

static void reads(const struct resource_set *p, const char *text)
{
	struct arena arena = ARENA_INIT;
	EQ_STR(resource_set_text(&arena, p), text);
	arena_fini(&arena);
}

#define CPUS(n, more) "{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #n "}" more "}"
#define DISK(n, more) "{\"name\":\"disk\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #n "}" more "}"
#define BY(who) ",\"role\":\"eng\",\"reservation\":{\"principal\":\"" who "\"}"
#define VOLUME(id) ",\"disk\":{\"persistence\":{\"id\":\"" id "\"},\"volume\":{\"container_path\":\"p\",\"mode\":\"RW\"}}"

TEST(resource_set, reservations_of_others_do_not_add_up)
{
	struct resource_set p = from_json("[" CPUS(1, "") "," CPUS(2, BY("ann")) "," CPUS(3, BY("bob")) ","
					  CPUS(4, BY("ann")) "," CPUS(5, ",\"role\":\"eng\"") "]");
	struct resource_set ann = from_json("[" CPUS(6, BY("ann")) "]"),
		more = from_json("[" CPUS(7, BY("ann")) "]");
	EQ_INT(p.count, 4);
	EQ_INT(resource_set_contains(&p, &ann), true);
	EQ_INT(resource_set_contains(&p, &more), false);
	resource_set_sub(&p, &ann);
	EQ_INT(resource_set_find(&p, "eng")->cpus_milli, 5000);
	reads(&p, "cpus:1; cpus(eng):3; cpus(eng):5");
	resource_set_fini(&p);
	resource_set_fini(&ann);
	resource_set_fini(&more);
}

TEST(resource_set, both_formats_of_a_reservation_are_the_same)
{
	struct arena arena = ARENA_INIT;
	struct resource_set old = from_json("[" CPUS(2, BY("ann")) "]");
	struct resource_set new = from_json("[" CPUS(2, ",\"reservations\":[{\"type\":\"DYNAMIC\",\"role\":\"eng\",\"principal\":\"ann\"}]") "]");
	size_t count;
	EQ_INT(resource_set_contains(&old, &new) && resource_set_contains(&new, &old), true);
	const mesos_v1_Resource *row = resource_set_to_v1(&arena, &new, "eng", false, &count);
	EQ_INT(count, 1);
	EQ_STR(row->role, "eng");
	EQ_STR(row->reservation->principal, "ann");
	EQ_STR(row->allocation_info->role, "eng");
	row = resource_set_to_v1(&arena, &old, NULL, true, &count);
	EQ_INT(row->role == NULL && row->reservation == NULL, true);
	EQ_INT(row->reservations[0].type, mesos_v1_Resource_ReservationInfo_Type_DYNAMIC);
	resource_set_fini(&old);
	resource_set_fini(&new);
	arena_fini(&arena);
}

TEST(resource_set, refined_reservations_are_not_shown_to_who_cannot_read_them)
{
	struct arena arena = ARENA_INIT;
	struct resource_set p = from_json("[" CPUS(2, ",\"reservations\":[{\"type\":\"STATIC\",\"role\":\"eng\"},"
						   "{\"type\":\"DYNAMIC\",\"role\":\"eng/dev\"}]") "]");
	size_t count;
	EQ_STR(p.v[0].role, "eng/dev");
	(void)resource_set_to_v1(&arena, &p, NULL, false, &count);
	EQ_INT(count, 0);
	(void)resource_set_to_v1(&arena, &p, NULL, true, &count);
	EQ_INT(count, 1);
	resource_set_fini(&p);
	arena_fini(&arena);
}

TEST(resource_set, a_volume_is_taken_whole_or_not_at_all)
{
	struct resource_set p = from_json("[" DISK(64, BY("ann") VOLUME("v1")) "," DISK(100,
											"") "]");
	struct resource_set half = from_json("[" DISK(32, BY("ann") VOLUME("v1")) "]"),
		other = from_json("[" DISK(64, BY("ann") VOLUME("v2")) "]");
	struct resource_set all = from_json("[" DISK(64, BY("ann") ",\"disk\":{\"persistence\":{\"id\":\"v1\",\"principal\":\"ann\"}}") "]");
	EQ_INT(resource_set_contains(&p, &half), false);
	EQ_INT(resource_set_contains(&p, &other), false);
	EQ_INT(resource_set_contains(&p, &all), true); /* how it is mounted does not matter */
	resource_set_sub(&p, &all);
	reads(&p, "disk:100");
	resource_set_fini(&p);
	resource_set_fini(&half);
	resource_set_fini(&other);
	resource_set_fini(&all);
}

TEST(resource_set, a_shared_volume_counts_once_and_is_held_by_many)
{
	struct resource_set p =
		from_json("[" DISK(64, BY("ann") VOLUME("v1") ",\"shared\":{}") "]"), held = { 0 };
	for (int i = 0; i < 3; i++)
		resource_set_add(&held, &p);
	EQ_INT(held.v[0].copies, 3);
	EQ_INT(held.v[0].r.disk_milli, 64000);
	for (int i = 0; i < 3; i++) {
		EQ_INT(resource_set_empty(&held), false);
		resource_set_sub(&held, &p);
	}
	EQ_INT(resource_set_empty(&held), true);
	resource_set_fini(&held);
	resource_set_fini(&p);
}
