/* SPDX-License-Identifier: Apache-2.0 */
/* The allocator's state written down leads to the same offers again, and to others after a change. */
#include "roles/master/mesos/model/replay.h"
#include "tests/lib/mesos_world.h"

TEST(mesos_replay, a_state_leads_to_the_offers_in_its_document_and_to_others_after_a_change)
{
	struct world w;
	struct replay_offers offers;
	struct err e = { 0 };
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *doc;
	world_running(&w, true);
	EQ_INT(replay_capture(&w.m, &text, &e), 0);
	EQ_INT(json_parse_in(&w.arena, buf_view(&text), &doc, &e), 0);
	EQ_INT(yyjson_arr_size(json_at(doc, "held")), 1);
	EQ_INT(yyjson_arr_size(json_at(doc, "refused")), 1);         /* the rest of the offer from which the task was launched */
	EQ_INT(yyjson_arr_size(json_at(doc, "offers")), 0);
	EQ_INT(replay_run(doc, &w.arena, &offers, &e), 0);
	EQ_INT(offers.count, 0);

	char *refused = memmem(text.data, text.len, "\"refused\"", 9);
	TRUE(refused);
	refused[1] = '-';                /* a member that nobody reads */
	EQ_INT(json_parse_in(&w.arena, buf_view(&text), &doc, &e), 0);
	EQ_INT(replay_run(doc, &w.arena, &offers, &e), 0);
	EQ_INT(offers.count, 1);
	EQ_STR(offers.v[0].framework, w.framework_id);
	world_fini(&w);
}

TEST(mesos_replay, all_agents_of_a_large_cluster_are_offered)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	struct replay_offers offers;
	struct err e = { 0 };
	yyjson_val *in;
	buf_puts(&text, "{\"frameworks\":[{\"id\":\"f\",\"roles\":[{\"name\":\"r\"}]}],\"agents\":[");
	for (int i = 0; i < 2500; i++)
		buf_printf(&text, "%s{\"id\":\"a%d\",\"resources\":[{\"name\":\"cpus\",\"type\":\"SCALAR\","
			   "\"scalar\":{\"value\":1}}]}", i > 0 ? "," : "", i);
	buf_puts(&text, "]}");
	EQ_INT(json_parse_in(&a, buf_view(&text), &in, &e), 0);
	EQ_INT(replay_run(in, &a, &offers, &e), 0);
	EQ_INT(offers.count, 2500);
}

TEST(mesos_replay, what_is_no_state_is_refused)
{
	static const char *const texts[] = {
		"{}", "[]", "{\"agents\":[],\"frameworks\":3}",
		"{\"agents\":[],\"frameworks\":[],\"held\":[{\"framework\":\"f\",\"agent\":\"a\"}]}",
		"{\"agents\":[{\"id\":\"a\",\"resources\":[{\"name\":\"cpus\"}]}],\"frameworks\":[]}",
		"{\"agents\":[],\"frameworks\":[],\"weights\":[{\"role\":\"r\",\"weight\":0}]}",
		"{\"agents\":[],\"frameworks\":[],\"quotas\":[{}]}",
	};
	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct replay_offers offers;
		struct err e = { 0 };
		yyjson_val *in;
		EQ_INT(json_parse_in(&a, str_of(texts[i]), &in, &e), 0);
		if (replay_run(in, &a, &offers, &e) == 0)
			FAIL("%s was taken for a state", texts[i]);
	}
}
