/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions of pods from outside: whatever is accepted can be read back as a version with its containers, and launched. */
#include "net/json.h"
#include "roles/master/marathon/definition/pod.h"
#include "roles/master/marathon/scheduler/pod_launch.h"

static const struct app_roles roles = { "slave_public", { "slave_public" }, false };
#define NOW "2026-01-01T00:00:00.000Z"

/* What is stored, to be freed; NULL when refused. */
static char *accepted(struct arena *a, const char *text, size_t len)
{
	struct faults f = { .arena = a };
	AUTO_JSON yyjson_doc *doc = NULL;
	char *out = NULL;
	struct err e;
	if (json_parse(text, len, &doc, &e) != 0 || !yyjson_is_obj(yyjson_doc_get_root(doc)))
		return NULL;
	yyjson_mut_doc *m = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *pod = pod_read(m, yyjson_val_mut_copy(m, yyjson_doc_get_root(doc)), "/", &roles, &f);
	if (pod && f.count == 0)
		out = yyjson_mut_val_write(pod, 0, NULL);
	assert(out || f.count > 0);
	yyjson_mut_doc_free(m);
	return out;
}

static void launch(struct arena *a, const struct spec *s)
{
	mesos_v1_Offer_Operation_LaunchGroup group = { 0 };
	struct taken taken = { 0 };
	struct instance in = {
		.task_id = "x.instance-1", .agent_id = "S0", .host = "10.0.0.1", .port_count = s->port_count, .member_count = s->member_count,
		.ports = arena_array(a, uint32_t, s->port_count + 1), .members = arena_array(a, struct member, s->member_count + 1),
	};
	for (size_t i = 0; i < s->member_count; i++)
		in.members[i] = (struct member){ .name = (char *)s->members[i].name, .task_id = arena_printf(a, "x.instance-1.%s", s->members[i].name) };
	assert(pod_build(a, "F", s, &in, &taken, &group, NULL) == 0);
	assert(group.task_group->tasks_count == s->member_count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *json = accepted(&a, (const char *)data, size);
	if (!json)
		return 0;
	rec_App record = { .id = "/x", .version = NOW, .json = json, .last_scaling_at = NOW, .last_config_change_at = NOW };
	struct spec *s = NULL;
	assert(spec_new(&record, &s, NULL) == 0);
	assert(spec_is_pod(s) && s->instances >= 0 && s->cpus_milli >= 0);
	launch(&a, s);
	spec_free(s);
	return 0;
}
