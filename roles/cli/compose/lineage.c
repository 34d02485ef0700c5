/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/lineage.h"

#include "roles/cli/compose/questions.h"
#include "roles/node/machine/program_output.h"

#define GIT_US (10 * SEC)

static const char *running_commit(const struct project *p)
{
	yyjson_val *release;
	size_t i, n;
	yyjson_arr_foreach(json_at(answer_json(&p->stored), "releases"), i, n, release)
		if (json_bool(release, "current", false))
			return json_str(release, "commit", NULL);
	return NULL;
}

/* Returns its exit status, or -1. */
static int run_git(const char *const *argv, struct buf *out)
{
	int status;
	return program_output((char *const *)argv, NULL, GIT_US, out, &status,
			      &(struct err){ 0 }) == 0
		       ? status
		       : -1;
}

/* A shallow clone cannot tell. For a push, the leader has looked. */
static bool lacks(const struct project *p, const char *commit)
{
	AUTO_BUF struct buf said = BUF_INIT;
	const char *at = p->compose.directory;
	if (getenv("DCOS_COMMIT"))
		return cstr_eq(getenv("DCOS_LACKS_COMMIT"), commit);
	return !commit[strspn(commit, "0123456789abcdef")] &&
	       run_git((const char *[]){ "git", "-C", at, "rev-parse", "--is-shallow-repository",
					 NULL },
		       &said) == 0 &&
	       str_eq_c(buf_view(&said), "false\n") &&
	       run_git((const char *[]){ "git", "-C", at, "merge-base", "--is-ancestor", commit,
					 "HEAD", NULL },
		       &said) > 0;
}

static bool keeps_image(struct project *p, const struct dom *service)
{
	const struct dom *image = dom_find(p->to.images, compose_image_name(&p->compose, service));
	return image && dom_find(service, "build") &&
	       cstr_eq(image->text, json_str(project_released(p, service->key), "image", ""));
}

void lineage_compare(struct project *p, const char *commit, struct dom *order)
{
	const char *running = running_commit(p);
	const bool differs = commit && running && !cstr_eq(commit, running);
	const bool is_behind = differs && lacks(p, running);
	if (is_behind && questions_are_known(p))
		dom_put_text(order, "lacksCommit", arena_strdup(order->arena, running));
	if (commit && running && questions_are_known(p))
		dom_put_text(order, "comparedCommit", arena_strdup(order->arena, running));
	dom_each(p->services, service) {
		if (!keeps_image(p, service))
			continue;
		if (questions_are_known(p))
			dom_put_text(dom_open(order, "unbuilt", DOM_LIST), NULL, service->key);
		if (differs && !is_behind && !p->cli->flags.compose.no_build)
			compose_warn(&p->compose, NULL,
				     "the commit is new, but %s keeps its image; if its code has "
				     "changed, add --build",
				     service->key);
	}
}
