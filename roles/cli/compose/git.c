/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose remote`, `production`, `follow`, `unfollow` and `previews`: clients of dist/docs/git-api.md. */
#include <stdio.h>

#include "net/base/text_file.h"
#include "net/base/parse.h"
#include "net/dom_json.h"
#include "net/http/http.h"
#include "roles/cli/compose/first_file.h"
#include "roles/cli/compose/production.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/progress.h"

#define GIT_API       "/dcos/v1/git"
#define LOOK_EVERY_US (200 * MSEC)
#define COMMIT_SHOWN  8

/* -f names files of the repository, which need not be here. Without them, a project is its folder. */
static int open_project(struct project *p, struct cli *c, struct err *e)
{
	AUTO_FREE char *cwd = getcwd(NULL, 0);
	const int rc = project_open(p, c, NEEDS_NAME, 0, e);
	if (rc != E_NOTFOUND || !cwd || !first_file_is_possible())
		return rc == E_NOTFOUND ? err_set(e, rc,
						  "there is no compose.yaml or Dockerfile here; "
						  "name the project with -p")
					: rc;
	c->flags.compose.project = xstrdup(compose_id(&p->compose, "/", strrchr(cwd, '/') + 1) + 1);
	project_close(p);
	*p = (struct project){ 0 };
	*e = (struct err){ 0 };
	return project_open(p, c, NEEDS_NAME, 0, e);
}

/* *out may hold an earlier answer. */
static int call(struct project *p, enum http_method method, const char *list, const char *query,
		const struct dom *body, struct answer *out, struct err *e)
{
	AUTO_FREE char *path = client_path(list, p->to.group, query);
	answer_fini(out);
	return client_call(p->cli, method, path, body ? project_json(body) : NULL, NULL, out, e);
}

static int get(struct project *p, struct answer *out, struct err *e)
{
	return call(p, GET, GIT_API "/projects", "?embed=logs", NULL, out, e);
}

static int get_production(struct project *p, struct answer *out, struct err *e)
{
	return call(p, GET, GIT_API "/projects", "?embed=production", NULL, out, e);
}

static int put(struct project *p, const struct dom *patch, struct answer *out, struct err *e)
{
	return call(p, PUT, GIT_API "/projects", "?embed=production", patch, out, e);
}

/*
 * The address that the user has set up, and not that of the master which has answered. But a port
 * beside the edge, which root on a server uses, is closed to laptops and forges.
 */
static const char *address_of(struct project *p, yyjson_val *project, const char *path_at)
{
	const char *own = p->cli->own_url ? p->cli->own_url : p->cli->urls[0];
	struct url parsed;
	const bool skips_edge = url_parse(own, &parsed) && parsed.port != 80 && parsed.port != 443;
	struct str url = str_of(skips_edge ? json_str(project, "publicUrl", own) : own);
	url.len -= str_ends(url, STR("/"));
	return arena_printf(&p->facts, STR_FMT "%s", STR_ARG(url), json_str(project, path_at, ""));
}

/* ---- flags become settings ---- */

/* A flag with an empty value empties the list. */
static void put_list(struct dom *patch, const char *key, const char *lines)
{
	for (struct str rest = str_of(lines); rest.p;) {
		const struct str line = str_cut(&rest, '\n');
		dom_put_text(dom_open(patch, key, DOM_LIST), NULL,
			     line.len > 0 ? arena_str(patch->arena, line) : NULL);
	}
}

static void put_amount(struct dom *patch, const char *key, double amount)
{
	if (amount > 0)
		dom_put_number(patch, key, amount);
}

static int put_file(struct dom *patch, const char *key, const char *path, struct err *e)
{
	AUTO_BUF struct buf content = { .max = LIMIT_GIT_SETTINGS_BYTES };
	if (!path)
		return 0;
	if (cli_read_file(cstr_eq(path, "-") ? NULL : path, &content, e) != 0)
		return e->code;
	struct str text = text_file_without_bom(buf_view(&content));
	while (str_ends(text, STR("\n")) || str_ends(text, STR("\r")))
		text.len--;
	if (!str_is_text(text))
		return err_set(e, E_INVALID, "'%s' is not UTF-8; save it as UTF-8", path);
	dom_put_text(patch, key, arena_str(patch->arena, str_trim(text)));
	return 0;
}

/* A flag with an empty value removes the setting. */
static void put_optional(struct dom *patch, const char *key, const char *text)
{
	if (text && !text[0])
		(void)dom_open(patch, key, DOM_NULL);
	else
		dom_put_text(patch, key, text);
}

/* PATH reads that file, PATH=FILE another one, and PATH= removes the stand-in. */
static int put_stand_ins(struct project *p, struct dom *section, struct err *e)
{
	struct compose *c = &p->compose;
	for (struct str rest = str_of(p->cli->flags.git.stand_ins); rest.p;) {
		AUTO_BUF struct buf content = { .max = LIMIT_GIT_SETTINGS_BYTES };
		struct dom *files = dom_open(section, "standIns", DOM_MAP);
		struct str from = str_cut(&rest, '\n');
		const char *given = arena_str(&p->facts, str_cut(&from, '='));
		const char *path = compose_relative(c, c->cwd, compose_path(c, c->cwd, given));
		const char *file = from.p ? arena_str(&p->facts, from) : given;
		if (!file[0])
			(void)dom_open(files, path, DOM_NULL);
		else if (cli_read_file(cstr_eq(file, "-") ? NULL : file, &content, e) != 0)
			return e->code;
		else if (!str_is_text(buf_view(&content)))
			return err_set(e, E_INVALID, "'%s' is not UTF-8; only text can stand in",
				       file);
		else
			dom_put_text(files, path, arena_strdup(&p->facts, buf_cstr(&content)));
	}
	return 0;
}

/* A variable's value is text, and YAML would read 1.10 as 1.1, or 007 as 7. */
static const char *as_typed(struct arena *a, const char *key, const char *value)
{
	const bool is_variable = strstr(key, ".environment.") || strstr(key, ".build.args.");
	const bool loses_zeros = strchr(value, '.') ? str_ends(str_of(value), STR("0"))
						    : value[0] == '0' && value[1];
	return is_variable && loses_zeros && !value[strspn(value, "0123456789.")]
		       ? arena_printf(a, "\"%s\"", value)
		       : value;
}

/* A key without '=' drops its change. */
static void put_changes(struct dom *patch, const char *lines)
{
	for (struct str rest = str_of(lines); rest.p;) {
		struct dom *changes = dom_open(patch, "set", DOM_MAP);
		struct str value = str_cut(&rest, '\n');
		const char *key = arena_str(patch->arena, str_cut(&value, '='));
		if (value.p)
			dom_put_text(changes, key,
				     as_typed(patch->arena, key, arena_str(patch->arena, value)));
		else
			(void)dom_open(changes, key, DOM_NULL);
	}
}

static struct dom *common_settings(struct project *p)
{
	const struct cli_flags *f = &p->cli->flags;
	struct dom *patch = dom_new(&p->facts, DOM_MAP);
	dom_put_text(patch, "branch", f->git.branch);
	put_list(patch, "domains", f->compose.domains);
	put_list(patch, "files", f->git.files);
	put_list(patch, "profiles", f->compose.profiles);
	put_list(patch, "volumes", f->compose.mounts);
	put_optional(patch, "dockerfile", f->git.dockerfile);
	put_optional(patch, "context", f->git.context);
	put_optional(patch, "images", f->git.images);
	put_optional(patch, "target", f->git.target);
	put_optional(patch, "preStart", f->git.pre_start);
	put_list(patch, "buildArgs", f->build_args);
	put_changes(patch, f->env);
	put_list(patch, "databases", f->git.databases);
	put_list(patch, "generate", f->git.generate);
	return patch;
}

/* ---- showing and waiting ---- */

static yyjson_val *production_of(yyjson_val *project)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(project, "deployments"), i, n, row)
		if (!json_bool(row, "preview", false))
			return row;
	return NULL;
}

static bool is_in(yyjson_val *row, const char *state)
{
	return cstr_eq(json_str(row, "state", ""), state);
}

/* The commit of production that waits for its checks, or NULL. */
static yyjson_val *waiting_of(yyjson_val *project)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(project, "deployments"), i, n, row)
		if (!json_bool(row, "preview", false) && is_in(row, "waiting"))
			return row;
	return NULL;
}

/* The cluster keeps only a log's end, so the new text begins with some last lines of the old one. */
static void print_news(struct buf *printed, const char *log)
{
	struct str overlap = buf_view(printed);
	while (overlap.len > 0 && !str_starts(str_of(log), overlap))
		(void)str_cut(&overlap, '\n');
	(void)fputs(log + overlap.len, stderr);
	buf_reset(printed);
	buf_puts(printed, log);
}

/* Waits until the leader has nothing left to do. `since`: production's log is shown unless it began then. */
static int await(struct project *p, const char *since, struct answer *a, struct err *e)
{
	AUTO_BUF struct buf printed = BUF_INIT;
	client_begin_wait(p->cli, cli_wait_end_us(p->cli));
	while (!p->cli->interrupted && get(p, a, e) == 0) {
		yyjson_val *row = production_of(answer_json(a));
		const char *trouble = json_str(answer_json(a), "trouble", NULL);
		if (since && !cstr_eq(json_str(row, "time", ""), since))
			print_news(&printed, json_str(row, "log", ""));
		if (!json_bool(answer_json(a), "checking", false))
			return trouble ? err_set(e, E_CONFLICT, "%s", trouble) : 0;
		client_pause(p->cli, LOOK_EVERY_US);
	}
	return p->cli->interrupted ? err_set(e, E_CLOSED,
					     "the cluster goes on; see `dcos compose follow` or "
					     "`previews list`")
				   : e->code;
}

static void print_rows(struct project *p, yyjson_val *project, bool only_previews)
{
	struct table *t = table_new("<BRANCH|<COMMIT|<STATE|<PROJECT|<HOST|~NOTE");
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(project, "deployments"), i, n, row) {
		const char *note = json_str(row, "reason",
					    json_str(row, "warning", json_str(row, "message", "")));
		const char *commit =
			arena_printf(&p->facts, "%.*s", COMMIT_SHOWN, json_str(row, "commit", ""));
		if (!only_previews || json_bool(row, "preview", false))
			table_add(t, (const char *[]){ json_str(row, "branch", ""), commit,
						       json_str(row, "state", ""),
						       json_str(row, "project", ""),
						       json_str(row, "host", ""), note });
	}
	table_print(t);
	table_free(t);
}

static void print_failures(yyjson_val *project)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(project, "deployments"), i, n, row)
		if (is_in(row, "failed") && json_str(row, "log", "")[0])
			printf("\n%s has failed:\n%s", json_str(row, "branch", ""),
			       json_str(row, "log", ""));
}

static void print_repository(struct project *p, yyjson_val *project)
{
	printf("%s follows %s, and looks every %lld s\n", p->name,
	       json_str(project, "repository.url", ""),
	       (long long)json_int(project, "repository.pollSeconds", 0));
	if (json_at(project, "webhook"))
		printf("To deploy at once, add a webhook for pushes and pull requests:\n  Address  "
		       "%s\n  Secret   %s\n",
		       address_of(p, project, "webhook.path"),
		       json_str(project, "webhook.secret", ""));
	else if (!json_at(project, "repository.forge"))
		puts("For webhooks and statuses, add --forge github, gitlab or gitea");
	(void)fflush(stdout);
}

/* ---- remote and follow ---- */

/* Stores the patch, and prints what it has changed. */
static int change(struct project *p, const struct dom *patch, struct answer *out, struct err *e)
{
	AUTO_ANSWER struct answer before = { 0 };
	(void)get_production(p, &before, &(struct err){ 0 }); /* a new project has none */
	if (put(p, patch, out, e) != 0)
		return e->code;
	yyjson_val *after = answer_json(out);
	if (!production_print_changes(answer_json(&before), after) ||
	    !json_at(after, "production") || !json_at(production_of(after), "deployed"))
		return 0;
	if (json_at(after, "repository") && !waiting_of(after))
		(void)fputs("The newest commit is now deployed again\n", stderr);
	else
		(void)fprintf(
			stderr,
			"The next commit applies this change, or `%s production apply` does now\n",
			project_command(p));
	return 0;
}

static int add_advice(struct project *p, struct dom *patch, struct answer *a, struct err *e)
{
	const char *id = p->cli->flags.git.advice;
	if (!id)
		return 0;
	if (patch->first)
		return err_set(e, E_USAGE,
			       "--advice was tried without other settings; give it alone");
	if (get(p, a, e) != 0)
		return e->code;
	const struct dom *advice = dom_json_read(&p->facts, json_at(answer_json(a), "advice"));
	if (!cstr_eq(dom_text(advice, "id", ""), id))
		return err_set(
			e, E_CONFLICT,
			"the advice %.20s is gone, because a push or a change of the settings "
			"came after it; push again for new advice",
			id);
	dom_each(dom_find(advice, "settings"), setting)
		dom_put(patch, arena_strdup(&p->facts, setting->key), dom_copy(setting));
	return 0;
}

static int cmd_remote(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_project(&p, c, e) != 0)
		return e->code;
	struct dom *patch = common_settings(&p);
	if (put_stand_ins(&p, patch, e) != 0 || add_advice(&p, patch, &a, e) != 0)
		return e->code;
	const bool is_known = !patch->first && get(&p, &a, &(struct err){ 0 }) == 0;
	dom_put_text(patch, "name", p.name);
	if (!is_known && change(&p, patch, &a, e) != 0)
		return e->code;
	puts(address_of(&p, answer_json(&a), "remotePath"));
	return 0;
}

static int show_following(struct project *p, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (get(p, &a, e) != 0)
		return e->code;
	yyjson_val *project = answer_json(&a);
	if (p->cli->flags.json) {
		print_json(project);
		return 0;
	}
	if (json_at(project, "repository"))
		print_repository(p, project);
	else
		printf("%s follows no repository, and takes pushes at %s\n", p->name,
		       address_of(p, project, "remotePath"));
	print_rows(p, project, false);
	print_failures(project);
	return json_at(project, "trouble")
		       ? err_set(e, E_CONFLICT, "%s", json_str(project, "trouble", ""))
		       : 0;
}

/* Even an empty patch replaces a deploy token that was revoked. */
static int change_following(struct project *p, const struct dom *patch, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const struct cli_flags *f = &p->cli->flags;
	(void)get(p, &a, &(struct err){ 0 }); /* a new project has none */
	const char *since =
		arena_strdup(&p->facts, json_str(production_of(answer_json(&a)), "time", ""));
	if (change(p, patch, &a, e) != 0)
		return e->code;
	if (patch->first && json_at(answer_json(&a), "repository"))
		print_repository(p, answer_json(&a));
	if ((f->force || f->yes || !patch->first) && call(p, POST, GIT_API "/checks",
							  f->force ? "?force=true"
							  : f->yes ? "?yes=true"
								   : "?retry=true",
							  NULL, &a, e) != 0)
		return e->code;
	if (await(p, since, &a, e) != 0)
		return e->code;
	yyjson_val *row = production_of(answer_json(&a));
	yyjson_val *held = waiting_of(answer_json(&a));
	if (held)
		printf("%.*s waits: %s\n", COMMIT_SHOWN, json_str(held, "commit", ""),
		       json_str(held, "reason", ""));
	if (json_at(row, "warning"))
		(void)fprintf(stderr, "Warning: %s\n", json_str(row, "warning", ""));
	return is_in(row, "failed") ? err_set(e, E_CONFLICT,
					      "%.*s was not deployed; push a correction, or run "
					      "`dcos compose follow --retry`",
					      COMMIT_SHOWN, json_str(row, "commit", ""))
				    : 0;
}

static int cmd_follow(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	const struct cli_flags *f = &c->flags;
	if (open_project(&p, c, e) != 0)
		return e->code;
	struct dom *patch = common_settings(&p), *repository = dom_new(&p.facts, DOM_MAP);
	if (c->argc > 0) {
		dom_put_text(patch, "name", p.name);
		dom_put_text(repository, "url", c->args[0]);
	}
	dom_put_text(repository, "forge", f->git.forge);
	put_amount(repository, "pollSeconds", (double)f->git.poll_us / SEC);
	put_list(repository, "allow", f->git.allow);
	put_list(repository, "waitFor", f->git.wait_for);
	if (put_stand_ins(&p, patch, e) != 0 ||
	    put_file(repository, "token", f->git.token_file, e) != 0 ||
	    put_file(repository, "authority", f->git.ca_file, e) != 0)
		return e->code;
	if (repository->first)
		dom_put(patch, "repository", repository);
	return patch->first || f->git.retry || f->force || f->yes ? change_following(&p, patch, e)
								  : show_following(&p, e);
}

/* ---- the production file ---- */

static int open_production(struct project *p, struct cli *c, struct answer *out, struct err *e)
{
	if (open_project(p, c, e) != 0 || get_production(p, out, e) != 0)
		return e->code;
	if (!json_at(answer_json(out), "production"))
		return err_set(
			e, E_DENIED,
			"the production file needs masters of 0.6.0 and the right to update %s; "
			"see `dcos-node help git-production`",
			p->to.group);
	if (!json_bool(answer_json(out), "production.chosen", false) && !c->flags.git.files)
		return err_set(
			e, E_CONFLICT,
			"no push has shown yet whether %s has Compose files or only a Dockerfile; "
			"run `git push -o dry-run` first",
			p->name);
	return 0;
}

static int cmd_production_show(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_production(&p, c, &a, e) != 0)
		return e->code;
	if (c->flags.json)
		print_json(json_at(answer_json(&a), "production"));
	else
		production_print(answer_json(&a));
	return 0;
}

/* `shown` is the file as the user has read it. */
static int store_production(struct project *p, yyjson_val *shown, const char *path, struct err *e)
{
	AUTO_BUF struct buf content = { .max = LIMIT_GIT_SETTINGS_BYTES }, text = BUF_INIT;
	AUTO_ANSWER struct answer a = { 0 };
	if (cli_read_file(cstr_eq(path, "-") ? NULL : path, &content, e) != 0)
		return e->code;
	struct str rest = buf_view(&content);
	if (!str_is_text(rest))
		return err_set(e, E_INVALID, "'%s' is not UTF-8; save it as UTF-8", path);
	if (rest.len == 0)
		return err_set(e, E_INVALID,
			       "'%s' is empty; to drop all edits, run `%s production reset`", path,
			       project_command(p));
	for (rest = text_file_without_bom(rest); rest.len > 0;) {
		const struct str line = str_cut(&rest, '\n');
		buf_printf(&text, "%.*s\n", (int)(line.len - str_ends(line, STR("\r"))), line.p);
	}
	struct dom *patch = common_settings(p);
	/* To look at the file in an editor is not to approve of another user's text. */
	const bool adopts =
		json_at(shown, "editors.0") && cstr_eq(p->cli->command, "compose production set");
	const bool has_files = dom_first(dom_find(patch, "files"));
	if (!cstr_eq(buf_cstr(&text), json_str(shown, "text", "")) || adopts) {
		struct dom *file = dom_open(patch, "production", DOM_MAP);
		dom_put_text(file, "text", buf_cstr(&text));
		dom_put_bool(file, "whole", json_bool(shown, "whole", false) && !has_files);
		dom_put_text(file, "version", has_files ? NULL : json_str(shown, "version", NULL));
	}
	if (!patch->first)
		puts("Nothing to change");
	return patch->first ? change(p, patch, &a, e) : 0;
}

static int cmd_production_set(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_production(&p, c, &a, e) != 0)
		return e->code;
	return store_production(&p, json_at(answer_json(&a), "production"), c->args[0], e);
}

static int cmd_production_edit(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	const char *path = "";
	if (open_production(&p, c, &a, e) != 0 ||
	    production_run_editor(&p.facts, json_str(answer_json(&a), "production.text", ""), &path,
				  e) != 0)
		return e->code;
	if (store_production(&p, json_at(answer_json(&a), "production"), path, e) == 0)
		return unlink(path) == 0 ? 0 : err_sys(e, "remove %s", path);
	(void)fprintf(stderr, "Your text is kept in %s; `%s production set %s` stores it\n", path,
		      project_command(&p), path);
	return e->code;
}

static int cmd_production_reset(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_production(&p, c, &a, e) != 0)
		return e->code;
	struct dom *patch = dom_new(&p.facts, DOM_MAP);
	(void)dom_open(patch, "production", DOM_NULL);
	return change(&p, patch, &a, e);
}

static int cmd_production_apply(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_production(&p, c, &a, e) != 0)
		return e->code;
	const char *since =
		arena_strdup(&p.facts, json_str(production_of(answer_json(&a)), "time", ""));
	if (call(&p, POST, GIT_API "/checks",
		 c->flags.force ? "?apply=true&force=true"
		 : c->flags.yes ? "?apply=true&yes=true"
				: "?apply=true",
		 NULL, &a, e) != 0 ||
	    await(&p, since, &a, e) != 0)
		return e->code;
	yyjson_val *row = production_of(answer_json(&a));
	if (cstr_eq(json_str(row, "time", ""), since))
		return err_set(
			e, E_CONFLICT, "%s",
			json_str(answer_json(&a), "notApplied",
				 waiting_of(answer_json(&a))
					 ? "the project does not run its last followed commit, as "
					   "after a rollback; the commit that waits for its "
					   "checks will take the change"
					 : "no deployment has begun; see `dcos compose follow`"));
	return is_in(row, "succeeded")
		       ? 0
		       : err_set(e, E_CONFLICT,
				 "the deployment has not succeeded; `%s follow` shows its state",
				 project_command(&p));
}

/* ---- endings ---- */

/* A repository that cannot be read does not hinder a removal. branch NULL: of all previews. */
static int await_removal(struct project *p, const char *branch, struct answer *a, struct err *e)
{
	yyjson_val *row;
	size_t i, n;
	const int rc = await(p, NULL, a, e);
	if (rc != 0 && rc != E_CONFLICT)
		return rc;
	const char *trouble = json_str(answer_json(a), "trouble", "it has a new commit");
	yyjson_arr_foreach(json_at(answer_json(a), "deployments"), i, n, row)
		if (json_at(row, "host") &&
		    (!branch || cstr_eq(json_str(row, "branch", ""), branch)))
			return err_set(e, E_CONFLICT, "the preview of %s is still there: %s",
				       json_str(row, "branch", ""),
				       json_str(row, "reason", trouble));
	return 0;
}

static int turn_off(struct cli *c, bool with_following, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_project(&p, c, e) != 0 || get(&p, &a, e) != 0)
		return e->code;
	struct dom *patch = dom_new(&p.facts, DOM_MAP);
	(void)dom_open(patch, "previews", DOM_NULL);
	if (with_following)
		(void)dom_open(patch, "repository", DOM_NULL);
	if (put(&p, patch, &a, e) != 0 || await_removal(&p, NULL, &a, e) != 0)
		return e->code;
	printf("%s %shas no previews; its own services stay\n", p.name,
	       with_following ? "follows no repository and " : "");
	return 0;
}

static int cmd_unfollow(struct cli *c, struct err *e)
{
	return turn_off(c, true, e);
}

static int cmd_previews_off(struct cli *c, struct err *e)
{
	return turn_off(c, false, e);
}

static int cmd_previews_remove(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf query = BUF_INIT;
	buf_puts(&query, "?branch=");
	url_encode(&query, str_of(c->args[0]));
	if (open_project(&p, c, e) != 0 ||
	    call(&p, DELETE, GIT_API "/previews", buf_cstr(&query), NULL, &a, e) != 0 ||
	    await_removal(&p, c->args[0], &a, e) != 0)
		return e->code;
	printf("The preview of %s is removed, until the branch gets a new commit\n", c->args[0]);
	return 0;
}

/* ---- previews ---- */

static int put_variables(struct dom *variables, const struct cli_flags *f, struct err *e)
{
	struct arena *a = variables->arena;
	for (struct str rest = str_of(f->env); rest.p;) {
		struct str value = str_cut(&rest, '\n');
		const char *name = arena_str(a, str_cut(&value, '='));
		if (!dom_put_text(variables, name, value.p ? arena_str(a, value) : getenv(name)))
			return err_set(e, E_USAGE,
				       "%s has no value; write %s=VALUE, or export it first", name,
				       name);
	}
	for (struct str rest = str_of(f->git.unset), name; parse_item(&rest, &name);)
		(void)dom_open(variables, arena_str(a, name), DOM_NULL);
	return 0;
}

static int cmd_previews_on(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	const struct cli_flags *f = &c->flags;
	if (open_project(&p, c, e) != 0)
		return e->code;
	struct dom *patch = dom_new(&p.facts, DOM_MAP),
		   *previews = dom_open(patch, "previews", DOM_MAP);
	dom_put_text(previews, "domain", c->argc > 0 ? c->args[0] : NULL);
	dom_put_text(previews, "of", f->git.of);
	put_amount(previews, "days", (double)f->git.life_us / DAY);
	put_amount(previews, "max", (double)f->git.most);
	put_amount(previews, "perWeek", (double)f->git.per_week);
	put_list(previews, "inherit", f->git.inherit);
	put_list(previews, "allow", f->git.allow);
	if (put_variables(dom_open(previews, "variables", DOM_MAP), f, e) != 0 ||
	    put_stand_ins(&p, previews, e) != 0 || put(&p, patch, &a, e) != 0)
		return e->code;
	yyjson_val *set = json_at(answer_json(&a), "previews");
	printf("Up to %lld %s get a preview at BRANCH.%s, for %g days after their last commit\n",
	       (long long)json_int(set, "max", 0),
	       cstr_eq(json_str(set, "of", ""), "pulls") ? "pull requests" : "branches",
	       json_str(set, "domain", ""), json_num(set, "days", 0));
	if (!json_at(answer_json(&a), "repository"))
		printf("Push them with a token from `%s token create NAME --previews`\n",
		       project_command(&p));
	(void)fflush(stdout);
	return await(&p, NULL, &a, e);
}

static int cmd_previews_list(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	if (open_project(&p, c, e) != 0 || get(&p, &a, e) != 0)
		return e->code;
	struct dom *rows = dom_json_read(&p.facts, json_at(answer_json(&a), "deployments"));
	dom_each(rows, row)
		if (!dom_true(row, "preview"))
			dom_remove(rows, row);
	if (c->flags.json)
		print_json(dom_json_value(&p.facts, rows));
	else if (rows->first || json_at(answer_json(&a), "previews"))
		print_rows(&p, answer_json(&a), true);
	else
		puts("Previews are off; `dcos compose previews on DOMAIN` turns them on");
	return 0;
}

/* clang-format off */
#define VALUE(name, field, help)  { name, FLAG_STRING, FLAG_AT(field), NULL, 0, 0, NULL, help }
#define VALUES(name, field, help) { name, FLAG_LIST,   FLAG_AT(field), NULL, 0, 0, NULL, help }
#define PROJECT \
	VALUE("project-name", compose.project, "the project's name (default: its directory's)"), VALUE("p", compose.project, NULL), \
	VALUE("group", compose.group, "group above the project's own; or DCOS_COMPOSE_GROUP")
#define STAND_IN VALUES("stand-in", git.stand_ins, "PATH[=FILE]: store a file that git ignores (repeat)")
#define SETTINGS \
	VALUE("branch", git.branch, "the branch of production"), \
	VALUES("domain", compose.domains, "[SERVICE=]HOST[:PORT]: a public name (repeat)"), \
	VALUES("file", git.files, "Compose file, from the top of the repository (repeat)"), VALUES("f", git.files, NULL), \
	STAND_IN, \
	VALUES("set", env, "SERVICE.KEY=[VALUE]: change or remove a key (repeat)"), \
	VALUES("generate", git.generate, "a variable that gets a random value unless it has one (repeat)"), \
	VALUE("images", git.images, "published: commits need not be built; built: they must"), \
	VALUE("dockerfile", git.dockerfile, "deploy this Dockerfile, and no Compose file"), \
	VALUE("context", git.context, "the directory of its build (at first the top)"), \
	VALUE("target", git.target, "its stage (at first the last)"), \
	VALUES("build-arg", build_args, "a stored variable for one of its ARGs (repeat)"), \
	VALUE("pre-start", git.pre_start, "shell command to run before each new version"), \
	VALUES("database", git.databases, "[VARIABLE=]NAME: a package whose URL it gets (repeat)"), \
	VALUES("volume", compose.mounts, "directory that a lone Dockerfile's service keeps (repeat)"), \
	VALUES("profile", compose.profiles, "also the services of this profile (repeat)")

static const struct flag project_flags[] = { PROJECT, FLAG_END };
static const struct flag list_flags[] = { FLAG_JSON, PROJECT, FLAG_END };
static const struct flag remote_flags[] = {
	VALUE("advice", git.advice, "make the edits that the last push has listed under this id"),
	SETTINGS, PROJECT, FLAG_END,
};
static const struct flag source_flags[] = {
	VALUES("file", git.files, "Compose file of the repository that it applies to (repeat)"), VALUES("f", git.files, NULL),
	VALUES("profile", compose.profiles, "also the services of this profile (repeat)"),
	PROJECT, FLAG_END,
};
static const struct flag apply_flags[] = {
	{ "yes", FLAG_BOOL, FLAG_AT(yes), "false", 0, 0, NULL, "as `git push -o yes`" },
	{ "force", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "as `git push -o force`" },
	PROJECT, FLAG_END,
};
static const struct flag follow_flags[] = {
	VALUE("forge", git.forge, "github, gitlab or gitea, for a server of your own"),
	VALUE("token-file", git.token_file, "file with the forge's access token, or - for stdin"),
	VALUE("ca-file", git.ca_file, "the forge's private certificate authority"),
	{ "poll", FLAG_DURATION, FLAG_AT(git.poll_us), "0", 0, DAY, NULL, "time between looks (at first 1m)" },
	VALUES("allow", git.allow, "a further right of commits, as for a deploy token (repeat)"),
	VALUES("wait-for", git.wait_for, "a check of CI that each commit must pass (repeat)"),
	{ "retry", FLAG_BOOL, FLAG_AT(git.retry), "false", 0, 0, NULL, "deploy the newest commits again" },
	{ "yes", FLAG_BOOL, FLAG_AT(yes), "false", 0, 0, NULL, "the same, with --yes of `up`" },
	{ "force", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "the same, with --force of `up`" },
	SETTINGS, FLAG_JSON, PROJECT, FLAG_END,
};
static const struct flag previews_flags[] = {
	VALUE("of", git.of, "pulls or branches (at first pulls, if a forge lists them)"),
	VALUES("env", env, "NAME=VALUE for every preview (repeat)"), VALUES("e", env, NULL),
	STAND_IN,
	VALUES("unset", git.unset, "remove such a variable (repeat)"),
	VALUES("inherit", git.inherit, "a stored variable of production to pass on (repeat)"),
	VALUES("allow", git.allow, "a further right of previews, as for a deploy token (repeat)"),
	{ "life", FLAG_DURATION, FLAG_AT(git.life_us), "0", 0, 365 * DAY, NULL, "time after the last commit (at first 7days)" },
	{ "max", FLAG_INT, FLAG_AT(git.most), "0", 0, LIMIT_GIT_PREVIEWS, NULL, "previews at a time (at first 5)" },
	{ "per-week", FLAG_INT, FLAG_AT(git.per_week), "0", 0, LIMIT_GIT_BRANCHES, NULL, "new host names a week (at first 20)" },
	PROJECT, FLAG_END,
};

const struct command git_commands[] = {
	{ "compose follow",          "[<url>]",    0, 1, follow_flags,   cmd_follow,          "Deploy each new commit of a repository, or show how that goes" },
	{ "compose previews",        "",           0, 0, NULL,           NULL,                "Give branches or pull requests a site of their own" },
	{ "compose previews list",   "",           0, 0, list_flags,     cmd_previews_list,   "List the previews" },
	{ "compose previews off",    "",           0, 0, project_flags,  cmd_previews_off,    "Remove all previews, and make no more" },
	{ "compose previews on",     "[<domain>]", 0, 1, previews_flags, cmd_previews_on,     "Make previews below a domain, or change their settings" },
	{ "compose previews remove", "<branch>",   1, 1, project_flags,  cmd_previews_remove, "Remove one preview with its volumes" },
	{ "compose production",       "",          0, 0, NULL,           NULL,                 "Read and change the Compose file that pushes deploy" },
	{ "compose production apply", "",          0, 0, apply_flags,    cmd_production_apply, "Deploy the running commit with the present file" },
	{ "compose production edit",  "",          0, 0, project_flags,  cmd_production_edit,  "Change the file in your editor" },
	{ "compose production reset", "",          0, 0, project_flags,  cmd_production_reset, "Drop the recipe and all edits, except by flags of `remote`" },
	{ "compose production set",   "<file>",    1, 1, source_flags,   cmd_production_set,   "Replace the file; - reads standard input" },
	{ "compose production show",  "",          0, 0, list_flags,     cmd_production_show,  "Print the file, and what it applies to" },
	{ "compose remote",          "",           0, 0, remote_flags,   cmd_remote,          "Print the address to which `git push` deploys" },
	{ "compose unfollow",        "",           0, 0, project_flags,  cmd_unfollow,        "Stop following the repository, and remove the previews" },
	CMD_END,
};
/* clang-format on */
