/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/domain_hook.h"

#include <stdio.h>
#include <unistd.h>

#include "net/base/text_file.h"
#include "roles/terminal/term.h"

#define HOOKS           "/dcos/v1/address-hooks"
#define TOKEN_BYTES_MAX (4 * KIB)
#define WAIT_SECONDS    120

static int fetch_hooks(struct cli *c, struct answer *out, struct err *e)
{
	const int rc = client_get(c, HOOKS, out, e);
	return rc == E_NOTFOUND
		       ? err_set(e, E_UNSUPPORTED, "this cluster has no hooks; upgrade its masters")
		       : rc;
}

/* The caller frees the result. */
static char *joined(yyjson_val *hook, const char *key)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *word;
	size_t i, n;
	yyjson_arr_foreach(json_at(hook, key), i, n, word)
		buf_printf(&out, "%s%s", i > 0 ? ", " : "", yyjson_get_str(word));
	return xstrdup(buf_cstr(&out));
}

static yyjson_val *find_hook(yyjson_val *hooks, const char *name)
{
	yyjson_val *hook;
	size_t i, n;
	yyjson_arr_foreach(hooks, i, n, hook)
		if (cstr_eq(json_str(hook, "name", ""), name))
			return hook;
	return NULL;
}

static int await_call(struct cli *c, const char *name, struct err *e)
{
	for (int second = 0; second < WAIT_SECONDS; second++) {
		AUTO_ANSWER struct answer a = { 0 };
		if (fetch_hooks(c, &a, e) != 0)
			return e->code;
		yyjson_val *hook = find_hook(answer_json(&a), name);
		if (json_at(hook, "error"))
			return err_set(e, E_BADGATEWAY,
				       "%s. The cluster keeps trying; to correct the hook, add it "
				       "again with --replace",
				       json_str(hook, "error", ""));
		if (cstr_eq(json_str(hook, "state", ""), "applied")) {
			AUTO_FREE char *targets = joined(hook, "targets"),
				       *addresses = joined(hook, "addresses");
			printf("Hook %s keeps %s at the ready servers: now %s.\n", name, targets,
			       addresses);
			return 0;
		}
		(void)sleep(1);
	}
	return err_set(e, E_TIMEOUT,
		       "the hook has not been called yet; see `dcos domain hook list`");
}

/* As editors and env files have it. Base64 has '=' only at its end. */
static struct str bare_token(struct str text)
{
	text = str_trim(text_file_without_bom(text));
	const size_t name = strspn(text.p, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
	if (name > 0 && name + 1 < text.len && text.p[name] == '=' && text.p[name + 1] != '=')
		text = str_from(text, name + 1);
	if (text.len > 2 && strchr("\"'", text.p[0]) && text.p[text.len - 1] == text.p[0])
		text = str_n(text.p + 1, text.len - 2);
	return text;
}

static int read_token(const char *path, char **out, struct err *e)
{
	AUTO_BUF struct buf text = { .max = TOKEN_BYTES_MAX };
	if (!path)
		return term_ask("Token", true, out, e);
	const int rc = cli_read_file(path, &text, e);
	while (text.len > 0 && text.data[text.len - 1] <= ' ')
		text.len--;
	*out = str_dup(bare_token(str_of(buf_cstr(&text))));
	return rc;
}

static void write_settings(const struct cli *c, const char *token, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "provider", c->args[0]);
	jw_arr(&w, "targets");
	for (int i = 1; i < c->argc; i++)
		jw_str(&w, NULL, c->args[i]);
	jw_end(&w);
	jw_str(&w, "token", token);
	jw_str(&w, "server", c->flags.base_url);
	const struct str zone = str_of(c->flags.host);
	if (zone.p)
		jw_strn(&w, "zone", str_head(zone, zone.len - str_ends(zone, STR("."))));
	jw_str(&w, "keyName", c->flags.client_id);
	jw_int(&w, "ttl", c->flags.for_us / SEC);
	jw_bool(&w, "privateAddresses", c->flags.internal);
	jw_end(&w);
}

int domain_hook_add(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer supported = { 0 }, stored = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	const char *name = c->flags.name ? c->flags.name : c->args[0];
	AUTO_FREE char *token = NULL,
		       *path = client_path(HOOKS, name, c->flags.replace ? "?replace=true" : "");
	if (fetch_hooks(c, &supported, e) != 0 || read_token(c->flags.file, &token, e) != 0)
		return e->code;
	write_settings(c, token, &body);
	const int rc = client_call(c, PUT, path, buf_cstr(&body), NULL, &stored, e);
	return rc != 0 ? rc : await_call(c, name, e);
}

int domain_hook_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *hook;
	size_t i, n;
	if (fetch_hooks(c, &a, e) != 0)
		return e->code;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	struct table *t = table_new("<NAME|<PROVIDER|<TARGETS|<STATE|<ADDRESSES|~ERROR");
	yyjson_arr_foreach(answer_json(&a), i, n, hook) {
		AUTO_FREE char *targets = joined(hook, "targets"),
			       *addresses = joined(hook, "addresses");
		table_add(t, (const char *[]){ json_str(hook, "name", ""),
					       json_str(hook, "provider", ""), targets,
					       json_str(hook, "state", ""), addresses,
					       json_str(hook, "error", "") });
	}
	table_sort(t, 0);
	table_print(t);
	table_free(t);
	return 0;
}

int domain_hook_confirm(struct cli *c, const char *name, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(HOOKS, name, "/resume");
	const int rc = client_call(c, POST, path, NULL, NULL, &a, e);
	return rc != 0 ? rc : await_call(c, name, e);
}

int domain_hook_resume(struct cli *c, struct err *e)
{
	return domain_hook_confirm(c, c->args[0], e);
}

int domain_hook_remove(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(HOOKS, c->args[0], "");
	return client_call(c, DELETE, path, NULL, NULL, &a, e);
}

/* clang-format off */
const struct flag domain_hook_add_flags[] = {
	{ "token-file",        FLAG_STRING,   FLAG_AT(file),      NULL,    0,   0,   NULL, "API token or TSIG secret; prompted for if omitted" },
	{ "server",            FLAG_STRING,   FLAG_AT(base_url),  NULL,    0,   0,   NULL, "rfc2136: HOST[:PORT]; webhook: its URL" },
	{ "zone",              FLAG_STRING,   FLAG_AT(host),      NULL,    0,   0,   NULL, "DNS zone (default: the last two labels)" },
	{ "key-name",          FLAG_STRING,   FLAG_AT(client_id), NULL,    0,   0,   NULL, "rfc2136: name of the hmac-sha256 key" },
	{ "ttl",               FLAG_DURATION, FLAG_AT(for_us),    "60s",   SEC, DAY, NULL, "of new records (default 60s)" },
	{ "private-addresses", FLAG_BOOL,     FLAG_AT(internal),  "false", 0,   0,   NULL, "also publish addresses such as 10.0.0.1" },
	{ "name",              FLAG_STRING,   FLAG_AT(name),      NULL,    0,   0,   NULL, "name of the hook (default: its provider)" },
	{ "replace",           FLAG_BOOL,     FLAG_AT(replace),   "false", 0,   0,   NULL, "replace the hook of that name" },
	FLAG_END,
};
/* clang-format on */
