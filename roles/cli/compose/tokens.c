/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose token create`, `list` and `revoke`. */
#include <stdio.h>

#include "net/base/parse.h"
#include "net/base/time.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/compose/rows.h"

static int call_tokens(struct project *p, enum http_method method, const char *query,
		       const struct dom *body, struct answer *out, struct err *e)
{
	AUTO_FREE char *path = client_path(COMPOSE_API "/tokens", p->to.group, query);
	return client_call(p->cli, method, path, body ? project_json(body) : NULL, NULL, out, e);
}

static int read_expiry(const char *text, struct dom *body, struct err *e)
{
	int64_t life_us = 0;
	if (!cstr_eq(text, "never") &&
	    (!time_parse_duration(str_of(text), &life_us) || life_us < SEC))
		return err_set(e, E_USAGE,
			       "--expires takes a time such as 90days, or never; not '%s'", text);
	const int64_t life_s = life_us / SEC;
	dom_put_number(body, "expiresSeconds", (double)life_s);
	return 0;
}

int compose_cmd_token_create(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	const char *expires = c->flags.compose.expires ? c->flags.compose.expires : "365 days";
	if (project_open_stored(&p, c, false, e) != 0)
		return e->code;
	struct dom *body = dom_new(&p.facts, DOM_MAP), *allow = dom_open(body, "allow", DOM_LIST);
	dom_put_text(body, "name", c->args[0]);
	if (c->flags.compose.previews)
		dom_put_bool(body, "previews", true);
	for (struct str rest = str_of(c->flags.compose.allow), item; parse_item(&rest, &item);)
		dom_put_text(allow, NULL, arena_str(&p.facts, item));
	if (read_expiry(expires, body, e) != 0 || call_tokens(&p, POST, "", body, &a, e) != 0)
		return e->code;
	(void)fprintf(
		stderr,
		"The token %s can deploy %s%s %s%s. Save the token now: it is not shown again.\n",
		c->args[0], c->flags.compose.previews ? "the previews of " : "", p.name,
		cstr_eq(expires, "never") ? "" : "for ",
		cstr_eq(expires, "never") ? "until you revoke it" : expires);
	puts(json_str(answer_json(&a), "token", ""));
	return 0;
}

static void add_token(struct table *t, struct arena *a, yyjson_val *token)
{
	AUTO_BUF struct buf allow = BUF_INIT;
	yyjson_val *item;
	size_t i, n;
	buf_puts(&allow, json_bool(token, "previews", false) ? "only " : "");
	yyjson_arr_foreach(json_at(token, "allow"), i, n, item)
		buf_printf(&allow, "%s%s", i > 0 ? ", " : "", json_str(item, "", ""));
	const char *created = arena_printf(a, "%.10s", json_str(token, "created", ""));
	const char *expires = arena_printf(a, "%.10s%s", json_str(token, "expires", "never"),
					   json_bool(token, "expired", false) ? " (expired)" : "");
	table_add(t, (const char *[]){ json_str(token, "name", ""), json_str(token, "project", ""),
				       json_str(token, "maker", ""), created, expires,
				       buf_cstr(&allow) });
}

int compose_cmd_token_list(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_ARENA struct arena texts = ARENA_INIT;
	if (rows_check_format(c, NULL, e) != 0)
		return e->code;
	if (c->flags.all ? client_get(c, COMPOSE_API "/tokens", &a, e) != 0
			 : project_open_stored(&p, c, false, e) != 0 ||
				   call_tokens(&p, GET, "", NULL, &a, e) != 0)
		return e->code;
	yyjson_val *tokens = json_at(answer_json(&a), "tokens"), *token;
	size_t i, n;
	if (c->flags.json) {
		print_json(tokens);
		return 0;
	}
	struct table *t = table_new("<NAME|<PROJECT|<MADE BY|<CREATED|<EXPIRES|~ALSO ALLOWED");
	yyjson_arr_foreach(tokens, i, n, token)
		add_token(t, &texts, token);
	table_print(t);
	table_free(t);
	return 0;
}

int compose_cmd_token_revoke(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf query = BUF_INIT;
	buf_puts(&query, "?name=");
	url_encode(&query, str_of(c->args[0]));
	if (project_open_stored(&p, c, false, e) != 0 ||
	    call_tokens(&p, DELETE, buf_cstr(&query), NULL, &a, e) != 0)
		return e->code;
	printf("Revoked the token %s of %s\n", c->args[0], p.name);
	return 0;
}
