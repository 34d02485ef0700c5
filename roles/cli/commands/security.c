/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos security`: the security mode, users, groups, service accounts and permissions. Syntax
 * follows DC/OS' enterprise CLI. Secrets are in secrets.c.
 */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/jwt.h"
#include "net/tls/sha512_crypt.h"
#include "roles/cli/commands/group_quota.h"
#include "roles/cli/commands/tenant.h"
#include "roles/cli/config.h"
#include "roles/node/access/permissions.h"
#include "roles/node/access/typed_password.h"
#include "roles/terminal/term.h"

#define ACS "/acs/api/v1"
#define MODE_PATH "/dcos/v1/security"
#define ADMIN "admin"

/* Builds a JSON object (heap) from name/value pairs, omitting NULL values. */
static char *json_of(const char *const *pairs)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	for (; pairs[0]; pairs += 2)
		if (pairs[1])
			jw_str(&w, pairs[0], pairs[1]);
	jw_end(&w);
	return buf_take(&out);
}
#define JSON_OF(...) json_of((const char *const[]){ __VA_ARGS__, NULL })

/* Sends a request and discards the response body. */
static int tell(struct cli *c, enum http_method method, const char *path, const char *body, const int *allow, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	return client_call(c, method, path, body, allow, &a, e);
}

static char *path_of(const char *above, const char *id, const char *rest)
{
	AUTO_BUF struct buf name = BUF_INIT;
	url_encode(&name, str_of(id));
	return xasprintf(ACS "/%s/%s%s", above, buf_cstr(&name), rest);
}

/* ---- the mode ---- */

/* Creates an administrator, or resets an existing user's password. Caller frees *out_password. */
static int make_admin(struct cli *c, char **out_password, struct err *e)
{
	static const int exists[] = { 409, 0 };
	AUTO_ANSWER struct answer a = { 0 };
	const char *uid = c->flags.username ? c->flags.username : ADMIN;
	AUTO_FREE char *given = NULL;
	char made[TYPED_PASSWORD_TEXT];
	int rc = c->flags.password || c->flags.password_file ? login_secret(c, &given, e) : 0;
	if (rc != 0)
		return rc;
	typed_password_make(made);
	AUTO_FREE char *only_password = JSON_OF("password", given ? given : made);
	AUTO_FREE char *path = path_of("users", uid, "");
	AUTO_FREE char *member = xasprintf(ACS "/groups/superusers/users/%s", strrchr(path, '/') + 1);
	AUTO_FREE char *body = JSON_OF("description", "Administrator", "password", given ? given : made);
	rc = client_call(c, PUT, path, body, exists, &a, e);
	if (rc == 0 && a.status == 409)
		rc = tell(c, PATCH, path, only_password, NULL, e);
	if (rc == 0)
		rc = tell(c, PUT, member, "{}", exists, e);
	if (rc == 0)
		*out_password = xstrdup(given ? given : made);
	return rc;
}

static int has_admin(struct cli *c, bool *out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, ACS "/groups/superusers/users", &a, e);
	*out = yyjson_arr_size(yyjson_obj_get(answer_json(&a), "array")) > 0;
	return rc;
}

static int set_mode(struct cli *c, const char *mode, struct err *e)
{
	AUTO_FREE char *body = JSON_OF("mode", mode);
	return tell(c, PUT, MODE_PATH, body, NULL, e);
}

/* Prints how to log in with a browser, which does not trust the certificate yet. */
static void print_page(const struct cli *c)
{
	struct url u;
	if (!url_parse(c->urls[0], &u) || u.tls || u.port != 80)
		return;
	printf("Log in with a browser at https://" STR_FMT "/. To make the browser trust the cluster's certificate,\n"
	       "import http://" STR_FMT "/ca/dcos-ca.crt, or use a certificate of a public authority (`dcos-node help security-tls`).\n",
	       STR_ARG(u.host), STR_ARG(u.host));
}

static int cmd_enable(struct cli *c, struct err *e)
{
	const char *mode = c->argc > 0 ? c->args[0] : "strict", *uid = c->flags.username ? c->flags.username : ADMIN;
	AUTO_FREE char *password = NULL;
	AUTO_LOGIN struct login l = { 0 };
	struct str setting;
	bool managed;
	if (strcmp(mode, "permissive") != 0 && strcmp(mode, "strict") != 0)
		return err_set(e, E_USAGE, "unknown security mode (expected permissive or strict)");
	int rc = has_admin(c, &managed, e);
	if (rc == 0 && (!managed || c->flags.force))
		rc = make_admin(c, &password, e);
	if (rc == 0 && password && !sha512_crypt_is_hash(str_of(password), &setting))
		rc = login_by_password(c, uid, password, &l.token, e);
	if (rc == 0)
		rc = set_mode(c, mode, e);
	AUTO_FREE char *settings = NULL;
	if (rc == 0 && l.token && config_path_in_use(&settings, &(struct err){ 0 }) == 0)
		rc = login_remember(&l, e);
	if (rc != 0)
		return rc;
	puts(strcmp(mode, "strict") == 0 ? "The cluster is closed: every port requires a login."
					 : "Admin Router (ports 80 and 443) requires a login. The ports of Mesos, Marathon and the agents do not:\n"
					   "`dcos security enable strict` closes them, too.");
	puts("Root on a master's machine needs no login.");
	print_page(c);
	(void)fflush(stdout);
	if (client_use_tls(c, &(struct err){ 0 }) > 0)       /* on failure, the next command says why */
		printf("Clients outside the cluster need HTTPS; dcos now uses %s.\n", c->urls[0]);
	if (password && !c->flags.password && !c->flags.password_file)
		printf("Log in as '%s' with the password %s\nIt is not shown again; `dcos security org users update %s` sets another one.\n", uid,
		       password, uid);
	return 0;
}

static int cmd_disable(struct cli *c, struct err *e)
{
	int rc = set_mode(c, "disabled", e);
	if (rc == 0)
		puts("The cluster is open: anyone who reaches its ports can do everything.");
	return rc;
}

static int cmd_status(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, MODE_PATH, &a, e);
	if (rc == 0)
		puts(json_str(answer_json(&a), "mode", "unknown"));
	return rc;
}

/* ---- why ---- */

static int cmd_why(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	static const char *const names[] = { "uid", "method", "path" };
	buf_puts(&path, MODE_PATH "/why");
	for (int i = 0; i < 3; i++) {
		buf_printf(&path, "%c%s=", i == 0 ? '?' : '&', names[i]);
		url_encode(&path, str_of(c->args[i]));
	}
	AUTO_FREE char *user = path_of("users", c->args[0], "");
	int rc = tell(c, GET, user, NULL, NULL, e);          /* fails for an unknown user */
	if (rc == 0)
		rc = client_get(c, buf_cstr(&path), &a, e);
	yyjson_val *v = answer_json(&a), *step;
	size_t i, n;
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(v);
		return 0;
	}
	printf("%s\n", json_bool(v, "allowed", false) ? "allowed" : "denied");
	yyjson_arr_foreach(yyjson_obj_get(v, "steps"), i, n, step)
		printf("  %s: %s\n", json_str(step, "permission", ""), json_str(step, "reason", ""));
	return 0;
}

/* ---- users and service accounts ---- */

/* Creates a user who logs in through --provider. The cluster knows a provider by its issuer. */
static int create_remote_user(struct cli *c, const char *path, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *provider = path_of("auth/oidc/providers", c->flags.provider, "");
	if (client_get(c, provider, &a, e) != 0)
		return e->code;
	AUTO_FREE char *body = JSON_OF("description", c->flags.description, "provider_type", "oidc",
				       "provider_id", json_str(answer_json(&a), "issuer", NULL));
	return tell(c, PUT, path, body, NULL, e);
}

/* Never takes DCOS_PASSWORD, which is the password of whoever runs the command. */
static int get_new_password(const struct cli *c, char **out, struct err *e)
{
	return c->flags.password || c->flags.password_file ? login_secret(c, out, e)
							   : term_ask("Password", true, out, e);
}

static int cmd_user_create(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = path_of("users", c->args[0], "");
	AUTO_FREE char *password = NULL;
	if (c->flags.provider)
		return create_remote_user(c, path, e);
	int rc = get_new_password(c, &password, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *body = JSON_OF("description", c->flags.description ? c->flags.description : "", "password", password);
	return tell(c, PUT, path, body, NULL, e);
}

static int cmd_user_update(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = path_of("users", c->args[0], "");
	AUTO_FREE char *password = NULL;
	bool asks = c->flags.password || c->flags.password_file || !c->flags.description;
	int rc = asks ? get_new_password(c, &password, e) : 0;
	if (rc != 0)
		return rc;
	AUTO_FREE char *body = JSON_OF("description", c->flags.description, "password", password);
	return tell(c, PATCH, path, body, NULL, e);
}

static int cmd_user_delete(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of("users", c->args[0], "");
	yyjson_val *token;
	size_t i, n;
	(void)client_get(c, "/dcos/v1/compose/tokens", &a, &(struct err){ 0 }); /* not everybody may list them */
	if (tell(c, DELETE, path, NULL, NULL, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(answer_json(&a), "tokens"), i, n, token)
		if (cstr_eq(json_str(token, "maker", ""), c->args[0]))
			(void)fprintf(stderr, "The deploy token %s of %s has ended with its maker; the services keep running\n",
				      json_str(token, "name", ""), json_str(token, "project", ""));
	return 0;
}

/* Adds the entry at `path` to w, or each entry if it is a list. The keys are the members `id`. */
static int add_entries(struct cli *c, const char *path, const char *id, struct jw *w, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (client_get(c, path, &a, e) != 0)
		return e->code;
	yyjson_val *list = yyjson_obj_get(answer_json(&a), "array"), *row;
	size_t i, n;
	if (!list)
		jw_raw(w, json_str(answer_json(&a), id, ""), str_n(a.body, a.len));
	yyjson_arr_foreach(list, i, n, row) {
		AUTO_BUF struct buf text = BUF_INIT;
		json_write(&text, row, false);
		jw_raw(w, json_str(row, id, ""), buf_view(&text));
	}
	return 0;
}

static void print_descriptions(yyjson_val *entries)
{
	struct table *t = table_new("<ID|<DESCRIPTION");
	yyjson_val *id, *row;
	size_t i, n;
	yyjson_obj_foreach(entries, i, n, id, row)
		table_add(t, (const char *[]){ yyjson_get_str(id), json_str(row, "description", "") });
	table_print(t);
	table_free(t);
}

/* Prints the named entries, or all, as a JSON object by ID. Without --json, all are a table. */
static int show(struct cli *c, const char *above, const char *query, const char *id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	yyjson_val *entries;
	jw_obj(&w, NULL);
	for (int i = 0; i < MAX(c->argc, 1); i++) {
		AUTO_FREE char *path = c->argc > 0 ? path_of(above, c->args[i], "")
						   : xasprintf(ACS "/%s%s", above, query);
		if (add_entries(c, path, id, &w, e) != 0)
			return e->code;
	}
	jw_end(&w);
	if (json_parse_in(&a, buf_view(&out), &entries, e) != 0)
		return e->code;
	if (c->flags.json || c->argc > 0)
		print_json(entries);
	else
		print_descriptions(entries);
	return 0;
}

static int show_permissions(struct cli *c, const char *above, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of(above, c->args[0], "/permissions");
	int rc = client_get(c, path, &a, e);
	if (rc == 0)
		print_json(answer_json(&a));
	return rc;
}

static int cmd_users(struct cli *c, struct err *e) { return show(c, "users", "", "uid", e); }
static int cmd_accounts(struct cli *c, struct err *e) { return show(c, "users", "?type=service", "uid", e); }
static int cmd_user_permissions(struct cli *c, struct err *e) { return show_permissions(c, "users", e); }
static int cmd_groups(struct cli *c, struct err *e) { return show(c, "groups", "", "gid", e); }
static int cmd_group_permissions(struct cli *c, struct err *e) { return show_permissions(c, "groups", e); }

static int cmd_account_create(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf key = BUF_INIT;
	AUTO_FREE char *path = path_of("users", c->args[0], "");
	if (c->flags.password)
		return err_set(e, E_USAGE,
			       "--secret is not supported: a service account logs in with a key. Create "
			       "one with `dcos security org service-accounts keypair` and give --public-key");
	if (!c->flags.public_key)
		return err_set(e, E_USAGE,
			       "--public-key FILE is required; `dcos security org service-accounts "
			       "keypair` creates a key pair");
	int rc = cli_read_file(cstr_eq(c->flags.public_key, "-") ? NULL : c->flags.public_key, &key, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *body = JSON_OF("description", c->flags.description ? c->flags.description : "", "public_key", buf_cstr(&key));
	return tell(c, PUT, path, body, NULL, e);
}

static int cmd_account_delete(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of("users", c->args[0], "");
	if (client_get(c, path, &a, e) != 0)
		return e->code;
	if (!json_bool(answer_json(&a), "is_service", false))
		return err_set(e, E_CONFLICT, "'%s' is a user, not a service account; use `dcos security org users delete`", c->args[0]);
	return tell(c, DELETE, path, NULL, NULL, e);
}

/* Replaces an existing file: scripts use the same two files for the keys of all their accounts. */
static int write_key(const char *path, const char *pem, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	struct stat st;
	if (fd < 0 || fstat(fd, &st) != 0 ||
	    (S_ISREG(st.st_mode) && (fchmod(fd, 0600) != 0 || ftruncate(fd, 0) != 0)) ||
	    file_write_all(fd, str_of(pem)) != 0)
		return err_sys(e, "write '%s'", path);
	if (st.st_size > 0)
		(void)fprintf(stderr, "Replaced %s\n", path);
	return 0;
}

static int cmd_keypair(struct cli *c, struct err *e)
{
	AUTO_FREE char *private = NULL;
	AUTO_FREE char *public = NULL;
	int rc = jwt_key_new_sized((unsigned)c->flags.key_size, &private, &public, e);
	if (rc == 0)
		rc = write_key(c->args[0], private, e);
	if (rc == 0)
		rc = write_key(c->args[1], public, e);
	return rc;
}

/* ---- groups ---- */

static int cmd_group_create(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = path_of("groups", c->args[0], "");
	AUTO_FREE char *body = JSON_OF("description", c->flags.description ? c->flags.description : "");
	return tell(c, PUT, path, body, NULL, e);
}

static int cmd_group_delete(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = path_of("groups", c->args[0], "");
	return tell(c, DELETE, path, NULL, NULL, e);
}

static int change_member(struct cli *c, enum http_method method, struct err *e)
{
	AUTO_FREE char *user = path_of("users", c->args[1], "");
	AUTO_FREE char *rest = xasprintf("/users/%s", strrchr(user, '/') + 1);
	AUTO_FREE char *path = path_of("groups", c->args[0], rest);
	return tell(c, method, path, method == PUT ? "{}" : NULL, NULL, e);
}

static int cmd_add_user(struct cli *c, struct err *e) { return change_member(c, PUT, e); }
static int cmd_del_user(struct cli *c, struct err *e) { return change_member(c, DELETE, e); }

/* Writes the group's users or service accounts to w. Without --json, also prints their IDs. */
static int add_members(struct cli *c, const char *list, struct jw *w, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = path_of("groups", c->args[0], list);
	yyjson_val *row;
	size_t i, n;
	if (client_get(c, path, &a, e) != 0)
		return e->code;
	yyjson_arr_foreach(yyjson_obj_get(answer_json(&a), "array"), i, n, row) {
		AUTO_BUF struct buf text = BUF_INIT;
		json_write(&text, row, false);
		jw_raw(w, NULL, buf_view(&text));
		if (!c->flags.json)
			printf("%s\n", json_str(row, "user.uid", ""));
	}
	return 0;
}

static int cmd_members(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	yyjson_val *members;
	jw_obj(&w, NULL);
	jw_arr(&w, "array");
	if (add_members(c, "/users", &w, e) != 0 || add_members(c, "/users?type=service", &w, e) != 0)
		return e->code;
	jw_end(&w);
	jw_end(&w);
	int rc = json_parse_in(&a, buf_view(&out), &members, e);
	if (rc == 0 && c->flags.json)
		print_json(members);
	return rc;
}

/* ---- permissions ---- */

struct grant_change {
	enum http_method method;     /* PUT or DELETE */
	const char *kind;            /* "users" or "groups" */
};

/*
 * Grants or revokes an action, creating the resource on first grant. The resource ID is encoded
 * twice, so that its slashes do not split the path.
 */
static int change_grant(struct cli *c, const struct grant_change *g, const char *rid, const char *action, const int *allow, struct err *e)
{
	static const int exists[] = { 409, 0 };
	AUTO_BUF struct buf once = BUF_INIT, twice = BUF_INIT, who = BUF_INIT;
	url_encode(&once, str_of(rid));
	url_encode(&twice, buf_view(&once));
	url_encode(&who, str_of(c->args[0]));
	AUTO_FREE char *resource = xasprintf(ACS "/acls/%s", buf_cstr(&twice));
	AUTO_FREE char *grant = xasprintf("%s/%s/%s/%s", resource, g->kind, buf_cstr(&who), action);
	AUTO_FREE char *body = JSON_OF("description", c->flags.description ? c->flags.description : "Created with the security CLI");
	int rc = g->method == PUT ? tell(c, PUT, resource, body, exists, e) : 0;
	return rc == 0 ? tell(c, g->method, grant, g->method == PUT ? "{}" : NULL, allow, e) : rc;
}

/*
 * Expands an app group such as "/shop" to all that its users need: apps, sandboxes, secrets,
 * images, and access to Marathon, to Metronome for the apps' schedules, and to the catalogue. The
 * last three are not revoked, since another group may need them. A reader gets no images, whose
 * layers often hold .env.
 */
static int change_apps(struct cli *c, const struct grant_change *g, const char *group, const char *action, struct err *e)
{
	static const int absent[] = { 400, 404, 0 };
	static const struct { const char *rid, *only, *except; bool with_group; } rows[] = {
		{ "dcos:service:marathon:marathon:services:", NULL, NULL, true },
		{ "dcos:mesos:agent:sandbox:app_id:", "read", NULL, true },
		{ "dcos:secrets:default:", "full", NULL, true },
		{ "dcos:registry:", NULL, "read", true },
		{ "dcos:adminrouter:service:marathon", NULL, NULL, false },
		{ "dcos:adminrouter:service:metronome", NULL, NULL, false },
		{ "dcos:adminrouter:package", NULL, NULL, false },
	};
	int rc = 0, len = (int)strlen(group);
	while (len > 1 && group[len - 1] == '/')             /* "/shop/" and "/shop" are one grant */
		len--;
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(rows); i++) {
		if ((rows[i].only && strcmp(rows[i].only, action) != 0) || (!rows[i].with_group && g->method == DELETE))
			continue;
		if (cstr_eq(rows[i].except, action) && g->method != DELETE)
			continue;
		AUTO_FREE char *rid = xasprintf("%s%.*s", rows[i].rid, rows[i].with_group ? len : 0, group);
		rc = change_grant(c, g, rid, rows[i].with_group ? action : "full", g->method == DELETE && i > 0 ? absent : NULL, e);
	}
	return rc;
}

/* Only a warning: services may define resources of their own. */
static void warn_if_unknown(const char *rid)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *similar;
	bool known = permission_is_known(&a, rid, &similar);
	if (cstr_starts(rid, PERMISSION_APPS ":") && rid[strlen(PERMISSION_APPS ":")] != '/') {
		similar = arena_printf(&a, PERMISSION_APPS ":/%s", rid + strlen(PERMISSION_APPS ":"));
		known = false;
	}
	if (!known)
		(void)fprintf(stderr, "Warning: no part of the cluster uses the resource %s; %s\n", rid,
			      similar ? arena_printf(&a, "did you mean %s?", similar)
				      : "`dcos-node help permissions` lists the resources");
}

static int change_grants(struct cli *c, enum http_method method, const char *kind, struct err *e)
{
	const struct grant_change g = { method, kind };
	const char *rid = c->args[1], *action = c->args[2];
	if (may_of(str_of(action)) == 0)
		return err_set(e, E_USAGE, "unknown action '%s' (expected create, read, update, delete or full)", action);
	if (method == PUT && rid[0] != '/')
		warn_if_unknown(rid);
	return rid[0] == '/' ? change_apps(c, &g, rid, action, e) : change_grant(c, &g, rid, action, NULL, e);
}

/* DC/OS' instructions for many packages grant something to the accounts of Marathon and Metronome. */
static int cmd_user_grant(struct cli *c, struct err *e)
{
	const char *uid = c->args[0];
	bool builtin = strcmp(uid, "dcos_marathon") == 0 || strcmp(uid, "dcos_metronome") == 0;
	if (!builtin || !cstr_starts(c->args[1], "dcos:mesos:"))
		return change_grants(c, PUT, "users", e);
	printf("%s is built in and needs no grants. `--acls` of the masters can limit its tasks.\n", uid);
	return 0;
}

static int cmd_user_revoke(struct cli *c, struct err *e) { return change_grants(c, DELETE, "users", e); }
static int cmd_group_grant(struct cli *c, struct err *e) { return change_grants(c, PUT, "groups", e); }
static int cmd_group_revoke(struct cli *c, struct err *e) { return change_grants(c, DELETE, "groups", e); }

/* ---- quotas of groups of apps ---- */

static int cmd_quota_set(struct cli *c, struct err *e)
{
	if (!group_quota_is_given(c))
		return err_set(e, E_USAGE, "set at least one limit: --cpu, --mem, --disk, --instances, --images");
	return group_quota_set(c, c->args[0], NULL, e);
}

static int cmd_quota_delete(struct cli *c, struct err *e) { return group_quota_delete(c, c->args[0], e); }

static int cmd_quotas(struct cli *c, struct err *e)
{
	static const char *const limits[] = { "cpus", "mem", "instances", "disk", "images" };
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *row;
	size_t i, n;
	int rc = client_get(c, QUOTAS_PATH, &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(yyjson_obj_get(answer_json(&a), "array"));
		return 0;
	}
	struct table *t = table_new("<GROUP|CPUS|MEM|INSTANCES|DISK|IMAGES");
	yyjson_arr_foreach(yyjson_obj_get(answer_json(&a), "array"), i, n, row) {
		char text[ARRAY_LEN(limits)][32];
		for (size_t k = 0; k < ARRAY_LEN(limits); k++)
			(void)snprintf(text[k], sizeof(text[k]), yyjson_obj_get(row, limits[k]) ? "%.10g" : "-", json_num(row, limits[k], 0));
		table_add(t, (const char *[]){ json_str(row, "group", ""), text[0], text[1], text[2], text[3], text[4] });
	}
	table_print(t);
	table_free(t);
	return 0;
}

/* ---- certificates of services ---- */

static int cmd_cacert(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(c, "/ca/services.crt", &a, e);
	if (rc == 0)
		(void)fputs(a.body, stdout);
	return rc;
}

/* Calls the CA's API. Prints the key, if there is one, and the member `shown` of the result. */
static int ask_ca(struct cli *c, const char *call, const char *body, const char *shown, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = xasprintf("/ca/api/v2/%s", call);
	int rc = client_call(c, POST, path, body, NULL, &a, e);
	yyjson_val *result = yyjson_obj_get(answer_json(&a), "result");
	if (rc != 0)
		return rc;
	if (c->flags.json || !shown)
		print_json(result);
	else
		printf("%s%s", json_str(result, "private_key", ""), json_str(result, shown, ""));
	return 0;
}

/* Writes the hosts. --host may be repeated, and each value may be a comma-separated list. */
static void write_hosts(struct jw *w, const char *given)
{
	jw_arr(w, "hosts");
	for (struct str lines = str_of(given); lines.len > 0;)
		for (struct str hosts = str_cut(&lines, '\n'); hosts.len > 0;)
			jw_strn(w, NULL, str_trim(str_cut(&hosts, ',')));
	jw_end(w);
}

static void write_names(struct jw *w, const struct cli_flags *f)
{
	AUTO_FREE char *name = JSON_OF("C", f->country, "ST", f->state, "L", f->locality,
				       "O", f->organization, "OU", f->unit);
	jw_arr(w, "names");
	jw_raw(w, NULL, str_of(name));
	jw_end(w);
}

static int new_key(struct cli *c, const char *call, const char *shown, struct err *e)
{
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	if (!c->flags.cn)
		return err_set(e, E_USAGE, "--cn is required: the certificate's common name");
	jw_obj(&w, NULL);
	jw_str(&w, "CN", c->flags.cn);
	write_hosts(&w, c->flags.host);
	write_names(&w, &c->flags);
	jw_obj(&w, "key");
	jw_str(&w, "algo", c->flags.key_algo);
	jw_int(&w, "size", c->flags.key_size);
	jw_end(&w);
	jw_end(&w);
	return ask_ca(c, call, buf_cstr(&body), shown, e);
}

static int cmd_newcert(struct cli *c, struct err *e) { return new_key(c, "newcert", "certificate", e); }
static int cmd_newkey(struct cli *c, struct err *e) { return new_key(c, "newkey", "certificate_request", e); }
static int cmd_profile(struct cli *c, struct err *e) { return ask_ca(c, "info", "{}", NULL, e); }

static int cmd_sign(struct cli *c, struct err *e)
{
	AUTO_BUF struct buf request = BUF_INIT;
	if (!c->flags.file)
		return err_set(e, E_USAGE, "--csr is required: the file with the certificate signing request");
	if (cli_read_file(c->flags.file, &request, e) != 0)
		return e->code;
	AUTO_FREE char *body = JSON_OF("certificate_request", buf_cstr(&request));
	return ask_ca(c, "sign", body, "certificate", e);
}

static int cmd_no_provider(struct cli *c UNUSED, struct err *e)
{
	return err_set(e, E_UNSUPPORTED,
		       "LDAP and SAML are not supported. Connect them to a provider of OpenID Connect, "
		       "such as Dex or Keycloak, and run `dcos security cluster oidc add`");
}

/* ---- the table ---- */

#define FLAG_DESCRIPTION { "description", FLAG_STRING, FLAG_AT(description), NULL, 0, 0, NULL, "description" }, \
			 { "d", FLAG_STRING, FLAG_AT(description), NULL, 0, 0, NULL, NULL }
#define FLAGS_PASSWORD \
	{ "password-file", FLAG_STRING, FLAG_AT(password_file), NULL, 0, 0, NULL, "file whose first line is the password or its $6$ crypt(3) hash" }, \
	{ "password", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, "password; visible to other local users, so prefer the prompt" }
static const struct flag enable_flags[] = {
	{ "username", FLAG_STRING, FLAG_AT(username), NULL, 0, 0, NULL, "name of the first administrator (default: admin)" },
	{ "reset", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "set a new password even if an administrator exists" },
	FLAGS_PASSWORD, FLAG_END,
};
static const struct flag user_flags[] = {
	FLAG_DESCRIPTION,
	FLAGS_PASSWORD,
	{ "p", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, NULL },
	FLAG_END,
};
static const struct flag new_user_flags[] = {
	FLAG_DESCRIPTION,
	FLAGS_PASSWORD,
	{ "p", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, NULL },
	FLAG_PROVIDER,
	FLAG_END,
};
static const struct flag keypair_flags[] = {
	{ "key-length", FLAG_INT, FLAG_AT(key_size), "2048", 2048, 4096, NULL, "size of the RSA key in bits" },
	{ "l", FLAG_INT, FLAG_AT(key_size), "2048", 2048, 4096, NULL, NULL },
	FLAG_END,
};
#define FLAG_PROFILE { "profile", FLAG_STRING, FLAG_AT(profile), NULL, 0, 0, NULL, "no effect: the CA has one profile" }, \
		     { "p", FLAG_STRING, FLAG_AT(profile), NULL, 0, 0, NULL, NULL }
static const struct flag profile_flags[] = { FLAG_PROFILE, FLAG_JSON, FLAG_END };
static const struct flag sign_flags[] = {
	{ "csr", FLAG_STRING, FLAG_AT(file), NULL, 0, 0, NULL, "file with the certificate signing request" },
	FLAG_PROFILE,
	FLAG_JSON,
	FLAG_END,
};
static const struct flag account_flags[] = {
	FLAG_DESCRIPTION,
	{ "public-key", FLAG_STRING, FLAG_AT(public_key), NULL, 0, 0, NULL, "file with the account's public key; - for stdin" },
	{ "p", FLAG_STRING, FLAG_AT(public_key), NULL, 0, 0, NULL, NULL },
	{ "secret", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, "not supported; use --public-key" },
	{ "s", FLAG_STRING, FLAG_AT(password), NULL, 0, 0, NULL, NULL },
	FLAG_END,
};
static const struct flag described_flags[] = { FLAG_DESCRIPTION, FLAG_END };
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag newcert_flags[] = {
	{ "cn", FLAG_STRING, FLAG_AT(cn), NULL, 0, 0, NULL, "common name" },
	{ "host", FLAG_LIST, FLAG_AT(host), NULL, 0, 0, NULL, "host name or IP address of the certificate (repeat)" },
	{ "key-algo", FLAG_STRING, FLAG_AT(key_algo), "ecdsa", 0, 0, NULL, "ecdsa or rsa" },
	{ "key-size", FLAG_INT, FLAG_AT(key_size), "0", 0, 4096, NULL, "size of the key in bits" },
	{ "name-c", FLAG_STRING, FLAG_AT(country), NULL, 0, 0, NULL, "country" },
	{ "name-st", FLAG_STRING, FLAG_AT(state), NULL, 0, 0, NULL, "state or province" },
	{ "name-l", FLAG_STRING, FLAG_AT(locality), NULL, 0, 0, NULL, "locality" },
	{ "name-o", FLAG_STRING, FLAG_AT(organization), NULL, 0, 0, NULL, "organization" },
	{ "name-ou", FLAG_STRING, FLAG_AT(unit), NULL, 0, 0, NULL, "organizational unit" },
	FLAG_PROFILE,
	FLAG_JSON,
	FLAG_END,
};
#define ORG "security org "
const struct command security_commands[] = {
	/* words                            args                       min max  flags            fn                     help */
	{ "security",                       "",                        0,  0,   NULL,            NULL,                  "Manage logins, permissions, certificates and secrets" },
	{ "security enable",                "[strict|permissive]",     0,  1,   enable_flags,    cmd_enable,            "Close the cluster: require a login" },
	{ "security disable",               "",                        0,  0,   NULL,            cmd_disable,           "Open the cluster: require no login" },
	{ "security status",                "",                        0,  0,   NULL,            cmd_status,            "Show the security mode: disabled, permissive or strict" },
	{ "security why",                   "<user> <method> <path>",  3,  3,   json_flags,      cmd_why,               "Explain why a user's request is allowed or denied" },
	{ "security cluster",               "",                        0,  0,   NULL,            NULL,                  "Manage certificates and login providers" },
	{ "security cluster ca",            "",                        0,  0,   NULL,            NULL,                  "Issue certificates for services" },
	{ "security cluster ca cacert",     "",                        0,  0,   NULL,            cmd_cacert,            "Show the certificate of the CA for services" },
	{ "security cluster ca newcert",    "",                        0,  0,   newcert_flags,   cmd_newcert,           "Create a key and a certificate" },
	{ "security cluster ca newkey",     "",                        0,  0,   newcert_flags,   cmd_newkey,            "Create a key and a certificate signing request" },
	{ "security cluster ca profile",    "",                        0,  0,   profile_flags,   cmd_profile,           "Show the usages and the lifetime of new certificates" },
	{ "security cluster ca sign",       "",                        0,  0,   sign_flags,      cmd_sign,              "Sign a certificate signing request" },
	{ "security cluster directory",     "[<argument>...]",         0,  ARGS_COMMAND, NULL,   cmd_no_provider,       "Not supported: LDAP" },
	{ "security cluster saml",          "[<argument>...]",         0,  ARGS_COMMAND, NULL,   cmd_no_provider,       "Not supported: SAML" },
	{ "security tenant",                "",                        0,  0,   NULL,            NULL,                  "Give teams groups that are kept apart" },
	{ "security tenant create",         "</group> [<user>...]",    1,  99,  group_quota_flags, tenant_create,       "Set up a group's network, quota and grants, or change them" },
	{ "security tenant delete",         "</group>",                1,  1,   NULL,            tenant_delete,         "Remove a tenant's quota and grants; its apps stay" },
	{ "security tenant list",           "",                        0,  0,   json_flags,      tenant_list,           "List tenants with their usage" },
	{ "security org",                   "",                        0,  0,   NULL,            NULL,                  "Manage users, groups and permissions" },
	{ ORG "users",                      "",                        0,  0,   NULL,            NULL,                  "Manage users" },
	{ ORG "users create",               "<user>",                  1,  1,   new_user_flags,  cmd_user_create,       "Create a user" },
	{ ORG "users update",               "<user>",                  1,  1,   user_flags,      cmd_user_update,       "Change a password or description; a new password ends all logins" },
	{ ORG "users delete",               "<user>",                  1,  1,   NULL,            cmd_user_delete,       "Delete a user" },
	{ ORG "users show",                 "[<user>...]",             0,  99,  json_flags,      cmd_users,             "Show all users, or the named ones" },
	{ ORG "users permissions",          "<user>",                  1,  1,   json_flags,      cmd_user_permissions,  "Show a user's permissions" },
	{ ORG "users grant",                "<user> <resource> <action>", 3, 3, described_flags, cmd_user_grant,        "Grant create, read, update, delete or full on a resource or on a /GROUP of apps" },
	{ ORG "users revoke",               "<user> <resource> <action>", 3, 3, NULL,            cmd_user_revoke,       "Revoke a user's permission" },
	{ ORG "groups",                     "",                        0,  0,   NULL,            NULL,                  "Manage groups of users" },
	{ ORG "groups create",              "<group>",                 1,  1,   described_flags, cmd_group_create,      "Create a group" },
	{ ORG "groups delete",              "<group>",                 1,  1,   NULL,            cmd_group_delete,      "Delete a group" },
	{ ORG "groups show",                "[<group>...]",            0,  99,  json_flags,      cmd_groups,            "Show all groups, or the named ones" },
	{ ORG "groups permissions",         "<group>",                 1,  1,   json_flags,      cmd_group_permissions, "Show a group's permissions" },
	{ ORG "groups members",             "<group>",                 1,  1,   json_flags,      cmd_members,           "List a group's members" },
	{ ORG "groups add-user",            "<group> <user>",          2,  2,   NULL,            cmd_add_user,          "Add a user to a group" },
	{ ORG "groups add_user",            "<group> <user>",          2,  2,   NULL,            cmd_add_user,          "The same as add-user" },
	{ ORG "groups del-user",            "<group> <user>",          2,  2,   NULL,            cmd_del_user,          "Remove a user from a group" },
	{ ORG "groups del_user",            "<group> <user>",          2,  2,   NULL,            cmd_del_user,          "The same as del-user" },
	{ ORG "groups grant",               "<group> <resource> <action>", 3, 3, described_flags, cmd_group_grant,      "Grant a permission to all members of a group" },
	{ ORG "groups revoke",              "<group> <resource> <action>", 3, 3, NULL,           cmd_group_revoke,      "Revoke a group's permission" },
	{ ORG "quotas",                     "",                        0,  0,   NULL,            NULL,                  "Limit the total resources of groups of apps" },
	{ ORG "quotas set",                 "</group>",                1,  1,   group_quota_flags, cmd_quota_set,       "Replace a group's limits; definitions that exceed them are rejected" },
	{ ORG "quotas delete",              "</group>",                1,  1,   NULL,            cmd_quota_delete,      "Remove a group's limits" },
	{ ORG "quotas show",                "",                        0,  0,   json_flags,      cmd_quotas,            "Show all quotas" },
	{ ORG "service-accounts",           "",                        0,  0,   NULL,            NULL,                  "Manage accounts for programs, which log in with a key" },
	{ ORG "service-accounts keypair",   "<private-key> <public-key>", 2, 2, keypair_flags,   cmd_keypair,           "Create a key pair; it replaces the two files" },
	{ ORG "service-accounts create",    "<account>",               1,  1,   account_flags,   cmd_account_create,    "Create a service account" },
	{ ORG "service-accounts delete",    "<account>",               1,  1,   NULL,            cmd_account_delete,    "Delete a service account" },
	{ ORG "service-accounts show",      "[<account>...]",          0,  99,  json_flags,      cmd_accounts,          "Show all service accounts, or the named ones" },
	CMD_END,
};
