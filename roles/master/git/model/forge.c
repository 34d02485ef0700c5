/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/git/model/forge.h"

#include "net/tls/scram.h"
#include "net/tls/tls.h"

#define URL_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~:/[]"
#define GITHUB      "https://github.com/"

/* clang-format off */
/* GitHub's fine-grained tokens can be allowed to read Actions, but not checks. */
static const struct forge_checks github_runs = { "/actions/runs?head_sha=", "&per_page=30", "workflow_runs", "name", "conclusion" };
static const struct forge_checks github_jobs = { "/actions/runs/", "/jobs?per_page=100", "jobs", "name", "conclusion" };

static const struct forge forges[] = {
	{ "github", "/api/v3/repos", false, "x-access-token", "X-Hub-Signature-256", "sha256=",
	  { "pending", "success", "failure" }, NULL,
	  "/pulls?state=open&per_page=100", "head.ref", "head.repo.id", "base.repo.id",
	  { { "/commits/", "/status?per_page=100", "statuses", "context", "state" },
	    { "/commits/", "/check-runs?per_page=100", "check_runs", "name", "conclusion" } }, &github_runs, &github_jobs },
	{ "gitlab", "/api/v4/projects", true, "oauth2", "X-Gitlab-Token", NULL,
	  { "running", "success", "failed" }, "ref",
	  "/merge_requests?state=opened&per_page=100", "source_branch", "source_project_id", "target_project_id",
	  { { "/repository/commits/", "/statuses?per_page=100", "", "name", "status" } }, NULL, NULL },
	{ "gitea", "/api/v1/repos", false, "oauth2", "X-Gitea-Signature", "",
	  { "pending", "success", "failure" }, NULL,
	  "/pulls?state=open&limit=50", "head.ref", "head.repo.id", "base.repo.id",
	  { { "/commits/", "/status?limit=50", "statuses", "context", "status" } }, NULL, NULL },
};

static const struct { const char *prefix, *forge; } known_hosts[] = {
	{ GITHUB,                  "github" },
	{ "https://gitlab.com/",   "gitlab" },
	{ "https://gitea.com/",    "gitea" },
	{ "https://codeberg.org/", "gitea" },
};
/* clang-format on */

const struct forge *forge_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(forges); i++)
		if (cstr_eq(forges[i].name, name))
			return &forges[i];
	return NULL;
}

const struct forge *forge_guess(const char *url)
{
	for (size_t i = 0; i < ARRAY_LEN(known_hosts); i++)
		if (cstr_starts(url, known_hosts[i].prefix))
			return forge_find(known_hosts[i].forge);
	return NULL;
}

static const char *host_of(const char *url)
{
	return strstr(url, "://") + strlen("://");
}

bool forge_url_is_plain(const char *url)
{
	if ((!cstr_starts(url, "https://") && !cstr_starts(url, "http://")) ||
	    url[strspn(url, URL_LETTERS)])
		return false;
	size_t count = 0;
	for (struct str rest = str_of(host_of(url)); rest.len > 0; count++) {
		const struct str segment = str_cut(&rest, '/');
		if (str_starts(STR(".."), segment))
			return false;
	}
	return count >= 2;
}

const char *forge_api(struct arena *a, const struct forge *f, const char *url)
{
	AUTO_BUF struct buf out = BUF_INIT;
	assert(forge_url_is_plain(url));
	struct str path = str_of(strchr(host_of(url), '/'));
	path.len -= str_ends(path, STR("/"));
	path.len -= str_ends(path, STR(".git")) ? strlen(".git") : 0;

	/* What precedes OWNER/NAME is the folder in which the server is installed. */
	const ssize_t owner = str_rfind(str_head(path, (size_t)str_rfind(path, '/')), '/');
	if (!f->has_subgroups && owner > 0)
		path = str_from(path, (size_t)owner);
	if (cstr_starts(url, GITHUB))
		buf_puts(&out, "https://api.github.com/repos");
	else
		buf_printf(&out, "%.*s%s", (int)(path.p - url), url, f->api);
	for (size_t i = 0; i < path.len; i++)
		if (f->has_subgroups && i > 0 && path.p[i] == '/')
			buf_puts(&out, "%2F");
		else
			buf_putc(&out, path.p[i]);
	return arena_str(a, buf_view(&out));
}

bool forge_has_signed(const struct forge *f, const char *secret, struct str proof, struct str body)
{
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	hmac_sha256(str_of(secret), body, sum);
	hex_encode(sum, sizeof(sum), hex);
	AUTO_FREE char *right =
		f->signature_prefix ? xasprintf("%s%s", f->signature_prefix, hex) : xstrdup(secret);
	return secret[0] && proof.len == strlen(right) && bytes_same(proof.p, right, proof.len);
}

const char *forge_own_branch(const struct forge *f, yyjson_val *pull)
{
	const int64_t source = json_int(pull, f->source_at, 0); /* a deleted fork has none */
	return source > 0 && source == json_int(pull, f->target_at, 0)
		       ? json_str(pull, f->branch_at, NULL)
		       : NULL;
}

/* A job of that name that ran at the same time is another workflow's, and replaces nothing. */
static bool was_replaced(const struct forge_checks *form, yyjson_val *answer, yyjson_val *check)
{
	const char *end = json_str(check, "completed_at", NULL);
	yyjson_val *other;
	size_t i, n;
	if (!end || !cstr_eq(json_str(check, form->result_at, ""), "cancelled"))
		return false;
	yyjson_arr_foreach(json_at(answer, form->list_at), i, n, other)
		if (yyjson_equals(json_at(other, form->name_at), json_at(check, form->name_at)) &&
		    cstr_eq(json_str(other, form->result_at, ""), "success") &&
		    strcmp(json_str(other, "started_at", ""), end) >= 0)
			return true;
	return false;
}

void forge_read_checks(const struct forge_checks *form, yyjson_val *answer, struct dom *results)
{
	yyjson_val *check;
	size_t i, n;
	yyjson_arr_foreach(json_at(answer, form->list_at), i, n, check) {
		const char *name = json_str(check, form->name_at, "");
		const char *known = dom_text(dom_find(results, name), "", NULL);
		const char *result = json_str(check, form->result_at, "pending");
		/* Older versions of Gitea and Forgejo report a skipped job as a success. */
		if (cstr_eq(json_str(check, "description", ""), "Has been skipped"))
			result = "skipped";
		if ((!known || cstr_eq(known, "success")) && !was_replaced(form, answer, check))
			dom_put_text(results, name, result);
	}
}

static bool is_of_job(const char *check, const char *job)
{
	for (const char *at = check; at; at = strstr(at, " / ")) {
		at += cstr_starts(at, " / ") ? strlen(" / ") : 0;
		if (cstr_starts(at, job) &&
		    (!at[strlen(job)] || cstr_starts(at + strlen(job), " (")))
			return !str_ends(str_of(check), STR(" (pull_request)"));
	}
	return false;
}

const char *forge_result_of(const struct dom *results, const char *name)
{
	const char *result = dom_text(dom_find(results, name), "", NULL);
	dom_each(result ? NULL : results, check)
		if (is_of_job(check->key, name) && (!result || cstr_eq(result, "success")))
			result = check->text;
	return result;
}
