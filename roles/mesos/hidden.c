/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/hidden.h"

#include "roles/mesos/group_network.h"
#include "roles/mesos/probe_labels.h"

#define HIDDEN_BASE64 "KGhpZGRlbik="
#define OPTIONS_LABEL "DCOS_PACKAGE_OPTIONS"

static bool sets_variable(const char *docker_parameter)
{
	return cstr_eq(docker_parameter, "env") || cstr_eq(docker_parameter, "e");
}

struct str edge_label_option(const char *label)
{
	static const char *const prefixes[] = { "HAPROXY_", PROBE_TRIED_SITE "_" };
	for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
		const char *end = cstr_starts(label, prefixes[i])
					  ? strchr(label + strlen(prefixes[i]), '_')
					  : NULL;
		if (end)
			return str_of(end + 1);
	}
	return STR("");
}

bool hidden_is_edge_key(const char *label)
{
	const struct str option = edge_label_option(label);
	return str_eq_c(option, "AUTH") || str_eq_c(option, "REQUEST_HEADERS");
}

/* ---- definitions ---- */

/* Gets each value, and what a reader sees in its place. */
typedef bool value_visitor(yyjson_mut_val *v, const char *instead);

static bool visit_document(yyjson_mut_val *v, value_visitor *visit);

static bool visit_variables(yyjson_mut_val *map, value_visitor *visit)
{
	yyjson_mut_val *name, *value;
	size_t i, n;
	bool found = false;
	yyjson_mut_obj_foreach(map, i, n, name, value)
		found |= visit(value, HIDDEN_VALUE);
	return found;
}

static bool visit_files(yyjson_mut_val *list, value_visitor *visit)
{
	yyjson_mut_val *file;
	size_t i, n;
	bool found = false;
	yyjson_mut_arr_foreach(list, i, n, file) {
		found |= visit(yyjson_mut_obj_get(file, "text"), HIDDEN_VALUE);
		found |= visit(yyjson_mut_obj_get(file, "base64"), HIDDEN_BASE64);
		found |= visit_files(yyjson_mut_obj_get(file, "entries"), visit);
	}
	return found;
}

static bool visit_parameters(yyjson_mut_val *list, value_visitor *visit)
{
	yyjson_mut_val *row;
	size_t i, n;
	bool found = false;
	yyjson_mut_arr_foreach(list, i, n, row)
		if (sets_variable(yyjson_mut_get_str(yyjson_mut_obj_get(row, "key"))))
			found |= visit(yyjson_mut_obj_get(row, "value"), HIDDEN_VALUE);
	return found;
}

/* Marathon-LB reads the edge's labels of other apps, with no more than the right to read. */
static bool visit_labels(yyjson_mut_val *map, value_visitor *visit)
{
	yyjson_mut_val *name, *value;
	size_t i, n;
	bool found = visit(yyjson_mut_obj_get(map, OPTIONS_LABEL), HIDDEN_VALUE);
	if (!yyjson_mut_obj_get(map, GROUP_LABEL_SERVICE))
		return found;
	yyjson_mut_obj_foreach(map, i, n, name, value)
		if (hidden_is_edge_key(yyjson_mut_get_str(name)))
			found |= visit(value, HIDDEN_VALUE);
	return found;
}

static bool visit_member(const char *name, yyjson_mut_val *v, value_visitor *visit)
{
	if (cstr_eq(name, "env") || cstr_eq(name, "environment"))
		return visit_variables(v, visit);
	if (cstr_eq(name, "files"))
		return visit_files(v, visit);
	if (cstr_eq(name, "parameters"))
		return visit_parameters(v, visit);
	if (cstr_eq(name, "labels"))
		return visit_labels(v, visit);
	return !cstr_eq(name, "secrets") && visit_document(v, visit); /* users name the secrets */
}

static bool visit_document(yyjson_mut_val *v, value_visitor *visit)
{
	yyjson_mut_val *name, *part;
	size_t i, n;
	bool found = false;
	yyjson_mut_arr_foreach(v, i, n, part)
		found |= visit_document(part, visit);
	yyjson_mut_obj_foreach(v, i, n, name, part)
		found |= visit_member(yyjson_mut_get_str(name), part, visit);
	return found;
}

static bool hide(yyjson_mut_val *v, const char *instead)
{
	return yyjson_mut_is_str(v) && yyjson_mut_set_str(v, instead);
}

bool hidden_in_document(yyjson_mut_val *v)
{
	return visit_document(v, hide);
}

static bool is_hidden(yyjson_mut_val *v, const char *instead)
{
	return cstr_eq(yyjson_mut_get_str(v), instead);
}

const char *hidden_refusal(yyjson_mut_val *v, const char *stored)
{
	if (!visit_document(v, is_hidden) ||
	    (stored && (strstr(stored, HIDDEN_VALUE) || strstr(stored, HIDDEN_BASE64))))
		return NULL;
	return "it has (hidden) in place of a value; export it as a user who may update it";
}

char *hidden_in_json(struct str json)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *parsed = NULL;
	if (json_parse_in(&a, json, &parsed, NULL) != 0)
		return xstrdup("{}");
	yyjson_mut_val *copy = yyjson_val_mut_copy(json_new_in(&a), parsed);
	if (!hidden_in_document(copy))
		return NULL;
	char *text = yyjson_mut_val_write(copy, 0, NULL);
	assert(text);
	return text;
}

/* ---- Mesos' messages ---- */

static void hide_in_parts(mesos_v1_CommandInfo *command, mesos_v1_ContainerInfo *container,
			  mesos_v1_Labels *labels)
{
	mesos_v1_Environment *env = command ? command->environment : NULL;
	mesos_v1_ContainerInfo_DockerInfo *docker = container ? container->docker : NULL;
	for (size_t i = 0; env && i < env->variables_count; i++)
		if (env->variables[i].value)
			env->variables[i].value = HIDDEN_VALUE;
	for (size_t i = 0; docker && i < docker->parameters_count; i++)
		if (sets_variable(docker->parameters[i].key))
			docker->parameters[i].value = HIDDEN_VALUE;
	bool is_service = false;
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		is_service |= cstr_eq(labels->labels[i].key, GROUP_LABEL_SERVICE);
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		if (cstr_eq(labels->labels[i].key, OPTIONS_LABEL) ||
		    (is_service && hidden_is_edge_key(labels->labels[i].key)))
			labels->labels[i].value = HIDDEN_VALUE;
}

void hidden_in_executor(mesos_v1_ExecutorInfo *executor)
{
	if (executor)
		hide_in_parts(executor->command, executor->container, executor->labels);
}

void hidden_in_task(mesos_v1_TaskInfo *task)
{
	if (!task)
		return;
	hide_in_parts(task->command, task->container, task->labels);
	hidden_in_executor(task->executor);
}
