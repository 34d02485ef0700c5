/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos apply`: makes the cluster's apps, pods and groups match a set of files, in one deployment.
 * The files are sent as one partial group update. Each app records the name of its set (managedBy),
 * so that --prune can find the apps whose file is gone. Volumes come before that deployment, and
 * jobs after it (apply_plan.h).
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "roles/cli/apply_plan.h"
#include "roles/cli/marathon.h"

#define DEPTH_MAX 32              /* of directories */

/* ---- definitions ---- */

enum kind { APPS, PODS, GROUPS, KIND_COUNT };
static const char *const kind_names[] = { "apps", "pods", "groups" };

/* The request's lists, as comma-separated JSON texts. */
struct definitions {
	struct buf lists[KIND_COUNT];
	size_t count, files;
	struct apply_plan plan;
	struct wait_outcome outcome;
};

static void definitions_fini(struct definitions *d)
{
	for (size_t i = 0; i < KIND_COUNT; i++)
		buf_fini(&d->lists[i]);
	outcome_fini(&d->outcome);
	apply_plan_fini(&d->plan);
}

static enum kind kind_of(yyjson_val *v)
{
	bool group = yyjson_obj_get(v, "apps") || yyjson_obj_get(v, "pods") || yyjson_obj_get(v, "groups");
	bool pod = yyjson_obj_get(v, "containers") || json_at(v, "spec.containers");
	return pod ? PODS : group || yyjson_obj_get(v, "enforceRole") ? GROUPS : APPS;
}

static int add_definition(struct definitions *d, yyjson_val *v, const char *source, struct err *e)
{
	enum kind kind = kind_of(v);
	if (apply_plan_takes(v))
		return apply_plan_add(&d->plan, v, e) != 0 ? err_wrap(e, "'%s'", source) : 0;
	if (!yyjson_get_str(yyjson_obj_get(v, "id")))
		return err_set(e, E_INVALID, "'%s' has a definition without \"id\"", source);
	if (d->lists[kind].len > 0)
		buf_putc(&d->lists[kind], ',');
	json_write(&d->lists[kind], v, false);
	outcome_name_all(&d->outcome, "", v);
	d->count++;
	return 0;
}

static int add_list(struct definitions *d, yyjson_val *list, const char *source, struct err *e)
{
	yyjson_val *v;
	size_t i, n;
	int rc = 0;
	if (list && !yyjson_is_null(list) && !yyjson_is_arr(list))
		return err_set(e, E_INVALID, "'%s': apps, pods and groups must be lists", source);
	yyjson_arr_foreach(list, i, n, v)
		if (rc == 0)
			rc = add_definition(d, v, source, e);
	return rc;
}

/* Adds one definition, or all elements of a list or of a GET /v2/apps or /v2/groups response. */
static int add_document(struct definitions *d, yyjson_val *root, const char *source, struct err *e)
{
	int rc = 0;
	const char *id = json_str(root, "id", NULL);
	if (yyjson_is_arr(root))
		return add_list(d, root, source, e);
	if (kind_of(root) != GROUPS || (id && strcmp(id, "/") != 0))
		return add_definition(d, root, source, e);
	for (size_t kind = 0; rc == 0 && kind < KIND_COUNT; kind++)
		rc = add_list(d, yyjson_obj_get(root, kind_names[kind]), source, e);
	return rc;
}

static int add_source(struct cli *c, struct definitions *d, const char *source, struct err *e)
{
	AUTO_DEFINITION struct definition one = { 0 };
	int rc = definitions_read(c, source, &one, e);
	d->files += rc == 0;
	return rc != 0 ? rc : add_document(d, yyjson_doc_get_root(one.doc), source ? source : "stdin", e);
}

static int wanted(const struct dirent *entry) { return entry->d_name[0] != '.'; }

static bool is_directory(const char *path)
{
	struct stat st;
	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/*
 * Directories also hold the YAML of other programs, and YAML from which a JSON file beside it was
 * made. A file that may be a damaged definition counts, or --prune would remove its app.
 */
static bool is_yaml_definition(struct cli *c, const char *path)
{
	static const char *const signs[] = { "id", "cmd", "container", "run.cpus", "volume", "app.id", "apps.0.id", "pods.0.id", "groups.0.id" };
	AUTO_FREE char *twin = xasprintf("%.*s.json", (int)(strrchr(path, '.') - path), path);
	AUTO_DEFINITION struct definition one = { 0 };
	AUTO_BUF struct buf text = BUF_INIT;
	struct err e = { 0 };
	if (access(twin, F_OK) == 0)
		return false;
	if (definitions_read(c, path, &one, &e) != 0 && !one.doc)
		return cli_read_file(path, &text, &e) != 0 || strstr(buf_cstr(&text), "id:") || strstr(buf_cstr(&text), "\"id\"");
	yyjson_val *root = yyjson_doc_get_root(one.doc);
	for (size_t i = 0; i < ARRAY_LEN(signs); i++)
		if (json_at(yyjson_is_arr(root) ? yyjson_arr_get_first(root) : root, signs[i]))
			return true;
	return false;
}

/* Adds every definition in the directory, recursively and sorted by name. */
static int add_directory(struct cli *c, struct definitions *d, const char *dir, int depth, struct err *e)
{
	struct dirent **list = NULL;
	int count = depth < DEPTH_MAX ? scandir(dir, &list, wanted, alphasort) : -1, rc = 0;
	if (count < 0)
		return depth < DEPTH_MAX ? err_sys(e, "read directory '%s'", dir) : err_set(e, E_INVALID, "'%s' is nested too deeply", dir);
	for (int i = 0; i < count; i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, list[i]->d_name);
		/* A broken link may stand for a directory, whose apps --prune would remove. */
		if (rc == 0 && access(path, F_OK) != 0)
			rc = err_sys(e, "follow the link '%s'", path);
		else if (rc == 0 && is_directory(path))
			rc = add_directory(c, d, path, depth + 1, e);
		else if (rc == 0 && (has_extension(path, ".json") || (is_yaml(path) && is_yaml_definition(c, path))))
			rc = add_source(c, d, path, e);
		else if (rc == 0 && is_yaml(path))
			(void)fprintf(stderr, "Warning: skipped '%s': it is no definition, or a .json file has its name\n", path);
		else if (rc == 0 && strcasestr(list[i]->d_name, ".json"))
			(void)fprintf(stderr, "Warning: skipped '%s': definitions must be in files that end in .json, .yaml or .yml\n", path);
		free(list[i]);
	}
	free(list);
	return rc;
}

/* ---- the request ---- */

static void write_body(const struct definitions *d, struct buf *out)
{
	for (size_t kind = 0; kind < KIND_COUNT; kind++) {
		buf_printf(out, "%s\"%s\":[", kind == 0 ? "{" : ",", kind_names[kind]);
		buf_str(out, buf_view(&d->lists[kind]));
		buf_putc(out, ']');
	}
	buf_putc(out, '}');
}

/* `name` is the name of the set that the definitions form, or NULL. */
static int send_definitions(struct cli *c, const struct definitions *d, const char *name, bool dry_run, struct answer *out, struct err *e)
{
	AUTO_BUF struct buf body = { .max = BUF_MAX_DEFAULT }, path = BUF_INIT;
	buf_puts(&path, MARATHON "/v2/groups?partialUpdate=true");
	if (name) {
		buf_puts(&path, "&managedBy=");
		url_encode(&path, str_of(name));
	}
	buf_printf(&path, "%s%s%s", c->flags.prune ? "&prune=true" : "", dry_run ? "&dryRun=true" : "", c->flags.force ? "&force=true" : "");
	write_body(d, &body);
	return client_call(c, PUT, buf_cstr(&path), buf_cstr(&body), NULL, out, e);
}

#define UNCHANGED 2

static bool names_an_image(const struct definitions *d)
{
	AUTO_BUF struct buf body = BUF_INIT;
	write_body(d, &body);
	return strstr(buf_cstr(&body), "\"image\"") != NULL;
}

/* The dry run of apps, pods and groups. Those who apply only jobs need no rights in Marathon. */
static int compare_apps(struct cli *c, const struct definitions *d, const char *name, struct answer *out, struct err *e)
{
	if (d->count == 0 && d->plan.count > 0 && !c->flags.prune)
		return 0;
	int rc = send_definitions(c, d, name, true, out, e);
	if (rc == 0 && !json_at(answer_json(out), "changes"))   /* it would ignore partialUpdate and remove all other apps */
		return err_set(e, E_INVALID, "the Marathon of marathon.url cannot compare definitions; "
			       "use `dcos marathon app update`");
	return rc;
}

/*
 * Shows the changes. Returns 1 to proceed, UNCHANGED to proceed without a deployment, or 0 for a dry
 * run or if the user declined.
 */
static int preview(struct cli *c, struct definitions *d, const char *name, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = compare_apps(c, d, name, &a, e);
	if (rc == 0)
		rc = apply_plan_compare(c, &d->plan, name, e);
	if (rc != 0)
		return rc;
	if (c->flags.json && c->flags.dry_run) {
		apply_plan_print_json(&d->plan, answer_json(&a));
		return 0;
	}
	yyjson_val *changes = json_at(answer_json(&a), "changes"), *groups = json_at(answer_json(&a), "groupChanges");
	bool same = yyjson_arr_size(changes) + yyjson_arr_size(groups) == 0;
	size_t removed = print_changes(groups) + print_changes(changes);
	bool nothing = apply_plan_print(&d->plan) == 0 && same;
	if (same || c->flags.dry_run)
		print_ignored_fields(answer_json(&a));          /* otherwise the real request repeats them */
	if (nothing)
		puts("Nothing to change");
	if (nothing && names_an_image(d))
		(void)fputs("Images are compared by name: give new code a new tag.\n", stderr);
	if (c->flags.dry_run)
		return 0;
	removed += d->plan.removed;
	const char *what = d->plan.removed > 0 ? "of the above" : removed == 1 ? "app or pod" : "apps or pods";
	AUTO_FREE char *question = xasprintf("Remove %zu %s that no file defines any more?", removed, what);
	rc = removed > 0 ? cli_confirm(c, question, e) : 1;
	return rc > 0 && same ? UNCHANGED : rc;
}

/* Returns the set's name (heap): --name or the directory's base name. NULL if neither exists. */
static char *set_name(const struct cli *c, const char *source)
{
	AUTO_FREE char *path = is_directory(source) ? realpath(source, NULL) : NULL;
	const char *last = path ? strrchr(path, '/') + 1 : NULL;
	return c->flags.name ? xstrdup(c->flags.name) : last && *last ? xstrdup(last) : NULL;
}

/* They concern all apps together, such as a host name that another one has. */
static void warn_of_edge(struct cli *c, const struct definitions *d)
{
	AUTO_BUF struct buf sent = BUF_INIT;
	write_body(d, &sent);
	const char *label = strstr(buf_cstr(&sent), "\"HAPROXY_");
	map_each(&d->outcome.named, row)
		if (label)
			print_edge_warnings(c, row->key, label);
}

static int apply(struct cli *c, struct definitions *d, const char *name, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	int rc = preview(c, d, name, e);
	if (rc == 0 && c->flags.wait && !c->flags.dry_run)
		return err_set(e, E_CONFLICT, "nothing was applied");
	if (rc <= 0)
		return rc;
	if (apply_plan_volumes(c, &d->plan, e) != 0)
		return e->code;
	rc = rc == UNCHANGED ? 0 : send_definitions(c, d, name, false, &a, e);
	if (rc == 0)
		warn_of_edge(c, d);
	d->outcome.retries = true;
	if (rc == 0 && (d->count > 0 || a.status != 0))
		rc = tell_outcome(c, &a, &d->outcome, e);
	return rc == 0 ? apply_plan_jobs(c, &d->plan, e) : rc;
}

/* `given` has one directory, file, URL or "-" per line. */
static int add_sources(struct cli *c, struct definitions *d, const char *given, struct err *e)
{
	int rc = 0;
	for (struct str rest = str_of(given); rc == 0 && rest.p;) {
		AUTO_FREE char *source = str_dup(str_cut(&rest, '\n'));
		size_t files = d->files;
		if (!is_directory(source))
			rc = add_source(c, d, strcmp(source, "-") != 0 ? source : NULL, e);
		else
			rc = add_directory(c, d, source, 0, e);
		if (rc == 0 && d->files == files && strchr(given, '\n'))
			rc = err_set(e, E_NOTFOUND, "there is no definition in '%s' (files that end in .json or .yaml)",
				     source);
	}
	return rc;
}

/* Returns the values of -f and the arguments, one per line (heap), or NULL if there are none. */
static char *given_sources(const struct cli *c)
{
	char *all = c->flags.definitions ? xstrdup(c->flags.definitions) : NULL;
	for (size_t i = 0; i < (size_t)c->argc; i++) {
		AUTO_FREE char *before = all;
		all = before ? xasprintf("%s\n%s", before, c->args[i]) : xstrdup(c->args[i]);
	}
	return all;
}

static int cmd_apply(struct cli *c, struct err *e)
{
	struct definitions d = { .lists = { BUF_INIT, BUF_INIT, BUF_INIT }, .plan.arena = ARENA_INIT };
	AUTO_FREE char *given = given_sources(c);
	if (!given)
		return err_set(e, E_USAGE,
			       "nothing to apply: use dcos apply -f DIRECTORY (or a file, a URL, "
			       "or - for stdin)");
	AUTO_FREE char *name = set_name(c, given);
	if (c->flags.prune && !c->flags.name)
		return err_set(e, E_USAGE, "--prune removes the apps of a named set, and directory names are "
			       "not unique: to confirm the set, add --name %s", name ? name : "NAME");
	int rc = add_sources(c, &d, given, e);
	if (rc == 0 && d.count + d.plan.count == 0 && (!c->flags.prune || d.files == 0))
		rc = err_set(e, E_NOTFOUND,
			     "there is no definition in '%s' (files that end in .json or .yaml)%s", given,
			     c->flags.prune ? ", so nothing is removed. To remove the whole set, "
					      "apply a file that contains {\"apps\": []}"
					    : "");
	if (rc == 0)
		rc = apply(c, &d, name, e);
	definitions_fini(&d);
	return rc;
}

int cmd_diff(struct cli *c, struct err *e)
{
	struct definitions d = { .lists = { BUF_INIT, BUF_INIT, BUF_INIT }, .plan.arena = ARENA_INIT };
	int rc = add_source(c, &d, c->argc == 1 ? c->args[0] : NULL, e);
	c->flags.dry_run = true;
	if (rc == 0)
		rc = preview(c, &d, NULL, e);
	definitions_fini(&d);
	return rc;
}

static const struct flag apply_flags[] = {
	{ "file", FLAG_LIST, FLAG_AT(definitions), NULL, 0, 0, NULL, "directory, JSON or YAML file, a URL, or - for stdin (repeat)" },
	{ "f", FLAG_LIST, FLAG_AT(definitions), NULL, 0, 0, NULL, NULL },
	{ "prune", FLAG_BOOL, FLAG_AT(prune), "false", 0, 0, NULL, "also remove apps and jobs of --name that are in no file" },
	{ "dry-run", FLAG_BOOL, FLAG_AT(dry_run), "false", 0, 0, NULL, "only show what would change" },
	{ "name", FLAG_STRING, FLAG_AT(name), NULL, 0, 0, NULL, "name of this set of definitions (default: the directory's)" },
	FLAG_FORCE, FLAG_WAIT, FLAG_YES, FLAG_JSON, FLAG_END,
};
const struct command apply_commands[] = {
	/* words  args            min max  flags        fn         help */
	{ "apply", "[<directory|file|url>...]", 0, 10000, apply_flags, cmd_apply,
	  "Deploy apps, pods, groups, jobs and volumes from files" },
	CMD_END,
};
