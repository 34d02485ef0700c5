/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The source of a push is the repository's Compose files, its Dockerfile, or a recipe. The settings choose
 * it; else it is that of the last push; else the commit shows it. Each push writes the recipe anew
 * until one has run; from then on the stored text counts. A whole production file stands in
 * for compose.yaml, and an override lies outside of the tree, so no build sees either.
 */
#include "net/base/shell.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/exposed.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review.h"
#include "roles/master/git/job/job.h"
#include "roles/master/git/model/production.h"

#define USUAL_PORT    80
#define DEPTHS        3 /* a Compose file that lies deeper is rather an example */
#define WHOLE_NAME    "compose.yaml"
#define OVERRIDE_PATH "/production.yaml"

static const char *find_in_tree(struct git_job *j, const char *path)
{
	return git_checkout_resolve(j, arena_printf(&j->arena, GIT_TREE "/%s", path));
}

static bool is_supplied(struct git_job *j, const char *path)
{
	return find_in_tree(j, path) || dom_find(dom_at(j->record, "settings.standIns"), path);
}

static const char *find_compose_file(struct git_job *j, const char *infix)
{
	static const char *const names[][2] = { { "compose", "yaml" },
						{ "compose", "yml" },
						{ "docker-compose", "yml" },
						{ "docker-compose", "yaml" } };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *name =
			arena_printf(&j->arena, "%s%s.%s", names[i][0], infix, names[i][1]);
		if (is_supplied(j, name))
			return name;
	}
	return NULL;
}

/* The load reports a file that cannot be read. */
static bool is_blank(struct git_job *j, const char *path)
{
	struct str text;
	return !dom_find(dom_at(j->record, "settings.standIns"), path) &&
	       git_checkout_disk(j).read(j, &j->arena,
					 arena_printf(&j->arena, GIT_TREE "/%s", path), &text,
					 &(struct err){ 0 }) == 0 &&
	       review_is_blank(text);
}

static struct dom *values_of(const struct git_call *call, const char *flag)
{
	struct dom *values = dom_new(call->words->arena, DOM_LIST);
	dom_each(call->words, word)
		if (cstr_starts(word->text, flag))
			dom_put_text(values, NULL, word->text + strlen(flag));
	return values;
}

static const char *command_of(const struct git_call *call)
{
	return dom_text(call->inherited, "command", "");
}

/* ---- the recipe ---- */

static struct recipe_request request_for(struct git_job *j, const struct git_estate *from,
					 const char *directory)
{
	AUTO_COMPOSE struct compose paths;
	compose_init(&paths, &(struct compose_disk){ 0 }, GIT_TREE);
	return (struct recipe_request){
		.disk = git_checkout_disk(j),
		.top = arena_strdup(&j->arena, compose_path(&paths, GIT_TREE, directory)),
		.index = git_checkout_index(j),
		.variables = dom_json_read(&j->arena, json_at(from->project, "variables.stored")),
	};
}

static int write_recipe(struct git_job *j, const struct git_estate *from, const char *directory,
			const char **out, struct err *e)
{
	const struct recipe_request request = request_for(j, from, directory);
	return recipe_write(&j->arena, &request, out, e);
}

static const char *context_of(const struct git_job *j)
{
	return dom_text(j->record, "settings.context", ".");
}

static bool has_run_whole_file(const struct git_estate *from)
{
	yyjson_val *release;
	size_t i, n;
	yyjson_arr_foreach(json_at(from->project, "releases"), i, n, release)
		if (cstr_eq(json_str(release, "state", ""), "succeeded") &&
		    yyjson_obj_size(json_at(release, "services")) > 0)
			return from->had_dockerfile;
	return false;
}

/* A stored recipe hides what the repository has declared since, so the push says that. */
static int compare_recipe(struct git_job *j, const struct git_estate *from,
			  const struct git_call *call, struct err *e)
{
	const bool is_edited = dom_at(j->record, "settings.production");
	const char *file = find_compose_file(j, ""), *fresh = NULL;
	if (!is_edited && (file || find_in_tree(j, "Dockerfile")))
		git_leader_say(j,
			       "Warning: %s is not used, because the project runs from its recipe; "
			       "`%s remote %s %s` changes that",
			       file ? file : "Dockerfile", command_of(call),
			       file ? "-f" : "--dockerfile", file ? file : "Dockerfile");
	const char *stored = dom_text(j->record, "settings.recipe", "");
	const int rc = write_recipe(j, from, context_of(j), &fresh, &(struct err){ 0 });
	const struct dom *edited =
		production_build(&j->arena, dom_text(j->record, "settings.production.text", ""));
	if (recipe_publishes_files(stored) && (rc != 0 || !recipe_publishes_files(fresh)) &&
	    (!is_edited || recipe_publishes_files(dom_text(edited, "inline", ""))) && !from->forces)
		return err_set(e, E_INVALID,
			       "the commit is no longer a plain static site, and the stored recipe "
			       "would publish its files; to get a new recipe, run `%s production "
			       "reset`, or push with -o force",
			       command_of(call));
	if (from->is_preview || rc != 0 || cstr_eq(fresh, stored))
		return 0;
	git_leader_say(j,
		       "Warning: the stored recipe is used, though this commit would get another:\n"
		       "%s\nTo take that one, run `%s production %s`%s",
		       recipe_indented(&j->arena, fresh), command_of(call),
		       is_edited ? "edit" : "reset",
		       is_edited ? ", and write $$ for each $" : ", and deploy again");
	return is_edited ? git_leader_save_recipe(j, fresh, e) : 0; /* so it is said once */
}

static bool has_inner_server(struct git_job *j, const struct git_estate *from)
{
	const struct recipe_request request = request_for(j, from, ".");
	return !from->is_preview && !from->pushed_at && !dom_at(j->record, "settings.context") &&
	       recipe_find_inner_server(&j->arena, &request);
}

/* ---- choosing ---- */

static void add_edit(struct dom *premise, const char *flag, const char *value)
{
	struct dom *edit = dom_open(dom_open(premise, "edits", DOM_LIST), NULL, DOM_MAP);
	dom_put_text(edit, "flag", flag);
	dom_put_text(edit, "value", value);
	dom_put_bool(edit, "assumed", true);
}

/* NULL for the top. */
static const char *context_for(struct git_job *j, const char *dockerfile)
{
	const struct review r = { .disk = git_checkout_disk(j),
				  .arena = &j->arena,
				  .index = git_checkout_index(j) };
	const char *context = review_find_context(
		&r, GIT_TREE, arena_printf(&j->arena, GIT_TREE "/%s", dockerfile));
	return cstr_eq(context, GIT_TREE) ? NULL : context + strlen(GIT_TREE "/");
}

/*
 * The commit has one source, but not at its top. The push is refused, and plans as if the user had chosen
 * that source, so that one command has this choice and all further advice (compose/review/review.h).
 */
static void assume_source(struct git_job *j, const struct git_call *call, const char *file,
			  const char *dockerfile, const char *directory)
{
	struct dom *settings = dom_open(j->record, "settings", DOM_MAP);
	struct dom *premise = dom_open(call->stand_ins, "premise", DOM_MAP);
	const char *source = file ? file : dockerfile ? dockerfile : directory;
	dom_put_text(premise, "message", "the commit has no compose.yaml or Dockerfile at its top");
	dom_put_text(premise, "effect", arena_printf(&j->arena, "deploy %s", source));
	directory = dockerfile ? context_for(j, dockerfile) : directory;
	if (file) {
		add_edit(premise, "-f", file);
		dom_put_text(call->words, NULL, arena_printf(&j->arena, "--file=%s", file));
	}
	if (dom_put_text(settings, "dockerfile", dockerfile))
		add_edit(premise, "--dockerfile", dockerfile);
	if (dom_put_text(settings, "context", directory))
		add_edit(premise, "--context", directory);
}

/*
 * The outermost file with a plain name, beside which the review finds one for production; else the
 * one for production. NULL if there are several.
 */
static const char *main_file_of(const struct dom *files)
{
	const char *found = NULL;
	unsigned best = 0;
	dom_each(files, file) {
		unsigned rank = strstr(file->text, "compose.y") ? 2 * DEPTHS
				: strstr(file->text, "prod")    ? DEPTHS
								: 0;
		for (const char *at = file->text; rank > 0 && (at = strchr(at, '/')); at++)
			rank--;
		found = rank > best ? file->text : rank == best ? NULL : found;
		best = MAX(best, rank);
	}
	return files->count == 1 ? files->first->text : found;
}

/* Without empty files, and without those for development unless there are no others. */
static const struct dom *find_sources(struct git_job *j, const char *pattern)
{
	struct dom *all = dom_new(&j->arena, DOM_LIST), *meant = dom_copy(all);
	dom_each(git_checkout_find(j, GIT_WORDS(pattern)), file)
		if (!is_blank(j, file->text)) {
			dom_put_text(all, NULL, file->text);
			dom_put_text(meant, NULL,
				     review_is_for_development(file->text) ? NULL : file->text);
		}
	return meant->first ? meant : all;
}

/* Where names cannot tell which of several files is for production, the user chooses. */
static int refuse_empty_top(struct git_job *j, const struct git_estate *from,
			    const struct git_call *call, struct err *e)
{
	const char *command = command_of(call);
	const struct dom *files = find_sources(j, "**/*compose*.y*ml"),
			 *dockerfiles = find_sources(j, "**/*[Dd]ockerfile*");
	const struct recipe_request request = request_for(j, from, ".");
	const struct recipe_layout layout = recipe_find_layout(&j->arena, &request);
	/* The advice adds the pages that lie beside a program. */
	const struct dom *found =
		layout.programs->first || dockerfiles->first ? layout.programs : layout.sites;
	const char *directory = !files->first && found->count == 1 ? found->first->text : NULL;
	const char *inner = directory ? arena_printf(&j->arena, "%s/Dockerfile", directory) : NULL;
	const char *only = files->first                             ? main_file_of(files)
			   : inner && dom_lists(dockerfiles, inner) ? inner
			   : dockerfiles->count == 1                ? dockerfiles->first->text
								    : NULL;
	directory = only ? NULL : directory;
	if ((only ? find_in_tree(j, only) : directory) && !from->is_preview && !from->pushed_at &&
	    !dom_at(j->record, "settings.context"))
		assume_source(j, call, files->first ? only : NULL, files->first ? NULL : only,
			      directory);
	if (directory)
		return err_set(e, E_INVALID,
			       "the application is not at the top of the commit; run `%s remote "
			       "--context %s`",
			       command, shell_quote(&j->arena, directory));
	if (!files->first && !dockerfiles->first)
		return err_set(
			e, E_INVALID,
			"the commit has no compose.yaml or Dockerfile, and no static site or "
			"Node, Python or PHP application at its top; add a Dockerfile, or run `%s "
			"remote --context DIRECTORY`",
			command);
	dom_each(files, file)
		git_leader_say(j, "Compose file %s", file->text);
	dom_each(dockerfiles, file)
		git_leader_say(j, "Dockerfile   %s", file->text);
	return err_set(e, E_INVALID, "the commit has no compose.yaml or Dockerfile at its top; %s",
		       only ? arena_printf(&j->arena, "run `%s remote %s %s`", command,
					   files->first ? "-f" : "--dockerfile",
					   shell_quote(&j->arena, only))
			    : arena_printf(&j->arena,
					   "add one, or run `%s remote -f FILE` or `%s remote "
					   "--dockerfile FILE`",
					   command, command));
}

/* The commit alone would give another source than the last push had. `file` is its Compose file. */
static int settle_switch(struct git_job *j, const struct git_call *call, const char *file,
			 bool *out_whole, struct err *e)
{
	if (!file)
		return err_set(
			e, E_INVALID,
			"the project runs from a Compose file, which this commit lacks; to deploy "
			"the Dockerfile alone, run `%s remote --dockerfile Dockerfile`",
			command_of(call));
	git_leader_say(j,
		       "%s is not used, because the project runs from its Dockerfile; `%s remote "
		       "-f %s` changes that",
		       file, command_of(call), file);
	*out_whole = true;
	return 0;
}

/* Whether the last release was a push, and the user has not chosen another source since. */
static bool continues_source(const struct git_job *j, const struct git_estate *from)
{
	return from->pushed_at &&
	       strcmp(dom_text(j->record, "wishes.source", ""), from->pushed_at) <= 0;
}

/* A commit may add a Compose file or an override that `up` finds by its name. */
static void note_added_file(struct git_job *j, const struct git_estate *from,
			    const struct git_call *call)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	const char *found[] = { find_compose_file(j, ""), find_compose_file(j, ".override") };
	const char *added = NULL;
	for (size_t i = 0; i < ARRAY_LEN(found); i++)
		if (!added && found[i] && !dom_lists(from->files, found[i]))
			added = found[i];
	dom_each(from->files, file)
		if (is_supplied(j, file->text))
			buf_printf(&flags, " -f %s", shell_quote(&j->arena, file->text));
	if (!added || flags.len == 0) /* a file that got another name is no addition */
		return;
	dom_put_text(call->inherited, "addedFile", added);
	dom_put_text(call->inherited, "earlierFiles", arena_strdup(&j->arena, buf_cstr(&flags)));
}

/* *out is this push's recipe; a preview's is not stored. */
static int choose_recipe(struct git_job *j, const struct git_estate *from,
			 const struct git_call *call, const char **out, struct err *e)
{
	const bool has_other_source = continues_source(j, from) && !from->had_dockerfile;
	struct err why = { 0 };
	const int rc =
		has_other_source ? E_NOTFOUND : write_recipe(j, from, context_of(j), out, &why);
	const bool has_own_way =
		!dom_at(j->record, "settings.context") &&
		git_checkout_find(j, GIT_WORDS("**/*Dockerfile*", "dockerfile"))->first;
	/* Beside a Dockerfile in a directory, an index.html is rather a document than the product. */
	if (rc == E_NOTFOUND ||
	    (has_own_way &&
	     (rc != 0 || recipe_publishes_files(*out) || find_in_tree(j, "dockerfile"))) ||
	    has_inner_server(j, from))
		return refuse_empty_top(j, from, call, e);
	if (rc != 0)
		return err_set(e, rc, "%s", why.text);
	git_leader_say(
		j, "The commit has no Dockerfile at its top, so web is built by this recipe:\n%s",
		recipe_indented(&j->arena, *out));
	return 0;
}

/* *recipe is the stored one, and becomes that of this push. */
static int choose(struct git_job *j, const struct git_estate *from, const struct git_call *call,
		  bool *out_whole, const char **recipe, struct err *e)
{
	const struct dom *edited = dom_at(j->record, "settings.production");
	const char *file = find_compose_file(j, "");
	*out_whole = dom_true(edited, "whole") || dom_at(j->record, "settings.dockerfile");
	if (*recipe && (edited ? *out_whole : has_run_whole_file(from))) {
		*out_whole = true;
		return compare_recipe(j, from, call, e);
	}
	*recipe = NULL;
	if (edited || *out_whole || values_of(call, "--file=")->first)
		return 0;
	if (file && is_blank(j, file)) {
		git_leader_say(j, "%s is empty, and is not used", file);
		file = NULL;
	}
	*out_whole = !file;
	int rc = 0;
	if (!file && !find_in_tree(j, "Dockerfile"))
		rc = choose_recipe(j, from, call, recipe, e);
	else if (continues_source(j, from) && from->had_dockerfile != *out_whole)
		rc = settle_switch(j, call, file, out_whole, e);
	return rc != 0 || from->is_preview || dom_find(call->stand_ins, "premise")
		       ? rc
		       : git_leader_save_recipe(j, *recipe, e);
}

static void note_source(struct git_job *j, const struct git_call *call, bool is_whole)
{
	struct dom *source = dom_open(dom_open(j->record, "state", DOM_MAP), "source", DOM_MAP);
	struct dom *files = dom_put(source, "files", values_of(call, "--file="));
	dom_put_bool(source, "whole", is_whole);
	dom_put(source, "profiles", values_of(call, "--profile="));
	if (!files->first && !is_whole) {
		dom_put_text(files, NULL, find_compose_file(j, ""));
		dom_put_text(files, NULL, find_compose_file(j, ".override"));
	}
}

/* ---- the production file ---- */

static int fill_in_port(struct git_job *j, const struct git_estate *from, const char **text,
			struct err *e)
{
	AUTO_BUF struct buf filled = BUF_INIT;
	if (!strstr(*text, PRODUCTION_EXPOSE))
		return 0;
	const struct dom *build = production_build(&j->arena, *text);
	const struct compose_disk disk = git_checkout_disk(j);
	const char *path = dom_text(build, "dockerfile", "Dockerfile");
	struct str dockerfile = str_of(dom_text(build, "inline", NULL));
	if (!dockerfile.p && disk.read(j, &j->arena, arena_printf(&j->arena, GIT_TREE "/%s", path),
				       &dockerfile, &(struct err){ 0 }) == E_NOTFOUND)
		return err_set(e, E_INVALID,
			       "the commit has no %.200s; commit that file, or run `dcos compose "
			       "remote --dockerfile FILE`",
			       path);
	const unsigned exposed = exposed_read(dockerfile, dom_text(build, "target", NULL)).port;
	const unsigned port = exposed != 0 ? exposed : USUAL_PORT;
	for (const char *at; (at = strstr(*text, PRODUCTION_EXPOSE));
	     *text = at + strlen(PRODUCTION_EXPOSE))
		buf_printf(&filled, "%.*s%u", (int)(at - *text), *text, port);
	*text = arena_printf(&j->arena, "%s%s", buf_cstr(&filled), *text);
	if (dom_at(j->record, "settings.production") || dom_find(build, "inline"))
		return 0;
	if (!from->is_preview && json_at(from->project, "variables.stored.PORT"))
		git_leader_say(j, "The Dockerfile becomes the service web, on the stored PORT");
	else
		git_leader_say(j,
			       "The Dockerfile becomes the service web, on port %u unless the "
			       "variable PORT names another",
			       port);
	return 0;
}

/* Until the production file is edited, its `set` are changes of the merged files. */
static void add_changes(struct git_job *j, const struct git_call *call)
{
	AUTO_BUF struct buf lines = BUF_INIT, keys = BUF_INIT;
	dom_each(dom_at(j->record, "settings.set"), change) {
		buf_printf(&lines, "%s=%s\n", change->key, change->text);
		buf_printf(&keys, " %s", change->key);
	}
	if (lines.len == 0)
		return;
	git_leader_say(j, "Changed by --set:%s", buf_cstr(&keys));
	dom_put_text(call->variables, COMPOSE_CHANGES_VARIABLE,
		     arena_strdup(&j->arena, buf_cstr(&lines)));
}

static void explain_settings(struct git_job *j, const struct git_call *call, bool is_whole,
			     bool is_preview)
{
	const struct dom *settings = dom_find(j->record, "settings");
	const char *unused = is_whole ? NULL : production_setting_of_dockerfile(settings);
	if (unused)
		git_leader_say(j,
			       "Warning: the setting '%s' has no effect on a Compose file; "
			       "--dockerfile deploys a Dockerfile instead",
			       unused);
	if (is_whole && is_preview && dom_first(dom_find(settings, "databases")))
		git_leader_say(
			j,
			"A preview gets no package of production. Give it another URL with `dcos "
			"compose previews on -e`, or make the database a service of the production "
			"file");
	dom_each(is_preview ? NULL : dom_find(call->inherited, "editors"), editor)
		git_leader_say(j,
			       "%s has changed the production file, so that user's rights "
			       "limit this deployment. "
			       "An administrator who approves of the file ends that with `%s "
			       "production show | %s production set -`",
			       editor->text, command_of(call), command_of(call));
	if (!is_preview && (is_whole || dom_find(settings, "production")))
		git_leader_say(j, "The production file applies; `%s production show` prints it",
			       command_of(call));
}

/* Whether `up` without -f could find other files. */
static bool has_rival(struct git_job *j)
{
	return find_compose_file(j, "") || find_compose_file(j, ".override") ||
	       find_in_tree(j, ".env");
}

int git_source_choose(struct git_job *j, const struct git_estate *from, const struct git_call *call,
		      struct err *e)
{
	const bool is_edited = dom_at(j->record, "settings.production");
	const char *recipe = dom_text(j->record, "settings.recipe", NULL);
	struct dom *chosen = dom_copy(dom_open(j->record, "settings", DOM_MAP));
	bool is_whole = false;
	int rc = choose(j, from, call, &is_whole, &recipe, e);
	const bool assumes = dom_find(call->stand_ins, "premise");
	if (assumes) {
		*e = (struct err){ 0 };
		rc = choose(j, from, call, &is_whole, &recipe, e);
	}
	struct dom *settings = dom_json_read(
		&j->arena, dom_json_value(&j->arena, dom_find(j->record, "settings")));
	if (assumes)
		dom_put(j->record, "settings", chosen);
	if (rc != 0)
		return rc;
	dom_remove(settings, dom_find(settings, "recipe"));
	dom_put_text(settings, "recipe", recipe);
	if (!is_whole && !from->had_dockerfile && continues_source(j, from) &&
	    !values_of(call, "--file=")->first)
		note_added_file(j, from, call);
	if (!from->is_preview)
		note_source(j, call, is_whole);
	const char *text = production_to_load(&j->arena, settings, is_whole, from->is_preview);
	if (text && fill_in_port(j, from, &text, e) != 0)
		return e->code;
	if (is_edited)
		dom_put_text(call->variables, COMPOSE_PRODUCTION_VARIABLE,
			     is_whole ? GIT_TREE "/" WHOLE_NAME : OVERRIDE_PATH);
	else
		add_changes(j, call);
	explain_settings(j, call, is_whole, from->is_preview);
	dom_put_bool(call->stand_ins, "isDockerfile", is_whole);
	if (!is_whole)
		return text ? git_checkout_write(j, OVERRIDE_PATH, text, e) : 0;
	dom_put_text(dom_open(call->stand_ins, "files", DOM_MAP), WHOLE_NAME, text);
	if (is_edited || dom_find(settings, "dockerfile") || has_rival(j))
		dom_put_text(call->words, NULL,
			     "--file=" WHOLE_NAME); /* without the commit's override */
	return 0;
}
