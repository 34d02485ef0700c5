/* SPDX-License-Identifier: Apache-2.0 */
/* What each operation makes of resources, and how that is carved out of an agent's own again. */
#include "roles/mesos/conversion.h"

#include "net/protobuf/pb_json.h"
#include "tests/lib/test.h"

#define DISK(n, more) "{\"name\":\"disk\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #n "}" more "}"
#define BY_ANN ",\"reservations\":[{\"type\":\"DYNAMIC\",\"role\":\"eng\",\"principal\":\"ann\"}]"
#define STATIC ",\"reservations\":[{\"type\":\"STATIC\",\"role\":\"eng\"}]"
#define REFINED ",\"reservations\":[{\"type\":\"STATIC\",\"role\":\"eng\"},{\"type\":\"DYNAMIC\",\"role\":\"eng/dev\"}]"
#define VOLUME ",\"disk\":{\"persistence\":{\"id\":\"v\"},\"volume\":{\"container_path\":\"p\",\"mode\":\"RW\"}}"
#define MOUNTED ",\"disk\":{\"source\":{\"type\":\"MOUNT\",\"mount\":{\"root\":\"/m\"}}}"
#define MOUNTED_VOLUME ",\"disk\":{\"source\":{\"type\":\"MOUNT\",\"mount\":{\"root\":\"/m\"}},\"persistence\":{\"id\":\"v\"},"\
	"\"volume\":{\"container_path\":\"p\",\"mode\":\"RW\"}}"

static struct resource_set from_json(const char *json)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct resource_set p = { 0 };
	struct err e = { 0 };
	mesos_v1_Resource *rows;
	size_t count;
	EQ_INT(resources_parse(&arena, json, "*", &rows, &count, &e), 0);
	EQ_INT(resource_set_from_v1(&p, rows, count, &e), 0);
	return p;
}

static void same(const struct resource_set *got, const char *json)
{
	struct resource_set want = from_json(json);
	TRUE(resource_set_contains(got, &want));
	TRUE(resource_set_contains(&want, got));
	resource_set_fini(&want);
}

static void converts(const char *operation, const char *from, const char *to)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Offer_Operation op;
	struct conversion c;
	struct err e = { 0 };
	EQ_INT(pb_json_parse(&arena, &mesos_v1_Offer_Operation_json, operation, strlen(operation), &op, &e), 0);
	EQ_INT(conversion_of(&c, &op, &e), 0);
	same(&c.from, from);
	same(&c.to, to);
	conversion_fini(&c);
}

TEST(conversion, reserving_adds_the_last_reservation_and_unreserving_takes_it_away)
{
	converts("{\"type\":\"RESERVE\",\"reserve\":{\"resources\":[" DISK(5, BY_ANN) "]}}", "[" DISK(5, "") "]", "[" DISK(5, BY_ANN) "]");
	converts("{\"type\":\"UNRESERVE\",\"unreserve\":{\"resources\":[" DISK(5, REFINED) "]}}", "[" DISK(5, REFINED) "]", "[" DISK(5, STATIC) "]");
}

TEST(conversion, a_reservation_can_be_changed_into_another)
{
	converts("{\"type\":\"RESERVE\",\"reserve\":{\"source\":[" DISK(5, BY_ANN) "],\"resources\":[" DISK(5, REFINED) "]}}",
		 "[" DISK(5, BY_ANN) "]", "[" DISK(5, REFINED) "]");
}

TEST(conversion, a_volume_is_made_of_disk_and_becomes_disk_again)
{
	converts("{\"type\":\"CREATE\",\"create\":{\"volumes\":[" DISK(5, BY_ANN VOLUME ",\"shared\":{}") "]}}",
		 "[" DISK(5, BY_ANN) "]", "[" DISK(5, BY_ANN VOLUME ",\"shared\":{}") "]");
	converts("{\"type\":\"DESTROY\",\"destroy\":{\"volumes\":[" DISK(5, STATIC MOUNTED_VOLUME) "]}}",
		 "[" DISK(5, STATIC MOUNTED_VOLUME) "]", "[" DISK(5, STATIC MOUNTED) "]");
}

TEST(conversion, volumes_grow_and_shrink)
{
	converts("{\"type\":\"GROW_VOLUME\",\"grow_volume\":{\"volume\":" DISK(5, BY_ANN VOLUME) ",\"addition\":" DISK(2, BY_ANN) "}}",
		 "[" DISK(5, BY_ANN VOLUME) "," DISK(2, BY_ANN) "]", "[" DISK(7, BY_ANN VOLUME) "]");
	converts("{\"type\":\"SHRINK_VOLUME\",\"shrink_volume\":{\"volume\":" DISK(5, BY_ANN VOLUME) ",\"subtract\":{\"value\":2}}}",
		 "[" DISK(5, BY_ANN VOLUME) "]", "[" DISK(3, BY_ANN VOLUME) "," DISK(2, BY_ANN) "]");
}

static int restore(struct resource_set *total, const char *json, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Resource *rows;
	size_t count;
	EQ_INT(resources_parse(&arena, json, "*", &rows, &count, e), 0);
	for (size_t i = 0; i < count; i++)
		TRUE(conversion_made(&rows[i]));
	return conversion_restore(total, rows, count, e);
}

TEST(conversion, what_was_made_is_carved_out_of_the_agents_own_again)
{
	struct resource_set total = from_json("[" DISK(10, "") "," DISK(10, STATIC) "]");
	struct err e = { 0 };
	EQ_INT(restore(&total, "[" DISK(4, BY_ANN) "," DISK(3, BY_ANN VOLUME) "," DISK(2, REFINED) "]", &e), 0);
	same(&total, "[" DISK(3, "") "," DISK(8, STATIC) "," DISK(4, BY_ANN) "," DISK(3, BY_ANN VOLUME) "," DISK(2, REFINED) "]");
	resource_set_fini(&total);
}

TEST(conversion, what_an_agent_no_longer_has_cannot_have_been_converted)
{
	struct resource_set total = from_json("[" DISK(5, "") "]");
	struct err e = { 0 };
	EQ_INT(restore(&total, "[" DISK(4, BY_ANN) "," DISK(3, BY_ANN VOLUME) "]", &e), E_CONFLICT);
	EQ_STR(e.text, "disk(eng)[v]:3 was created from disk:3, but the agent has only disk:1; disk(eng):4");
	same(&total, "[" DISK(5, "") "]");
	resource_set_fini(&total);
}
