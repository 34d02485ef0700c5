/* SPDX-License-Identifier: Apache-2.0 */
/* Parses a request's JSON body. A large one can be parsed on a worker thread. */
#include "net/json_request.h"
#include "roles/master/marathon/api/api_int.h"

#define AT_ONCE_BYTES (1 * MIB)         /* about 5 ms */

struct parse {
	struct work work;
	struct list link;               /* in marathon.bodies */
	struct http_req *req;
	struct api_parsed parsed;       /* its root is NULL if the body is wrong */
	struct err err;                 /* why; no error if the body is a lone value */
	void (*then)(struct http_req *r, const struct api_parsed *body);
};

static void warn_of_twice(void *faults, const char *key, const char *parent)
{
	fault_warn(faults, "%s is given twice%s%s; the last one counts", key, parent ? " in " : "",
		   parent ? parent : "");
}

static void parse(struct work *w)
{
	struct parse *p = container_of(w, struct parse, work);
	AUTO_JSON yyjson_doc *doc = NULL;
	if (json_parse_request(p->req->body, &doc, &p->err) != 0)
		return;
	yyjson_val *root = yyjson_doc_get_root(doc);
	if (!yyjson_is_obj(root) && !yyjson_is_arr(root))
		return;
	struct api_parsed *out = &p->parsed;
	out->doc = yyjson_mut_doc_new(NULL);
	out->root = yyjson_val_mut_copy(out->doc, root);
	json_keep_last(out->root, out->twice ? warn_of_twice : NULL, out->twice);
}

static void reply_bad_json(struct http_req *r, const char *message, const char *details)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", message);
	jw_str(&w, "details", details);
	jw_end(&w);
	http_reply_json(r, 400, &out);
}

static void refuse(const struct parse *p)
{
	if (p->err.code == E_TOOBIG)
		http_reply_err(p->req, &p->err);
	else if (p->err.code != 0)
		reply_bad_json(p->req, "Invalid JSON", p->err.text);
	else
		reply_bad_json(p->req, "Please specify data in JSON format",
			       "an object or an array is expected");
}

yyjson_mut_val *api_body(struct http_req *r, yyjson_mut_doc **out_doc, struct faults *twice)
{
	struct parse p = { .req = r, .parsed.twice = twice };
	parse(&p.work);
	if (!p.parsed.root)
		refuse(&p);
	*out_doc = p.parsed.doc;
	return p.parsed.root;
}

/* ---- large bodies ---- */

static void hand_over(struct parse *p)
{
	if (!p->parsed.root)
		refuse(p);
	else if (api_leads(p->req))
		p->then(p->req, &p->parsed);
	else
		yyjson_mut_doc_free(p->parsed.doc);
}

static void on_parsed(struct work *w);

/* Only one body is parsed at a time, so that the other worker can write the log. */
static void parse_first(struct marathon *ma)
{
	if (!list_empty(&ma->bodies))
		work_submit(ma->loop, &list_entry(ma->bodies.next, struct parse, link)->work, parse, on_parsed);
}

static void on_parsed(struct work *w)
{
	struct parse *p = container_of(w, struct parse, work);
	list_remove(&p->link);
	parse_first(p->req->arg);
	hand_over(p);
}

/*
 * The worker reads the body and puts warnings into the request's arena. That is safe because a
 * request without `gone` stays untouched until it is answered.
 */
void api_large_body(struct http_req *r, void (*then)(struct http_req *r, const struct api_parsed *body))
{
	struct marathon *ma = api_begin(r);
	if (!ma)
		return;
	struct parse *p = arena_new(&r->arena, struct parse);
	*p = (struct parse){ .req = r, .parsed.twice = arena_new(&r->arena, struct faults), .then = then };
	p->parsed.twice->arena = &r->arena;
	if (r->body.len <= AT_ONCE_BYTES) {
		parse(&p->work);
		hand_over(p);
		return;
	}
	assert(!r->gone);
	list_push(&ma->bodies, &p->link);
	if (ma->bodies.next == &p->link)
		parse_first(ma);
}
