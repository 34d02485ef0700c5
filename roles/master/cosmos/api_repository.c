/* SPDX-License-Identifier: Apache-2.0 */
/* The list of package repositories: show, add, delete. */
#include "roles/master/cosmos/cosmos_int.h"
#include "roles/master/cosmos/download.h"

void api_repository(struct http_req *r)
{
	AUTO_BUF struct buf text = BUF_INIT;
	catalogue_text(&text);
	http_reply(r, 200, "application/vnd.dcos.universe.repo+json;charset=utf-8;version=v4", buf_view(&text));
}

static void reply_list(struct http_req *r, const struct ask *q)
{
	size_t count;
	struct repository *const *rows = repositories_list(q->cosmos->repositories, &count);
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "repositories");
	for (size_t i = 0; i < count; i++) {
		jw_obj(&w, NULL);
		jw_str(&w, "name", rows[i]->name);
		jw_str(&w, "uri", rows[i]->uri);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	ask_reply(r, q, &out);
}

void api_repository_list(struct http_req *r)
{
	struct ask *q = ask_begin(r, "package.repository.list", 1u << 1);
	if (q)
		reply_list(r, q);
}

/* ---- changes ---- */

struct repository_edit {                            /* in the request's arena */
	struct http_req *r;
	struct ask *ask;
	struct repository_change change;
	const char *replaces;            /* current URI of the repository to replace; NULL: add one */
	struct download *download;       /* validates a new repository */
};

static void on_changed(void *arg, const struct err *e)
{
	struct repository_edit *edit = arg;
	if (e->code == E_CONFLICT)
		ask_fail(edit->r, COSMOS_CONCURRENT_ACCESS, NULL, "Retry operation. Operation didn't complete due to concurrent access.");
	else if (e->code != 0)
		ask_fail(edit->r, COSMOS_SERVICE_UNAVAILABLE, NULL, "The list of repositories cannot be changed now: %s", e->text);
	else
		reply_list(edit->r, edit->ask);
}

static void commit(struct repository_edit *edit)
{
	repositories_change(edit->ask->cosmos->repositories, edit->r, &edit->change, on_changed, edit);
}

static void on_gone(struct http_req *r)
{
	struct repository_edit *edit = r->user;
	download_cancel(edit->download);
}

/* Reads "index", which may be quoted as in Cosmos. If it is absent, *index keeps its value. */
static bool read_index(yyjson_val *body, int64_t *index)
{
	yyjson_val *v = yyjson_obj_get(body, "index");
	if (yyjson_is_str(v))
		return str_i64(str_of(yyjson_get_str(v)), index);
	if (v && !yyjson_is_null(v))
		*index = json_int(body, "index", INT64_MIN);
	return *index != INT64_MIN;
}

/* Checks for duplicates, a usable URI and a valid index. Returns false after sending an error. */
static bool check_addition(struct http_req *r, struct repository_edit *edit)
{
	size_t count;
	struct repository *const *rows = repositories_list(edit->ask->cosmos->repositories, &count);
	struct repository_change *new = &edit->change;
	int64_t index = (int64_t)count;
	bool same_name = false, same_uri = false, replaced = false;
	struct url url;
	if (!read_index(edit->ask->body, &index)) {
		ask_fail(r, COSMOS_JSON_DECODING, NULL,
			 "Unable to decode the JSON value: 'index' has to be a whole number");
		return false;
	}
	new->place = index < 0 ? SIZE_MAX : (size_t)index;
	for (size_t i = 0; i < count; i++) {
		if (edit->replaces && cstr_eq(rows[i]->name, new->name) && cstr_eq(rows[i]->uri, edit->replaces)) {
			replaced = true;
			continue;
		}
		same_name = same_name || cstr_eq(rows[i]->name, new->name);
		same_uri = same_uri || cstr_eq(rows[i]->uri, new->uri);
	}
	if (same_name && same_uri)
		ask_fail(r, COSMOS_REPOSITORY_ALREADY_PRESENT, ask_data(r, "name", new->name),
			 "Repository name [%s] and URI [%s] are both already present in the list", new->name, new->uri);
	else if (same_name)
		ask_fail(r, COSMOS_REPOSITORY_ALREADY_PRESENT, ask_data(r, "name", new->name),
			 "Repository name [%s] is already present in the list", new->name);
	else if (same_uri)
		ask_fail(r, COSMOS_REPOSITORY_ALREADY_PRESENT, ask_data(r, "uri", new->uri),
			 "Repository URI [%s] is already present in the list", new->uri);
	else if (edit->replaces && !replaced)
		ask_fail(r, COSMOS_REPOSITORY_NOT_PRESENT, ask_data(r, "uri", edit->replaces),
			 "Repository name [%s] with URI [%s] is not present in the list", new->name, edit->replaces);
	else if (!cstr_starts(new->uri, "http://") && !cstr_starts(new->uri, "https://"))
		ask_fail(r, COSMOS_UNSUPPORTED_REPOSITORY_URI, ask_data(r, "uri", new->uri),
			 "Repository URI [%s] uses an unsupported scheme. Only http and https are supported%s", new->uri,
			 cstr_starts(new->uri, "file:") || strspn(new->uri, "/.~") > 0 ?
			 ". Add a file with `dcos package load FILE`" :
			 ": begin the address with http:// or https://");
	else if (!url_parse(new->uri, &url))
		ask_fail(r, COSMOS_REPOSITORY_URI_SYNTAX, ask_data(r, "uri", new->uri), "URI for repository [%s] has invalid syntax: %s",
			 new->name, new->uri);
	else if (new->place > count)
		ask_fail(r, COSMOS_REPOSITORY_ADD_INDEX, NULL, "Index (%lld) is out of range. Index value must be between 0 and %zu inclusive.",
			 (long long)index, count);
	else if (count - replaced >= LIMIT_REPOSITORIES)
		ask_fail(r, COSMOS_REPOSITORY_ADD_INDEX, NULL,
			 "The list is full: at most %d repositories are allowed",
			 LIMIT_REPOSITORIES);
	else
		return true;
	return false;
}

static void on_downloaded(void *arg, const struct download_result *result)
{
	struct repository_edit *edit = arg;
	struct repository shown = { .name = (char *)(uintptr_t)edit->change.name, .uri = (char *)(uintptr_t)edit->change.uri,
				    .status = result->status, .trouble = result->err };
	edit->r->gone = NULL;
	if (result->packages) {
		catalogue_fini(result->packages);
		free(result->packages);
		if (check_addition(edit->r, edit))               /* the list may have changed meanwhile */
			commit(edit);
	} else {
		fail_unreachable(edit->r, &shown, true);
	}
}

void api_repository_add(struct http_req *r)
{
	struct cosmos *cosmos = r->arg;
	struct repository_edit *edit = arena_new(&r->arena, struct repository_edit);
	struct err e = { 0 };
	edit->r = r;
	edit->ask = ask_begin(r, "package.repository.add", 1u << 1);
	if (!edit->ask || !ask_string(r, edit->ask, "name", true, &edit->change.name) ||
	    !ask_string(r, edit->ask, "uri", true, &edit->change.uri) || !ask_string(r, edit->ask, "replaces", false, &edit->replaces))
		return;
	edit->change.replaced = edit->replaces ? edit->change.name : NULL;
	if (!check_addition(r, edit))
		return;
	if (cstr_eq(edit->change.uri, CATALOGUE_URI)) {
		commit(edit);
		return;
	}
	r->user = edit;
	r->gone = on_gone;
	edit->download = repositories_download(cosmos->repositories, edit->change.uri, NULL, on_downloaded, edit, &e);
	if (!edit->download)
		on_downloaded(edit, &(struct download_result){ .err = e });
}

void api_repository_delete(struct http_req *r)
{
	struct cosmos *cosmos = r->arg;
	struct repository_edit *edit = arena_new(&r->arena, struct repository_edit);
	const char *name, *uri;
	size_t count, at = 0;
	edit->r = r;
	edit->ask = ask_begin(r, "package.repository.delete", 1u << 1);
	if (!edit->ask || !ask_string(r, edit->ask, "name", false, &name) || !ask_string(r, edit->ask, "uri", false, &uri))
		return;
	struct repository *const *rows = repositories_list(cosmos->repositories, &count);
	while (at < count && ((name && !cstr_eq(rows[at]->name, name)) || (uri && !cstr_eq(rows[at]->uri, uri))))
		at++;
	edit->change.place = at;
	if (!name && !uri)
		ask_fail(r, COSMOS_REPO_NAME_OR_URI_MISSING, NULL, "Must specify either the name or URI of the repository");
	else if (at < count)
		commit(edit);
	else if (name && uri)
		ask_fail(r, COSMOS_REPOSITORY_NOT_PRESENT, ask_data(r, "name", name),
			 "Neither repository name [%s] nor URI [%s] are present in the list", name, uri);
	else
		ask_fail(r, COSMOS_REPOSITORY_NOT_PRESENT, ask_data(r, name ? "name" : "uri", name ? name : uri),
			 "Repository %s [%s] is not present in the list", name ? "name" : "URI", name ? name : uri);
}
