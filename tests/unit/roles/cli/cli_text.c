/* SPDX-License-Identifier: Apache-2.0 */
/* Texts of the dcos command: widths on a terminal, where a deployment stands, which app a task is of. */
#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"
#include "roles/cli/tasks.h"
#include "roles/terminal/term.h"
#include "tests/lib/test.h"

TEST(cli_text, wide_characters_take_two_columns_and_combining_ones_none)
{
	EQ_INT(text_width(""), 0);
	EQ_INT(text_width("abc"), 3);
	EQ_INT(text_width("\xc3\xa4\xc3\xb6"), 2);                 /* äö */
	EQ_INT(text_width("\xe6\xbc\xa2\xe5\xad\x97"), 4);         /* two Chinese characters */
	EQ_INT(text_width("e\xcc\x81"), 1);                        /* e and an accent */
	EQ_INT(text_width("\xf0\x9f\x9a\x80"), 2);                 /* a rocket */
	EQ_INT(text_width("\xff\xfe"), 2);                         /* no UTF-8: byte by byte */
}

TEST(cli_text, text_is_cut_between_characters)
{
	EQ_INT(text_fit("abc", 2), 2);
	EQ_INT(text_fit("abc", 9), 3);
	EQ_INT(text_fit("\xe6\xbc\xa2\xe5\xad\x97", 3), 3);
	EQ_INT(text_fit("\xe6\xbc\xa2", 1), 0);
	EQ_INT(text_fit("e\xcc\x81x", 1), 3);
}

static void stands(const char *json, const char *want)
{
	AUTO_JSON yyjson_doc *doc = yyjson_read(json, strlen(json), 0);
	AUTO_BUF struct buf out = BUF_INIT;
	static const struct cli plain;
	cli_deployment_text(&plain, yyjson_doc_get_root(doc), &out);
	EQ_STR(buf_cstr(&out), want);
}

TEST(cli_text, a_deployment_says_its_step_its_actions_and_what_they_wait_for)
{
	stands("{\"currentStep\":1,\"totalSteps\":2,\"currentActions\":[{\"action\":\"ScaleApplication\",\"app\":\"/a\",\"waitingFor\":\"an offer\"},"
	       "{\"action\":\"StartPod\",\"pod\":\"/p\"}]}", "step 1 of 2: scale /a: an offer; start /p");
	stands("{\"steps\":[{},{}],\"currentActions\":[]}", "step 1 of 2: about to begin");
	stands("{\"currentStep\":2,\"totalSteps\":2,\"currentActions\":[]}", "step 2 of 2: almost done");
#define STARTS(app, why) "{\"action\":\"StartApplication\",\"app\":\"" app "\"" why "}"
#define WAITS ",\"waitingFor\":\"w\""
	stands("{\"totalSteps\":1,\"currentActions\":[" STARTS("/done", "") "," STARTS("/a", WAITS) "," STARTS("/b", WAITS) "," STARTS("/c", WAITS) ","
	       STARTS("/d", WAITS) "," STARTS("/e", WAITS) "," STARTS("/f", WAITS) "," STARTS("/g", WAITS) "]}",
	       "step 1 of 1: start /a: w; start /b: w; start /c: w; start /d: w; start /e: w; and 2 more");
}

static void app_is(const char *task, const char *want)
{
	AUTO_FREE char *id = cli_task_app_id(task);
	EQ_STR(id, want);
}

TEST(cli_text, the_app_of_a_task_is_in_its_id)
{
	app_is("sise.0a6e0f7a-e8db-11f1-b9f5-db8e140c038a", "/sise");
	app_is("a_b-c.d.0a6e0f7a-e8db-11f1-b9f5-db8e140c038a", "/a/b-c.d");
	app_is("a_b.instance-0a6e0f7a-e8db-11f1-b9f5-db8e140c038a._app.2", "/a/b");
	app_is("plain", "/plain");
}
