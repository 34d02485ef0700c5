/* SPDX-License-Identifier: Apache-2.0 */
/* Job definitions, and the apps that their runs become. */
#include "net/json.h"
#include "roles/master/metronome/job.h"
#include "tests/lib/test.h"

/* Returns the app of a job with this id and these members of `run`, or the first fault. */
static const char *app_of(const char *id, const char *run)
{
	static struct arena a = ARENA_INIT;
	struct faults f = { .arena = &a };
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_val *in = NULL;
	const char *text = arena_printf(&a, "{\"id\":\"%s\",\"run\":{%s}}", id, run);
	EQ_INT(json_parse_in(&a, str_of(text), &in, NULL), 0);
	yyjson_mut_val *job = job_read(doc, yyjson_val_mut_copy(doc, in), &f);
	if (!job)
		return f.rows[0].text;
	AUTO_FREE char *stored = yyjson_mut_val_write(job, 0, NULL);
	AUTO_FREE char *app = yyjson_mut_val_write(job_app(doc, stored, "/j/r", NULL, &f), 0, NULL);
	return arena_strdup(&a, app);
}

#define BOTH "\"cmd\":\"/bin/echo\",\"args\":[\"echo\",\"it's\"]"

TEST(metronome_job, args_beside_cmd_are_used_as_in_metronome)
{
	const char *plain = app_of("j", BOTH), *docker = app_of("j", BOTH ",\"docker\":{\"image\":\"i\"}");
	HAS(plain, "\"args\":[\"echo\",\"it's\"]");
	TRUE(!strstr(plain, "\"cmd\""));
	HAS(docker, "\"args\":[\"echo\",\"it's\"]");
	HAS(docker, "{\"key\":\"entrypoint\",\"value\":\"/bin/echo\"}");
	HAS(app_of("j", BOTH ",\"ucr\":{\"image\":{\"id\":\"i\"}}"), "\"cmd\":\"exec '/bin/echo' 'it'\\\\''s'\"");
	HAS(app_of("j", "\"cmd\":\"a b\",\"args\":[]"), "\"cmd\":\"a b\"");
}

TEST(metronome_job, an_id_leaves_room_for_that_of_a_run)
{
	char id[191] = { 0 };
	memset(id, 'a', sizeof(id) - 1);
	HAS(app_of(id, "\"cmd\":\"a\""), "must be 200 characters or less");
}

TEST(metronome_job, a_huge_starting_deadline_does_not_overflow)
{
	struct job_definition *d = NULL;
	EQ_INT(definition_new("{\"id\":\"j\",\"schedules\":[{\"id\":\"s\",\"cron\":\"* * * * *\","
			      "\"startingDeadlineSeconds\":9007199254740991}]}", &d, NULL), 0);
	TRUE(d->schedules[0].starting_deadline_us > DAY);
	definition_free(d);
}
