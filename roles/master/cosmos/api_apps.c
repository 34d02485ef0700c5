/* SPDX-License-Identifier: Apache-2.0 */
/* Install, list and uninstall. Installed packages are recognised by their apps' labels. */
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/vip_names.h"
#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/cosmos/password.h"
#include "roles/master/cosmos/url_secret.h"
#include "roles/mesos/conversion.h"
#include "store/view.h"

#define PUBLIC_ROLE "slave_public"
#define INSTALLED "/v2/apps?label=DCOS_PACKAGE_NAME"

/* ---- install ---- */

struct install {
	struct ask *ask;
	const struct package *package;
	yyjson_val *options;             /* the user's, or NULL */
	struct option_faults notes;
	struct password password;
	struct url_secret url;
	const char *definition;          /* of the app, for Marathon */
	const char *instead;             /* why no app is needed; replaces the package's notes; or NULL */
	yyjson_val *app;                 /* as Marathon has created it */
	struct name_holder holder;       /* an app that took the virtual name first */
};

static const char *replaced(struct arena *a, const char *text, const char *old, const char *new)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *at; (at = strstr(text, old)); text = at + strlen(old)) {
		buf_append(&out, text, (size_t)(at - text));
		buf_puts(&out, new);
	}
	buf_puts(&out, text);
	return arena_str(a, buf_view(&out));
}

/* Returns the post-install notes with the default address and task replaced by this app's. */
static const char *notes_for(struct http_req *r, const struct package *p, yyjson_val *app)
{
	AUTO_BUF struct buf name = BUF_INIT;
	struct arena *a = &r->arena;
	const char *notes = json_str(p->definition, "postInstallNotes", NULL);
	struct str vip = str_of(json_str(app, "container.portMappings.0.labels.VIP_0", ""));
	if (!notes || !app)
		return notes;
	dcos_name(&name, str_head(vip, (size_t)MAX(str_rfind(vip, ':'), 0)));
	const char *id = json_str(app, "id", ""), *last = strrchr(id, '/');
	if (name.len > 0 && last && last != id && !strchr(last, '.') && strstr(notes, VIP_DOMAIN))
		notes = arena_printf(a, "%s\nA Compose project in its group reaches it by the host name %s.", notes, last + 1);
	if (name.len > 0)
		notes = replaced(a, notes, arena_printf(a, "%s" VIP_DOMAIN, p->name), arena_printf(a, "%s" VIP_DOMAIN, buf_cstr(&name)));
	return replaced(a, notes, arena_printf(a, "task exec /%s ", p->name), arena_printf(a, "task exec %s ", json_str(app, "id", p->name)));
}

/* `app` is the app that Marathon created, or NULL if the package has none. */
static void reply_installed(struct http_req *r, const struct install *in, yyjson_val *app)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *notes = in->instead ? in->instead : notes_for(r, in->package, app);
	struct jw w = jw_start(&out);
	if (in->password.secret)
		notes = arena_printf(&r->arena, "%s%s%s", notes ? notes : "", notes ? "\n" : "",
				     password_hint(r, &in->password));
	if (in->url.name)
		notes = arena_printf(&r->arena, "%s\nServices of its group find %s in the secret %s", notes ? notes : "",
				     in->password.secret ? "address and login" : "its address", in->url.name);
	jw_obj(&w, NULL);
	jw_str(&w, "packageName", in->package->name);
	jw_str(&w, "packageVersion", in->package->version);
	if (app)
		jw_str(&w, "appId", json_str(app, "id", ""));
	if (notes && in->ask->version > 1)
		jw_str(&w, "postInstallNotes", notes);
	if (in->ask->version > 1)
		write_resource_member(r, &w, in->package->definition, "cli");
	write_warnings(r, &w, in->package, in->options, &in->notes);
	jw_end(&w);
	ask_reply(r, in->ask, &out);
}

static void on_url_shared(struct http_req *r, struct url_secret *u)
{
	reply_installed(r, container_of(u, struct install, url), u->app);
}

static void share_url(struct http_req *r, struct install *in)
{
	in->url = (struct url_secret){
		.package = in->package, .options = in->options, .app = in->app, .password_secret = in->password.secret,
		.is_new = true, .notes = &in->notes, .then = on_url_shared,
	};
	url_secret_write(r, &in->url);
}

static void on_undone(struct http_req *r, void *arg, const struct marathon_answer *a UNUSED)
{
	const struct install *in = arg;
	fail_name_taken(r, &in->holder);
}

static void on_others(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	struct install *in = arg;
	if (virtual_name_lost(r, in->app, yyjson_obj_get(a->json, "apps"), &in->holder))
		marathon_ask(r, DELETE, marathon_app_path(r, json_str(in->app, "id", ""), "?force=true"), STR(""), on_undone, in);
	else
		share_url(r, in);
}

/* Marathon warns if an app with volumes starts empty while its data is in the trash. */
static void note_old_data(struct install *in)
{
	yyjson_val *warning;
	size_t i, n;
	if (!json_at(in->app, "container.volumes.0.persistent"))
		return;
	yyjson_arr_foreach(json_at(in->app, "warnings"), i, n, warning)
		option_note(&in->notes, yyjson_get_str(warning));
}

static void on_password_removed(struct http_req *r, void *refusal, const struct marathon_answer *a UNUSED)
{
	marathon_refused(r, refusal);
}

/* No app has used the password that this request has generated. */
static void remove_password(struct http_req *r, const struct install *in, const struct marathon_answer *a)
{
	AUTO_BUF struct buf path = BUF_INIT;
	struct marathon_answer *refusal = arena_new(&r->arena, struct marathon_answer);
	*refusal = *a;
	refusal->text = str_of(arena_str(&r->arena, a->text));
	buf_puts(&path, "/secrets/v1/secret/default/");
	url_encode_path(&path, str_of(in->password.secret));
	adminrouter_ask(r, DELETE, arena_strdup(&r->arena, buf_cstr(&path)), STR(""), on_password_removed, refusal);
}

static void on_created(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	struct install *in = arg;
	const char *deployment = json_str(a->json, "deployments.0.id", NULL);
	if (a->status == 409 && json_at(a->json, "deployments")) {
		ask_fail(r, COSMOS_CONCURRENT_ACCESS, NULL,
			 "The app of package [%s] is still being removed or changed: try again "
			 "when that has finished. `dcos package uninstall --wait` waits for it",
			 in->package->name);
		return;
	}
	if (a->status == 409) {
		ask_fail(r, COSMOS_PACKAGE_ALREADY_INSTALLED, NULL, "Package is already installed");
		return;
	}
	if (a->status / 100 == 4 && in->password.generate) {
		remove_password(r, in, a);
		return;
	}
	if (a->status != 201) {
		marathon_refused(r, a);
		return;
	}
	if (deployment)
		http_set_header(r, "Marathon-Deployment-Id", "%s", deployment);
	in->app = a->json;
	note_old_data(in);
	if (virtual_name_is_optional(in->package))
		marathon_ask(r, GET, INSTALLED, STR(""), on_others, in);
	else
		share_url(r, in);
}

static void choose_password(struct http_req *r, struct install *in, struct render_wish *wish)
{
	password_default(r, wish, NULL);
	in->password = password_of(r, wish);
	if (in->password.missing)
		option_note(&in->notes, in->password.missing);
	if (in->password.risk)
		option_note(&in->notes, in->password.risk);
}

/* Warns if a repository that takes priority over the package's own could not be searched. */
static void note_skipped_repository(struct http_req *r, struct install *in)
{
	struct repositories *all = in->ask->cosmos->repositories;
	const struct repository *missing = repositories_unreachable_before(all, in->package->source);
	if (missing)
		option_note(&in->notes, arena_printf(&r->arena,
			"Repository [%s] cannot be fetched, so package [%s] comes from %s",
			missing->name, in->package->name, in->package->source));
}

static void create_app(struct http_req *r, void *arg)
{
	struct install *in = arg;
	marathon_ask(r, POST, "/v2/apps", str_of(in->definition), on_created, in);
}

static bool find_public_agent(void *found, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent agent;
	*(bool *)found = pb_read(&a, dcos_ViewAgent_fields, row, &agent, NULL) == 0 && agent.info && reserved_by_flags(agent.info, PUBLIC_ROLE);
	return !*(bool *)found;
}

/* Whether the app is an edge for public agents, in a cluster of servers that has none. It would wait for ever. */
static bool servers_replace(const struct install *in, yyjson_mut_val *app)
{
	AUTO_TXN struct kv_txn *view = NULL;
	const struct master *m = in->ask->cosmos->master;
	yyjson_mut_val *role = yyjson_mut_arr_get_first(yyjson_mut_obj_get(app, "acceptedResourceRoles"));
	bool found = false;
	return m->config.edge_dir && cstr_eq(in->package->name, "marathon-lb") && yyjson_mut_equals_str(role, PUBLIC_ROLE) &&
	       view_begin(m->node.view, &view, NULL) == 0 &&
	       view_each(view, dcos_ViewTable_VIEW_AGENT, find_public_agent, &found, NULL) == 0 && !found;
}

static void install(struct http_req *r)
{
	struct install *in = arena_alloc(&r->arena, sizeof(*in));
	struct render_wish wish = { .package = NULL };
	in->ask = ask_begin(r, "package.install", 1u << 1 | 1u << 2);
	in->package = wish.package = in->ask ? ask_package(r, in->ask) : NULL;
	if (!wish.package || !ask_object(r, in->ask, "options", &wish.options) ||
	    !ask_string(r, in->ask, "appId", false, &wish.app_id))
		return;
	const char *manager = manager_of(in->ask, wish.package->definition);
	if (manager) {
		manager_ask(r, in->ask, manager, (const char *const[]){ "packageVersion", wish.package->version, NULL }, manager_reply, in->ask);
		return;
	}
	in->package = package_copy(&r->arena, in->package);      /* must outlive the Marathon request */
	in->options = wish.options;
	in->notes.arena = &r->arena;
	note_skipped_repository(r, in);
	if (!wish.package->template.p && in->ask->version > 1) {
		reply_installed(r, in, NULL);        /* the package has no app */
		return;
	}
	choose_password(r, in, &wish);
	yyjson_mut_val *app = ask_render(r, &wish, json_new_in(&r->arena));
	if (!app || !virtual_names_free(r, in->package, app, &in->notes))
		return;
	if (servers_replace(in, app)) {
		in->instead = "Each server has an edge already, and there is no public agent, so no app was added.\n"
			      "Give an app the labels HAPROXY_GROUP=external and HAPROXY_0_VHOST=<host name>. The package's "
			      "options have no effect; `dcos-node help balancers` says how to change a server's edge.";
		reply_installed(r, in, NULL);
		return;
	}
	AUTO_FREE char *text = yyjson_mut_val_write(app, 0, NULL);
	in->definition = arena_strdup(&r->arena, text);
	password_create(r, &in->password, create_app, in);
}

void api_install(struct http_req *r) { with_packages(r, install); }

/* ---- what is installed ---- */

struct installed_package {
	const char *app_id;
	const char *framework;           /* name of the app's framework; "": none */
	yyjson_val *app;                 /* current definition in Marathon */
	struct origin origin;
	bool leaving;                    /* its scheduler is uninstalling the service */
};

static int by_name(const void *a, const void *b)
{
	const struct installed_package *x = a, *y = b;
	int c = strcmp(x->origin.name, y->origin.name);
	return c != 0 ? c : strcmp(x->app_id, y->app_id);
}

/* Parses the response to INSTALLED into r's arena. Filters by name and app_id unless NULL. */
static struct installed_package *read_installed(struct http_req *r, yyjson_val *answer, const char *name, const char *app_id,
					size_t *out_count)
{
	yyjson_val *apps = yyjson_obj_get(answer, "apps"), *app;
	struct installed_package *out = arena_array(&r->arena, struct installed_package, yyjson_arr_size(apps) + 1);
	size_t i, count, n = 0;
	yyjson_arr_foreach(apps, i, count, app) {
		yyjson_val *labels = yyjson_obj_get(app, "labels");
		const char *id = json_str(app, "id", "");
		bool fits = (!name || cstr_eq(name, json_str(labels, "DCOS_PACKAGE_NAME", ""))) && (!app_id || cstr_eq(app_id, id));
		out[n].app_id = id;
		out[n].app = app;
		out[n].framework = json_str(labels, "DCOS_PACKAGE_FRAMEWORK_NAME", "");
		n += fits && origin_read(&r->arena, labels, &out[n].origin);
	}
	qsort(out, n, sizeof(*out), by_name);
	*out_count = n;
	return out;
}

/* Adds the leading slash that users often omit from an app ID. */
static const char *absolute(struct http_req *r, const char *app_id)
{
	return app_id && app_id[0] != '/' ? arena_printf(&r->arena, "/%s", app_id) : app_id;
}

struct list_wish {
	struct ask *ask;
	const char *name, *app_id;       /* NULL: any */
	bool all;                        /* uninstall: every app of the package */
};

/* Parses packageName and appId from the body. Returns NULL after sending an error. */
static struct list_wish *read_wish(struct http_req *r, const char *operation, bool name_required)
{
	struct list_wish *wish = arena_alloc(&r->arena, sizeof(*wish));
	wish->ask = ask_begin(r, operation, 1u << 1);
	if (!wish->ask || !ask_string(r, wish->ask, "packageName", name_required, &wish->name) ||
	    !ask_string(r, wish->ask, "appId", false, &wish->app_id))
		return NULL;
	wish->app_id = absolute(r, wish->app_id);
	wish->all = json_bool(wish->ask->body, "all", false);
	return wish;
}

/* Extension: writes a newer version that `update` can install. Uses cached repositories only. */
static void write_newer(struct jw *w, const struct catalogue *c, const struct origin *origin)
{
	const struct package *newest = catalogue_newer(c, origin->definition, origin->source);
	if (newest)
		jw_str(w, "newerVersion", newest->version);
}

static void write_installed(struct http_req *r, struct jw *w, const struct installed_package *in)
{
	yyjson_val *resource = json_at(in->origin.definition, "resource");
	jw_obj(w, NULL);
	jw_str(w, "appId", in->app_id);
	write_newer(w, packages_of(r->arg), &in->origin);
	jw_obj(w, "packageInformation");
	if (in->origin.definition) {
		write_details(w, "packageDefinition", in->origin.definition);
	} else {
		jw_obj(w, "packageDefinition");
		jw_str(w, "name", in->origin.name);
		jw_str(w, "version", in->origin.version);
		jw_end(w);
	}
	if (resource) {
		yyjson_mut_doc *doc = json_new_in(&r->arena);
		yyjson_mut_val *copy = yyjson_val_mut_copy(doc, resource);
		(void)yyjson_mut_obj_remove_key(copy, "cli");
		resource_replace(r, copy);
		write_mut(w, "resourceDefinition", copy);
	}
	jw_end(w);
	jw_end(w);
}

static void on_listed(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	const struct list_wish *wish = arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	size_t count;
	if (a->status != 200) {
		marathon_refused(r, a);
		return;
	}
	struct installed_package *all = read_installed(r, a->json, wish->name, wish->app_id, &count);
	jw_obj(&w, NULL);
	jw_arr(&w, "packages");
	for (size_t i = 0; i < count; i++)
		write_installed(r, &w, &all[i]);
	jw_end(&w);
	jw_end(&w);
	ask_reply(r, wish->ask, &out);
}

void api_list(struct http_req *r)
{
	struct list_wish *wish = read_wish(r, "package.list", false);
	if (wish)
		marathon_ask(r, GET, INSTALLED, STR(""), on_listed, wish);
}

/* ---- uninstall: destroy each app in turn, then remove its framework ---- */

struct uninstall {
	struct list_wish *wish;
	struct installed_package *apps;
	size_t count, at;                /* at: index of the app being destroyed */
};

static void reply_uninstalled(struct http_req *r, const struct uninstall *u)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "results");
	for (size_t i = 0; i < u->count; i++) {
		const char *notes = json_str(u->apps[i].origin.definition, "postUninstallNotes", NULL);
		if (u->apps[i].leaving)
			notes = arena_printf(&r->arena,
					     "%s%sThe scheduler of %s is releasing its resources; "
					     "its app is removed when that is done. If it does not "
					     "finish, run: dcos marathon app remove --force %s",
					     notes ? notes : "", notes ? "\n" : "",
					     u->apps[i].app_id, u->apps[i].app_id);
		jw_obj(&w, NULL);
		jw_str(&w, "packageName", u->apps[i].origin.name);
		jw_str(&w, "appId", u->apps[i].app_id);
		jw_str(&w, "packageVersion", u->apps[i].origin.version);
		if (notes)
			jw_str(&w, "postUninstallNotes", notes);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	ask_reply(r, u->wish->ask, &out);
}

static void on_destroyed(struct http_req *r, void *arg, const struct marathon_answer *a);
static void on_leaving(struct http_req *r, void *arg, const struct marathon_answer *a);
static void destroy_next(struct http_req *r, struct uninstall *u);

static void destroy(struct http_req *r, struct uninstall *u)
{
	marathon_ask(r, DELETE, marathon_app_path(r, u->apps[u->at].app_id, "?force=true"), STR(""), on_destroyed, u);
}

/*
 * An SDK scheduler that never registered (say, after a failed fetch) has nothing to release. A
 * healthy one is always asked: its framework may have another name, or be hidden from the user.
 */
static void on_known(struct http_req *r, void *arg, bool known)
{
	struct uninstall *u = arg;
	const struct installed_package *app = &u->apps[u->at];
	if (known || json_int(app->app, "tasksHealthy", 0) > 0)
		marathon_ask(r, PUT, marathon_app_path(r, app->app_id, "?force=true"), str_of(sdk_uninstall_change(r, app->app)), on_leaving, u);
	else
		destroy(r, u);
}

static void on_managed(struct http_req *r, void *arg, yyjson_val *answer UNUSED)
{
	struct uninstall *u = arg;
	u->at++;
	destroy_next(r, u);
}

static void destroy_next(struct http_req *r, struct uninstall *u)
{
	const struct installed_package *app = &u->apps[u->at];
	const char *manager = u->at < u->count ? manager_of(u->wish->ask, app->origin.definition) : NULL;
	if (u->at == u->count)
		reply_uninstalled(r, u);
	else if (manager)
		manager_ask(r, u->wish->ask, manager, (const char *const[]){ "packageVersion", app->origin.version, "appId", app->app_id, NULL },
			    on_managed, u);
	else if (json_at(app->app, "labels.DCOS_COMMONS_UNINSTALL"))
		framework_known(r, app->framework, on_known, u);
	else
		destroy(r, u);
}

/* The SDK scheduler now restarts in uninstall mode and removes its service. */
static void on_leaving(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	struct uninstall *u = arg;
	struct installed_package *app = &u->apps[u->at];
	if (a->status >= 400 && a->status != 404) {
		marathon_refused(r, a);
		return;
	}
	app->leaving = true;
	sdk_remove(r, app->app_id, yyjson_obj_get(app->app, "labels"));
	u->at++;
	destroy_next(r, u);
}

static void on_framework_removed(struct http_req *r, void *arg, const char *left)
{
	struct uninstall *u = arg;
	const struct installed_package *app = &u->apps[u->at++];
	if (left)
		ask_fail(r, COSMOS_MULTIPLE_FRAMEWORK_IDS, ask_data(r, "frameworkName", app->framework), "Uninstalled package [%s] version [%s]\n%s",
			 app->origin.name, app->origin.version, left);
	else
		destroy_next(r, u);
}

static void on_destroyed(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	struct uninstall *u = arg;
	if (a->status >= 400 && a->status != 404) {      /* 404: already destroyed */
		marathon_refused(r, a);
		return;
	}
	framework_remove(r, u->apps[u->at].framework, on_framework_removed, u);
}

static void fail_ambiguous(struct http_req *r, const struct uninstall *u)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	for (size_t i = 0; i < u->count; i++)
		buf_printf(&ids, "%s%s", i > 0 ? ", " : "", u->apps[i].app_id);
	ask_fail(r, COSMOS_AMBIGUOUS_APP_ID, ask_data(r, "packageName", u->wish->name),
		 "Multiple apps named [%s] are installed: [%s]", u->wish->name, buf_cstr(&ids));
}

static void on_found(struct http_req *r, void *arg, const struct marathon_answer *a)
{
	struct list_wish *wish = arg;
	struct uninstall *u = arena_alloc(&r->arena, sizeof(*u));
	if (a->status != 200) {
		marathon_refused(r, a);
		return;
	}
	u->wish = wish;
	u->apps = read_installed(r, a->json, wish->name, wish->app_id, &u->count);
	if (u->count == 0 && wish->app_id)
		ask_fail(r, COSMOS_UNINSTALL_NON_EXISTENT, ask_data(r, "appId", wish->app_id),
			 "Package [%s] with id [%s] is not installed", wish->name, wish->app_id);
	else if (u->count == 0)
		ask_fail(r, COSMOS_PACKAGE_NOT_INSTALLED, ask_data(r, "packageName", wish->name), "Package [%s] is not installed",
			 wish->name);
	else if (u->count > 1 && !wish->all)
		fail_ambiguous(r, u);
	else
		destroy_next(r, u);
}

void api_uninstall(struct http_req *r)
{
	struct list_wish *wish = read_wish(r, "package.uninstall", true);
	if (wish)
		marathon_ask(r, GET, INSTALLED, STR(""), on_found, wish);
}
