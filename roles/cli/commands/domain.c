/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos domain`: the sites' host names, their certificates, and the switch for automatic HTTPS. */
#include <stdio.h>

#include "roles/cli/cli.h"
#include "roles/cli/commands/domain_hook.h"

#define DOMAINS        "/dcos/v1/domains"
#define OWN            DOMAINS "/certificates"
#define FILE_BYTES_MAX (400 * KIB)
#define DATE_LEN       10

static int ask(struct cli *c, const char *path, struct answer *out, struct err *e)
{
	int rc = client_get(c, path, out, e);
	return rc == E_NOTFOUND ? err_set(e, E_UNSUPPORTED,
					  "this cluster keeps no certificates; upgrade its masters")
				: rc;
}

static int change(struct cli *c, enum http_method method, const char *path, const char *body,
		  struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	return client_call(c, method, path, body, NULL, &a, e);
}

static const char *expiry_of(yyjson_val *row, char out[DATE_LEN + 1])
{
	(void)str_put(out, DATE_LEN + 1,
		      str_of(json_str(row, "expires", ""))); /* without the time */
	return out;
}

static void print_sorted(struct table *t)
{
	table_sort(t, 0);
	table_print(t);
	table_free(t);
}

/* ---- names ---- */

static char *certificate_state(yyjson_val *domain)
{
	const char *source = json_str(domain, "source", "");
	if (cstr_eq(source, "service"))
		return xstrdup("the service's own");
	return xasprintf("%s%s", json_str(domain, "state", ""),
			 cstr_eq(source, "own") ? " (own)" : "");
}

static void print_domains(yyjson_val *domains)
{
	struct table *t = table_new("<NAME|<APP|<CERTIFICATE|<EXPIRES|~ISSUER");
	char date[DATE_LEN + 1];
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(domains, i, n, row) {
		AUTO_FREE char *state = certificate_state(row);
		table_add(t, (const char *[]){ json_str(row, "name", ""),
					       json_str(row, "app", "(the cluster)"), state,
					       expiry_of(row, date), json_str(row, "issuer", "") });
	}
	print_sorted(t);
	yyjson_arr_foreach(domains, i, n, row) {
		const char *name = json_str(row, "name", ""),
			   *failure = json_str(row, "failure", NULL);
		if (failure)
			printf("\n%s: %s\n  Next attempt: %.19sZ, or now with `dcos domain renew "
			       "'%s'`.\n",
			       name, failure, json_str(row, "nextAttempt", ""), name);
	}
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = ask(c, DOMAINS, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *domains = json_at(answer_json(&a), "domains");
	if (c->flags.json) {
		print_json(domains);
		return 0;
	}
	if (yyjson_arr_size(domains) > 0)
		print_domains(domains);
	else
		puts("No service has a host name. Write `x-dcos: {domain: NAME}` in its Compose "
		     "file,\n"
		     "or run `dcos compose up --domain SERVICE=NAME`.\n"
		     "A Marathon app takes the labels HAPROXY_GROUP=external and "
		     "HAPROXY_0_VHOST=NAME.");
	if (!json_bool(answer_json(&a), "enabled", false))
		puts("\nAutomatic HTTPS is off. Run `dcos domain enable`.");
	return 0;
}

static int cmd_renew(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = client_path(DOMAINS, c->args[0], "/renew");
	int rc = change(c, POST, path, NULL, e);
	if (rc == 0)
		puts("The certificate is being ordered. `dcos domain list` shows the result.");
	return rc;
}

/* ---- settings ---- */

static void put_given(struct jw *w, const char *key, const char *value)
{
	if (value)
		jw_str(w, key, value);
}

static int put_file(struct jw *w, const char *key, const char *path, struct err *e)
{
	AUTO_BUF struct buf text = { .max = FILE_BYTES_MAX };
	int rc = path ? cli_read_file(path, &text, e) : 0;
	while (text.len > 0 && text.data[text.len - 1] <= ' ')
		text.len--;
	put_given(w, key, path ? buf_cstr(&text) : NULL);
	return rc;
}

static int cmd_enable(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf body = BUF_INIT;
	AUTO_ANSWER struct answer a = { 0 };
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_bool(&w, "enabled", true);
	put_given(&w, "contact", c->flags.contact);
	put_given(&w, "clusterNames", c->flags.host);
	put_given(&w, "directory", c->flags.base_url);
	put_given(&w, "eabKeyId", c->flags.client_id);
	if (put_file(&w, "directoryCa", c->flags.ca_certs, e) != 0 ||
	    put_file(&w, "eabKey", c->flags.file, e) != 0)
		return e->code;
	jw_end(&w);
	if (change(c, PATCH, DOMAINS "/settings", buf_cstr(&body), e) != 0 ||
	    ask(c, DOMAINS "/settings", &a, e) != 0)
		return e->code;
	printf("Automatic HTTPS is on, with certificates from %s.\n`dcos domain list` shows "
	       "them.\n",
	       json_str(answer_json(&a), "directory", ""));
	return 0;
}

static int cmd_disable(struct cli *c, struct err *e)
{
	int rc = change(c, PATCH, DOMAINS "/settings", "{\"enabled\": false}", e);
	if (rc == 0)
		puts("Automatic HTTPS is off. The certificates stay in use, and will expire.");
	return rc;
}

/* ---- the operator's certificates ---- */

static int cmd_add(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf pem = { .max = FILE_BYTES_MAX };
	for (int i = 0; i < c->argc; i++) {
		if (cli_read_file(c->args[i], &pem, e) != 0)
			return e->code;
		(void)buf_putc(&pem, '\n');
	}
	c->content_type = "Content-Type: application/x-pem-file";
	c->body_len = pem.len;
	return change(c, POST, OWN, buf_cstr(&pem), e);
}

static int cmd_list_own(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	char date[DATE_LEN + 1];
	size_t i, n;
	int rc = ask(c, OWN, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *all = answer_json(&a), *row;
	if (c->flags.json) {
		print_json(all);
		return 0;
	}
	struct table *t = table_new("<NAME|<EXPIRES|~ISSUER|~HOSTS");
	yyjson_arr_foreach(all, i, n, row)
		table_add(t, (const char *[]){ json_str(row, "name", ""), expiry_of(row, date),
					       json_str(row, "issuer", ""),
					       json_str(row, "hosts", "") });
	print_sorted(t);
	return 0;
}

static int cmd_remove(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = client_path(OWN, c->args[0], "");
	return change(c, DELETE, path, NULL, e);
}

/* clang-format off */
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag enable_flags[] = {
	{ "contact",           FLAG_STRING, FLAG_AT(contact),   NULL, 0, 0, NULL, "email address for the authority" },
	{ "cluster-names",     FLAG_STRING, FLAG_AT(host),      NULL, 0, 0, NULL, "comma-separated names of the GUI and API" },
	{ "directory-url",     FLAG_STRING, FLAG_AT(base_url),  NULL, 0, 0, NULL, "ACME directory (at first Let's Encrypt's)" },
	{ "directory-ca-file", FLAG_STRING, FLAG_AT(ca_certs),  NULL, 0, 0, NULL, "CA that verifies a private directory" },
	{ "eab-key-id",        FLAG_STRING, FLAG_AT(client_id), NULL, 0, 0, NULL, "external account binding: the key's id" },
	{ "eab-key-file",      FLAG_STRING, FLAG_AT(file),      NULL, 0, 0, NULL, "file with its HMAC key" },
	FLAG_END,
};

const struct command domain_commands[] = {
	/* words                       args         min max flags         fn            help */
	{ "domain",                    "",          0,  0,  NULL,         NULL,         "Manage HTTPS for the apps' host names" },
	{ "domain certificate",        "",          0,  0,  NULL,         NULL,         "Manage certificates of your own" },
	{ "domain certificate add",    "<file>...", 1,  8,  NULL,         cmd_add,      "Add or replace one: PEM files with its chain and key" },
	{ "domain certificate list",   "",          0,  0,  json_flags,   cmd_list_own, "List the certificates that were added" },
	{ "domain certificate remove", "<domain>",  1,  1,  NULL,         cmd_remove,   "Remove a certificate that was added" },
	{ "domain disable",            "",          0,  0,  NULL,         cmd_disable,  "Stop ordering and renewing certificates" },
	{ "domain enable",             "",          0,  0,  enable_flags, cmd_enable,   "Order certificates; accepts the authority's terms" },
	{ "domain hook",               "",          0,  0,  NULL,         NULL,         "Keep A records or a floating address at the ready servers" },
	{ "domain hook add",           "<provider> <target>...", 2, 100, domain_hook_add_flags, domain_hook_add, "Add a hook: cloudflare, hetzner, rfc2136 or webhook" },
	{ "domain hook list",          "",          0,  0,  json_flags,   domain_hook_list,   "List hooks with their addresses and errors" },
	{ "domain hook remove",        "<hook>",    1,  1,  NULL,         domain_hook_remove, "Remove a hook; its records stay" },
	{ "domain hook resume",        "<hook>",    1,  1,  NULL,         domain_hook_resume, "Confirm a hook after a restore, and call it now" },
	{ "domain list",               "",          0,  0,  json_flags,   cmd_list,     "List host names with their apps and certificates" },
	{ "domain renew",              "<domain>",  1,  1,  NULL,         cmd_renew,    "Order a name's certificate now" },
	CMD_END,
};
/* clang-format on */
