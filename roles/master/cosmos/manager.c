/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Custom managers: services that install, describe, update and uninstall a package in place of
 * Cosmos, as `kubernetes` does for kubernetes-cluster. They serve Cosmos' API at /service/MANAGER.
 */
#include "roles/master/cosmos/cosmos_int.h"

struct passing {                         /* in the request's arena */
	const char *manager;
	void (*done)(struct http_req *r, void *arg, yyjson_val *answer);
	void *arg;
};

const char *manager_of(const struct ask *q, yyjson_val *definition)
{
	const char *own = json_str(definition, "manager.packageName", "");
	const char *manager = json_str(q->body, "managerId", own);
	return manager[0] ? manager : NULL;      /* as in Cosmos, an empty managerId skips it */
}

static void fail(struct http_req *r, const char *manager, const struct marathon_answer *a)
{
	AUTO_BUF struct buf data = BUF_INIT;
	const char *text = arena_str(&r->arena, str_head(a->text, MIN(a->text.len, (size_t)512)));
	struct jw w = jw_start(&data);
	jw_obj(&w, NULL);
	jw_str(&w, "managerId", manager);
	jw_int(&w, "statusCode", a->status);
	jw_str(&w, "responseContent", text);
	jw_end(&w);
	ask_fail(r, COSMOS_CUSTOM_MANAGER_ERROR, buf_cstr(&data), "Custom manager [%s] returned error code [%d] and response [%s]", manager,
		 a->status, text);
}

static void on_answer(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	const struct passing *p = arg;
	if (a->status == 404)
		ask_fail(r, COSMOS_CUSTOM_MANAGER_NOT_FOUND, ask_data(r, "managerId", p->manager),
			 "the custom manager: '%s', is not installed for this package", p->manager);
	else if (a->status == 409)
		ask_fail(r, COSMOS_PACKAGE_ALREADY_INSTALLED, NULL, "Package is already installed");
	else if (a->status >= 300 || !yyjson_is_obj(a->json))
		fail(r, p->manager, a);
	else
		p->done(r, p->arg, a->json);
}

static const char *write_body(struct http_req *r, const struct ask *q, const char *const *members)
{
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *body = yyjson_val_mut_copy(doc, q->body);
	(void)yyjson_mut_obj_remove_key(body, "managerId");
	for (; *members; members += 2)
		yyjson_mut_obj_put(body, yyjson_mut_str(doc, members[0]), yyjson_mut_strcpy(doc, members[1]));
	AUTO_FREE char *text = yyjson_mut_val_write(body, 0, NULL);
	return arena_strdup(&r->arena, text);
}

void manager_ask(struct http_req *r, struct ask *q, const char *manager, const char *const *members,
		 void (*done)(struct http_req *r, void *arg, yyjson_val *answer), void *arg)
{
	AUTO_BUF struct buf path = BUF_INIT;
	struct passing *p = arena_new(&r->arena, struct passing);
	int version = cstr_eq(q->name, "package.install") ? 2 : 1;
	const char *const types[] = { arena_printf(&r->arena, "Content-Type: %s", media_request(&r->arena, q->name)),
				      arena_printf(&r->arena, "Accept: %s", media_response(&r->arena, q->name, version)) };
	*p = (struct passing){ .done = done, .arg = arg };
	p->manager = arena_strdup(&r->arena, manager);   /* the catalogue may be refetched meanwhile */
	buf_puts(&path, "/service");
	url_encode_path(&path, str_of(manager));
	buf_putc(&path, '/');
	for (const char *c = q->name; *c; c++)
		buf_putc(&path, *c == '.' ? '/' : *c);         /* "package.install" */
	service_ask(r, arena_str(&r->arena, buf_view(&path)), types, str_of(write_body(r, q, members)), on_answer, p);
}

void manager_reply(struct http_req *r, void *arg, yyjson_val *answer)
{
	AUTO_BUF struct buf out = BUF_INIT;
	json_write(&out, answer, false);
	ask_reply(r, arg, &out);
}
