/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves this node's part of a diagnostics bundle: recent component log lines, some files, program
 * output and API documents. A worker thread collects each of these facts and redacts secrets. Paths
 * and names follow dcos-diagnostics.
 */
#include <fcntl.h>

#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "net/redact.h"
#include "proto/cluster.pb.h"
#include "roles/log/root_jobs.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/log_reader.h"
#include "roles/node/bundle_parts.h"
#include "roles/node/machine/program_output.h"
#include "roles/node/masters/known_leader.h"

#define PATH "/system/health/v1/logs"
#define TEXT_BYTES_MAX (32 * MIB)                /* per fact; larger documents are omitted */
#define READ_US (20 * SEC)
#define DOCUMENT_US (30 * SEC)

static const char *const kinds[] = { "units", "files", "cmds", "documents" };

/* ---- the list ---- */

static void list_fact(struct jw *w, enum bundle_kind kind, const char *name)
{
	AUTO_BUF struct buf path = BUF_INIT;
	buf_printf(&path, ":1050" PATH "/%s", kinds[kind]);
	url_encode_path(&path, str_of(name));
	jw_obj(w, name);
	jw_strn(w, "PortAndPath", buf_view(&path));
	jw_bool(w, "Optional", kind != PART_LOG);
	jw_end(w);
}

static void list_log(struct logs *lg UNUSED, const char *file, void *arg)
{
	AUTO_FREE char *role = xstrndup(file, strlen(file) - strlen(".log"));
	list_fact(arg, PART_LOG, unit_of_role(role));
}

static bool other_master_leads(struct logs *lg)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster leader;
	return known_leader(lg->node.view, &a, &leader) && !cstr_eq(leader.ip, lg->node.ip);
}

/* Only the leader has these documents; the other masters redirect or forward to it. */
static bool needs_leader(const struct bundle_part *f)
{
	return cstr_starts(f->source, ":8080") ||
	       (cstr_starts(f->source, ":5050") && !cstr_starts(f->source, ":5050/metrics"));
}

static void get_list(struct http_req *r)
{
	struct logs *lg = r->arg;
	bool master = false, agent = false, follows = other_master_leads(lg);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	units_where(lg, &master, &agent);
	jw_obj(&w, NULL);
	logs_each(lg, list_log, &w);
	for (const struct bundle_part *p = bundle_parts; p->name; p++) {
		if (follows && needs_leader(p))
			continue;
		if ((p->from != FROM_AGENTS && master) || (p->from != FROM_MASTERS && agent))
			list_fact(&w, p->kind, p->name);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- collecting one fact ---- */

struct collecting {
	struct work work;
	struct http_req *r;              /* NULL: the client disconnected */
	struct http_call *call;
	enum bundle_kind kind;
	char *source;                    /* log file, path or command line */
	char *state_dir;
	struct buf in, out;
	struct err err;
};

static void collecting_free(struct collecting *c)
{
	free(c->source);
	free(c->state_dir);
	buf_fini(&c->in);
	buf_fini(&c->out);
	free(c);
}

static void read_log(struct collecting *c)
{
	struct log_reader rd;
	struct log_line l;
	log_reader_init(&rd, c->state_dir, time_unix_us());
	(void)log_reader_add(&rd, str_of(c->source), c->source);
	log_reader_to_end(&rd);
	for (int i = 0; i < BUNDLE_LOG_LINES && log_reader_prev(&rd, &l); i++)
		;
	while (buf_ok(&c->in) && log_reader_next(&rd, &l)) {
		buf_str(&c->in, l.line);
		buf_putc(&c->in, '\n');
	}
	log_reader_fini(&rd);
}

static void run_program(struct collecting *c)
{
	(void)keeper_run(root_job_program, NULL, c->source, &c->in, &c->err);
}

static void read_file(struct collecting *c)
{
	AUTO_FD int fd = open(c->source, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		(void)err_sys(&c->err, "open '%s'", c->source);
	else
		output_read(fd, time_now_us() + READ_US, &c->in);
}

static void redact_document(struct collecting *c)
{
	yyjson_doc *doc = NULL;
	size_t len = 0;
	if (json_parse((const char *)c->in.data, c->in.len, &doc, &c->err) != 0)
		return;
	yyjson_mut_doc *copy = yyjson_doc_mut_copy(doc, NULL);
	yyjson_doc_free(doc);
	redact_json(copy);
	AUTO_FREE char *text = yyjson_mut_write(copy, YYJSON_WRITE_PRETTY, &len);
	yyjson_mut_doc_free(copy);
	buf_append(&c->out, text, len);
}

static void collect(struct work *w)
{
	static void (*const readers[])(struct collecting *c) = { read_log, read_file, run_program, redact_document };
	struct collecting *c = container_of(w, struct collecting, work);
	readers[c->kind](c);
	if (c->kind != PART_DOCUMENT && c->err.code == 0)
		redact_text(buf_view(&c->in), &c->out);
	if (c->err.code == 0 && (!buf_ok(&c->in) || !buf_ok(&c->out)))
		(void)err_set(&c->err, E_TOOBIG, "the content is larger than %lld MB",
			      (long long)(TEXT_BYTES_MAX / MIB));
}

static void collected(struct work *w)
{
	struct collecting *c = container_of(w, struct collecting, work);
	if (c->r) {
		c->r->gone = NULL;
		if (c->err.code != 0)
			http_reply_err(c->r, &c->err);
		else
			http_reply(c->r, 200, c->kind == PART_DOCUMENT ? "application/json" : "text/plain", buf_view(&c->out));
	}
	collecting_free(c);
}

static void on_gone(struct http_req *r)
{
	struct collecting *c = r->user;
	c->r = NULL;
	if (c->call) {
		http_call_cancel(c->call);
		collecting_free(c);
	} else if (work_cancel(&c->work)) {
		collecting_free(c);
	}
}

static void on_document(struct http_call *call, const struct http_answer *a, const struct err *e)
{
	struct collecting *c = http_call_arg(call);
	c->call = NULL;
	if (e->code != 0)
		c->err = *e;
	else if (a->status != 200)
		(void)err_set(&c->err, E_NOTFOUND, "the endpoint returned HTTP %d", a->status);
	else if (buf_str(&c->in, a->body)) {
		work_submit(c->r->loop, &c->work, collect, collected);
		return;
	}
	collected(&c->work);
}

static void ask_document(struct logs *lg, struct collecting *c)
{
	AUTO_FREE char *url = xasprintf("http://%s%s", lg->node.ip, c->source);
	const char *role = bundle_server_of(c->source)->role;
	const char *const headers[] = { logs_own_header(lg, role, &c->r->arena), NULL };
	struct http_call_spec spec = { .method = GET, .url = url, .headers = headers, .timeout_us = DOCUMENT_US, .body_max = TEXT_BYTES_MAX };
	c->call = http_call_start(lg->node.loop, &spec, &(struct http_call_events){ .done = on_document }, c);
}

static void start(struct http_req *r, enum bundle_kind kind, const char *source)
{
	struct logs *lg = r->arg;
	struct collecting *c = xcalloc(1, sizeof(*c));
	*c = (struct collecting){ .r = r, .kind = kind, .source = xstrdup(source), .state_dir = xstrdup(lg->config.common.state_dir) };
	buf_init(&c->in, TEXT_BYTES_MAX);
	buf_init(&c->out, 2 * TEXT_BYTES_MAX);
	r->user = c;
	r->gone = on_gone;
	if (kind == PART_DOCUMENT)
		ask_document(lg, c);
	else
		work_submit(r->loop, &c->work, collect, collected);
}

struct unit_search { const char *unit; char *file; };

static void find_log(struct logs *lg UNUSED, const char *file, void *arg)
{
	struct unit_search *s = arg;
	AUTO_FREE char *role = xstrndup(file, strlen(file) - strlen(".log"));
	if (!s->file && strcmp(unit_of_role(role), s->unit) == 0)
		s->file = xstrdup(file);
}

static void get_fact(struct http_req *r)
{
	const char *name = arena_str(&r->arena, r->params[1]);
	struct unit_search log = { .unit = name };
	if (str_eq_c(r->params[0], kinds[PART_LOG]))
		logs_each(r->arg, find_log, &log);
	if (log.file) {
		start(r, PART_LOG, log.file);
		free(log.file);
		return;
	}
	for (const struct bundle_part *p = bundle_parts; p->name; p++)
		if (str_eq_c(r->params[0], kinds[p->kind]) && strcmp(p->name, name) == 0) {
			start(r, p->kind, p->source);
			return;
		}
	http_reply_message(r, 404, "%s not found", name);
}

const struct route node_facts_routes[] = {
	/* method path                    handler   permission   body help */
	{ GET, PATH,                      get_list, "logs:read", 0,   "List this node's parts of a diagnostics bundle" },
	{ GET, PATH "/{kind}/{*name}",    get_fact, "logs:read", 0,   "One part of a bundle, with secrets redacted" },
	ROUTE_END,
};
