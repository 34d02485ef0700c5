/* SPDX-License-Identifier: Apache-2.0 */
/* See marathon.h. */
#include "roles/cli/marathon.h"

#include <stdio.h>

#include "net/base/text_file.h"
#include "net/yaml_dom.h"
#include "roles/cli/progress.h"

#define DEFINITION_BYTES_MAX ((size_t)(16 * MIB))

char *marathon_path(const char *collection, const char *id, const char *rest)
{
	AUTO_FREE char *above = xasprintf(MARATHON "%s", collection);
	return client_path(above, id, rest);
}

const char *marathon_force(const struct cli *c) { return c->flags.force ? "?force=true" : ""; }

/* ---- definitions ---- */

void definition_fini(struct definition *d)
{
	yyjson_doc_free(d->doc);
	free(d->text);
	*d = (struct definition){ 0 };
}

static int read_stdin(const char *what, struct buf *out, struct err *e)
{
	if (isatty(STDIN_FILENO))
		return err_set(e, E_USAGE, "We currently don't support reading from the TTY. Please specify an %s JSON.\n"
			       "E.g.: dcos marathon app add < app_resource.json", what);
	return cli_read_file(NULL, out, e);
}

/* Fetches a URL outside the cluster. Errors give the status, not the server's error page. */
static int read_url(struct cli *c, const char *url, struct buf *out, struct err *e)
{
	static const int allow[] = { 400, 401, 403, 404, 410, 500, 502, 503, 0 };
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_call(c, GET, url, NULL, allow, &a, e);
	if (rc != 0)
		return err_wrap(e, "read '%s'", url);
	if (a.status >= 400)
		return err_set(e, a.status == 404 ? E_NOTFOUND : E_IO,
			       "read '%s': the server answered %d %s", url, a.status,
			       http_status_text(a.status));
	buf_append(out, a.body, a.len);
	return 0;
}

/* Takes a definition given inline as an argument. */
static int read_word(const char *json, struct buf *out)
{
	buf_puts(out, json);
	return 0;
}

bool has_extension(const char *source, const char *extension)
{
	const char *dot = source ? strrchr(source, '.') : NULL;
	return dot && str_ieq(str_of(dot), str_of(extension));
}

bool is_yaml(const char *source) { return has_extension(source, ".yaml") || has_extension(source, ".yml"); }

/*
 * Unwraps "app" from a GET /v2/apps/ID response, "spec" from a pod's status, or the only schedule
 * from the list that `dcos job schedule show --json` prints.
 */
static void unwrap(struct definition *d, const char *what)
{
	yyjson_val *root = yyjson_doc_get_root(d->doc), *inner = NULL;
	if (cstr_eq(what, "application") && yyjson_obj_size(root) == 1)
		inner = yyjson_obj_get(root, "app");
	else if (cstr_eq(what, "pod") && !yyjson_obj_get(root, "containers"))
		inner = yyjson_obj_get(root, "spec");
	else if (cstr_eq(what, "schedule") && yyjson_arr_size(root) == 1)
		inner = yyjson_arr_get_first(root);
	char *text = yyjson_is_obj(inner) ? yyjson_val_write(inner, 0, NULL) : NULL;
	if (!text)
		return;
	free(d->text);
	yyjson_doc_free(d->doc);
	*d = (struct definition){ .text = text, .doc = yyjson_read(text, strlen(text), 0) };
}

/* Returns a hint if the definition is clearly not a Marathon app, else NULL. */
static const char *other_form(yyjson_val *d, bool job_allowed)
{
	if (yyjson_obj_get(d, "cmd") || yyjson_obj_get(d, "args") || yyjson_obj_get(d, "container"))
		return NULL;
	if (yyjson_is_obj(yyjson_obj_get(d, "run")))
		return job_allowed ? NULL : "this is a job definition: use `dcos job add`";
	if (yyjson_obj_get(d, "apiVersion") && yyjson_obj_get(d, "kind"))
		return "this is a Kubernetes object; `dcos-node help apps` shows how to define an app";
	if (yyjson_is_str(yyjson_obj_get(d, "image")))
		return "an app's image belongs in `container`: {\"container\": {\"docker\": "
		       "{\"image\": \"nginx\"}}}";
	return NULL;
}

/* Without a telling name, text that starts like JSON gets the errors of JSON. */
static bool needs_yaml(const char *source, struct str text)
{
	AUTO_JSON yyjson_doc *json = is_yaml(source) ? yyjson_read(text.p, text.len, 0) : NULL;
	if (is_yaml(source))
		return !json;
	text = str_trim(text);
	return !has_extension(source, ".json") && str_find(text, ':') >= 0 && str_find(text, '\0') < 0 && !strchr("{[/<", text.p[0]);
}

/* Several documents become a list. */
static int yaml_to_json(const char *source, struct buf *text, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	unsigned line = 0;
	struct dom *documents = yaml_dom_read(&a, source, buf_view(text), &line, e);
	if (!documents)
		return err_wrap(e, "%s:%u", source, line);
	dom_each(documents, one)
		if (dom_is(one, DOM_NULL))
			dom_remove(documents, one);
	if (documents->count == 0)
		return err_set(e, E_MALFORMED, "'%s' is empty", source);
	buf_reset(text);
	dom_write_json(documents->count == 1 ? documents->first : documents, text);
	return 0;
}

static int read_json(struct cli *c, const char *source, const char *what, bool list_allowed,
		     struct definition *out, struct err *e)
{
	AUTO_BUF struct buf text = { .max = DEFINITION_BYTES_MAX };
	int rc = !source || cstr_eq(source, "-") ? read_stdin(what, &text, e)
	       : source[0] == '{' ? read_word(source, &text)
	       : cstr_starts(source, "http://") || cstr_starts(source, "https://") ? read_url(c, source, &text, e)
										   : cli_read_file(source, &text, e);
	yyjson_doc *doc = NULL;
	if (rc != 0)
		return rc;
	buf_drop(&text, text.len - text_file_without_bom(buf_view(&text)).len);      /* the text becomes part of a request */
	if (needs_yaml(source, buf_view(&text)) && yaml_to_json(source ? source : "stdin", &text, e) != 0)
		return e->code;
	if (json_parse((const char *)text.data, text.len, &doc, e) != 0)
		return err_wrap(e, "'%s' is not a valid %s definition", source ? source : "stdin", what);
	struct definition d = { .text = buf_take(&text), .doc = doc };
	unwrap(&d, what);
	yyjson_val *root = yyjson_doc_get_root(d.doc);
	bool is_list = yyjson_is_arr(root);
	if (!yyjson_is_obj(root) && !(list_allowed && is_list)) {
		definition_fini(&d);
		return err_set(e, E_MALFORMED,
			       "'%s' is not a valid %s definition: expected a JSON object, {…}%s",
			       source ? source : "stdin", what,
			       is_list ? "; `dcos apply -f FILE` takes a list of apps" : "");
	}
	*out = d;
	const char *other = cstr_eq(what, "application") ? other_form(root, list_allowed) : NULL;
	return other ? err_set(e, E_MALFORMED, "'%s': %s", source ? source : "stdin", other) : 0;
}

int definition_read(struct cli *c, const char *source, const char *what, struct definition *out,
		    struct err *e)
{
	return read_json(c, source, what, false, out, e);
}

int definitions_read(struct cli *c, const char *source, struct definition *out, struct err *e)
{
	return read_json(c, source, "application", true, out, e);
}

int object_of_pairs(char *const *pairs, int count, struct buf *out, struct err *e)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	for (int i = 0; i < count; i++) {
		struct str value = str_of(pairs[i]);
		struct str name = str_cut(&value, '=');
		AUTO_JSON yyjson_doc *doc = value.p ? yyjson_read(value.p, value.len, 0) : NULL;
		if (!value.p || name.len == 0)
			return err_set(e, E_USAGE,
				       "invalid property '%s': expected name=value, such as "
				       "instances=3",
				       pairs[i]);
		AUTO_FREE char *key = str_dup(name);
		if (doc)
			jw_raw(&w, key, value);
		else
			jw_strn(&w, key, value);
	}
	jw_end(&w);
	return 0;
}

/* ---- answers ---- */

void print_ignored_fields(yyjson_val *answer)
{
	yyjson_val *warning;
	size_t i, n;
	yyjson_arr_foreach(json_at(answer, "warnings"), i, n, warning)
		(void)fprintf(stderr, "Warning: %s\n", yyjson_is_str(warning) ? yyjson_get_str(warning) : "");
}

void print_edge_warnings(struct cli *c, const char *app_id, const char *sent)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", app_id, "");
	struct err unread;               /* ignored: the change itself has succeeded */
	if (strstr(sent, "\"HAPROXY_") && client_get(c, path, &a, &unread) == 0)
		print_ignored_fields(json_at(answer_json(&a), "app"));
}

static const char *deployment_of(const struct answer *a)
{
	yyjson_val *root = answer_json(a);
	return a->deployment ? a->deployment : json_str(root, "deploymentId", json_str(root, "deployments.0.id", NULL));
}

int wait_deployment(struct cli *c, const struct answer *a, struct err *e)
{
	const char *id = deployment_of(a);
	return c->flags.wait && id ? cli_deployment_wait(c, id, e) : 0;
}

int tell_outcome(struct cli *c, const struct answer *a, struct wait_outcome *o, struct err *e)
{
	const char *id = deployment_of(a);
	if (id) {
		print_ignored_fields(answer_json(a));
		printf("Created deployment %s\n", id);
	}
	(void)fflush(stdout);
	return c->flags.wait ? cli_outcome_wait(c, id, o, e) : 0;
}

int tell_app_outcome(struct cli *c, const struct answer *a, const char *app_id, struct err *e)
{
	AUTO_OUTCOME struct wait_outcome o = { 0 };
	outcome_name(&o, app_id);
	return tell_outcome(c, a, &o, e);
}

void print_killed(const struct answer *a)
{
	yyjson_val *root = answer_json(a), *tasks = json_at(root, "tasks"), *task;
	yyjson_arr_iter it;
	if (!tasks) {
		AUTO_BUF struct buf text = BUF_INIT;
		if (root)
			json_write(&text, root, false);
		printf("Started deployment: %s\n", buf_cstr(&text));
		return;
	}
	printf("Killed tasks: [");
	yyjson_arr_iter_init(tasks, &it);
	for (bool more = false; (task = yyjson_arr_iter_next(&it)); more = true)
		printf("%s'%s'", more ? ", " : "", json_str(task, "id", ""));
	puts("]");
}

/* ---- texts ---- */

const char *action_word(const char *action)
{
	static const struct { const char *action, *word; } words[] = {
		{ "ResolveArtifacts", "artifacts" },  { "ScaleApplication", "scale" }, { "StartApplication", "start" },
		{ "StopApplication", "stop" },        { "RestartApplication", "restart" }, { "ScalePod", "scale" },
		{ "StartPod", "start" },              { "StopPod", "stop" },           { "RestartPod", "restart" },
		{ "KillAllOldTasksOf", "kill-tasks" },
	};
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strcmp(words[i].action, action) == 0)
			return words[i].word;
	return action;
}

void waiting_text(const char *app_id, yyjson_val *told, struct buf *out)
{
	const char *failing = json_str(told, "failing", NULL), *why = json_str(told, "waitingFor", failing);
	yyjson_arr_iter it;
	yyjson_val *warning;
	if (why)
		buf_printf(out, "'%s' %s: %s\n", app_id, failing ? "fails" : "waits", why);
	yyjson_arr_iter_init(json_at(told, "warnings"), &it);
	while ((warning = yyjson_arr_iter_next(&it)))
		buf_printf(out, "'%s': %s\n", app_id, yyjson_is_str(warning) ? yyjson_get_str(warning) : "");
}

yyjson_val *queue_find(yyjson_val *queue, const char *app_id)
{
	yyjson_arr_iter it;
	yyjson_val *entry;
	yyjson_arr_iter_init(json_at(queue, "queue"), &it);
	while ((entry = yyjson_arr_iter_next(&it)))
		if (strcmp(json_str(entry, "app.id", json_str(entry, "pod.id", "")), app_id) == 0)
			return entry;
	return NULL;
}

int app_get(struct cli *c, struct answer *a, struct err *e)
{
	AUTO_FREE char *path = marathon_path("/v2/apps", c->args[0], "");
	int rc = client_get(c, path, a, e);
	if (rc == 0 && !json_at(answer_json(a), "app"))
		rc = err_set(e, E_NOTFOUND, "App '/%s' does not exist", c->args[0] + (c->args[0][0] == '/'));
	return rc;
}
