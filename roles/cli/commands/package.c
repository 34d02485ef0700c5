/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos package`: the client of Cosmos (/package/). Messages and columns follow dcos-cli 0.4. */
#include <stdio.h>

#include "roles/cli/commands/package_dump.h"
#include "roles/cli/marathon.h"
#include "roles/cli/package/bundle.h"
#include "roles/cli/package/cosmos.h"
#include "roles/cli/plugin.h"
#include "roles/cli/progress.h"

#define SEARCH_TEXT_MAX 77               /* characters of a description in a table */
#define LIST_TEXT_MAX 65

/* ---- Cosmos requests ---- */

/* Writes {"packageName":…,"packageVersion":…,"appId":…,"options":{…}}, omitting what is unset. */
static int write_request(struct cli *c, struct buf *out, struct err *e)
{
	static struct definition options;        /* cached for all requests: it may be a pipe */
	struct jw w = jw_start(out);
	int rc = c->flags.options && !options.text ? definition_read(c, c->flags.options, "options", &options, e) : 0;
	if (rc != 0)
		return rc;
	jw_obj(&w, NULL);
	if (c->argc > 0)
		jw_str(&w, "packageName", c->args[0]);
	if (c->flags.package_version)
		jw_str(&w, "packageVersion", c->flags.package_version);
	if (c->flags.app_id)
		jw_str(&w, "appId", c->flags.app_id);
	if (options.text)
		jw_raw(&w, "options", str_of(options.text));
	if (c->flags.all)
		jw_bool(&w, "all", true);
	jw_end(&w);
	return 0;
}

static int ask(struct cli *c, const char *operation, int version, struct answer *out, struct err *e)
{
	AUTO_BUF struct buf body = BUF_INIT;
	int rc = write_request(c, &body, e);
	return rc == 0 ? cosmos_call(c, operation, version, &body, out, e) : rc;
}

/* Prints Cosmos' warnings, such as unknown options. The request has still succeeded. */
static void print_warnings(const struct answer *a)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(answer_json(a), "warnings"), i, n, row)
		(void)fprintf(stderr, "Warning: %s\n", yyjson_get_str(row) ? yyjson_get_str(row) : "");
}

/* Truncates a description to its first line and `most` characters. */
static char *shortened(const char *text, size_t most)
{
	size_t at = 0, characters = 0;
	for (; text[at] && text[at] != '\n' && characters < most; characters++)
		at += MAX(str_utf8_len(str_of(text + at)), (size_t)1);
	return xasprintf("%.*s%s", (int)at, text, text[at] ? "..." : "");
}

/* ---- search ---- */

static void add_found(struct table *t, yyjson_val *p)
{
	AUTO_FREE char *text = shortened(json_str(p, "description", ""), SEARCH_TEXT_MAX);
	table_add(t, (const char *[]){ json_str(p, "name", ""), json_str(p, "currentVersion", ""),
				      json_bool(p, "selected", false) ? "True" : "False",
				      json_bool(p, "framework", false) ? "True" : "False", text });
}

static int cmd_search(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	yyjson_val *p;
	size_t i, n;
	jw_obj(&w, NULL);
	jw_str(&w, "query", c->argc == 1 ? c->args[0] : "");
	jw_end(&w);
	int rc = cosmos_call(c, "search", 1, &body, &a, e);
	if (rc != 0)
		return rc;
	yyjson_val *packages = json_at(answer_json(&a), "packages");
	const char *warning = json_str(answer_json(&a), "warning", NULL);
	if (warning)
		(void)fprintf(stderr, "Warning: %s\n", warning);
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	if (yyjson_arr_size(packages) == 0)
		return err_set(e, E_NOTFOUND, "No packages found.");
	struct table *t = table_new("<NAME|<VERSION|<SELECTED|<FRAMEWORK|~DESCRIPTION");
	yyjson_arr_foreach(packages, i, n, p)
		add_found(t, p);
	table_print(t);
	table_free(t);
	return 0;
}

/* ---- describe ---- */

static int print_versions(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct json_list list = JSON_LIST_INIT;
	yyjson_val *key, *release;
	size_t i, n;
	int rc = ask(c, "list-versions", 1, &a, e);
	if (rc != 0)
		return rc;
	yyjson_obj_foreach(json_at(answer_json(&a), "results"), i, n, key, release)
		json_list_add(&list, key);
	json_list_print(&list);
	buf_fini(&list.out);
	return 0;
}

static int print_rendered(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = ask(c, "render", 1, &a, e);
	if (rc != 0)
		return rc;
	print_warnings(&a);
	print_json(json_at(answer_json(&a), "marathonJson"));
	return 0;
}

/* Prints the summary, as earlier releases did, with the definition in "package" as DC/OS does. */
static void print_package(yyjson_val *summary, yyjson_val *definition)
{
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *out = yyjson_val_mut_copy(doc, summary);
	yyjson_mut_obj_add_val(doc, out, "package", yyjson_val_mut_copy(doc, definition));
	AUTO_JSON yyjson_doc *whole = yyjson_mut_val_imut_copy(out, NULL);
	print_json(yyjson_doc_get_root(whole));
	yyjson_mut_doc_free(doc);
}

static int cmd_describe(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 }, whole = { 0 };
	const struct cli_flags *f = &c->flags;
	bool part = f->app || f->cli || f->config, render = f->render || f->options;
	if (f->package_versions && (part || render || f->package_version))
		return err_set(e, E_USAGE, "If --package-versions is provided, no other option can be provided");
	if (f->package_versions)
		return print_versions(c, e);
	if (f->app && render)
		return print_rendered(c, e);
	int rc = ask(c, "describe", 1, &a, e);
	if (rc == 0)
		rc = ask(c, "describe", 3, &whole, e);
	if (rc != 0)
		return rc;
	yyjson_val *root = answer_json(&a), *config = json_at(root, "config"), *command = json_at(root, "command");
	if (!command)
		command = json_at(answer_json(&whole), "package.resource.cli");
	if (!part)
		print_package(json_at(root, "package"), json_at(answer_json(&whole), "package"));
	if (f->cli && command)
		print_json(command);
	if (f->app)
		puts(json_str(root, "marathonMustache", ""));
	if (f->config && config)
		print_json(config);
	return 0;
}

/* ---- list ---- */

static bool holds(const char *text, const char *word) { return strcasestr(text, word) != NULL; }

struct package_listing {
	struct table *table;
	struct json_list json;
	struct plugin *plugins;
	size_t plugin_count;
	bool *shown;                     /* per plugin: already listed with its app */
	struct buf newer;                /* hints about available updates */
};

static void add_default(yyjson_mut_doc *doc, yyjson_mut_val *package, const char *member)
{
	if (!yyjson_mut_obj_get(package, member))
		yyjson_mut_obj_add_bool(doc, package, member, false);
}

static void list_add(struct package_listing *l, yyjson_val *definition, const char *app_id, const char *command)
{
	AUTO_FREE char *text = shortened(json_str(definition, "description", ""), LIST_TEXT_MAX);
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *out = yyjson_val_mut_copy(doc, definition), *apps = yyjson_mut_arr(doc), *names = yyjson_mut_obj(doc);
	table_add(l->table, (const char *[]){ json_str(definition, "name", ""), json_str(definition, "version", ""), app_id ? app_id : "",
					     command ? command : "", text });
	if (app_id)
		yyjson_mut_arr_add_str(doc, apps, app_id);
	add_default(doc, out, "framework");
	add_default(doc, out, "selected");
	yyjson_mut_obj_add_val(doc, out, "apps", apps);
	if (command) {
		yyjson_mut_obj_add_str(doc, names, "name", command);
		yyjson_mut_obj_put(out, yyjson_mut_str(doc, "command"), names);
	}
	AUTO_JSON yyjson_doc *copy = yyjson_mut_val_imut_copy(out, NULL);
	json_list_add(&l->json, yyjson_doc_get_root(copy));
	yyjson_mut_doc_free(doc);
}

/* Returns the name of the package's plugin, or NULL, and marks it as listed. */
static const char *show_plugin(struct package_listing *l, const char *package)
{
	for (size_t i = 0; i < l->plugin_count; i++)
		if (l->plugins[i].package && cstr_eq(json_str(l->plugins[i].package, "name", NULL), package)) {
			l->shown[i] = true;
			return l->plugins[i].name;
		}
	return NULL;
}

/* As in DC/OS, the argument matches part of the package name or the app ID. */
static int list_apps(struct cli *c, struct package_listing *l, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	yyjson_val *p;
	size_t i, n;
	jw_obj(&w, NULL);
	if (c->flags.app_id)
		jw_str(&w, "appId", c->flags.app_id);
	jw_end(&w);
	int rc = cosmos_call(c, "list", 1, &body, &a, e);
	yyjson_arr_foreach(rc == 0 ? json_at(answer_json(&a), "packages") : NULL, i, n, p) {
		yyjson_val *definition = json_at(p, "packageInformation.packageDefinition");
		const char *name = json_str(definition, "name", ""), *app_id = json_str(p, "appId", ""), *newer = json_str(p, "newerVersion", NULL);
		if (c->argc > 0 && !holds(name, c->args[0]) && !holds(app_id, c->args[0]))
			continue;
		list_add(l, definition, app_id, show_plugin(l, name));
		if (newer)
			buf_printf(&l->newer, "%s: version %s is available: dcos package update --package-version=%s --app-id=%s %s\n", app_id, newer,
				   newer, app_id, name);
	}
	return rc;
}

/* Lists packages that have only their CLI plugin installed. */
static void list_commands(const struct cli *c, struct package_listing *l)
{
	for (size_t i = 0; i < l->plugin_count && !c->flags.app_id; i++) {
		const char *name = json_str(l->plugins[i].package, "name", NULL);
		if (name && !l->shown[i] && (c->argc == 0 || cstr_eq(c->args[0], name)))
			list_add(l, l->plugins[i].package, NULL, l->plugins[i].name);
	}
}

static int cmd_list(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct package_listing l = { .table = table_new("<NAME|<VERSION|<APP|<COMMAND|~DESCRIPTION"), .json = JSON_LIST_INIT, .newer = BUF_INIT };
	plugins_read(&a, &l.plugins, &l.plugin_count);
	l.shown = arena_array(&a, bool, l.plugin_count + 1);
	int rc = c->flags.cli ? 0 : list_apps(c, &l, e);
	if (rc == 0)
		list_commands(c, &l);
	if (rc == 0 && c->flags.json)
		json_list_print(&l.json);
	else if (rc == 0 && l.json.count == 0 && c->argc > 0)
		rc = err_set(e, E_NOTFOUND, "Package [%s] is not installed", c->args[0]);
	else if (rc == 0 && l.json.count == 0)
		rc = err_set(e, E_NOTFOUND,
			     "There are currently no installed packages. Please use `dcos package install` to install a package.");
	else if (rc == 0)
		table_print(l.table);
	if (rc == 0 && !c->flags.json) {
		(void)fflush(stdout);
		(void)fputs(buf_cstr(&l.newer), stderr);
	}
	table_free(l.table);
	buf_fini(&l.json.out);
	buf_fini(&l.newer);
	return rc;
}

/* ---- install and uninstall ---- */

static void print_notes(yyjson_val *v, const char *member)
{
	const char *notes = json_str(v, member, NULL);
	if (notes)
		puts(notes);
}

static int install_app(struct cli *c, yyjson_val *package, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	printf("Installing Marathon app for package [%s] version [%s]", json_str(package, "name", ""),
	       json_str(package, "version", ""));
	if (c->flags.app_id)
		printf(" with app id [%s]", c->flags.app_id);
	puts("");
	(void)fflush(stdout);
	int rc = ask(c, "install", 2, &a, e);
	if (rc != 0 && cosmos_error_is(&a, "PackageAlreadyInstalled"))
		return err_set(e, rc,
			       "Package is already installed. --app-id=/team/%s installs a second "
			       "instance under that ID",
			       c->args[0]);
	if (rc != 0)
		return rc;
	print_warnings(&a);
	print_notes(answer_json(&a), "postInstallNotes");
	(void)fflush(stdout);
	/* At a terminal, show the progress until Ctrl-C. Scripts continue at once, as with DC/OS. */
	bool wait = c->flags.wait || (isatty(STDOUT_FILENO) && isatty(STDERR_FILENO));
	AUTO_OUTCOME struct wait_outcome o = { 0 };
	outcome_name(&o, json_str(answer_json(&a), "appId", ""));
	return wait && a.deployment ? cli_outcome_wait(c, a.deployment, &o, e) : 0;
}

/* Whether the package is a DC/OS CLI plugin whose commands are built into this program. */
static bool is_built_in_command(const char *package)
{
	return strcmp(package, "dcos-core-cli") == 0 || strcmp(package, "dcos-enterprise-cli") == 0;
}

/* Installs the package's CLI plugin as `dcos NAME`. */
static int install_command(struct cli *c, yyjson_val *root, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *package = json_at(root, "package"), *programs = json_at(root, "resource.cli.binaries"), *hash;
	const char *name = json_str(package, "name", ""), *url = json_str(yyjson_obj_get(json_at(programs, "linux"), "x86-64"), "url", NULL);
	struct plugin_source source = { .name = name, .from = url, .package = package, .replace = true };
	struct plugin plugin;
	size_t i, n;
	if (!url && json_at(root, "command.pip"))
		return err_set(e, E_INVALID, "The command of package [%s] is a Python package, which DC/OS no longer supports", name);
	if (!url)
		return programs ? err_set(e, E_INVALID, "The command of package [%s] is not available for Linux", name) : 0;
	yyjson_arr_foreach(yyjson_obj_get(json_at(programs, "linux.x86-64"), "contentHash"), i, n, hash)
		if (cstr_eq(json_str(hash, "algo", NULL), "sha256"))
			source.sha256 = json_str(hash, "value", NULL);
	printf("Installing CLI subcommand for package [%s] version [%s]\n", name, json_str(package, "version", ""));
	(void)fflush(stdout);
	int rc = plugin_install(c, &source, &a, &plugin, e);
	if (rc == 0)
		plugin_announce(&plugin);
	return rc;
}

/* Fails for a package without app and command. Warns if it lacks the part that a flag asks for. */
static int check_parts(const struct cli *c, yyjson_val *root, struct err *e)
{
	bool app = json_str(root, "marathonMustache", NULL) != NULL;
	bool command = json_at(root, "resource.cli.binaries") || json_at(root, "command.pip");
	if (!app && !command)
		return err_set(e, E_INVALID,
			       "Package [%s] has nothing to install: it needs an app (the file "
			       "marathon.json.mustache) or a command", c->args[0]);
	if ((c->flags.app && !app) || (c->flags.cli && !command))
		(void)fprintf(stderr, "Warning: Package [%s] has no %s\n", c->args[0],
			      app ? "command" : "app");
	return 0;
}

static void warn_if_unsafe(yyjson_val *package)
{
	const char *other = json_str(package, "unsafe.replacement", NULL);
	if (json_at(package, "unsafe"))
		(void)fprintf(stderr, "Warning: %s %s is unsafe: %s. Install %s instead.\n", json_str(package, "name", ""),
			      json_str(package, "version", ""), json_str(package, "unsafe.cause", ""), other ? other : "its newest version");
}

static int cmd_install(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	bool app = c->flags.app || !c->flags.cli, command = c->flags.cli || !c->flags.app;
	if (is_built_in_command(c->args[0])) {
		printf("The commands of package [%s] are part of this program: there is nothing to install.\n", c->args[0]);
		return 0;
	}
	int rc = ask(c, "describe", 1, &a, e);
	if (rc == 0)
		rc = check_parts(c, answer_json(&a), e);
	if (rc != 0)
		return rc;
	yyjson_val *root = answer_json(&a), *package = json_at(root, "package");
	if (app)
		print_notes(package, "preInstallNotes");
	warn_if_unsafe(package);
	int yes = cli_confirm(c, "Continue installing?", e);
	if (yes < 0)
		return yes;
	if (!yes) {
		puts("Exiting installation.");
		return 0;
	}
	if (app && json_str(root, "marathonMustache", NULL))
		rc = install_app(c, package, e);
	if (rc != 0 || !command)
		return rc;
	rc = install_command(c, root, e);
	if (rc == 0 || c->flags.cli)
		return rc;
	(void)fprintf(stderr, "Warning: %s\n", e->text);       /* the app was still installed */
	return 0;
}

/* Writes the IDs of the package's apps, or only of `app_id`: "/redis, /team/cache". */
static int name_apps(struct cli *c, const char *app_id, struct buf *out_ids, size_t *out_count,
		     struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	yyjson_val *row;
	size_t i, n;
	jw_obj(&w, NULL);
	jw_str(&w, "packageName", c->args[0]);
	if (app_id)
		jw_str(&w, "appId", app_id);
	jw_end(&w);
	int rc = cosmos_call(c, "list", 1, &body, &a, e);
	yyjson_val *apps = rc == 0 ? json_at(answer_json(&a), "packages") : NULL;
	yyjson_arr_foreach(apps, i, n, row)
		buf_printf(out_ids, "%s%s", i > 0 ? ", " : "", json_str(row, "appId", "?"));
	*out_count = yyjson_arr_size(apps);
	return rc;
}

/* Fails if a name that no installed package has looks like the ID of an app. */
static int check_package_name(const char *name, struct err *e)
{
	if (!strchr(name, '/'))
		return 0;
	return err_set(e, E_NOTFOUND, "Package [%s] is not installed. Give the package's name, and "
		       "its app as --app-id=%s", name, name);
}

static bool has_command(const char *package)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct plugin *all;
	size_t count;
	plugins_read(&a, &all, &count);
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(all[i].name, package))
			return true;
	return false;
}

static int uninstall_command(const char *package, struct err *e)
{
	int rc = has_command(package) ? plugin_remove(package, e) : err_set(e, E_NOTFOUND, "Package [%s] is not installed", package);
	if (rc == 0)
		printf("Removed the command of package [%s]\n", package);
	return rc;
}

/* Checks that the app and its deployments are gone. Only then can its ID be reused. */
static int is_gone(struct cli *c, const char *app_id, bool *out, struct err *e)
{
	static const int absent[] = { 404, 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", app_id, "");
	AUTO_ANSWER struct answer app = { 0 };
	AUTO_ANSWER struct answer deployments = { 0 };
	yyjson_val *row, *id;
	size_t i, n, k, m;
	int rc = client_call(c, GET, path, NULL, absent, &app, e);
	*out = app.status == 404;
	if (rc == 0 && *out)
		rc = client_get(c, "/service/marathon/v2/deployments", &deployments, e);
	yyjson_arr_foreach(answer_json(&deployments), i, n, row)
		yyjson_arr_foreach(yyjson_obj_get(row, "affectedApps"), k, m, id)
			*out = *out && strcmp(yyjson_get_str(id), app_id) != 0;
	return rc;
}

/* Waits until all these apps are gone, or for Ctrl-C. */
static int wait_gone(struct cli *c, yyjson_val *results, struct err *e)
{
	yyjson_val *row;
	size_t i, n;
	client_begin_wait(c, INT64_MAX);
	yyjson_arr_foreach(results, i, n, row) {
		for (bool gone = false; !gone && !c->interrupted;) {
			int rc = is_gone(c, json_str(row, "appId", ""), &gone, e);
			if (rc != 0)
				return rc;
			if (!gone)
				client_pause(c, 500 * MSEC);
		}
	}
	return c->interrupted ? err_set(e, E_IO, "Stopped waiting; the cluster continues to uninstall the package") : 0;
}

/* Scripts written for DC/OS confirm with the package's name, the app's ID or "uninstall all NAME". */
static int confirm_uninstall(const struct cli *c, const char *question, struct err *e)
{
	AUTO_FREE char *all = xasprintf("uninstall all %s", c->args[0]);
	const char *one = c->flags.app_id ? c->flags.app_id : c->args[0];
	return cli_confirm_or(c, question, c->flags.all ? all : one, e);
}

static int cmd_uninstall(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *row;
	size_t i, n;
	size_t apps = 0, all_apps = 0;
	bool command = has_command(c->args[0]) && !c->flags.app;
	if (c->flags.cli && !c->flags.app)
		return uninstall_command(c->args[0], e);
	AUTO_BUF struct buf ids = BUF_INIT, all_ids = BUF_INIT;
	int rc = name_apps(c, c->flags.app_id, &ids, &apps, e);
	if (rc == 0 && apps == 0)
		rc = check_package_name(c->args[0], e);
	if (rc == 0 && command)
		rc = name_apps(c, NULL, &all_ids, &all_apps, e);
	if (rc == 0 && command && all_apps == 0)
		return uninstall_command(c->args[0], e);
	bool asks = apps == 1 || (apps > 1 && c->flags.all);     /* otherwise Cosmos reports the error */
	AUTO_FREE char *question = xasprintf("Remove package [%s], %s and %s data?", c->args[0], buf_cstr(&ids), apps > 1 ? "all their" : "its");
	if (rc == 0)
		rc = asks ? confirm_uninstall(c, question, e) : 1;
	if (rc == 0)
		puts("Nothing was uninstalled.");
	if (rc <= 0)
		return rc;
	rc = ask(c, "uninstall", 1, &a, e);
	if (rc != 0 && cosmos_error_is(&a, "AmbiguousAppId")) {
		AUTO_FREE char *which = xstrdup(e->text);
		return err_set(e, rc, "%s. Name one with --app-id, or all of them with --all", which);
	}
	if (rc != 0)
		return rc;
	yyjson_arr_foreach(json_at(answer_json(&a), "results"), i, n, row) {
		printf("Uninstalled package [%s] version [%s]\n", json_str(row, "packageName", ""),
		       json_str(row, "packageVersion", ""));
		print_notes(row, "postUninstallNotes");
	}
	(void)fflush(stdout);
	if (c->flags.wait)
		rc = wait_gone(c, json_at(answer_json(&a), "results"), e);
	if (rc != 0)
		return rc;
	/* Remove the plugin with the last app. */
	return command && apps == all_apps ? uninstall_command(c->args[0], e) : 0;
}

/* ---- update and rollback ---- */

static int fail_ambiguous(const char *package, yyjson_val *apps, struct err *e)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(apps, i, n, row)
		buf_printf(&ids, "%s%s", i > 0 ? ", " : "", json_str(row, "appId", "?"));
	return err_set(e, E_USAGE, "Package [%s] is installed %zu times: [%s]. Name one with --app-id", package, n, buf_cstr(&ids));
}

/* Gets the ID (heap) of the package's only app, or of the one given by --app-id. */
static int find_app(struct cli *c, char **out, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	struct jw w = jw_start(&body);
	jw_obj(&w, NULL);
	jw_str(&w, "packageName", c->args[0]);
	if (c->flags.app_id)
		jw_str(&w, "appId", c->flags.app_id);
	jw_end(&w);
	int rc = cosmos_call(c, "list", 1, &body, &a, e);
	yyjson_val *apps = rc == 0 ? json_at(answer_json(&a), "packages") : NULL;
	if (rc == 0 && yyjson_arr_size(apps) == 0)
		rc = check_package_name(c->args[0], e);
	if (rc == 0 && yyjson_arr_size(apps) == 0 && c->flags.app_id)
		rc = err_set(e, E_NOTFOUND, "Package [%s] with id [%s] is not installed", c->args[0], c->flags.app_id);
	else if (rc == 0 && yyjson_arr_size(apps) == 0)
		rc = err_set(e, E_NOTFOUND, "Package [%s] is not installed", c->args[0]);
	else if (rc == 0 && yyjson_arr_size(apps) > 1)
		rc = fail_ambiguous(c->args[0], apps, e);
	if (rc == 0)
		*out = xstrdup(json_str(apps, "0.appId", "/"));
	return rc;
}

static int wait_for(struct cli *c, const char *app_id, const char *deployment, struct err *e)
{
	AUTO_OUTCOME struct wait_outcome o = { 0 };
	outcome_name(&o, app_id);
	(void)fflush(stdout);
	return c->flags.wait ? cli_outcome_wait(c, deployment, &o, e) : 0;
}

static int write_update(struct cli *c, const char *app_id, struct buf *out, struct err *e)
{
	AUTO_DEFINITION struct definition options = { 0 };
	struct jw w = jw_start(out);
	int rc = c->flags.options ? definition_read(c, c->flags.options, "options", &options, e) : 0;
	if (rc != 0)
		return rc;
	jw_obj(&w, NULL);
	jw_str(&w, "appId", app_id);
	if (c->flags.package_version)
		jw_str(&w, "packageVersion", c->flags.package_version);
	if (options.text)
		jw_raw(&w, "options", str_of(options.text));
	jw_bool(&w, "replace", c->flags.replace);
	jw_end(&w);
	return 0;
}

static int cmd_update(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer before = { 0 }, a = { 0 };
	AUTO_BUF struct buf ask = BUF_INIT, body = BUF_INIT;
	AUTO_FREE char *app_id = NULL;
	struct jw w = jw_start(&ask);
	int rc = find_app(c, &app_id, e);
	if (rc == 0)
		rc = write_update(c, app_id, &body, e);
	if (rc != 0)
		return rc;
	jw_obj(&w, NULL);
	jw_str(&w, "appId", app_id);
	jw_end(&w);
	rc = cosmos_call(c, "service/describe", 1, &ask, &before, e);
	if (rc == 0)
		rc = cosmos_call(c, "service/update", 1, &body, &a, e);
	if (rc != 0)
		return rc;
	printf("Updating app [%s] of package [%s] from version [%s] to [%s]\n", app_id, c->args[0],
	       json_str(answer_json(&before), "package.version", ""), json_str(answer_json(&a), "package.version", ""));
	print_warnings(&a);
	return wait_for(c, app_id, a.deployment, e);
}

/* Warns of labels or variables that a rollback changes; they may be what publishes a service. */
static void warn_of_removed(yyjson_val *now, yyjson_val *old, const char *member)
{
	yyjson_val *key, *value, *before = yyjson_obj_get(old, member);
	size_t i, n;
	yyjson_obj_foreach(yyjson_obj_get(now, member), i, n, key, value) {
		const char *name = yyjson_get_str(key);
		const char *is = yyjson_is_str(value) ? yyjson_get_str(value) : "(a secret)", *was = yyjson_get_str(yyjson_obj_get(before, name));
		if (cstr_starts(name, "DCOS_PACKAGE_") || yyjson_equals(value, yyjson_obj_get(before, name)))
			continue;
		if (yyjson_obj_get(before, name))
			(void)fprintf(stderr, "Warning: %s.%s: %.200s reverts to %.200s\n", member,
				      name, is, was ? was : "(a secret)");
		else
			(void)fprintf(stderr,
				      "Warning: %s.%s=%s is removed: the previous version did not "
				      "have it\n",
				      member, name, is);
	}
}

static bool is_among(const char *name, const char *const *names)
{
	while (*names && !cstr_eq(name, *names))
		names++;
	return *names != NULL;
}

/* Names the fields that differ, except for those whose values warn_of_lost shows. */
static void warn_of_other_fields(yyjson_val *now, yyjson_val *old)
{
	static const char *const skipped[] = {
		"instances", "cpus", "mem", "labels", "env", "version", "versionInfo", NULL,
	};
	AUTO_BUF struct buf names = BUF_INIT;
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(now, i, n, key, value) {
		const char *name = yyjson_get_str(key);
		if (!is_among(name, skipped) && !yyjson_equals(value, yyjson_obj_get(old, name)))
			buf_printf(&names, ", %s", name);
	}
	yyjson_obj_foreach(old, i, n, key, value) {
		const char *name = yyjson_get_str(key);
		if (!is_among(name, skipped) && !yyjson_obj_get(now, name))
			buf_printf(&names, ", %s", name);
	}
	if (names.len > 0)
		(void)fprintf(stderr, "Warning: these fields revert: %s\n", buf_cstr(&names) + 2);
}

/* A rollback restores the whole app, so warn of changes made since, also outside the package. */
static void warn_of_lost(yyjson_val *now, yyjson_val *old)
{
	static const char *const numbers[] = { "instances", "cpus", "mem" };
	for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
		double is = json_num(now, numbers[i], 0), was = json_num(old, numbers[i], 0);
		if (is != was)
			(void)fprintf(stderr, "Warning: %s: %g reverts to %g\n", numbers[i], is, was);
	}
	warn_of_removed(now, old, "labels");
	warn_of_removed(now, old, "env");
	warn_of_other_fields(now, old);
	const char *from = json_str(now, "labels.DCOS_PACKAGE_VERSION", "?"), *to = json_str(old, "labels.DCOS_PACKAGE_VERSION", "?");
	if (json_at(now, "container.volumes.0.persistent") && !cstr_eq(from, to))
		(void)fprintf(stderr, "Warning: Version [%s] may not be able to read the data that [%s] has written. If it does not start, change back: "
				      "dcos package update --package-version=%s --app-id=%s %s\n", to, from, from, json_str(now, "id", "?"),
			      json_str(now, "labels.DCOS_PACKAGE_NAME", "?"));
}

/* Gets the app's definition at the version `at`. Marathon keeps only the latest ones. */
static int get_version(struct cli *c, const char *app_id, const char *at, struct answer *out,
		       struct err *e)
{
	static const int absent[] = { 404, 0 };
	AUTO_FREE char *versions = marathon_path("/v2/apps", app_id, "/versions");
	AUTO_FREE char *path = client_path(versions, at, "");
	int rc = client_call(c, GET, path, NULL, absent, out, e);
	if (rc != 0 || out->status != 404)
		return rc;
	return err_set(e, E_NOTFOUND,
		       "Marathon no longer has app [%s] as it was at %s. Go back with "
		       "`dcos package update` and --package-version or --options", app_id, at);
}

/* Gets the app version (heap) that the last update replaced, from the label that Cosmos sets. */
static int find_previous(struct cli *c, const char *app_id, char **out, struct err *e)
{
	AUTO_ANSWER struct answer app = { 0 }, now = { 0 }, old = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", app_id, "");
	int rc = client_get(c, path, &app, e);
	if (rc != 0)
		return rc;
	const char *at = json_str(answer_json(&app), "app.labels.DCOS_PACKAGE_PREVIOUS", NULL);
	if (!at)
		return err_set(e, E_NOTFOUND, "App [%s] has no update to undo", app_id);
	rc = get_version(c, app_id, at, &old, e);
	if (rc == 0)                             /* without the app's tasks and counters */
		rc = get_version(c, app_id, json_str(answer_json(&app), "app.version", ""), &now, e);
	if (rc != 0)
		return rc;
	printf("Rolling app [%s] back to version [%s] of package [%s], as it was at %s\n", app_id,
	       json_str(answer_json(&old), "labels.DCOS_PACKAGE_VERSION", "?"), c->args[0], at);
	warn_of_lost(answer_json(&now), answer_json(&old));
	*out = xstrdup(at);
	return 0;
}

static int cmd_rollback(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	AUTO_FREE char *app_id = NULL, *version = NULL;
	struct jw w = jw_start(&body);
	int rc = find_app(c, &app_id, e);
	if (rc == 0)
		rc = find_previous(c, app_id, &version, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *path = marathon_path("/v2/apps", app_id, "?force=true");         /* the update may be stuck */
	jw_obj(&w, NULL);
	jw_str(&w, "version", version);
	jw_end(&w);
	rc = client_call(c, PUT, path, buf_cstr(&body), NULL, &a, e);
	return rc == 0 ? wait_for(c, app_id, a.deployment, e) : rc;
}

/* ---- dumps ---- */

int package_choose_app(struct cli *c, struct err *e)
{
	char *id;
	if (find_app(c, &id, e) != 0)
		return e->code;
	free(c->flags.app_id);
	c->flags.app_id = id;
	return 0;
}

static int cmd_dump(struct cli *c, struct err *e) { return package_choose_app(c, e) != 0 ? e->code : package_dump_write(c, e); }
static int cmd_restore(struct cli *c, struct err *e) { return package_choose_app(c, e) != 0 ? e->code : package_dump_restore(c, e); }

/* ---- repositories ---- */

static int repo_list(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf body = BUF_INIT;
	yyjson_val *row;
	size_t i, n;
	buf_puts(&body, "{}");
	int rc = cosmos_call(c, "repository/list", 1, &body, &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	yyjson_arr_foreach(json_at(answer_json(&a), "repositories"), i, n, row)
		printf("%s: %s\n", json_str(row, "name", ""), json_str(row, "uri", ""));
	return 0;
}

static int repo_add(struct cli *c, struct err *e)
{
	int64_t index = COSMOS_LAST;
	if (c->flags.index && !str_i64(str_of(c->flags.index), &index))
		return err_set(e, E_USAGE, "--index must be a number, not '%s'", c->flags.index);
	return cosmos_repository_add(c, c->args[0], c->args[1], index, e);
}

/* Adds the repositories from `repo list --json` output. A failure does not stop the rest. */
static int repo_import(struct cli *c, struct err *e)
{
	AUTO_DEFINITION struct definition d = { 0 };
	yyjson_val *row;
	size_t i, n;
	int rc = definition_read(c, c->args[0], "list of repositories", &d, e);
	yyjson_val *rows = rc == 0 ? json_at(yyjson_doc_get_root(d.doc), "repositories") : NULL;
	if (rc == 0 && !yyjson_is_arr(rows))
		return err_set(e, E_INVALID,
			       "'%s' has no \"repositories\" list; expected the output of `dcos "
			       "package repo list --json`",
			       c->args[0]);
	yyjson_arr_foreach(rows, i, n, row) {
		const char *name = json_str(row, "name", ""), *uri = json_str(row, "uri", "");
		struct err why = { 0 };
		if (cosmos_repository_add(c, name, uri, (int64_t)i, &why) == 0)
			printf("Added repo '%s' (%s) at index %zu\n", name, uri, i);
		else
			(void)fprintf(stderr, "Warning: repo '%s' (%s) was not added: %s\n", name, uri, why.text);
	}
	return rc;
}

static int repo_remove(struct cli *c, struct err *e)
{
	int rc = 0;
	for (int i = 0; i < c->argc && rc == 0; i++)
		rc = cosmos_repository_delete(c, c->args[i], NULL, e);
	return rc;
}

/* ---- packages for clusters without internet ---- */

/* Renders the app with default options. JSON null if there is no app or options are required. */
static yyjson_mut_val *render_default(struct cli *c, struct buf *body, yyjson_mut_doc *doc)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct err ignored = { 0 };
	int rc = cosmos_call(c, "render", 1, body, &a, &ignored);
	yyjson_val *app = rc == 0 ? json_at(answer_json(&a), "marathonJson") : NULL;
	return app ? yyjson_val_mut_copy(doc, app) : yyjson_mut_null(doc);
}

static int cmd_bundle(struct cli *c, struct err *e)
{
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	struct package_bundle b = { .name = c->flags.name ? c->flags.name : "bundle", .file = c->flags.output ? c->flags.output : "packages.tar",
			    .doc = doc, .packages = yyjson_mut_arr(doc), .apps = yyjson_mut_arr(doc) };
	const struct { const char *variable, *value; } pull[] = {        /* read by `dcos-node image` */
		{ "DCOS_IMAGE_DIR", c->flags.image_dir }, { "DCOS_REGISTRY_MIRROR", c->flags.registry_mirror },
		{ "DCOS_INSECURE_REGISTRY", c->flags.insecure_registry },
	};
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(pull); i++)
		if (pull[i].value)
			(void)setenv(pull[i].variable, pull[i].value, 1);
	for (int i = 0; i < c->argc && rc == 0; i++) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_BUF struct buf body = BUF_INIT;
		struct jw w = jw_start(&body);
		jw_obj(&w, NULL);
		jw_str(&w, "packageName", c->args[i]);
		if (c->flags.package_version)
			jw_str(&w, "packageVersion", c->flags.package_version);
		jw_end(&w);
		rc = cosmos_call(c, "describe", 3, &body, &a, e);
		if (rc != 0)
			break;
		yyjson_mut_arr_append(b.packages, yyjson_val_mut_copy(doc, json_at(answer_json(&a), "package")));
		yyjson_mut_arr_append(b.apps, render_default(c, &body, doc));
	}
	if (rc == 0)
		rc = package_bundle(c, &b, e);
	yyjson_mut_doc_free(doc);
	return rc;
}

static int cmd_build(struct cli *c, struct err *e)
{
	return package_build(c->args, c->argc, c->flags.name ? c->flags.name : "own", c->flags.output ? c->flags.output : "packages.json", e);
}

static int cmd_load(struct cli *c, struct err *e)
{
	const char *cluster;
	struct url url;
	if (cli_url(c, &cluster, e) != 0 || client_use_tls(c, e) < 0)
		return e->code;
	if (!url_parse(c->urls[0], &url))
		return err_set(e, E_INVALID, "the cluster's address '%s' is not a valid URL", c->urls[0]);
	AUTO_FREE char *registry = xasprintf(STR_FMT ":5000", STR_ARG(url.host));
	return package_load(c, c->args[0], registry, e);
}

#define FLAG_APP_ID  { "app-id", FLAG_STRING, FLAG_AT(app_id), NULL, 0, 0, NULL, "ID of the package's app" }
#define FLAG_VERSION { "package-version", FLAG_STRING, FLAG_AT(package_version), NULL, 0, 0, NULL, "version of the package (default: the newest)" }
#define FLAG_OPTIONS { "options", FLAG_STRING, FLAG_AT(options), NULL, 0, 0, NULL, "options as a JSON file, URL or inline JSON" }
#define FLAG_APP     { "app", FLAG_BOOL, FLAG_AT(app), "false", 0, 0, NULL, "only the app" }
#define FLAG_CLI     { "cli", FLAG_BOOL, FLAG_AT(cli), "false", 0, 0, NULL, "only the CLI subcommand" }
#define FLAG_NOTHING_ASKED { "yes", FLAG_BOOL, FLAG_AT(yes), "false", 0, 0, NULL, "no effect: this command never asks for confirmation" }
static const struct flag json_flags[] = { FLAG_JSON, FLAG_END };
static const struct flag list_flags[] = { FLAG_JSON, FLAG_APP_ID, FLAG_CLI, FLAG_END };
static const struct flag install_flags[] = { FLAG_APP, FLAG_CLI, FLAG_APP_ID, FLAG_VERSION,
					  FLAG_OPTIONS, FLAG_YES, FLAG_WAIT, FLAG_END };
static const struct flag describe_flags[] = {
	FLAG_APP,
	FLAG_CLI,
	{ "config", FLAG_BOOL, FLAG_AT(config), "false", 0, 0, NULL, "show the options as a JSON schema" },
	{ "render", FLAG_BOOL, FLAG_AT(render), "false", 0, 0, NULL, "with --app: fill in the options" },
	FLAG_OPTIONS,
	FLAG_APP_ID,
	FLAG_VERSION,
	{ "package-versions", FLAG_BOOL, FLAG_AT(package_versions), "false", 0, 0, NULL, "list the versions" },
	FLAG_END,
};
static const struct flag uninstall_flags[] = {
	FLAG_APP,
	FLAG_CLI,
	FLAG_APP_ID,
	{ "all", FLAG_BOOL, FLAG_AT(all), "false", 0, 0, NULL, "uninstall all apps of the package" },
	FLAG_YES,
	{ "wait", FLAG_BOOL, FLAG_AT(wait), "false", 0, 0, NULL, "wait until its apps are gone" },
	FLAG_END,
};
static const struct flag repo_add_flags[] = {
	{ "index", FLAG_STRING, FLAG_AT(index), NULL, 0, 0, NULL, "position in the list, from 0 (default: last); earlier repositories win" },
	FLAG_END,
};
#define FLAGS_FILE(name_when_missing, file_when_missing) \
	{ "output", FLAG_STRING, FLAG_AT(output), NULL, 0, 0, NULL, "file to write (default: " file_when_missing ")" }, \
	{ "o", FLAG_STRING, FLAG_AT(output), NULL, 0, 0, NULL, NULL }, \
	{ "name", FLAG_STRING, FLAG_AT(name), NULL, 0, 0, NULL, "name of the resulting repository (default: " name_when_missing ")" }
static const struct flag build_flags[] = { FLAGS_FILE("own", "packages.json"), FLAG_END };
static const struct flag bundle_flags[] = {
	FLAGS_FILE("bundle", "packages.tar"),
	FLAG_VERSION,
	{ "image-dir", FLAG_STRING, FLAG_AT(image_dir), NULL, 0, 0, NULL, "directory to search for images before any registry" },
	{ "registry-mirror", FLAG_STRING, FLAG_AT(registry_mirror), NULL, 0, 0, NULL, "URL of a Docker Hub mirror to try first" },
	{ "insecure-registry", FLAG_STRING, FLAG_AT(insecure_registry), NULL, 0, 0, NULL, "HOST[:PORT] of a registry that needs no valid certificate" },
	FLAG_END,
};
static const struct flag load_flags[] = {
	{ "replace", FLAG_BOOL, FLAG_AT(replace), "false", 0, 0, NULL, "replace the packages loaded earlier instead of adding to them" },
	FLAG_END,
};
static const struct flag update_flags[] = {
	FLAG_APP_ID,
	{ "package-version", FLAG_STRING, FLAG_AT(package_version), NULL, 0, 0, NULL, "version to change to (default: the installed one)" },
	FLAG_OPTIONS,
	{ "replace", FLAG_BOOL, FLAG_AT(replace), "false", 0, 0, NULL, "replace the stored options instead of merging with them" },
	FLAG_WAIT,
	FLAG_NOTHING_ASKED,
	FLAG_END,
};
static const struct flag rollback_flags[] = { FLAG_APP_ID, FLAG_WAIT, FLAG_NOTHING_ASKED, FLAG_END };
static const struct flag dump_flags[] = { FLAG_APP_ID, FLAG_END };
const struct command package_commands[] = {
	/* words                 args             min max  flags            fn             help */
	{ "package",             "",              0,  0,   NULL,            NULL,          "Install and manage packaged services" },
	{ "package repo",        "",              0,  0,   NULL,            NULL,          "Manage package repositories" },
	{ "package build",       "<directory>...", 1, 64,  build_flags,     cmd_build,     "Build your own packages from directories" },
	{ "package bundle",      "<package>...",  1,  64,  bundle_flags,    cmd_bundle,    "Write packages, their images and files to one file" },
	{ "package describe",    "<package>",     1,  1,   describe_flags,  cmd_describe,  "Show a package as JSON" },
	{ "package dump",        "<package> [<file>]", 1, 2, dump_flags,    cmd_dump,      "Write a database's contents in its own dump format" },
	{ "package install",     "<package>",     1,  1,   install_flags,   cmd_install,   "Install a package in the cluster" },
	{ "package list",        "[<package>]",   0,  1,   list_flags,      cmd_list,      "List the installed packages" },
	{ "package load",        "<file>",        1,  1,   load_flags,      cmd_load,      "Load the output of build or bundle into this cluster" },
	{ "package repo add",    "<name> <url>",  2,  2,   repo_add_flags,          repo_add,      "Add a package repository" },
	{ "package repo import", "<file>",        1,  1,   NULL,            repo_import,   "Add the repositories that `repo list --json` printed" },
	{ "package repo list",   "",              0,  0,   json_flags,      repo_list,     "List the package repositories" },
	{ "package repo remove", "<name>...",     1,  16,  NULL,            repo_remove,   "Remove package repositories" },
	{ "package restore",     "<package> [<file>]", 1, 2, dump_flags,    cmd_restore,   "Load a dump into an empty database, and restart it" },
	{ "package rollback",    "<package>",     1,  1,   rollback_flags,  cmd_rollback,  "Undo the last update of a package" },
	{ "package search",      "[<query>]",     0,  1,   json_flags,      cmd_search,    "Search for packages" },
	{ "package update",      "<package>",     1,  1,   update_flags,    cmd_update,    "Change an installed package's version or options" },
	{ "package uninstall",   "<package>",     1,  1,   uninstall_flags, cmd_uninstall, "Destroy a package's apps" },
	CMD_END,
};
