/* SPDX-License-Identifier: Apache-2.0 */
/* See ask.h. */
#include "roles/master/cosmos/ask.h"

#include <stdarg.h>
#include <stdio.h>

#include "net/base/closest.h"

#define ERROR_TYPE "application/vnd.dcos.package.error+json;charset=utf-8;version=v1"

static const struct { int status; const char *type; } errors[] = {
#define COSMOS_ROW(constant, status, type) [constant] = { status, type },
	COSMOS_ERRORS(COSMOS_ROW)
};

void with_packages(struct http_req *r, void (*then)(struct http_req *r))
{
	struct cosmos *c = r->arg;
	repositories_use(c->repositories, r, then);
}

const struct catalogue *packages_of(const struct cosmos *c) { return repositories_packages(c->repositories); }

/* ---- answers ---- */

void ask_reply(struct http_req *r, const struct ask *q, struct buf *json)
{
	http_reply(r, 200, media_response(&r->arena, q->name, q->version), buf_view(json));
}

void ask_fail_explained(struct http_req *r, enum cosmos_error why, const char *data, const char *explanation, const char *message)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "type", errors[why].type);
	jw_str(&w, "message", message);
	if (data)
		jw_raw(&w, "data", str_of(data));
	if (explanation)
		jw_raw(&w, "explanation", str_of(explanation));
	jw_end(&w);
	http_reply(r, errors[why].status, ERROR_TYPE, buf_view(&out));
}

void ask_fail(struct http_req *r, enum cosmos_error why, const char *data, const char *fmt, ...)
{
	char text[1024];
	va_list ap;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	ask_fail_explained(r, why, data, NULL, text);
}

void write_mut(struct jw *w, const char *key, yyjson_mut_val *v)
{
	AUTO_FREE char *text = yyjson_mut_val_write(v, 0, NULL);
	jw_raw(w, key, str_of(text));
}

const char *ask_data(struct http_req *r, const char *key, const char *value)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, key, value);
	jw_end(&w);
	return arena_str(&r->arena, buf_view(&out));
}

/* ---- requests ---- */

struct ask *ask_begin(struct http_req *r, const char *name, unsigned versions)
{
	struct ask *q = arena_alloc(&r->arena, sizeof(*q));
	struct str given = http_req_header(r, "Content-Type"), accept = http_req_header(r, "Accept");
	struct err e = { 0 };
	*q = (struct ask){ .cosmos = r->arg, .name = name, .version = media_accepted(accept, name, versions) };
	if (!media_is_request(given, name)) {
		ask_fail(r, COSMOS_UNSUPPORTED_CONTENT_TYPE, NULL, "Unsupported Content-Type: '" STR_FMT "'. It has to be: %s",
			 STR_ARG(given), media_request(&r->arena, name));
		return NULL;
	}
	if (q->version == 0) {
		AUTO_BUF struct buf types = BUF_INIT;
		for (int v = 1; v < 32; v++)
			if (versions & 1u << v)
				buf_printf(&types, "%s%s", types.len > 0 ? ", " : "", media_response(&r->arena, name, v));
		ask_fail(r, COSMOS_UNSUPPORTED_CONTENT_TYPE, NULL, "Unsupported Accept: '" STR_FMT "'. It has to name one of: %s",
			 STR_ARG(accept), buf_cstr(&types));
		return NULL;
	}
	/* sent by DC/OS' `dcos package repo list` */
	struct str line = str_trim(str_head(r->body, r->body.len - str_ends(r->body, STR("\n"))));
	bool nothing = line.len == 0 || str_eq(line, STR("null"));
	if (json_parse_in(&r->arena, nothing ? STR("{}") : r->body, &q->body, &e) != 0)
		ask_fail(r, COSMOS_JSON_PARSING, NULL, "Unable to parse the string as a JSON value: %s", e.text);
	else if (!yyjson_is_obj(q->body))
		ask_fail(r, COSMOS_JSON_DECODING, NULL, "Unable to decode the JSON value: it has to be an object");
	else
		return q;
	return NULL;
}

bool ask_string(struct http_req *r, const struct ask *q, const char *member, bool required, const char **out)
{
	yyjson_val *v = yyjson_obj_get(q->body, member);
	*out = yyjson_get_str(v);
	if (*out || (!required && (!v || yyjson_is_null(v))))
		return true;
	ask_fail(r, COSMOS_JSON_DECODING, NULL, "Unable to decode the JSON value: '%s' has to be a string", member);
	return false;
}

bool ask_object(struct http_req *r, const struct ask *q, const char *member, yyjson_val **out)
{
	yyjson_val *v = yyjson_obj_get(q->body, member);
	*out = yyjson_is_obj(v) ? v : NULL;
	if (*out && unsafe_yyjson_get_next(v) - v > LIMIT_PACKAGE_OPTIONS) {     /* yyjson stores values contiguously */
		ask_fail(r, COSMOS_JSON_DECODING, NULL, "'%s' has more than %d values", member, LIMIT_PACKAGE_OPTIONS);
		return false;
	}
	if (*out || !v || yyjson_is_null(v))
		return true;
	ask_fail(r, COSMOS_JSON_DECODING, NULL, "Unable to decode the JSON value: '%s' has to be an object", member);
	return false;
}

void fail_unreachable(struct http_req *r, const struct repository *p, bool is_new)
{
	if (p->status != 0)
		ask_fail(r, is_new ? COSMOS_NEW_REPOSITORY_HTTP : COSMOS_UNIVERSE_CLIENT_HTTP, ask_data(r, "uri", p->uri),
			 "Could not access data at URI for repository [%s]: %s (%s)",
			 p->name, p->uri, p->trouble.text);
	else
		ask_fail(r, COSMOS_REPOSITORY_URI_CONNECTION, ask_data(r, "uri", p->uri),
			 "Could not access data at URI for repository [%s]: %s (%s)", p->name, p->uri, p->trouble.text);
}

static const char *closest_package(const struct catalogue *c, const char *name)
{
	struct closest closest = { .to = str_of(name) };
	for (size_t i = 0; i < c->count; i++)
		closest_try(&closest, c->rows[i].name);
	return closest.word;
}

const struct package *ask_package(struct http_req *r, const struct ask *q)
{
	const struct catalogue *c = packages_of(q->cosmos);
	const char *name, *version;
	if (!ask_string(r, q, "packageName", true, &name) || !ask_string(r, q, "packageVersion", false, &version))
		return NULL;
	const struct package *p = catalogue_find(c, name, version);
	if (p || cstr_eq(name, CORE_CLI_NAME))
		return p ? p : core_cli_package(r);
	const struct repository *missing = repositories_unreachable(q->cosmos->repositories);
	if (missing) {
		fail_unreachable(r, missing, false);
	} else if (!catalogue_find(c, name, NULL)) {
		const char *closest = closest_package(c, name);
		ask_fail(r, COSMOS_PACKAGE_NOT_FOUND, ask_data(r, "packageName", name), closest ? "Package [%s] not found; did you mean [%s]?" :
			 "Package [%s] not found", name, closest);
	} else {
		ask_fail(r, COSMOS_VERSION_NOT_FOUND, ask_data(r, "packageVersion", version),
			 "Version [%s] of package [%s] not found", version, name);
	}
	return NULL;
}

static void fail_options(struct http_req *r, const struct option_faults *f, const struct err *e)
{
	AUTO_BUF struct buf data = BUF_INIT;
	struct jw w = jw_start(&data);
	jw_obj(&w, NULL);
	jw_arr(&w, "errors");
	for (size_t i = 0; i < f->count; i++) {
		jw_obj(&w, NULL);
		jw_str(&w, "level", "error");
		jw_str(&w, "domain", "validation");
		jw_str(&w, "keyword", f->rows[i].keyword);
		jw_str(&w, "message", f->rows[i].text);
		for (size_t k = 0; k < ARRAY_LEN(f->rows[i].details) && f->rows[i].details[k].member; k++)
			jw_raw(&w, f->rows[i].details[k].member, str_of(f->rows[i].details[k].json));
		jw_obj(&w, "instance");
		jw_str(&w, "pointer", f->rows[i].pointer);
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	ask_fail(r, COSMOS_JSON_SCHEMA_MISMATCH, buf_cstr(&data), "%s", e->text);
}

yyjson_mut_val *ask_render(struct http_req *r, const struct render_wish *wish, yyjson_mut_doc *doc)
{
	struct option_faults faults = { .arena = &r->arena };
	yyjson_mut_val *app = NULL;
	struct err e = { 0 };
	enum cosmos_error why = render_app(doc, wish, &faults, &app, &e);
	if (why == COSMOS_JSON_SCHEMA_MISMATCH)
		fail_options(r, &faults, &e);
	else if (why != COSMOS_OK)
		ask_fail(r, why, NULL, "%s", e.text);
	return why == COSMOS_OK ? app : NULL;
}

void write_warnings(struct http_req *r, struct jw *w, const struct package *p, yyjson_val *options, const struct option_faults *notes)
{
	struct option_faults all = { .arena = &r->arena };
	if (notes)
		all = *notes;
	options_unknown(yyjson_obj_get(p->definition, "config"), options, &all);
	if (all.count == 0)
		return;
	jw_arr(w, "warnings");
	for (size_t i = 0; i < all.count; i++)
		jw_str(w, NULL, all.rows[i].text);
	jw_end(w);
}
