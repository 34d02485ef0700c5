/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos security cluster oidc`: OpenID Connect providers. Syntax follows DC/OS' enterprise CLI. */
#include <stdio.h>

#include "roles/cli/cli.h"
#include "roles/terminal/term.h"

#define PROVIDERS "/acs/api/v1/auth/oidc/providers"

static char *path_of(const struct cli *c) { return client_path(PROVIDERS, c->args[0], ""); }

/* Copies the URL to which the provider sends browsers back. Each request may replace c->urls. */
static int find_base_url(struct cli *c, char **out, struct err *e)
{
	const char *url;
	if (cli_url(c, &url, e) != 0 || client_use_tls(c, e) < 0)
		return e->code;
	*out = xstrdup(c->flags.base_url ? c->flags.base_url : c->own_url ? c->own_url : c->urls[0]);
	return 0;
}

/* Writes the given flags about claims, and returns whether there are any. */
static bool write_claims(const struct cli *c, struct jw *w)
{
	const struct { const char *name, *value; } fields[] = {
		{ "user_claim", c->flags.user_claim },
		{ "groups_claim", c->flags.groups_claim },
		{ "create_users", c->flags.create_users },
		{ "scopes", c->flags.scopes },
	};
	bool any = false;
	for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
		if (fields[i].value)
			jw_str(w, fields[i].name, fields[i].value);
		any |= fields[i].value != NULL;
	}
	return any;
}

static int cmd_add(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT, ca = BUF_INIT;
	AUTO_FREE char *path = path_of(c);
	AUTO_FREE char *secret = NULL;
	AUTO_FREE char *own = NULL;
	struct jw w = jw_start(&body);
	if (!c->flags.issuer || !c->flags.client_id)
		return err_set(e, E_USAGE, "--issuer and --client-id are required; get them from the provider");
	int rc = c->flags.client_secret ? 0 : term_ask("Client secret", true, &secret, e);
	if (rc == 0 && c->flags.ca_certs)
		rc = cli_read_file(c->flags.ca_certs, &ca, e);
	if (rc == 0)
		rc = find_base_url(c, &own, e);
	if (rc != 0)
		return rc;
	jw_obj(&w, NULL);
	jw_str(&w, "description", c->flags.description ? c->flags.description : c->args[0]);
	jw_str(&w, "issuer", c->flags.issuer);
	jw_str(&w, "base_url", own);
	jw_str(&w, "client_id", c->flags.client_id);
	jw_str(&w, "client_secret", c->flags.client_secret ? c->flags.client_secret : secret);
	(void)write_claims(c, &w);
	if (ca.len > 0)
		jw_strn(&w, "ca_certs", buf_view(&ca));
	jw_end(&w);
	rc = client_call(c, PUT, path, buf_cstr(&body), NULL, &a, e);
	if (rc == 0)
		printf("Register this redirect URI with the provider: %s/acs/api/v1/auth/oidc/callback\n"
		       "Add its users with: dcos security org users create --provider %s ADDRESS\n",
		       own, c->args[0]);
	return rc;
}

/* A new client comes with a new secret, so --client-id asks for it. So does a command without flags. */
static int cmd_modify(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT, ca = BUF_INIT;
	AUTO_FREE char *path = path_of(c);
	AUTO_FREE char *secret = NULL;
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	bool others = write_claims(c, &w) || c->flags.description || c->flags.issuer || c->flags.base_url || c->flags.ca_certs;
	bool ask = !c->flags.client_secret && (c->flags.client_id || !others);
	int rc = ask ? term_ask("Client secret", true, &secret, e) : 0;
	if (rc == 0 && c->flags.ca_certs)
		rc = cli_read_file(c->flags.ca_certs, &ca, e);
	if (rc != 0)
		return rc;
	const struct { const char *name, *value; } fields[] = {
		{ "description", c->flags.description },
		{ "issuer", c->flags.issuer },
		{ "base_url", c->flags.base_url },
		{ "client_id", c->flags.client_id },
		{ "client_secret", ask ? secret : c->flags.client_secret },
		{ "ca_certs", ca.len > 0 ? buf_cstr(&ca) : NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(fields); i++)
		if (fields[i].value)
			jw_str(&w, fields[i].name, fields[i].value);
	jw_end(&w);
	return client_call(c, PATCH, path, buf_cstr(&body), NULL, &a, e);
}

static int cmd_delete(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of(c);
	return client_call(c, DELETE, path, NULL, NULL, &a, e);
}

static int cmd_unbind(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer user = { 0 }, a = { 0 };
	AUTO_FREE char *user_path = client_path("/acs/api/v1/users", c->args[0], "");
	AUTO_FREE char *path = xasprintf("%s/subject", user_path);
	int rc = client_get(c, user_path, &user, e);
	return rc != 0 ? rc : client_call(c, DELETE, path, NULL, NULL, &a, e);
}

static int cmd_show(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = c->argc > 0 ? path_of(c) : xstrdup(PROVIDERS);
	int rc = client_get(c, path, &a, e);
	if (rc == 0)
		print_json(answer_json(&a));
	return rc;
}

static const struct flag add_flags[] = {
	{ "issuer", FLAG_STRING, FLAG_AT(issuer), NULL, 0, 0, NULL, "URL of the provider" },
	{ "i", FLAG_STRING, FLAG_AT(issuer), NULL, 0, 0, NULL, NULL },
	{ "base-url", FLAG_STRING, FLAG_AT(base_url), NULL, 0, 0, NULL, "this cluster's URL for browsers (default: the one dcos uses)" },
	{ "b", FLAG_STRING, FLAG_AT(base_url), NULL, 0, 0, NULL, NULL },
	{ "client-id", FLAG_STRING, FLAG_AT(client_id), NULL, 0, 0, NULL, "this cluster's client ID at the provider" },
	{ "client-secret", FLAG_STRING, FLAG_AT(client_secret), NULL, 0, 0, NULL, "client secret; visible to other local users, so prefer the prompt" },
	{ "c", FLAG_STRING, FLAG_AT(client_secret), NULL, 0, 0, NULL, NULL },
	{ "ca-certs", FLAG_STRING, FLAG_AT(ca_certs), NULL, 0, 0, NULL, "CA file to verify the provider (default: the system's CAs)" },
	{ "create-users", FLAG_STRING, FLAG_AT(create_users), NULL, 0, 0, NULL, "domains whose people get a user at their first login; *: all" },
	{ "groups-claim", FLAG_STRING, FLAG_AT(groups_claim), NULL, 0, 0, NULL, "claim that sets the members of the groups NAME@PROVIDER" },
	{ "user-claim", FLAG_STRING, FLAG_AT(user_claim), NULL, 0, 0, NULL, "claim with the user's name (default: email)" },
	{ "scopes", FLAG_STRING, FLAG_AT(scopes), NULL, 0, 0, NULL, "further scopes to ask for, separated by spaces" },
	{ "description", FLAG_STRING, FLAG_AT(description), NULL, 0, 0, NULL, "description shown to users" },
	{ "d", FLAG_STRING, FLAG_AT(description), NULL, 0, 0, NULL, NULL },
	FLAG_END,
};
static const struct flag show_flags[] = { FLAG_JSON, FLAG_END };
#define OIDC "security cluster oidc"
const struct command oidc_commands[] = {
	/* words           args            min max flags      fn          help */
	{ OIDC,            "",             0,  0,  NULL,      NULL,       "Manage OpenID Connect login providers" },
	{ OIDC " add",     "<provider>",   1,  1,  add_flags, cmd_add,    "Add or replace a provider" },
	{ OIDC " modify",  "<provider>",   1,  1,  add_flags, cmd_modify, "Change the given settings of a provider and keep the others" },
	{ OIDC " delete",  "<provider>",   1,  1,  NULL,      cmd_delete, "Delete a provider" },
	{ OIDC " show",    "[<provider>]", 0,  1,  show_flags, cmd_show,  "Show all providers, or one without its secret" },
	{ OIDC " unbind",  "<user>",       1,  1,  NULL,      cmd_unbind, "Let another account of the provider become this user" },
	CMD_END,
};
