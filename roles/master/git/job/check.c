/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One look at a project, and at most one task. Another look follows each task, so the newest commit
 * wins and production goes first. A webhook only causes a look: nothing of its body is believed.
 */
#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/master/git/job/job.h"
#include "roles/master/git/model/forge.h"

#define PAGES_MAX    20
#define STATUS_TRIES 20

static const char *setting(const struct git_job *j, const char *name)
{
	return dom_text(dom_at(j->record, "settings.repository"), name, NULL);
}

static bool is_in(const struct dom *row, const char *state)
{
	return cstr_eq(dom_text(row, "state", ""), state);
}

static int advise(struct err *e, const char *deed, const char *remedy)
{
	if (e->code == E_BUSY) /* a rate limit, against which no permission helps */
		return err_wrap(e, "%s", deed);
	const struct err cause = *e;
	return err_set(e, cause.code, "cannot %s (%.300s); %s", deed, cause.text, remedy);
}

static int call_forge(struct git_job *j, const struct forge *f, const char *path,
		      const struct dom *body, yyjson_val **out, struct err *e)
{
	const struct git_request request = {
		.url = arena_printf(&j->arena, "%s%s", forge_api(&j->arena, f, setting(j, "url")),
				    path),
		.token = setting(j, "token"),
		.body = body,
	};
	return git_run_request(j, &request, out, e);
}

/* ---- what the repository has ---- */

/* A server may make its pages smaller than it is asked to, so only an empty one ends the list. */
static int list_pulls(struct git_job *j, struct dom *out_branches, struct err *e)
{
	const struct forge *f = forge_find(setting(j, "forge"));
	for (int page = 1; page <= PAGES_MAX; page++) {
		yyjson_val *pulls = NULL, *pull;
		size_t i, n;
		int rc = call_forge(j, f, arena_printf(&j->arena, "%s&page=%d", f->pulls, page),
				    NULL, &pulls, e);
		if (rc == 0 && !yyjson_is_arr(pulls))
			rc = err_set(e, E_BADGATEWAY, "the answer is no list");
		if (rc != 0)
			return advise(e, "list the pull requests",
				      "let the access token read them");
		yyjson_arr_foreach(pulls, i, n, pull)
			dom_put_text(out_branches, NULL, forge_own_branch(f, pull));
		if (n == 0)
			return 0;
	}
	return err_set(e, E_TOOBIG, "the open pull requests fill %d pages; close some", PAGES_MAX);
}

static int find_others(struct git_job *j, struct str listing, struct git_heads *heads,
		       struct err *e)
{
	const bool of_pulls = cstr_eq(dom_text(j->record, "settings.previews.of", ""), "pulls");
	struct dom *pulls = dom_new(&j->arena, DOM_LIST), *others = dom_new(&j->arena, DOM_MAP);
	if (of_pulls && list_pulls(j, pulls, e) != 0)
		return e->code;
	for (const char *name, *commit;
	     git_wire_next_branch(&j->arena, &listing, &name, &commit);) {
		if (!cstr_eq(name, heads->branch) && (!of_pulls || dom_lists(pulls, name)))
			dom_put_text(others, name, commit);
		if (others->count > LIMIT_GIT_BRANCHES)
			return err_set(e, E_TOOBIG,
				       "more than %d branches ask for a preview; delete some",
				       LIMIT_GIT_BRANCHES);
	}
	heads->others = others;
	return 0;
}

/* GitLab redirects an address without .git, and the other forges take both. */
static const char *clone_url(struct git_job *j)
{
	struct str url = str_of(setting(j, "url"));
	url.len -= str_ends(url, STR("/"));
	const bool is_whole = !setting(j, "forge") || str_ends(url, STR(".git"));
	return arena_printf(&j->arena, STR_FMT "%s", STR_ARG(url), is_whole ? "" : ".git");
}

/* After an error, *out has what is known. */
static int find_heads(struct git_job *j, bool with_others, struct git_heads *out, struct err *e)
{
	AUTO_BUF struct buf listing = { .max = LIMIT_GIT_LISTING_BYTES };
	if (git_cache_create(j, e) != 0)
		return e->code;
	if (git_run(j, GIT_WORDS("ls-remote", "--symref", clone_url(j), "HEAD", "refs/heads/*"),
		    &(struct git_io){ .out = &listing }, e) != 0) {
		if (strstr(e->text, "could not read Username"))
			(void)err_set(e, E_DENIED,
				      "it is private or missing, and no valid token was given");
		return advise(e, "read the repository", "check its address and access token");
	}
	struct str rest = buf_view(&listing);
	const char *usual = git_wire_default_branch(&j->arena, rest);
	out->branch = dom_text(j->record, "settings.branch", usual ? usual : "main");
	for (const char *name, *commit; git_wire_next_branch(&j->arena, &rest, &name, &commit);)
		if (cstr_eq(name, out->branch))
			out->commit = commit;
	if (!out->commit)
		return err_set(e, E_NOTFOUND,
			       "the repository has no branch %s; push it, or name another",
			       out->branch);
	return with_others ? find_others(j, buf_view(&listing), out, e) : 0;
}

/* The branch may have moved on since it was listed. While its head waits, only the running commit is deployed. */
static int fetch(struct git_job *j, struct git_task *t, struct err *e)
{
	const bool is_running = !t->host && dom_at(j->record, "state.held");
	AUTO_BUF struct buf commit = BUF_INIT;
	const char *refs =
		arena_printf(&j->arena, "+%s%s:" GIT_LAST_REF, is_running ? "" : GIT_BRANCHES,
			     is_running ? t->commit : t->branch);
	if (is_running &&
	    git_run(j, GIT_WORDS("cat-file", "-e", t->commit), NULL, &(struct err){ 0 }) == 0)
		return 0;
	if (git_cache_has_room(j, LIMIT_GIT_PACK_BYTES, e) != 0)
		return e->code;
	j->has_grown = true;
	if (git_run(j, GIT_WORDS("fetch", "-q", "--depth=1", "--no-tags", clone_url(j), refs), NULL,
		    e) != 0 ||
	    git_run(j, GIT_WORDS("rev-parse", GIT_LAST_REF), &(struct git_io){ .out = &commit },
		    e) != 0) {
		(void)file_remove_tree(j->git_dir,
				       NULL); /* it may be the cause, or hold half a pack */
		if (!strstr(e->text, "File too large"))
			return advise(e, "fetch the branch", "run `dcos compose follow --retry`");
		return err_set(e, E_TOOBIG,
			       "the commit has more than %lld MB when packed; keep large data in a "
			       "volume or a base image",
			       LIMIT_GIT_PACK_BYTES / MIB);
	}
	struct str rest = buf_view(&commit);
	t->commit = arena_str(&j->arena, str_cut(&rest, '\n'));
	return 0;
}

/* ---- statuses ---- */

/* A repository may be public, and a failure's reason may quote a log, so the forge gets no reason. */
static int send_status(struct git_job *j, const struct git_task *t, enum commit_status status,
		       struct err *e)
{
	static const char *const descriptions[COMMIT_STATUSES] = {
		"Deploying", "Deployed", "Failed; `dcos compose follow` shows why"
	};
	const struct forge *f = forge_find(setting(j, "forge"));
	struct dom *body = dom_new(&j->arena, DOM_MAP);
	if (!f || !setting(j, "token"))
		return 0;
	dom_put_text(body, "state", f->statuses[status]);
	dom_put_text(body, "context",
		     arena_printf(&j->arena, "dcos%s%s", j->id, t->host ? "/preview" : ""));
	if (f->branch_in_status)
		dom_put_text(body, f->branch_in_status, t->branch);
	dom_put_text(body, "description", descriptions[status]);
	dom_put_text(body, "target_url",
		     t->host ? arena_printf(&j->arena, "https://%s/", t->host) : NULL);
	return call_forge(j, f, arena_printf(&j->arena, "/statuses/%s", t->commit), body, NULL, e);
}

static int send_outcome(struct git_job *j, const struct dom *row, struct err *e)
{
	const struct git_task t = { .branch = dom_text(row, "branch", ""),
				    .commit = dom_text(row, "commit", ""),
				    .host = dom_text(row, "host", NULL) };
	return send_status(j, &t, is_in(row, GIT_SUCCEEDED) ? COMMIT_GOOD : COMMIT_BAD, e);
}

/* What the forge does not take is sent again at the next looks. */
static void report_outcomes(struct git_job *j)
{
	dom_each(dom_at(j->record, "state.deployments"), row) {
		const double tries = dom_number(row, "reported", 0);
		struct err e = { 0 };
		if (tries >= STATUS_TRIES ||
		    (!is_in(row, GIT_SUCCEEDED) && !is_in(row, GIT_FAILED)))
			continue;
		const int rc = send_outcome(j, row, &e);
		dom_put_number(row, "reported", rc == 0 ? STATUS_TRIES : tries + (rc != E_BUSY));
		dom_remove(row, dom_find(row, "warning"));
		if (rc != 0 && advise(&e, "set the commit's status",
				      "let the access token write statuses") != 0)
			dom_put_text(row, "warning", arena_strdup(&j->arena, e.text));
	}
}

/* ---- waiting for CI ---- */

static const struct dom *first_awaited(const struct git_job *j)
{
	return dom_first(dom_at(j->record, "settings.repository.waitFor"));
}

static int list_of(struct git_job *j, const struct forge_checks *form, const char *subject,
		   yyjson_val **out, struct err *e)
{
	return call_forge(j, forge_find(setting(j, "forge")),
			  arena_printf(&j->arena, "%s%s%s", form->before, subject, form->after),
			  NULL, out, e);
}

static int read_jobs(struct git_job *j, const struct forge *f, const char *commit,
		     struct dom *results, struct err *e)
{
	struct dom *all = dom_new(&j->arena, DOM_MAP);
	yyjson_val *runs = NULL, *run, *jobs = NULL;
	size_t i, n;
	if (list_of(j, f->runs, commit, &runs, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(runs, f->runs->list_at), i, n, run) {
		if (list_of(j, f->jobs,
			    arena_printf(&j->arena, "%lld", (long long)json_int(run, "id", 0)),
			    &jobs, e) != 0)
			return e->code;
		dom_each(dom_json_read(&j->arena, json_at(jobs, f->jobs->list_at)), job)
			dom_put(dom_open(all, f->jobs->list_at, DOM_LIST), NULL, job);
	}
	forge_read_checks(f->jobs, dom_json_value(&j->arena, all), results);
	return 0;
}

/* A token may read only some of the lists. Returns what it can read, and sets `trouble` for the rest. */
static struct dom *read_checks(struct git_job *j, const char *commit, struct err *trouble)
{
	const struct forge *f = forge_find(setting(j, "forge"));
	struct dom *results = dom_new(&j->arena, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(f->checks) && f->checks[i].before; i++) {
		yyjson_val *answer = NULL;
		struct err e = { 0 };
		if (list_of(j, &f->checks[i], commit, &answer, &e) == 0)
			forge_read_checks(&f->checks[i], answer, results);
		else if (i == 0 || !f->runs || read_jobs(j, f, commit, results, &e) != 0)
			*trouble = e;
	}
	return results;
}

struct awaited_check {
	const char *reason; /* why the commit may not be deployed yet, or NULL */
	bool is_missing;    /* no check has that name, and no other check is still running */
};

static struct awaited_check describe_missing(struct git_job *j, const char *name,
					     const struct dom *results)
{
	AUTO_BUF struct buf seen = BUF_INIT;
	bool is_running = false;
	dom_each(results, check) {
		buf_printf(&seen, "%s'%s'", seen.len > 0 ? ", " : "", check->key);
		is_running |= cstr_eq(check->text, "pending") || cstr_eq(check->text, "running");
	}
	return (struct awaited_check){
		arena_printf(&j->arena,
			     "the check '%s' has not passed (not reported); the commit has %s",
			     name,
			     seen.len > 0 ? git_wire_text(&j->arena, buf_view(&seen),
							  LIMIT_RELEASE_TEXT_BYTES)
					  : "no checks"),
		!is_running,
	};
}

static struct awaited_check ask_checks(struct git_job *j, const char *commit, struct err *e)
{
	struct err trouble = { 0 };
	const struct dom *results = read_checks(j, commit, &trouble);
	for (const struct dom *name = first_awaited(j); name; name = name->next) {
		const char *result = forge_result_of(results, name->text);
		if (!result && trouble.code != 0) {
			*e = trouble;
			(void)advise(e, "read the commit's checks",
				     "let the access token read commit statuses, and on GitHub "
				     "also Actions");
		}
		if (!result)
			return describe_missing(j, name->text, results);
		if (!cstr_eq(result, "success"))
			return (struct awaited_check){
				.reason = arena_printf(
					&j->arena, "the check '%s' has not passed (%s)", name->text,
					git_wire_text(&j->arena, str_of(result),
						      LIMIT_RELEASE_TEXT_BYTES))
			};
	}
	return (struct awaited_check){ 0 };
}

/* Returns the running commit if a user has asked to deploy it again, and it came from the repository. */
static const char *commit_to_apply(struct git_job *j, struct err *e)
{
	yyjson_val *production = NULL;
	if (!git_agenda_must_apply(j->record) ||
	    git_deploy_read_project(j, j->id, dom_text(j->record, "logins.follow.token", NULL),
				    &production, e) != 0)
		return NULL;
	const char *commit = git_deploy_running_commit(production);
	if (cstr_eq(commit, dom_text(git_agenda_row(j->record, j->id), "deployed", NULL)))
		return commit;
	return NULL;
}

/* Takes a new commit of production out of `heads` until its checks pass, and lists it as waiting. */
static int hold_for_checks(struct git_job *j, struct git_heads *heads, struct err *e)
{
	struct dom *state = dom_open(j->record, "state", DOM_MAP);
	struct err trouble = { 0 };
	dom_remove(state, dom_find(state, "held"));
	if (!first_awaited(j) || !heads->commit ||
	    cstr_eq(heads->commit, dom_text(git_agenda_row(j->record, j->id), "commit", "")))
		return 0;
	const struct awaited_check check = ask_checks(j, heads->commit, &trouble);
	if (!check.reason)
		return 0;
	const char *running = commit_to_apply(j, &trouble);
	git_agenda_bind_force(j->record, running ? running : heads->commit);
	struct dom *row = dom_open(state, "held", DOM_MAP);
	dom_put_text(row, "project", j->id);
	dom_put_text(row, "branch", heads->branch);
	dom_put_text(row, "commit", heads->commit);
	heads->commit = running;
	dom_put_bool(row, "preview", false);
	dom_put_text(row, "state", "waiting");
	dom_put_text(row, "reason", check.reason);
	dom_put_bool(row, "checkIsMissing", check.is_missing);
	if (!running && trouble.code == 0 && git_agenda_must_apply(j->record))
		dom_put_text(row, "notApplied",
			     "the project does not run its last followed commit, as after a "
			     "rollback; the commit that waits for its checks will take the change");
	return trouble.code != 0 ? err_set(e, trouble.code, "%s", trouble.text) : 0;
}

/* ---- the look ---- */

/* Only the pusher has the commit of a push that lost its master. A preview may have given way. */
static void fail_lost_pushes(struct git_job *j)
{
	dom_each(dom_at(j->record, "state.deployments"), row)
		if (is_in(row, GIT_DEPLOYING) && !git_agenda_awaits_release(row) &&
		    !(j->has_pushes && dom_true(row, "preview")))
			git_agenda_end(
				j->record,
				&(struct git_task){ .deed = GIT_DEPLOY, .project = row->key },
				"the leading master stopped during the push; push again");
}

/* The looks that the leader would start if this job were not busy. Their errors can wait. */
static bool has_news_for_production(struct git_job *j)
{
	const int64_t poll_us =
		(int64_t)dom_number(j->record, "settings.repository.pollSeconds", 0) * SEC;
	struct git_job look = *j; /* with an arena of its own, since a preview may take hours */
	struct git_heads heads = { 0 };
	struct err e = { 0 };
	yyjson_val *news = NULL;
	look.arena = (struct arena)ARENA_INIT;
	bool has_news =
		git_leader_peek(&look, &news, &e) == 0 &&
		!cstr_eq(json_str(news, "wish", ""), dom_text(j->record, "wishes.production", ""));
	if (json_int(news, "asks", j->asks) != j->asks ||
	    time_now_us() - j->looked_us >= MIN(poll_us, MINUTE)) {
		has_news |= find_heads(&look, false, &heads, &e) == 0 &&
			    !cstr_eq(heads.commit,
				     dom_text(git_agenda_row(j->record, j->id), "commit", "")) &&
			    !(first_awaited(j) && ask_checks(&look, heads.commit, &e).reason);
		j->asks = json_int(news, "asks", j->asks);
		j->looked_us = time_now_us();
	}
	arena_fini(&look.arena);
	return has_news;
}

/* A task's own failure is in its row, and is no error here. */
static int carry_out(struct git_job *j, struct git_task *t, struct err *e)
{
	struct err failure = { 0 };
	const char *listed = t->commit;
	const int rc = t->deed == GIT_DEPLOY ? fetch(j, t, &failure) : 0;
	if (!t->host && first_awaited(j) && !cstr_eq(t->commit, listed)) {
		j->has_more = true; /* the branch has moved on to a commit with checks of its own */
		return 0;
	}
	const struct dom *row = git_agenda_row(j->record, t->project);
	if (is_in(row, GIT_DEPLOYING) && !cstr_eq(dom_text(row, "commit", ""), t->commit))
		(void)send_outcome(j, row, &(struct err){ 0 }); /* it would stay pending */
	if (rc == E_TOOBIG || (rc != 0 && t->host)) { /* or no other branch would get its turn */
		(void)git_agenda_begin(j->record, t, j->read_unix_us);
		git_agenda_end(j->record, t, failure.text);
	} else if (rc != 0) {
		return err_set(e, rc, "%s", failure.text);
	} else {
		if (t->deed == GIT_DEPLOY) /* the outcome's status is the one that counts */
			(void)send_status(j, t, COMMIT_PENDING, &(struct err){ 0 });
		(void)git_deploy(j, t, &failure);
	}
	j->has_more = true;
	return 0;
}

/* Previews expire even while the repository cannot be read. */
int git_check(struct git_job *j, struct err *e)
{
	struct git_heads heads = { 0 };
	int rc = git_cache_take_turn(j, GIT_TURN_USUAL, e);
	if (rc != 0)
		return rc;
	j->production_waits = has_news_for_production;
	j->looked_us = time_now_us();
	if (setting(j, "url"))
		rc = find_heads(j, dom_at(j->record, "settings.previews"), &heads, e);
	else
		fail_lost_pushes(j);
	const bool is_readable = heads.commit;
	if (hold_for_checks(j, &heads, e) != 0)
		rc = e->code;
	struct git_task task = git_agenda_next(j->record, &heads, j->read_unix_us);
	if (task.deed != GIT_REST && carry_out(j, &task, e) != 0)
		rc = e->code;
	if (is_readable)
		report_outcomes(j);
	return git_leader_save(j, e) != 0 ? e->code : rc;
}
