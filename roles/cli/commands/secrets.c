/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos security secrets`. Syntax and output follow DC/OS' enterprise CLI. Without a value flag,
 * the value is prompted for.
 */
#include <stdio.h>

#include "net/jwt.h"
#include "roles/cli/cli.h"
#include "roles/terminal/term.h"

static char *path_of(const struct cli *c, const char *rest)
{
	AUTO_FREE char *above = xasprintf("/secrets/v1/secret/%s", c->flags.store_id);
	return client_path(above, c->argc > 0 ? c->args[0] : "", rest);
}

/* ---- create, update ---- */

static bool is_line_with_break(const struct buf *text)
{
	return text->len > 0 && str_find(buf_view(text), '\n') == (ssize_t)text->len - 1;
}

/* Strips the newline that editors add after a single line, as the web UI does. */
static void drop_line_break(struct buf *text)
{
	if (!is_line_with_break(text))
		return;
	text->len--;
	if (text->len > 0 && text->data[text->len - 1] == '\r')
		text->len--;
}

static int read_value(const struct cli *c, struct buf *out, struct err *e)
{
	const char *file = c->flags.file ? c->flags.file : c->flags.text_file;
	char *typed = NULL;
	if ((c->flags.value != NULL) + (c->flags.file != NULL) + (c->flags.text_file != NULL) > 1)
		return err_set(e, E_USAGE, "use only one of --value, --file and --text-file");
	if (file) {
		int rc = cli_read_file(strcmp(file, "-") == 0 ? NULL : file, out, e);
		if (rc == 0 && c->flags.text_file)
			drop_line_break(out);
		else if (rc == 0 && is_line_with_break(out) && !str_ends(buf_view(out), STR("}\n")))
			(void)fputs("Warning: the line break at the end is part of the secret. For a password, "
				    "use --text-file, which leaves it out.\n", stderr);
		return rc;
	}
	if (!c->flags.value && term_ask("Value", true, &typed, e) != 0)
		return e->code;
	buf_puts(out, typed ? typed : c->flags.value);
	free(typed);
	return 0;
}

static int send_value(struct cli *c, enum http_method method, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf value = { .max = 2 * LIMIT_KV_VALUE_BYTES }, body = BUF_INIT;
	AUTO_FREE char *path = path_of(c, "");
	int rc = read_value(c, &value, e);
	if (rc != 0)
		return rc;
	if (!str_is_text(buf_view(&value))) {
		c->content_type = "Content-Type: application/octet-stream";
		c->body_len = value.len;
		return client_call(c, method, path, (const char *)value.data, NULL, &a, e);
	}
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_strn(&w, "value", buf_view(&value));
	jw_end(&w);
	return client_call(c, method, path, buf_cstr(&body), NULL, &a, e);
}

static int cmd_create(struct cli *c, struct err *e) { return send_value(c, PUT, e); }
static int cmd_update(struct cli *c, struct err *e) { return send_value(c, PATCH, e); }

/* definition: an app, a pod or a job */
static bool uses_secret(yyjson_val *definition, const char *name)
{
	yyjson_val *run = json_at(definition, "run"), *key, *secret;
	size_t i, n;
	yyjson_obj_foreach(json_at(run ? run : definition, "secrets"), i, n, key, secret) {
		const char *source = json_str(secret, "source", "");
		if (cstr_eq(source + (source[0] == '/'), name + (name[0] == '/')))
			return true;
	}
	return false;
}

/* `path` lists definitions. The user may not be allowed to. */
static void warn_of_users(struct cli *c, const char *path)
{
	AUTO_ANSWER struct answer a = { 0 };
	size_t i, n;
	(void)client_get(c, path, &a, &(struct err){ 0 });
	yyjson_val *apps = json_at(answer_json(&a), "apps"), *one;
	yyjson_arr_foreach(apps ? apps : answer_json(&a), i, n, one)
		if (uses_secret(one, c->args[0]))
			(void)fprintf(stderr, "Warning: %s cannot start without this secret; create it again, or change %s.\n",
				      json_str(one, "id", ""), json_str(one, "id", ""));
}

static int cmd_delete(struct cli *c, struct err *e)
{
	static const char *const lists[] = { "/service/marathon/v2/apps", "/service/marathon/v2/pods", "/service/metronome/v1/jobs" };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of(c, "");
	int rc = client_call(c, DELETE, path, NULL, NULL, &a, e);
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(lists); i++)
		warn_of_users(c, lists[i]);
	return rc;
}

/* ---- get, list ---- */

static int cmd_get(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of(c, "");
	int rc = client_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *value = yyjson_obj_get(answer_json(&a), "value");
	if (!value)
		(void)fwrite(a.body, 1, a.len, stdout);      /* binary secret: write it unchanged */
	else if (c->flags.json)
		print_json(answer_json(&a));
	else if (fwrite(yyjson_get_str(value), 1, yyjson_get_len(value), stdout) == yyjson_get_len(value))
		(void)putchar('\n');
	return 0;
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of(c, "/?list=true");
	yyjson_val *names, *name;
	size_t i, n;
	int rc = client_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	names = yyjson_obj_get(answer_json(&a), "array");
	if (c->flags.json) {
		print_json(names);
		return 0;
	}
	yyjson_arr_foreach(names, i, n, name)
		printf("- %s\n", yyjson_get_str(name));
	return 0;
}

/* The SDK reads only PKCS #8, so a key in PKCS #1 is converted. Any other text stays as it is. */
static void write_account_key(struct jw *w, struct buf *text)
{
	struct jwt_key *key = NULL;
	struct err ignored = { 0 };
	AUTO_FREE char *pem = NULL;
	if (jwt_key_read_private(buf_cstr(text), &key, &ignored) == 0)
		(void)jwt_key_write_private(key, &pem, &ignored);
	jwt_key_free(key);
	jw_strn(w, "private_key", pem ? str_of(pem) : buf_view(text));
}

/* Creates the login secret that DC/OS SDK services use: an account's key and the login URL. */
static int cmd_create_account(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf key = BUF_INIT, value = BUF_INIT, body = BUF_INIT;
	AUTO_FREE char *above = xasprintf("/secrets/v1/secret/%s", c->flags.store_id);
	AUTO_FREE char *path = client_path(above, c->args[2], "");
	int rc = cli_read_file(c->args[0], &key, e);
	if (rc != 0)
		return rc;
	if (strstr(buf_cstr(&key), "PUBLIC KEY-----") && !strstr(buf_cstr(&key), "PRIVATE KEY-----"))
		return err_set(e, E_INVALID, "'%s' is a public key; the secret needs the private one", c->args[0]);
	struct jw w = jw_start(&value);
	jw_obj(&w, NULL);
	jw_str(&w, "scheme", "RS256");
	jw_str(&w, "uid", c->args[1]);
	write_account_key(&w, &key);
	jw_str(&w, "login_endpoint", c->flags.strict ? "https://leader.mesos/acs/api/v1/auth/login" : "http://leader.mesos/acs/api/v1/auth/login");
	jw_end(&w);
	w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_strn(&w, "value", buf_view(&value));
	jw_end(&w);
	rc = client_call(c, PUT, path, buf_cstr(&body), NULL, &a, e);
	explicit_bzero(key.data, key.len);
	return rc;
}

/* ---- the store ---- */

/* Prints a JSON object, or its members as lines of YAML. */
static int show_store(struct cli *c, const char *above, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(above, c->argc > 0 ? c->args[0] : "default", "");
	yyjson_val *name, *value;
	size_t i, n;
	if (client_get(c, path, &a, e) != 0)
		return e->code;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	yyjson_obj_foreach(answer_json(&a), i, n, name, value) {
		AUTO_BUF struct buf text = BUF_INIT;
		json_write(&text, value, false);
		printf("%s: %s\n", yyjson_get_str(name),
		       yyjson_is_str(value) ? yyjson_get_str(value) : buf_cstr(&text));
	}
	return 0;
}

static int cmd_store(struct cli *c, struct err *e) { return show_store(c, "/secrets/v1/store", e); }
static int cmd_seal_status(struct cli *c, struct err *e) { return show_store(c, "/secrets/v1/seal-status", e); }

static int cmd_unseal(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path("/secrets/v1/unseal", c->argc > 0 ? c->args[0] : "default", "");
	return client_call(c, PUT, path, "{}", NULL, &a, e) != 0 ? e->code : cmd_seal_status(c, e);
}

#define FLAG_STORE { "store-id", FLAG_STRING, FLAG_AT(store_id), "default", 0, 0, NULL, "secret store; only 'default' exists" }, \
		   { "s", FLAG_STRING, FLAG_AT(store_id), "default", 0, 0, NULL, NULL }
static const struct flag value_flags[] = {
	{ "file", FLAG_STRING, FLAG_AT(file), NULL, 0, 0, NULL, "file with the value; - for stdin" },
	{ "f", FLAG_STRING, FLAG_AT(file), NULL, 0, 0, NULL, NULL },
	{ "text-file", FLAG_STRING, FLAG_AT(text_file), NULL, 0, 0, NULL, "text file with the value; a single line loses its newline" },
	{ "t", FLAG_STRING, FLAG_AT(text_file), NULL, 0, 0, NULL, NULL },
	{ "value-file", FLAG_STRING, FLAG_AT(text_file), NULL, 0, 0, NULL, NULL },
	{ "value", FLAG_STRING, FLAG_AT(value), NULL, 0, 0, NULL, "the value; visible to other local users, so prefer the prompt" },
	{ "v", FLAG_STRING, FLAG_AT(value), NULL, 0, 0, NULL, NULL },
	FLAG_STORE, FLAG_END,
};
static const struct flag account_flags[] = {
	{ "strict", FLAG_BOOL, FLAG_AT(strict), "false", 0, 0, NULL, "log in over HTTPS, as strict mode requires" }, FLAG_STORE, FLAG_END,
};
static const struct flag store_flags[] = { FLAG_STORE, FLAG_END };
static const struct flag read_flags[] = { FLAG_JSON, FLAG_STORE, FLAG_END };
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
#define STORE "security cluster secret-store"
const struct command secrets_commands[] = {
	/* words                     args                min max flags        fn          help */
	{ "security secrets",        "",                 0,  0,  NULL,        NULL,       "Manage secrets for tasks" },
	{ "security secrets create", "<secret-path>",    1,  1,  value_flags, cmd_create, "Create a secret for the services in or below its directory" },
	{ "security secrets create-sa-secret", "<private-key> <account> <secret-path>", 3, 3, account_flags, cmd_create_account,
		"Create a login secret for a service account" },
	{ "security secrets delete", "<secret-path>",    1,  1,  store_flags, cmd_delete, "Delete a secret" },
	{ "security secrets get",    "<secret-path>",    1,  1,  read_flags,  cmd_get,    "Show a secret" },
	{ "security secrets list",   "[<secret-path>]",  0,  1,  read_flags,  cmd_list,   "List the secrets below a path" },
	{ "security secrets update", "<secret-path>",    1,  1,  value_flags, cmd_update, "Change a secret: files at once, variables in new tasks" },
	{ STORE,                     "",                 0,  0,  NULL,        NULL,       "Show the state of the secret store" },
	{ STORE " seal-status",      "[<store>]",        0,  1,  json_flags,  cmd_seal_status, "Show whether secrets can be read" },
	{ STORE " show",             "[<store>]",        0,  1,  json_flags,  cmd_store,  "Describe the store; only 'default' exists" },
	{ STORE " status",           "[<store>]",        0,  1,  json_flags,  cmd_store,  "The same as show" },
	{ STORE " unseal",           "[<store>] [<key>]", 0,  2,  json_flags,  cmd_unseal, "Open a sealed store; needs no key" },
	CMD_END,
};
