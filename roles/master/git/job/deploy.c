/* SPDX-License-Identifier: Apache-2.0 */
/* Pushes, followed branches and previews all end here, in the `dcos compose up` that users run. */
#include "roles/compose/load/changes.h"
#include "roles/compose/load/env_file.h"
#include "roles/master/git/job/job.h"
#include "roles/master/marathon/definition/ids.h"

#define COMMIT_SHOWN   8
#define CHANGES_LISTED 200
#define GENERATED_FILE "/generated.env"
#define ADVICE_BYTES   (32 * KIB)
#define PREVIEW_WAIT   "5m" /* other previews may be waiting for the turn */

/* A preview's token covers only that preview, so a branch's files reach no other project. */
static const char *token_for(const struct git_job *j, const char *project)
{
	return cstr_eq(project, j->id) ? dom_text(j->record, "logins.follow.token", j->pusher_token)
				       : j->preview_token;
}

/* A preview takes domains, files and chosen variables from production, which its pusher may not read. */
static const char *token_to_read(const struct git_job *j, const struct git_task *t)
{
	return t->host && j->reader_token ? j->reader_token : token_for(j, j->id);
}

static int log_in_for_preview(struct git_job *j, const char *project, struct err *e)
{
	struct dom *body = dom_new(&j->arena, DOM_MAP);
	const struct git_request request = {
		.url = arena_printf(&j->arena, "%s/dcos/v1/git/preview-tokens%s", j->cluster_url,
				    j->id),
		.token = dom_text(j->record, "logins.previews.token", NULL),
		.body = body,
		.is_own = true,
	};
	yyjson_val *answer = NULL;
	dom_put_text(body, "preview", project);
	if (git_run_request(j, &request, &answer, e) != 0)
		return err_wrap(e, "get the preview's deploy token");
	j->preview_token = json_str(answer, "token", "");
	return 0;
}

int git_deploy_read_project(struct git_job *j, const char *project, const char *token,
			    yyjson_val **out, struct err *e)
{
	const struct git_request request = {
		.url = arena_printf(&j->arena, "%s/dcos/v1/compose/projects%s?embed=variables",
				    j->cluster_url, project),
		.token = token,
		.is_own = true,
	};
	return git_run_request(j, &request, out, e);
}

yyjson_val *git_deploy_release_in_effect(yyjson_val *project)
{
	yyjson_val *release, *found = NULL;
	size_t i, n;
	yyjson_arr_foreach(json_at(project, "releases"), i, n, release) {
		const char *state = json_str(release, "state", "");
		if (cstr_eq(state, "succeeded") || !json_at(release, "ended") ||
		    (json_bool(release, "current", false) && !cstr_eq(state, "rolled-back")))
			found = release;
	}
	return found;
}

const char *git_deploy_running_commit(yyjson_val *project)
{
	yyjson_val *release = git_deploy_release_in_effect(project), *name, *service;
	size_t i, n;
	yyjson_obj_foreach(json_at(release, "services"), i, n, name, service)
		if (json_at(service, "imageCommit") || json_at(service, "edited") ||
		    json_at(service, "uncommitted"))
			return "";
	return json_str(release, "commit", "");
}

static struct dom *command_of(struct git_job *j, const char *const *words)
{
	struct dom *all = dom_new(&j->arena, DOM_LIST);
	for (dom_put_text(all, NULL, "dcos"); *words; words++)
		dom_put_text(all, NULL, *words);
	return all;
}

/* As one word, so that no value can be taken for a flag. */
static void add_flag(struct dom *words, const char *name, const char *value)
{
	dom_put_text(words, NULL, arena_printf(words->arena, "--%s=%s", name, value));
}

static void add_flags(struct dom *words, const char *name, const struct dom *values)
{
	dom_each(values, value)
		add_flag(words, name, value->text);
}

/* name NULL: as its group. */
static void add_project(struct dom *words, const char *id, const char *name)
{
	add_flag(words, "group", path_parent(words->arena, id));
	add_flag(words, "project-name", name ? name : strrchr(id, '/') + 1);
}

/* ---- deploying ---- */

static int describe(struct git_job *j, const char *commit, struct dom *row, struct err *e)
{
	static const char *const texts[] = { "author", "message" };
	AUTO_BUF struct buf out = { .max = LIMIT_GIT_LISTING_BYTES };
	if (git_run(j, GIT_WORDS("log", "-1", "--format=%an%n%s", commit, "--"),
		    &(struct git_io){ .out = &out }, e) != 0)
		return e->code;
	struct str rest = buf_view(&out);
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		dom_put_text(
			row, texts[i],
			git_wire_text(&j->arena, str_cut(&rest, '\n'), LIMIT_RELEASE_TEXT_BYTES));
	return 0;
}

/* Replaces ${NAME} for the names in `known`, and leaves every other dollar sign alone. */
static const char *expand(const char *text, const struct dom *known)
{
	dom_each(known, variable) {
		AUTO_BUF struct buf out = BUF_INIT;
		const char *hole = arena_printf(known->arena, "${%s}", variable->key);
		for (const char *at; (at = strstr(text, hole)); text = at + strlen(hole))
			buf_printf(&out, "%.*s%s", (int)(at - text), text, variable->text);
		text = arena_printf(known->arena, "%s%s", buf_cstr(&out), text);
	}
	return text;
}

/* The lines that a preview's .env gains. */
static const char *preview_variables(struct git_job *j, const struct git_task *t,
				     yyjson_val *production)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	const char *host = t->host;
	buf_puts(&lines, git_generate_lines(j, production, t->project));
	struct dom *address = dom_new(&j->arena, DOM_MAP);
	dom_put_text(address, "DCOS_PREVIEW_HOST", host);
	dom_put_text(address, "DCOS_PREVIEW_URL", arena_printf(&j->arena, "https://%s", host));
	struct dom *variables = dom_copy(address);
	yyjson_val *stored = json_at(production, "variables.stored");
	dom_each(dom_at(j->record, "settings.previews.inherit"), name)
		if (!dom_put_text(variables, name->text,
				  yyjson_get_str(yyjson_obj_get(stored, name->text))))
			git_leader_say(j, "Warning: %s has no stored variable %s to pass on", j->id,
				       name->text);
	dom_each(dom_at(j->record, "settings.previews.variables"), variable)
		dom_put_text(variables, variable->key, expand(variable->text, address));
	dom_each(variables, variable) {
		buf_printf(&lines, "\n%s=", variable->key);
		env_file_write_value(&lines, variable->text);
	}
	return arena_printf(&j->arena, "%s\n", buf_cstr(&lines));
}

/* A clone renames its sites, and must learn of those that are not in the files. */
static void add_sites_of(struct git_job *j, struct dom *words, yyjson_val *production)
{
	const unsigned before = words->count;
	dom_each(dom_json_read(&j->arena, json_at(production, "releases")), release)
		dom_each(dom_true(release, "current") ? dom_find(release, "services") : NULL,
			 service)
			dom_each(dom_find(service, "domains"), domain)
				add_flag(words, "domain",
					 arena_printf(&j->arena, "%s=%s", service->key,
						      domain->text));
	if (words->count == before)
		add_flags(words, "domain", dom_at(j->record, "settings.domains"));
}

static bool has_new_domains(const struct git_job *j)
{
	return !cstr_eq(dom_text(j->record, "wishes.domains", ""),
			dom_text(j->record, "state.domains", ""));
}

static struct dom *up_command(struct git_job *j, const struct git_task *t, yyjson_val *production)
{
	struct dom *words =
		command_of(j, GIT_WORDS("compose", "up", "-d", "--build", "--remove-orphans"));
	const struct dom *settings = dom_find(j->record, "settings");
	add_flags(words, "file", dom_find(settings, "files"));
	add_flags(words, "profile", dom_find(settings, "profiles"));
	dom_put_text(words, NULL, t->forces ? "--force" : NULL);
	dom_put_text(words, NULL, t->accepts ? "--yes" : NULL);
	if (t->host) {
		add_project(words, t->project, NULL);
		add_flag(words, "clone-of", j->id);
		add_flag(words, "clone-domain", t->host);
		dom_put_text(words, NULL,
			     "--unsealed"); /* it has only the variables given to previews */
		add_flag(words, "wait-timeout", PREVIEW_WAIT);
		add_sites_of(j, words, production);
		return words;
	}
	add_project(words, t->project,
		    json_str(production, "name", dom_text(settings, "name", NULL)));
	/* The page offers a followed repository the permission that this report names. */
	dom_put_text(words, NULL, dom_find(settings, "repository") ? "--json" : NULL);
	/* A project keeps its domains. Giving them again would undo a later change on the page. */
	if (has_new_domains(j))
		add_flags(words, "domain", dom_find(settings, "domains"));
	return words;
}

/* Some of the paths that differ from the deployed commit, apart from documents and Compose files. */
static struct dom *changed_code(struct git_job *j, const struct git_task *t)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	struct dom *paths = dom_new(&j->arena, DOM_LIST);
	const char *deployed = dom_text(git_agenda_row(j->record, j->id), "deployed", NULL);
	if (!deployed || cstr_eq(deployed, t->commit))
		return paths;
	/* A shallow push lacks the deployed commit, so anything may have changed. */
	if (git_run(j,
		    GIT_WORDS("diff-tree", "-r", "--name-only", "-z", deployed, t->commit, "--",
			      ":!*.md", ":!.*", ":!*compose*.y*ml", ":!LICENSE*"),
		    &(struct git_io){ .out = &listing }, &(struct err){ 0 }) != 0)
		dom_put_text(paths, NULL, ".");
	for (struct str rest = buf_view(&listing); rest.len > 0 && paths->count < CHANGES_LISTED;)
		dom_put_text(
			paths, NULL,
			git_wire_text(&j->arena, str_cut(&rest, '\0'), LIMIT_RELEASE_TEXT_BYTES));
	return paths;
}

static int supply(struct git_job *j, const struct git_task *t, yyjson_val *production,
		  const char *command, struct dom *stand_ins, struct err *e)
{
	dom_put_text(stand_ins, "review", t->host ? NULL : command);
	dom_put_text(stand_ins, "command",
		     arena_printf(&j->arena, "%s %s", command, t->host ? "previews on" : "remote"));
	dom_each(dom_at(j->record, t->host ? "settings.previews.standIns" : "settings.standIns"),
		 file)
		dom_put_text(dom_open(stand_ins, "files", DOM_MAP), file->key, file->text);
	if (t->host)
		dom_put_text(stand_ins, "variables", preview_variables(j, t, production));
	if (!t->host) {
		const char *unstored = git_generate_lines(j, production, NULL); /* in a dry run */
		dom_put_text(stand_ins, "variables", unstored[0] ? unstored : NULL);
		if (!dom_find(git_agenda_row(j->record, j->id), "deployed")) {
			dom_put(stand_ins, "readNames", git_checkout_read_names(j));
			dom_put(stand_ins, "index", dom_copy(git_checkout_index(j)));
		}
		dom_put(stand_ins, "candidates",
			git_checkout_find(j, GIT_WORDS("*compose*.y*ml", "*[Dd]ockerfile*",
						       "*/**/*compose*.y*ml",
						       "*/**/*[Dd]ockerfile*")));
		dom_each(dom_at(j->record, "settings.generate"), name)
			dom_put_text(dom_open(stand_ins, "generated", DOM_LIST), NULL, name->text);
		dom_put_text(stand_ins, "adviceFile", GIT_ADVICE);
		dom_put_bool(stand_ins, "publishedImages",
			     cstr_eq(dom_text(j->record, "settings.images", ""), "published"));
		dom_put(stand_ins, "changedCode", changed_code(j, t));
	}
	return git_checkout_write(j, GIT_STAND_INS, dom_json_text(&j->arena, stand_ins), e);
}

/* Checks the commit out, and completes the command and the tree by what the commit does not say. */
static int complete(struct git_job *j, const struct git_task *t, yyjson_val *production,
		    struct dom *words, struct dom *variables, struct err *e)
{
	struct git_estate estate = { .project = production,
				     .token = token_to_read(j, t),
				     .forces = t->forces,
				     .keeps_domains = !has_new_domains(j),
				     .is_preview = t->host };
	const bool is_edited = dom_at(j->record, "settings.production");
	const char *parent = path_parent(&j->arena, j->id);
	struct dom *inherited = dom_new(&j->arena, DOM_MAP);
	dom_each(dom_find(j->record, "editors"), editor)
		dom_put_text(dom_open(inherited, "editors", DOM_LIST), NULL, editor->text);
	dom_put_bool(inherited, "repeated", t->is_repeated);
	dom_put_bool(inherited, "dockerfile",
		     !is_edited && dom_at(j->record, "settings.dockerfile"));
	dom_put_bool(inherited, "followed", dom_at(j->record, "settings.repository"));
	dom_put_text(inherited, "command",
		     arena_printf(&j->arena, "dcos compose -p %s%s%s",
				  json_str(production, "name",
					   dom_text(j->record, "settings.name",
						    strrchr(j->id, '/') + 1)),
				  parent[1] ? " --group " : "", parent[1] ? parent : ""));
	const char *command = dom_text(inherited, "command", "");
	struct dom *stand_ins = dom_new(&j->arena, DOM_MAP);
	if (git_checkout(j, t->commit, dom_open(stand_ins, "obstacles", DOM_LIST), e) != 0 ||
	    git_inherit(j, &estate, words, inherited, e) != 0 ||
	    git_source_choose(j, &estate,
			      &(struct git_call){ words, variables, inherited, stand_ins }, e) != 0)
		return e->code;
	const struct dom *volumes = dom_at(j->record, "settings.volumes");
	if ((is_edited || dom_true(stand_ins, "isDockerfile") ||
	     dom_find(variables, COMPOSE_CHANGES_VARIABLE)) &&
	    (!volumes || volumes->first)) /* an empty list lets pushes discard data */
		dom_put(inherited, "volumes",
			volumes ? dom_copy(volumes) : dom_new(&j->arena, DOM_LIST));
	if (volumes && !volumes->first)
		dom_put_bool(inherited, "keepsNothing", true);
	if (!t->host)
		dom_put_text(variables, "DCOS_INHERITED", dom_json_text(&j->arena, inherited));
	return supply(j, t, production, command, stand_ins, e);
}

/* Says the command for the client's advice (compose/review), and keeps its settings for the page. */
static void take_advice(struct git_job *j, const struct git_task *t)
{
	const struct compose_disk disk = git_checkout_disk(j);
	struct dom *state = dom_open(j->record, "state", DOM_MAP);
	struct str text;
	yyjson_val *json;
	dom_remove(state, dom_find(state, "advice"));
	if (disk.read(j, &j->arena, GIT_ADVICE, &text, &(struct err){ 0 }) != 0 ||
	    text.len > ADVICE_BYTES || json_parse_in(&j->arena, text, &json, NULL) != 0)
		return;
	struct dom *advice = dom_put(state, "advice", dom_json_read(&j->arena, json));
	dom_put_text(advice, "commit", t->commit);
	git_agenda_put_time(advice, "time", j->read_unix_us);
	git_leader_say(j, "These edits of the production file were tried, and lose nothing:");
	dom_each(dom_find(advice, "effects"), effect)
		git_leader_say(j, "  - %s", dom_text(effect, "", ""));
	git_leader_say(j, "To make them, run `%s`", dom_text(advice, "command", ""));
}

/* Before the release, since a database keeps its first password also if that release fails. */
static int store_generated(struct git_job *j, yyjson_val **production, struct err *e)
{
	const char *lines = git_generate_lines(j, *production, NULL), *token = token_for(j, j->id);
	struct dom *words = command_of(j, GIT_WORDS("compose", "env", "set"));
	add_flag(words, "env-file", GENERATED_FILE);
	if (!lines[0])
		return 0;
	add_project(words, j->id,
		    json_str(*production, "name", dom_text(j->record, "settings.name", NULL)));
	if (git_checkout_write(j, GENERATED_FILE, lines, e) != 0 ||
	    git_run_client(j, words, NULL, token, false, e) != 0)
		return e->code;
	return git_deploy_read_project(j, j->id, token, production, e);
}

/* row NULL: a dry run. */
static int deploy(struct git_job *j, const struct git_task *t, const struct dom *row, struct err *e)
{
	struct dom *variables = dom_new(&j->arena, DOM_MAP);
	yyjson_val *production = NULL;
	git_leader_say(j, "%s %.*s of %s to %s", row ? "Deploying" : "Planning to deploy",
		       COMMIT_SHOWN, t->commit, t->branch, t->project);
	if ((t->host && log_in_for_preview(j, t->project, e) != 0) ||
	    git_deploy_read_project(j, j->id, token_to_read(j, t), &production, e) != 0 ||
	    (row && !t->host && store_generated(j, &production, e) != 0))
		return e->code;
	dom_put_text(variables, "DCOS_BUILDER", "cluster");
	dom_put_text(variables, "DCOS_STAND_INS", GIT_STAND_INS);
	dom_put_text(variables, "DCOS_LACKS_COMMIT", t->lacks);
	dom_put_text(variables, "DCOS_COMMIT", t->commit);
	dom_put_text(variables, "DCOS_COMMIT_AUTHOR", dom_text(row, "author", NULL));
	dom_put_text(variables, "DCOS_COMMIT_MESSAGE", dom_text(row, "message", NULL));
	struct dom *words = up_command(j, t, production);
	dom_put_text(words, NULL, row ? NULL : "--dry-run");
	if (complete(j, t, production, words, variables, e) != 0)
		return e->code;
	const int rc =
		git_run_client(j, words, variables, token_for(j, t->project), t->host != NULL, e);
	if (!t->host)
		take_advice(j, t);
	if (rc != 0)
		return rc;
	if (row && !t->host)
		dom_put_text(dom_find(j->record, "state"), "domains",
			     dom_text(j->record, "wishes.domains", NULL));
	return 0;
}

/* ---- removing ---- */

static int remove_preview(struct git_job *j, const struct git_task *t, struct err *e)
{
	struct dom *words = command_of(j, GIT_WORDS("compose", "down", "--volumes", "--purge"));
	const char *token = dom_text(j->record, "logins.previews.token", NULL);
	yyjson_val *preview = NULL;
	git_leader_say(j, "Removing the preview of %s", t->branch);
	if (git_deploy_read_project(j, t->project, token, &preview, e) != 0)
		return e->code;
	add_project(words, t->project, NULL);
	/* No commit has got as far as a release, so whatever has this name is somebody else's. */
	if (!cstr_eq(json_str(preview, "clone.of", ""), j->id))
		return 0;
	return git_run_client(j, words, NULL, token, false, e);
}

static int perform(struct git_job *j, const struct git_task *t, struct err *e)
{
	struct dom *row = git_agenda_begin(j->record, t, j->read_unix_us);
	git_leader_begin_log(j, t->project);
	if ((t->deed == GIT_DEPLOY && describe(j, t->commit, row, e) != 0) ||
	    git_leader_save(j, e) != 0 || git_checkout_jail(j, e) != 0)
		return e->code;
	return t->deed == GIT_DEPLOY ? deploy(j, t, row, e) : remove_preview(j, t, e);
}

int git_deploy(struct git_job *j, const struct git_task *t, struct err *e)
{
	const int rc = perform(j, t, e);
	if (rc != 0 && rc != GIT_E_SAID)
		git_leader_say(j, "%s", e->text);
	if (rc == GIT_E_YIELD)
		return rc;
	git_agenda_end(j->record, t, rc != 0 ? e->text : NULL);
	return git_leader_save(j, e) != 0 ? e->code : rc;
}

int git_deploy_plan(struct git_job *j, const struct git_task *t, struct err *e)
{
	if (t->host || t->deed != GIT_DEPLOY)
		return err_set(e, E_INVALID, "only production has a dry run; leave out -o dry-run");
	const int rc = git_checkout_jail(j, e) != 0 ? e->code : deploy(j, t, NULL, e);
	/* The production file of a new project can be edited once its source is known. */
	if (!dom_find(git_agenda_row(j->record, j->id), "deployed"))
		(void)git_leader_save(j, &(struct err){ 0 }); /* the next push notes it again */
	return rc != 0 ? rc
		       : err_set(e, E_CONFLICT,
				 "a dry run builds and starts nothing; if the plan is right, push "
				 "without -o dry-run");
}
