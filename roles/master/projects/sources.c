/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the files and variables of a release. They may have megabytes, so a worker unpacks them. */
#include "roles/compose/load/source_files.h"
#include "roles/compose/load/source_inputs.h"
#include "roles/master/projects/projects_int.h"

/* It owns itself until its work is done or cancelled. */
struct source_answer {
	struct work work;
	struct http_req *req; /* NULL: the client has left */
	uint8_t key[SEAL_KEY_BYTES];
	char *project;
	struct release_part source, variables;
	bool only_inputs;
	bool is_whole; /* the source is wanted as it was sent */
	struct buf out;
	struct jw w;
	struct err failure;
};

/* Logins are never shown. `hidden` names variables that only count as stored. */
static void write_variables(struct jw *w, yyjson_val *variables, yyjson_val *hidden)
{
	static const char *const origins[] = { "stored", "shell", "files" };
	yyjson_val *name, *value;
	size_t i, n;
	jw_obj(w, "variables");
	for (size_t k = 0; k < ARRAY_LEN(origins); k++) {
		jw_obj(w, origins[k]);
		yyjson_obj_foreach(json_at(variables, origins[k]), i, n, name, value)
			if (k > 0 || !yyjson_obj_get(hidden, yyjson_get_str(name)))
				jw_str(w, yyjson_get_str(name), yyjson_get_str(value));
		jw_end(w);
	}
	jw_end(w);
	jw_arr(w, "uncommitted");
	yyjson_obj_foreach(json_at(variables, "uncommitted.files"), i, n, name, value)
		jw_str(w, NULL, yyjson_get_str(name));
	jw_end(w);
}

void sources_write_variables(struct jw *w, yyjson_val *variables)
{
	write_variables(w, variables, json_at(variables, "kept"));
}

static void write_whole(struct jw *w, yyjson_val *source)
{
	AUTO_BUF struct buf text = BUF_INIT;
	json_write(&text, source, false);
	jw_raw(w, "source", buf_view(&text));
}

static void source_work(struct work *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct source_answer *s = container_of(w, struct source_answer, work);
	yyjson_val *source, *variables;
	if (stored_unpack(s->key, s->project, &s->source, &a, &source, &s->failure) != 0 ||
	    stored_unpack(s->key, s->project, &s->variables, &a, &variables, &s->failure) != 0)
		return;
	if (source && s->only_inputs)
		source_inputs_write(source, json_at(variables, "shell"), &s->w, "inputs");
	else if (source && s->is_whole)
		write_whole(&s->w, source);
	else if (source)
		source_files_write(source, json_at(variables, "shell"), &s->w, "source");
	write_variables(&s->w, variables, s->is_whole ? NULL : json_at(variables, "kept"));
	jw_end(&s->w);
}

static void source_on_done(struct work *w)
{
	AUTO_FREE struct source_answer *s = container_of(w, struct source_answer, work);
	if (s->req) {
		s->req->gone = NULL;
		if (s->failure.code != 0)
			http_reply_err(s->req, &s->failure);
		else
			http_reply_json(s->req, 200, &s->out);
	}
	stored_part_fini(&s->source);
	stored_part_fini(&s->variables);
	buf_fini(&s->out);
	explicit_bzero(s->key, sizeof(s->key));
	free(s->project);
}

static void source_on_gone(struct http_req *r)
{
	struct source_answer *s = r->user;
	s->req = NULL;
	if (work_cancel(&s->work))
		source_on_done(&s->work);
}

void sources_reply(struct projects *ps, struct http_req *r, const struct project_record *record,
		   const struct release *release, struct jw *w)
{
	struct source_answer *s = xmalloc(sizeof(*s));
	*s = (struct source_answer){
		.req = r, .project = xstrdup(record->id), .out = *w->out, .w = *w
	};
	*w->out = (struct buf)BUF_INIT;
	s->is_whole = str_eq(http_query(r, "whole"), STR("true"));
	s->only_inputs = http_query_bool(r, "inputs", false);
	s->w.out = &s->out;
	memcpy(s->key, ps->key, sizeof(s->key));
	r->user = s;
	r->gone = source_on_gone;
	if (stored_read_part(ps, record, release, PART_SOURCE, &s->source, &s->failure) != 0 ||
	    stored_read_part(ps, record, release, PART_VARIABLES, &s->variables, &s->failure) != 0)
		source_on_done(&s->work);
	else
		work_submit(r->loop, &s->work, source_work, source_on_done);
}
