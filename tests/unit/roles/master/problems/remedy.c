/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/problems/problems.h"
#include "roles/terminal/remedies.h"
#include "tests/lib/test.h"

static const char *json_of(struct problem_list *l, const struct problem *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	remedies_write(&w, NULL, p->remedies, WORDS_OF_DCOS);
	return arena_str(&l->arena, buf_view(&out));
}

static const char *text_of(struct problem_list *l, const struct problem *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *remedies;
	EQ_INT(json_parse_in(&l->arena, str_of(json_of(l, p)), &remedies, NULL), 0);
	remedies_print(&out, 0, words_choose(&l->arena, WORDS_OF_DCOS, p->remedy), remedies);
	return arena_str(&l->arena, buf_view(&out));
}

TEST(remedy, a_name_stays_one_word_of_the_command)
{
	struct problem_list l;
	problems_init(&l, DAY);
	const struct problem *p = problems_add(&l, PROBLEM_NODE_DRAINED, "a'; {leader} $(id)", "-");
	EQ_STR(p->remedies->steps[0].run, "dcos node reactivate 'a'\\''; {leader} $(id)'");
	EQ_STR(remedy_word(&l.arena, ""), "''");
	EQ_STR(remedy_word(&l.arena, "/shop/db:data"), "/shop/db:data");
	problems_fini(&l);
}

TEST(remedy, steps_name_their_machines)
{
	struct problem_list l;
	problems_init(&l, DAY);
	l.leader = "10.0.0.1";
	const struct problem *p = problems_add(&l, PROBLEM_MASTER_REMOVED, "10.0.0.2", "-");
	EQ_STR(strchr(text_of(&l, p), '\n'), "\n   let the server's master join again:\n"
					     "     dcos-node install token server   # on 10.0.0.1\n"
					     "     dcos-node install server --masters 10.0.0.1 "
					     "--join -   # on 10.0.0.2, with the "
					     "output of the command above as input\n");
	problems_fini(&l);
}

TEST(remedy, a_command_is_printed_once)
{
	struct problem_list l;
	problems_init(&l, DAY);
	EQ_STR(text_of(&l, problems_add(&l, PROBLEM_JOB_MISSED, "report", "-")),
	       "-> `dcos job run report` runs it now\n");
	problems_fini(&l);
}

TEST(remedy, what_loses_nothing_comes_first)
{
	struct problem_list l;
	problems_init(&l, DAY);
	struct problem *p = problems_add(&l, PROBLEM_NODE_LOST, "n1", "-");
	problems_offer(&l, p, (struct remedy){ .summary = "a", .steps[0].run = "x", .loses = "y" });
	problems_offer_instead(
		&l, p, (struct remedy){ .summary = "b", .steps[0].repair = REPAIR_NETWORK });
	EQ_STR(json_of(&l, p), "[{\"summary\":\"b\",\"steps\":[{\"repair\":\"network\"}]},"
			       "{\"summary\":\"a\",\"loses\":\"y\",\"steps\":[{\"run\":\"x\"}]},"
			       "{\"summary\":\"if the machine is gone for good, remove the node\","
			       "\"loses\":\"the node's volumes\","
			       "\"steps\":[{\"run\":\"dcos node decommission --yes n1\"}]}]");
	problems_fini(&l);
}

TEST(remedy, every_step_is_complete)
{
	struct problem_list l;
	problems_init(&l, DAY);
	for (enum problem_code code = 0; code < PROBLEM_NONE; code++)
		for (struct remedy *r = remedies_of(&l.arena, code, "x", "y"); r; r = r->next) {
			const struct remedy_step *s = &r->steps[0];
			TRUE(s->run ? !strpbrk(s->run, "{}ABCDEFGHIJKLMNOPQRSTUVWXYZ") : !!s->on);
			TRUE(!s->run || s->on || str_starts(str_of(s->run), STR("dcos ")));
		}
	problems_fini(&l);
}
