/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos security tenant`. A tenant is a mark (roles/node/access/tenant.h), a quota, a group of users
 * and its grants. They are made in that order and can all be made again, so a command that was
 * interrupted has allowed nothing unconfined. The page's views/tenants.js takes the same steps.
 */
#include "roles/cli/commands/tenant.h"

#include <stdio.h>

#include "roles/cli/commands/group_quota.h"
#include "roles/cli/marathon.h"
#include "roles/cli/volumes.h"
#include "roles/node/access/tenant.h"

#define ACS "/acs/api/v1"
#define DEFAULT_QUOTA                                                                              \
	"{\"cpus\": 2, \"mem\": 4096, \"disk\": 20480, \"instances\": 50, \"images\": 10240}"
#define NAME_MAX_LEN 80 /* the id of its group of users has at most 96 */

/* All with the action "full". Those that end with ':' get the tenant's path. */
static const char *const grants[] = {
	(PERMISSION_APPS ":"),
	(PERMISSION_JOBS ":"),
	(PERMISSION_SECRETS ":"),
	"dcos:secrets:list:default:",
	"dcos:registry:",
	"dcos:host:volume:",
	"dcos:adminrouter:service:marathon",
	"dcos:adminrouter:service:metronome",
	"dcos:adminrouter:package",
};

struct tenant_call {
	struct cli *cli;
	struct arena *arena;
	const char *path, *gid; /* "/team/shop", "tenant.team.shop" */
};

/* No dots: the jobs of /a.b would be those of /a/b. */
static bool is_name(struct str rest)
{
	while (rest.p) {
		const struct str part = str_cut(&rest, '/');
		if (part.len == 0 || part.p[0] == '-' || part.p[part.len - 1] == '-' ||
		    strspn(part.p, "abcdefghijklmnopqrstuvwxyz0123456789-") < part.len)
			return false;
	}
	return true;
}

static int read_name(struct tenant_call *t, struct err *e)
{
	const char *given = t->cli->args[0];
	struct str name = str_of(given + (given[0] == '/'));
	name.len -= str_ends(name, STR("/"));
	if (name.len > NAME_MAX_LEN || !is_name(name))
		return err_set(e, E_USAGE,
			       "'%s' cannot be a tenant; name a group such as /shop, with at most "
			       "%d lower-case letters, digits and '-'",
			       given, NAME_MAX_LEN);
	char *gid = arena_printf(t->arena, "tenant." STR_FMT, STR_ARG(name));
	for (char *slash; (slash = strchr(gid, '/'));)
		*slash = '.';
	t->gid = gid;
	t->path = arena_printf(t->arena, "/" STR_FMT, STR_ARG(name));
	return 0;
}

static const char *encoded(struct arena *a, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	url_encode(&out, str_of(text));
	return arena_str(a, buf_view(&out));
}

static const char *resource_path(const struct tenant_call *t, const char *rid)
{
	struct arena *a = t->arena;
	if (str_ends(str_of(rid), STR(":")))
		rid = arena_printf(a, "%s%s", rid, t->path);
	return arena_printf(a, ACS "/acls/%s", encoded(a, encoded(a, rid)));
}

static const char *group_path(const struct tenant_call *t)
{
	return arena_printf(t->arena, ACS "/groups/%s", t->gid);
}

/* `harmless` is the status that means that it was done before. */
static int tell(const struct tenant_call *t, enum http_method method, const char *path,
		const char *body, int harmless, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	return client_call(t->cli, method, path, body, (const int[]){ harmless, 0 }, &a, e);
}

/* ---- create ---- */

static int ensure(const struct tenant_call *t, const char *path, struct err *e)
{
	return tell(t, PUT, path, "{\"description\": \"Created for a tenant\"}", 409, e);
}

static int check_user(const struct tenant_call *t, const char *uid, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *path = arena_printf(t->arena, ACS "/users/%s", encoded(t->arena, uid));
	int rc = client_call(t->cli, GET, path, NULL, (const int[]){ 400, 404, 0 }, &a, e);
	if (rc != 0 || a.status == 200)
		return rc;
	return err_set(e, E_NOTFOUND,
		       "there is no user '%s'; run `dcos security org users create %s` first", uid,
		       uid);
}

static int check_cluster(const struct tenant_call *t, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = client_get(t->cli, "/dcos/v1/security", &a, e);
	if (rc == 0 && !cstr_eq(json_str(answer_json(&a), "mode", NULL), "strict"))
		return err_set(e, E_CONFLICT,
			       "only strict mode separates tenants; run `dcos security enable "
			       "strict` first");
	for (int i = 1; i < t->cli->argc && rc == 0; i++)
		rc = check_user(t, t->cli->args[i], e);
	return rc;
}

/* Look for a row whose `key` begins with the prefix. list NULL: the answer is the list. */
static int find_row(const struct tenant_call *t, const char *path, const char *list,
		    const char *key, const char *prefix, bool *out_found, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *row;
	size_t i, n;
	int rc = client_get(t->cli, path, &a, e);
	yyjson_val *rows = list ? json_at(answer_json(&a), list) : answer_json(&a);
	yyjson_arr_foreach(rows, i, n, row) {
		*out_found |= cstr_starts(json_str(row, key, ""), prefix);
	}
	return rc;
}

/* Jobs and volumes count too. */
static int find_apps(const struct tenant_call *t, bool *out_found, struct err *e)
{
	static const char *const lists[] = { "apps", "pods", "groups" };
	AUTO_ANSWER struct answer a = { 0 };
	const char *path = arena_printf(t->arena, MARATHON "/v2/groups%s", t->path);
	int rc = client_call(t->cli, GET, path, NULL, (const int[]){ 404, 0 }, &a, e);
	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		*out_found |= yyjson_arr_size(json_at(answer_json(&a), lists[i])) > 0;
	const char *job = arena_printf(t->arena, "%s.", strchr(t->gid, '.') + 1);
	const char *volume = arena_printf(t->arena, "%s/", t->path);
	if (rc == 0)
		rc = find_row(t, "/service/metronome/v1/jobs", NULL, "id", job, out_found, e);
	return rc == 0 ? find_row(t, VOLUMES_PATH, "volumes", "name", volume, out_found, e) : rc;
}

/* The default quota could stop what a group runs already. */
static int confine(const struct tenant_call *t, bool has_apps, struct err *e)
{
	AUTO_ANSWER struct answer all = { 0 };
	if (group_quotas_get(t->cli, &all, e) != 0)
		return e->code;
	yyjson_val *rest = group_quota_find(&all, t->path);
	if (!rest && !has_apps)
		(void)json_parse_in(t->arena, STR(DEFAULT_QUOTA), &rest, NULL);
	if (!rest && !group_quota_is_given(t->cli))
		return err_set(e, E_USAGE,
			       "%s is in use already, which the default quota may not fit; give "
			       "--cpu, --mem, --disk or --instances",
			       t->path);
	int rc = ensure(t, resource_path(t, TENANT_RID), e);
	return rc == 0 ? group_quota_set(t->cli, t->path, rest, e) : rc;
}

static int admit(const struct tenant_call *t, struct err *e)
{
	struct arena *a = t->arena;
	int rc = ensure(t, group_path(t), e);
	for (size_t i = 0; i < ARRAY_LEN(grants) && rc == 0; i++) {
		const char *resource = resource_path(t, grants[i]);
		rc = ensure(t, resource, e);
		if (rc == 0)
			rc = tell(t, PUT, arena_printf(a, "%s/groups/%s/full", resource, t->gid),
				  "{}", 409, e);
	}
	for (int i = 1; i < t->cli->argc && rc == 0; i++)
		rc = tell(
			t, PUT,
			arena_printf(a, "%s/users/%s", group_path(t), encoded(a, t->cli->args[i])),
			"{}", 409, e);
	return rc;
}

static const char *share_text(struct arena *a, yyjson_val *row, const char *name)
{
	const double used = json_num(json_at(row, "used"), name, 0), most = json_num(row, name, -1);
	return most < 0 ? "no limit" : arena_printf(a, "%.10g of %.10g", used, most);
}

static struct table *usage_table(void)
{
	return table_new("<TENANT|CPUS|MEM (MIB)|DISK (MIB)|INSTANCES|IMAGES (MIB)");
}

static void add_usage(struct table *t, const char *path, yyjson_val *row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	table_add(t,
		  (const char *[]){ path, share_text(&a, row, "cpus"), share_text(&a, row, "mem"),
				    share_text(&a, row, "disk"), share_text(&a, row, "instances"),
				    share_text(&a, row, "images") });
}

static int show_confined(const struct tenant_call *t, struct err *e)
{
	AUTO_ANSWER struct answer all = { 0 };
	if (group_quotas_get(t->cli, &all, e) != 0)
		return e->code;
	yyjson_val *row = group_quota_find(&all, t->path);
	struct table *table = usage_table();
	add_usage(table, t->path, row);
	table_print(table);
	table_free(table);
	return 0;
}

int tenant_create(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct tenant_call t = { .cli = c, .arena = &a };
	bool has_apps = false;
	if (read_name(&t, e) != 0 || check_cluster(&t, e) != 0 ||
	    find_apps(&t, &has_apps, e) != 0 || confine(&t, has_apps, e) != 0 ||
	    show_confined(&t, e) != 0 || admit(&t, e) != 0)
		return e->code;
	const char *group = arena_printf(&a, "{\"id\": \"%s\"}", t.path);
	if (!has_apps && tell(&t, POST, MARATHON "/v2/groups", group, 409, e) != 0)
		return e->code;
	if (tell(&t, PUT, arena_printf(&a, "/dcos/v1/networks%s/default", t.path), "{}", 409, e) !=
	    0)
		return e->code;
	printf("\nNew apps and jobs in %s run in the network %s/default.\n", t.path, t.path);
	if (has_apps)
		puts("Those that it has are unchanged; `dcos node doctor` lists what is not "
		     "confined.");
	printf("`dcos compose --group %s up` puts a project there.\n", t.path);
	printf("`dcos security org groups add-user %s USER` adds people.\n", t.gid);
	return 0;
}

/* ---- list, delete ---- */

int tenant_list(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer resources = { 0 }, quotas = { 0 };
	struct json_list json = JSON_LIST_INIT;
	yyjson_val *resource;
	size_t i, n;
	if (client_get(c, ACS "/acls", &resources, e) != 0 || group_quotas_get(c, &quotas, e) != 0)
		return e->code;
	struct table *t = usage_table();
	yyjson_arr_foreach(json_at(answer_json(&resources), "array"), i, n, resource) {
		const char *rid = json_str(resource, "rid", "");
		if (!cstr_starts(rid, TENANT_RID "/") ||
		    !is_name(str_of(rid + strlen(TENANT_RID "/"))))
			continue;
		const char *path = rid + strlen(TENANT_RID);
		yyjson_val *row = group_quota_find(&quotas, path);
		if (!row)
			(void)json_parse_in(&a,
					    str_of(arena_printf(&a, "{\"group\": \"%s\"}", path)),
					    &row, NULL);
		add_usage(t, path, row);
		json_list_add(&json, row);
	}
	if (c->flags.json)
		json_list_print(&json);
	else
		table_print(t);
	table_free(t);
	buf_fini(&json.out);
	return 0;
}

int tenant_delete(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer mark = { 0 }, quotas = { 0 };
	struct tenant_call t = { .cli = c, .arena = &a };
	if (read_name(&t, e) != 0 || client_call(c, GET, resource_path(&t, TENANT_RID), NULL,
						 (const int[]){ 400, 404, 0 }, &mark, e) != 0)
		return e->code;
	if (mark.status != 200)
		return err_set(e, E_NOTFOUND, "%s is not a tenant; see `dcos security tenant list`",
			       t.path);
	if (tell(&t, DELETE, group_path(&t), NULL, 400, e) != 0 ||
	    group_quotas_get(c, &quotas, e) != 0 ||
	    (group_quota_find(&quotas, t.path) && group_quota_delete(c, t.path, e) != 0) ||
	    tell(&t, DELETE, resource_path(&t, TENANT_RID), NULL, 0, e) != 0)
		return e->code;
	printf("%s is no longer a tenant. Its apps, jobs, volumes, secrets and images remain.\n",
	       t.path);
	return 0;
}
