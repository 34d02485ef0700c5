/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Many repositories keep their pages in one directory and their API in another, and their author has
 * deployed each to another host. The remedy adds a service for the pages. A static site passes on to the
 * API whatever it has no file for, so the two share one domain. Other pages call the API at api.DOMAIN.
 */
#include "net/dom_json.h"
#include "roles/compose/review/review_int.h"

#define API_WORDS     "api backend server socket base"
#define ADDRESS_WORDS "url uri base baseurl endpoint host origin"
#define OUTSIDE_WORDS "key supabase firebase clerk auth0 appwrite cloudinary sentry stripe"
#define MOUNTS_API    "(?:\\.use\\(|Prefix\\(|prefix *[=:]|path\\() *['\"`]/?(api(?:/v\\d)?)[/'\"`]"
#define DEFAULT_BYTES 250 /* a variable's default follows its name this closely */
#define URL_ENDS      "'\"` \r\n)#"

/* The project's only built program with a port, other than `site`; or NULL. */
static const struct dom *find_api(const struct review *r, const struct dom *site)
{
	const struct dom *found = NULL;
	dom_each(review_services_of(r), service) {
		if (service == site || !dom_find(service, "build") ||
		    review_runs_store(r, service) || review_serves_files(r, service) ||
		    !review_port_of(r, service) || review_is_step(service))
			continue;
		if (found)
			return NULL;
		found = service;
	}
	return found;
}

const char *review_backend_of(const struct review *r, const struct dom *site, bool is_meant)
{
	const struct dom *api = find_api(r, site), *port = dom_first(dom_find(api, "ports"));
	return api && (is_meant || (port && !dom_find(port, "host_ip")))
		       ? arena_printf(r->arena, "%s:%s", api->key, review_port_of(r, api))
		       : NULL;
}

/* Whether some image builds the pages of the directory, or some program serves them as they are. */
static bool is_deployed(const struct review *r, const char *directory, bool is_built)
{
	const char *name = strrchr(directory, '/') + 1;
	dom_each(review_services_of(r), service) {
		const struct review_image image = review_image_of(r, service);
		dom_each(dom_find(service, "volumes"), mount)
			if (review_is_within(dom_text(mount, "source", ""), directory))
				return true;
		if (!image.builder && review_text_mentions(service->key, name))
			return true;
		if (!image.builder || !review_is_within(directory, image.context))
			continue;
		const char *text = arena_printf(r->arena, STR_FMT "%s", STR_ARG(image.dockerfile),
						review_read_in(r, image.code, "package.json"));
		if (!is_built || cstr_eq(directory, image.context) ||
		    review_text_mentions(text, name))
			return true;
	}
	return false;
}

/* The directory with pages that nothing deploys: the only one, or the one with the usual name; or NULL. */
static const char *find_pages(const struct review *r, const struct recipe_layout *layout)
{
	struct compose *c = r->compose;
	const struct recipe_request request = { .disk = r->disk, .top = c->cwd, .index = r->index };
	struct dom *sites = dom_copy(layout->sites), *found = dom_new(r->arena, DOM_LIST);
	dom_each(layout->members, member)
		dom_put_text(sites, NULL, member->text);
	dom_put_text(sites, NULL, r->index && recipe_is_frontend(r->arena, &request) ? "." : NULL);
	dom_each(sites, site) {
		const char *directory = arena_strdup(r->arena, compose_path(c, c->cwd, site->text));
		const char *name = strrchr(directory, '/') + 1;
		if ((!cstr_eq(site->text, ".") && !strcasestr(site->text, "front") &&
		     !strcasestr(site->text, "client") &&
		     !review_text_mentions(name, "web webapp ui app")) ||
		    is_deployed(r, directory, review_read_in(r, directory, "package.json")[0]))
			continue;
		if (strcasecmp(name, "client") == 0 || strcasecmp(name, "frontend") == 0)
			return directory;
		dom_put_text(found, NULL, directory);
	}
	return found->count == 1 ? found->first->text : NULL;
}

/* ---- the API's address ---- */

/* The path of the first URL in the line that begins at `text`; or NULL. */
static const char *path_in(const struct review *r, const char *text)
{
	const char *line = arena_str(r->arena, str_n(text, strcspn(text, "\n"))),
		   *at = strstr(line, "://");
	if (!at)
		return line[0] == '/' ? arena_str(r->arena, str_n(line, strcspn(line, URL_ENDS)))
				      : NULL;
	at += strlen("://");
	at += strcspn(at, "/" URL_ENDS);
	return arena_str(r->arena, str_n(at, strcspn(at, URL_ENDS "$")));
}

/* The path below which the API has its routes, unless the pages add that themselves; or "". */
static const char *prefix_of(const struct review *r, const char *directory, const struct dom *api)
{
	const struct recipe_request code = review_code_of(r, api), pages = { .disk = r->disk,
									     .top = directory,
									     .index = r->index };
	dom_each(recipe_search_pages(r->arena, &pages, "/api", "([}'\"`]/api[/'\"`])"), hit)
		if (!review_text_mentions(dom_text(hit, "file", ""), "server backend config"))
			return "";
	const char *prefix =
		dom_text(recipe_search(r->arena, &code, "api", MOUNTS_API)->first, "text", NULL);
	if (prefix && strchr(prefix, '/') &&
	    recipe_search_pages(r->arena, &pages, strchr(prefix, '/'), "([}'\"`]/v\\d/)")->first)
		prefix = "api";
	return prefix ? arena_printf(r->arena, "/%s", prefix) : "";
}

/* What follows the host in the variable's value, such as "/api": as in an example, or in the code's default. */
static const char *path_of(const struct review *r, const struct dom *examples, const char *name,
			   const char *directory, const struct dom *api)
{
	const char *path = path_in(r, dom_text(dom_find(examples, name), "", ""));
	dom_each(path ? NULL : r->read_names, file) {
		const char *text = dom_find(file, name) ? review_read(r, file->key) : NULL;
		const char *at = text ? strstr(text, name) : NULL;
		if (at && (cstr_starts(at + strlen(name), "}/api") || strstr(text, "'/api/") ||
			   strstr(text, "\"/api/")))
			return "";
		const char *local = at ? strstr(at, "://localhost") : NULL;
		path = at && !path ? path_in(r, local && local - at < DEFAULT_BYTES ? local : at)
				   : path;
	}
	return path                                      ? path
	       : review_text_mentions(name, "socket ws") ? ""
							 : prefix_of(r, directory, api);
}

bool review_is_public(const char *name)
{
	return cstr_starts(name, "VITE_") || strstr(name, "PUBLIC_") ||
	       cstr_starts(name, "REACT_APP_") || cstr_starts(name, "VUE_APP_");
}

bool review_names_api(const char *name)
{
	return review_text_mentions(name, API_WORDS) &&
	       (review_text_mentions(name, ADDRESS_WORDS) ||
		review_text_mentions(strrchr(name, '_'), API_WORDS " prod")) &&
	       !review_text_mentions(name, OUTSIDE_WORDS);
}

struct dom *review_arguments_of(const struct review *r, const char *directory,
				const struct dom *api, const char *origin)
{
	struct compose *c = r->compose;
	const char *env = compose_path(c, directory, ".env");
	const struct dom *committed = review_read_lines(r, env);
	const struct dom *examples =
		committed->first ? committed : review_read_lines(r, review_env_template(r, env));
	struct dom *values = dom_new(r->arena, DOM_MAP);
	dom_each(r->read_names, file)
		dom_each(review_is_within(compose_path(c, c->cwd, file->key), directory) ? file
											 : NULL,
			 name) {
			const char *key = arena_strdup(r->arena, name->key);
			const char *own = dom_text(dom_find(committed, key), "", "");
			if (!review_is_public(key))
				continue;
			if (strlen(own) > 1 && strchr("\"'", own[0]) &&
			    own[strlen(own) - 1] == own[0])
				own = arena_str(r->arena, str_n(own + 1, strlen(own) - 2));
			if (review_names_api(key))
				own = arena_printf(r->arena, "%s%s", origin,
						   path_of(r, examples, key, directory, api));
			dom_put_text(values, key, strpbrk(own, "\"'${}") ? "" : own);
		}
	return values;
}

/* ---- the remedy ---- */

/* A value that is stored later wins. */
static void give_defaults(struct dom *arguments, const struct dom *values)
{
	dom_each(arguments, argument) {
		const char *value = dom_text(dom_find(values, argument->text), "", "");
		if (value[0])
			argument->text = arena_printf(argument->arena, "%s=${%s:-%s}",
						      argument->text, argument->text, value);
	}
}

static void offer_frontend(const struct review *r, struct dom *finding, const char *directory,
			   bool is_member, const struct dom *api)
{
	struct compose *c = r->compose;
	const char *host = review_first_host(r), *port = review_port_of(r, api), *recipe;
	struct recipe_request request = { .disk = r->disk,
					  .top = is_member ? c->cwd : directory,
					  .member = is_member
							    ? compose_relative(c, c->cwd, directory)
							    : NULL,
					  .index = r->index,
					  .backend = review_backend_of(r, NULL, true) };
	if (recipe_write(r->arena, &request, &recipe, &(struct err){ 0 }) != 0)
		return;
	/* Such a recipe would publish the API's source. */
	if (recipe_publishes_files(recipe) &&
	    review_is_within(review_image_of(r, api).context, directory))
		return;
	const bool is_static = strstr(recipe, "reverse_proxy");
	if (!is_static && (!host || !cstr_eq(host, r->domains)))
		return;
	request.variables =
		review_arguments_of(r, directory, api,
				    is_static ? arena_printf(r->arena, "http://localhost:%s", port)
					      : arena_printf(r->arena, "https://api.%s", host));
	if (recipe_write(r->arena, &request, &recipe, &(struct err){ 0 }) != 0)
		return;
	const char *own_port =
		arena_printf(r->arena, "%u", exposed_read(str_of(recipe), NULL).port);
	struct dom *service = dom_new(r->arena, DOM_MAP),
		   *build = dom_open(service, "build", DOM_MAP);
	dom_put_text(build, "context", compose_relative(c, c->directory, request.top));
	recipe_put_build(build, recipe);
	give_defaults(dom_find(build, "args"), request.variables);
	dom_put_bool(service, "init", true);
	dom_put_text(dom_open(service, "environment", DOM_MAP), "PORT", own_port);
	dom_put_text(dom_open(service, "expose", DOM_LIST), NULL, own_port);
	dom_put_text(service, "restart", "unless-stopped");
	struct dom *remedy = review_remedy(
		finding, "add the service " REVIEW_FRONTEND " for the pages in %s, %s %s",
		compose_relative(c, c->cwd, directory),
		is_static ? "which passes other requests on to" : "and give a name of its own to",
		api->key);
	review_edit(remedy, "--set", REVIEW_FRONTEND "=%s", dom_json_text(r->arena, service));
	if (is_static)
		return;
	review_edit(remedy, "--domain", REVIEW_FRONTEND "=%s:%s", host, own_port);
	review_edit(remedy, "--domain", "%s=api.%s:%s", api->key, host, port);
}

void review_frontend(const struct review *r)
{
	const struct dom *api = find_api(r, NULL);
	if (!api)
		return;
	const struct recipe_layout layout = recipe_find_layout(
		r->arena, &(struct recipe_request){
				  .disk = r->disk, .top = r->compose->cwd, .index = r->index });
	const struct review_image image = review_image_of(r, api);
	const bool shares_package = review_has_recipe(api) &&
				    recipe_leaves_site(image.dockerfile.p) &&
				    !dom_find(review_services_of(r), REVIEW_FRONTEND) &&
				    cstr_eq(image.code, image.context);
	const char *directory = shares_package ? image.code : find_pages(r, &layout);
	if (!directory)
		return;
	const char *shown = compose_relative(r->compose, r->compose->cwd, directory);
	struct dom *finding = review_find(r, NULL, "no service has the pages in %s", shown);
	dom_put_text(finding, "otherwise", "the production file can add one");
	if (!dom_find(review_services_of(r), REVIEW_FRONTEND))
		offer_frontend(r, finding, directory, dom_lists(layout.members, shown), api);
}
