/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a push takes over from the project's releases. Files and profiles become flags of `up`. The
 * rest is the request's member `inherited`, by which the plan refuses to lose it (release/pushed.c).
 */
#include "net/tls/tls.h"
#include "roles/compose/compose.h"
#include "roles/master/git/job/job.h"

#define NO_ENV_FILE "/dev/null" /* keeps a committed .env from standing in for a missing file */

struct git_heir {
	struct git_job *job;
	struct compose paths;     /* only computes them */
	const struct dom *inputs; /* load/source_inputs.h */
	const char *base;   /* the directory of the tree in which the last `up` would have run */
	const char *commit; /* of that release, or NULL */
	bool was_pushed, forces, is_preview;
	struct dom *flags;
};

static const char *in_tree(struct git_heir *h, const char *path)
{
	return arena_strdup(&h->job->arena, compose_path(&h->paths, h->base, path));
}

static bool is_committed(struct git_heir *h, const char *path)
{
	const char *file = in_tree(h, path);
	return cstr_starts(file, GIT_TREE "/") && git_checkout_resolve(h->job, file);
}

static bool has_stand_in(struct git_heir *h, const char *path)
{
	const char *from_top = compose_relative(&h->paths, GIT_TREE, in_tree(h, path));
	return !h->is_preview && dom_find(dom_at(h->job->record, "settings.standIns"), from_top);
}

static bool is_supplied(struct git_heir *h, const char *path)
{
	return is_committed(h, path) || has_stand_in(h, path);
}

static void add_path(struct git_heir *h, const char *flag, const char *path)
{
	dom_put_text(h->flags, NULL,
		     arena_printf(h->flags->arena, "--%s=%s", flag,
				  compose_relative(&h->paths, GIT_TREE, in_tree(h, path))));
}

/* Whether `up` without -f finds these files in the commit, or their successors under other names. */
static bool are_found_anyway(struct git_heir *h, const struct dom *files)
{
	static const char *const names[][2] = {
		{ "compose.yaml", "compose.override.yaml" },
		{ "compose.yml", "compose.override.yml" },
		{ "docker-compose.yaml", "docker-compose.override.yaml" },
		{ "docker-compose.yml", "docker-compose.override.yml" },
	};
	unsigned found = 0;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const bool has_override = is_committed(h, names[i][1]);
		const bool had_override = dom_lists(files, names[i][1]);
		if (had_override ? !has_override : has_override && !dom_true(h->inputs, "searched"))
			return false;
		found += had_override + cstr_eq(dom_text(files->first, "", ""), names[i][0]);
	}
	return found == files->count && cstr_eq(h->base, GIT_TREE);
}

static int take_files(struct git_heir *h, const char *command, struct err *e)
{
	const struct dom *files = dom_find(h->inputs, "composeFiles");
	if (dom_at(h->job->record, "settings.files") ||
	    dom_true(h->job->record, "settings.production.whole") ||
	    (h->was_pushed && dom_true(h->inputs, "dockerfile")) ||
	    dom_at(h->job->record, "settings.dockerfile") ||
	    (h->was_pushed ? !dom_true(h->inputs, "named") : are_found_anyway(h, files)))
		return 0;
	dom_each(files, file)
		if (is_supplied(h, file->text))
			add_path(h, "file", file->text);
		else if (!h->forces)
			return err_set(
				e, E_INVALID,
				"the project was deployed with %.200s, which this commit lacks; "
				"commit that file, or choose the files with `%s remote -f FILE`",
				file->text, command);
	if (dom_find(h->inputs, "projectDirectory"))
		add_path(h, "project-directory", dom_text(h->inputs, "projectDirectory", ""));
	return 0;
}

static void take_settings(struct git_heir *h, struct dom *inherited)
{
	const struct dom *profiles =
		dom_find(h->inputs, h->was_pushed ? "profiles" : "activeProfiles");
	dom_each(dom_at(h->job->record, "settings.profiles") ? NULL : profiles, profile) {
		dom_put_text(dom_open(inherited, "profiles", DOM_LIST), NULL, profile->text);
		dom_put_text(h->flags, NULL,
			     arena_printf(h->flags->arena, "--profile=%s", profile->text));
	}
	if (dom_find(h->inputs, "services"))
		dom_put(inherited, "services", dom_copy(dom_find(h->inputs, "services")));
	dom_each(h->is_preview ? NULL : dom_find(h->inputs, "envFiles"), file)
		if (is_supplied(h, file->text))
			add_path(h, "env-file", file->text);
		else if (!h->forces)
			dom_put_text(h->flags, NULL, "--env-file=" NO_ENV_FILE);
}

/* Whether `up` has read the file as its commit has it. `sum` is a member of `envSums`. */
static bool was_as_committed(struct git_heir *h, const struct dom *sum)
{
	AUTO_BUF struct buf text = { .max = LIMIT_YAML_BYTES };
	const char *path = compose_relative(&h->paths, GIT_TREE, in_tree(h, sum->key));
	const char *blob = arena_printf(&h->job->arena, "%s:%s", h->commit, path);
	uint8_t own[32];
	char hex[2 * sizeof(own) + 1];
	if (git_run(h->job, GIT_WORDS("cat-file", "blob", blob), &(struct git_io){ .out = &text },
		    &(struct err){ 0 }) != 0)
		return false;
	sha256(buf_cstr(&text), text.len, own);
	hex_encode(own, sizeof(own), hex);
	return cstr_eq(hex, sum->text);
}

/* A shallow copy lacks the earlier commit, so no file is known to be as committed. */
static bool had_committed_variables(struct git_heir *h)
{
	const bool has_commit = h->commit && !h->commit[strspn(h->commit, "0123456789abcdef")] &&
				git_run(h->job, GIT_WORDS("cat-file", "-e", h->commit), NULL,
					&(struct err){ 0 }) == 0;
	dom_each(dom_find(h->inputs, "envSums"), sum)
		if (!is_committed(h, sum->key) || !has_commit || !was_as_committed(h, sum))
			return false;
	return true;
}

/* Between two pushes, a file or value that is gone was removed by a commit. */
static void describe_uncommitted(struct git_heir *h, struct dom *inherited)
{
	dom_put(inherited, "envFiles", dom_copy(dom_find(h->inputs, "envFiles")));
	dom_put_bool(inherited, "committed", had_committed_variables(h));
	dom_each(dom_find(h->inputs, "others"), other)
		if (!is_committed(h, other->key))
			dom_put_text(dom_open(inherited, "lacking", DOM_MAP),
				     in_tree(h, other->key), other->text);
	dom_each(dom_find(h->inputs, "others"), other)
		if (has_stand_in(h, other->key))
			git_leader_say(h->job,
				       "Warning: a stand-in replaces the %s of the last `up`; if "
				       "that file is newer, store it again with --stand-in",
				       other->key);
}

static int read_inputs(struct git_heir *h, const char *token, const struct dom *release,
		       struct err *e)
{
	struct git_job *j = h->job;
	const struct git_request request = {
		.url = arena_printf(
			&j->arena,
			"%s/dcos/v1/compose/releases%s?number=%s&embed=source&inputs=true",
			j->cluster_url, j->id,
			dom_text(release, "push", dom_text(release, "number", ""))),
		.token = token,
		.is_own = true,
	};
	yyjson_val *answer = NULL;
	if (git_run_request(j, &request, &answer, e) != 0)
		return err_wrap(e, "read how the project was deployed");
	h->inputs = dom_find(dom_json_read(&j->arena, answer), "inputs");
	h->commit = dom_text(release, "commit", NULL);
	h->was_pushed = (dom_find(release, "push") || dom_true(h->inputs, "dockerfile")) &&
			cstr_eq(dom_text(h->inputs, "directory", ""), GIT_TREE);
	h->base = compose_path(&h->paths, GIT_TREE, dom_text(h->inputs, "subdirectory", "."));
	if (!is_committed(h, dom_text(dom_first(dom_find(h->inputs, "composeFiles")), "", "")))
		h->base = GIT_TREE; /* that checkout was of another repository */
	return 0;
}

static const char *flags_as_text(const struct git_heir *h)
{
	AUTO_BUF struct buf text = BUF_INIT;
	dom_each(h->flags, flag)
		buf_printf(&text, " %s", flag->text);
	return arena_strdup(&h->job->arena, buf_cstr(&text));
}

/*
 * The newest release with files. Releases whose files came from a push get the member `push`: the
 * number of that push, which has the files before any edit.
 */
static const struct dom *find_last(struct dom *releases)
{
	struct dom *pushes = dom_new(releases->arena, DOM_MAP);
	const struct dom *last = NULL;
	const char *push = "";
	dom_each(releases, release) {
		const char *kind = dom_text(release, "kind", ""),
			   *number = dom_text(release, "number", "");
		if (!dom_true(release, "restorable") || cstr_eq(kind, "adopted"))
			continue;
		if (cstr_eq(kind, "files") && !dom_find(release, "via"))
			push = dom_find(release, "author") ? number : "";
		else
			push = dom_text(dom_find(pushes, dom_text(release, "restores", "")), "",
					push);
		dom_put_text(pushes, number, push);
		dom_put_text(release, "push", push[0] ? push : NULL);
		last = release;
	}
	return last;
}

static const char *pushed_at(const struct dom *releases)
{
	const char *time = "";
	dom_each(releases, release)
		if (dom_true(release, "restorable") && dom_find(release, "author"))
			time = dom_text(release, "created", "");
	return time;
}

static int take_inputs(struct git_heir *h, struct dom *inherited, struct err *e)
{
	if (!h->was_pushed)
		describe_uncommitted(h, inherited);
	if (take_files(h, dom_text(inherited, "command", ""), e) != 0)
		return e->code;
	take_settings(h, inherited);
	if (h->flags->first)
		git_leader_say(h->job, "From the last release:%s", flags_as_text(h));
	return 0;
}

int git_inherit(struct git_job *j, struct git_estate *from, struct dom *words,
		struct dom *inherited, struct err *e)
{
	struct git_heir h = { .job = j,
			      .forces = from->forces || from->is_preview,
			      .is_preview = from->is_preview,
			      .flags = dom_new(&j->arena, DOM_LIST) };
	struct dom *releases = dom_json_read(&j->arena, json_at(from->project, "releases"));
	const struct dom *last = find_last(releases);
	if (!last)
		return 0;
	dom_each(from->keeps_domains ? dom_find(last, "services") : NULL, service)
		dom_each(dom_find(service, "domains"), domain)
			dom_put_text(dom_open(inherited, "domains", DOM_MAP), domain->text,
				     service->key);
	compose_init(&h.paths, &(struct compose_disk){ 0 }, GIT_TREE);
	if (read_inputs(&h, from->token, last, e) == 0 && h.inputs) {
		from->pushed_at = h.was_pushed ? pushed_at(releases) : NULL;
		from->had_dockerfile = dom_true(h.inputs, "dockerfile");
		from->files = dom_find(h.inputs, "composeFiles");
		(void)take_inputs(&h, inherited, e);
	}
	compose_fini(&h.paths);
	dom_each(h.flags, flag)
		dom_put(words, NULL, flag);
	return e->code;
}
