/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/exposed.h"
#include "roles/compose/recipe/recipe_int.h"
#include "roles/mesos/dev_servers.h"

#define PARTS_MAX 12
#define PART_FILES                                                                                 \
	"/Dockerfile /package.json /requirements.txt /pyproject.toml /index.php /index.html "      \
	"/composer.json "
#define NO_PART                                                                                    \
	"((^|/)(\\.|(tests?|e2e|scripts|examples?|cdk|infra|mobile|desktop)(/|$))|['\"\\\\$])"
#define HOSTED_API                                                                                 \
	"(https://"                                                                                \
	"[\\w.-]*(?:\\.onrender\\.com|\\.railway\\.app|\\.herokuapp\\.com|\\.fly\\.dev|(?:api|"    \
	"backend|server)[\\w-]*\\.vercel\\.app))"
#define NEEDS_SIBLING "(\"(workspace|catalog):|\"@.+\": *\"\\*\"|\"(file|link):\\.\\./\\w)"

extern const unsigned char recipe_parts[];
extern const size_t recipe_parts_len;

/* ---- the parts ---- */

static void add_line(struct recipe *r, const char *line, const struct dom *facts)
{
	AUTO_BUF struct buf filled = BUF_INIT;
	for (const char *hole; (hole = strstr(line, "{{"));) {
		const char sign = strchr("?!", hole[2]) ? hole[2] : '\0';
		const char *name = hole + strlen("{{") + (sign != '\0'), *end = strstr(name, "}}");
		const struct dom *fact =
			dom_find(facts, arena_str(r->arena, str_n(name, (size_t)(end - name))));
		if (!fact != (sign == '!'))
			return;
		buf_printf(&filled, "%.*s%s", (int)(hole - line), line, sign ? "" : fact->text);
		line = end + strlen("}}");
	}
	buf_printf(&r->text, "%s%s\n", buf_cstr(&filled), line);
}

void recipe_add(struct recipe *r, const char *part, const struct dom *facts)
{
	const char *heading = arena_printf(r->arena, "[%s]", part);
	struct str rest = str_n((const char *)recipe_parts, recipe_parts_len);
	while (!str_eq_c(str_cut(&rest, '\n'), heading))
		assert(rest.p);
	for (struct str line; (line = str_cut(&rest, '\n')).len > 0;)
		add_line(r, arena_str(r->arena, line), facts);
}

void recipe_add_volume(struct recipe *r, const char *name, const char *first)
{
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	dom_put_text(facts, "directory", arena_printf(r->arena, "%s/%s", r->home, name));
	dom_put_text(facts, "first", first);
	dom_put_text(facts, "user", r->user);
	recipe_add(r, "volume", facts);
}

/* The pages' only address at a host for servers, where their author has run the API; or NULL. */
static const char *find_former_api(const struct recipe *r)
{
	const char *found = NULL;
	dom_each(recipe_search_pages(r->arena, r->request,
				     ".onrender.|.railway.|.herokuapp.|.fly.dev|.vercel.app",
				     HOSTED_API),
		 hit) {
		if (found && !cstr_eq(found, dom_text(hit, "text", "")))
			return NULL;
		found = dom_text(hit, "text", "");
	}
	return found;
}

void recipe_add_site(struct recipe *r, struct dom *facts)
{
	if (!dom_find(facts, "backend"))
		dom_put_text(facts, "backend", r->request->backend);
	recipe_add(r, "site", facts);
	if (!dom_find(facts, "backend"))
		return;
	const char *former = find_former_api(r);
	dom_put_text(facts, "former", former ? arena_printf(r->arena, "; s,%s,,g", former) : "");
	recipe_add(r, "site-origin", facts);
}

const char *recipe_finish(struct recipe *r)
{
	const char *text = arena_strdup(r->arena, buf_cstr(&r->text));
	buf_fini(&r->text);
	return text;
}

void recipe_put_build(struct dom *build, const char *recipe)
{
	AUTO_BUF struct buf literal = BUF_INIT;
	for (const char *at = recipe; *at; at++)
		buf_printf(&literal, "%s%c", *at == '$' ? "$" : "", *at);
	for (struct str rest = str_of(recipe); rest.len > 0;) {
		struct str name = str_cut(&rest, '\n');
		if (str_eq_c(str_cut(&name, ' '), "ARG") && name.len > 0)
			dom_put_text(dom_open(build, "args", DOM_LIST), NULL,
				     arena_str(build->arena, name));
	}
	dom_put_text(build, "dockerfile_inline", arena_strdup(build->arena, buf_cstr(&literal)));
}

const char *recipe_indented(struct arena *a, const char *recipe)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	for (struct str rest = str_of(recipe); rest.len > 0;) {
		const struct str line = str_cut(&rest, '\n');
		buf_printf(&lines, "%s    " STR_FMT, lines.len > 0 ? "\n" : "", STR_ARG(line));
	}
	return arena_strdup(a, buf_cstr(&lines));
}

/* ---- the kinds ---- */

static int add_plain_site(struct recipe *r, const char *page, struct err *e)
{
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	const int len = (int)(str_rfind(str_of(page), '/') + 1);
	if (cstr_starts(recipe_read(r, page), "\n---\n"))
		return err_set(e, E_INVALID,
			       "%s is a template for a generator such as Jekyll; add a Dockerfile "
			       "that builds the site",
			       page);
	dom_put_text(facts, "files", len > 0 ? arena_printf(r->arena, "%.*s", len, page) : ".");
	dom_put_text(facts, "fallback", "");
	dom_put_text(facts, "front", cstr_eq(page + len, "index.html") ? NULL : page + len);
	recipe_add_site(r, facts);
	return 0;
}

const char *recipe_find_program(struct arena *a, const struct recipe_request *request)
{
	const struct recipe r = { .request = request, .arena = a };
	const char *file = recipe_first_of(
		&r, "api/package.json backend/package.json server/package.json "
		    "backend/requirements.txt backend/pom.xml backend/go.mod "
		    "Backend/package.json Server/package.json Backend/requirements.txt");
	file = file ? file : recipe_find_function(&r);
	return file ? file
		    : dom_text(
			      recipe_first_hit(&r, "express|fastify|koa",
					       "(require\\(|from )['\"](express|fastify|koa)['\"]"),
			      "file", NULL);
}

/* A site would publish a program's source, so only a repository without any program is one. */
static int choose(struct recipe *r, struct err *e)
{
	const char *page = recipe_first_of(
		r, "index.html public/index.html docs/index.html "
		   "dist/index.html www/index.html site/index.html " OTHER_FRONT_PAGES);
	const bool has_python =
		recipe_first_of(r, "requirements.txt pyproject.toml Pipfile manage.py "
				   "app.py main.py server.py wsgi.py");
	const bool runs_python = has_python && recipe_python_serves(r);
	/* Beside a Python server that lists its packages, npm's scripts are often only tools. */
	const bool has_only_tools = runs_python && recipe_node_is_launcher(r) &&
				    recipe_first_of(r, "requirements.txt pyproject.toml Pipfile");
	const bool runs_node =
		r->web ? recipe_find(r, r->web, "^(node|npm|npx|yarn|pnpm|bun)( |$)") != NULL
		       : recipe_node_starts(r) && !has_only_tools;
	const bool has_php =
		recipe_has(r, "composer.json") ||
		(page && !strchr(page, '/') && !has_python &&
		 !json_at(r->package, "scripts.build") && recipe_file_ending(r->request, ".php") &&
		 !recipe_find_program(r->arena, r->request));
	if (recipe_first_of(r, "index.php public/index.php") || (has_php && !runs_node))
		return recipe_php(r, e);
	if (recipe_first_of(
		    r, "Gemfile pom.xml build.gradle build.gradle.kts go.mod Cargo.toml mix.exs") &&
	    !runs_node && !runs_python)
		return err_set(e, E_NOTFOUND, "there is no recipe for this language");
	if (has_python && !(r->package && runs_node) &&
	    (r->web || runs_python || recipe_has(r, "manage.py")))
		return recipe_python(r, e);
	const int rc = r->package ? recipe_node(r, e) : E_NOTFOUND;
	if (rc != E_NOTFOUND)
		return rc;
	if (has_python)
		return recipe_python(r, e);
	const char *program = !page                                                     ? NULL
			      : recipe_find(r, recipe_read(r, "Procfile"), "^(web) ?:") ? "Procfile"
			      : recipe_has(r, "server.js")
				      ? "server.js"
				      : recipe_find_program(r->arena, r->request);
	if (program)
		return err_set(e, E_INVALID,
			       "%.200s belongs to a program, and a static site would publish its "
			       "source; add a Dockerfile, or name one directory with --context of "
			       "`dcos compose remote`",
			       program);
	if (page)
		return add_plain_site(r, page, e);
	return r->package ? recipe_refuse_start("Node", "node index.js", e)
			  : err_set(e, E_NOTFOUND, "there is no index.html or known manifest");
}

int recipe_write(struct arena *a, const struct recipe_request *request, const char **out,
		 struct err *e)
{
	struct recipe r = { .request = request, .arena = a, .home = "/app", .text = BUF_INIT };
	const char *web = recipe_find(&r, recipe_read(&r, "Procfile"), "^web ?:[ \t]*(.*\\S)");
	r.web = dev_server_in(web) ? NULL : recipe_python_for_production(&r, web);
	if (r.web && (!str_is_text(str_of(r.web)) || str_ends(str_of(r.web), STR("\\"))))
		return err_set(
			e, E_INVALID,
			"the command in Procfile is not one line of UTF-8; correct that file");
	const int rc =
		recipe_read_json(&r, "package.json", &r.package, e) != 0 ? e->code : choose(&r, e);
	const char *text = recipe_finish(&r);
	if (rc == 0)
		*out = text;
	return rc;
}

bool recipe_is_frontend(struct arena *a, const struct recipe_request *request)
{
	struct recipe r = { .request = request, .arena = a };
	const char *recipe = NULL;
	if (recipe_write(a, request, &recipe, &(struct err){ 0 }) != 0 ||
	    recipe_read_json(&r, "package.json", &r.package, &(struct err){ 0 }) != 0)
		return false;
	return recipe_publishes_files(recipe) ||
	       (cstr_starts(recipe, "FROM node:") && !strstr(recipe, "FROM python:") &&
		!strstr(recipe, "FROM php:") && recipe_node_is_frontend(&r));
}

bool recipe_names_server(const char *directory)
{
	return strcasestr(directory, "server") || strcasestr(directory, "back") ||
	       strcasestr(directory, "api");
}

/* A member of a workspace that needs its siblings is built from the top. */
static void add_part(const struct recipe *r, const char *directory, struct recipe_layout *layout)
{
	struct recipe_request request = *r->request;
	request.top = arena_printf(r->arena, "%s/%s", r->request->top, directory);
	const struct recipe part = { .request = &request, .arena = r->arena };
	const char *recipe = NULL;
	const bool has_own = recipe_has(&part, "Dockerfile");
	if (!has_own &&
	    (recipe_find(r, recipe_read(&part, "package.json"), NEEDS_SIBLING) ||
	     recipe_find(r, recipe_read(&part, "tsconfig.json"), "(extends.*\\.\\./)"))) {
		if (recipe_node_is_workspace(r) && recipe_is_frontend(r->arena, &request))
			dom_put_text(layout->members, NULL, directory);
	} else if (recipe_is_frontend(r->arena, &request)) {
		dom_put_text(layout->sites, NULL, directory);
	} else if (has_own || (recipe_write(r->arena, &request, &recipe, &(struct err){ 0 }) == 0 &&
			       !strstr(recipe, "FROM caddy:"))) {
		dom_put_text(layout->programs, NULL, directory);
	}
}

struct dom *recipe_find_parts(const struct recipe *r)
{
	struct dom *parts = dom_new(r->arena, DOM_LIST);
	dom_each(dom_find(r->request->index, "files"), file) {
		const char *path = recipe_own_path(r->request, file),
			   *name = path ? strrchr(path, '/') : NULL;
		if (!name || !strstr(PART_FILES, arena_printf(r->arena, "%s ", name)) ||
		    parts->count >= PARTS_MAX)
			continue;
		const char *directory = arena_str(r->arena, str_n(path, (size_t)(name - path)));
		const char *parent = recipe_find(r, directory, "^(.+)/");
		if (!dom_lists(parts, directory) && !recipe_find(r, directory, NO_PART) &&
		    !(parent && (strchr(parent, '/') || dom_lists(parts, parent))))
			dom_put_text(parts, NULL, directory);
	}
	return parts;
}

struct recipe_layout recipe_find_layout(struct arena *a, const struct recipe_request *request)
{
	const struct recipe r = { .request = request, .arena = a };
	struct recipe_layout layout = { dom_new(a, DOM_LIST), dom_new(a, DOM_LIST),
					dom_new(a, DOM_LIST) };
	dom_each(recipe_find_parts(&r), part)
		add_part(&r, part->text, &layout);
	return layout;
}

const char *recipe_find_inner_server(struct arena *a, const struct recipe_request *request)
{
	struct recipe r = { .request = request, .arena = a };
	const struct recipe_layout layout = recipe_find_layout(a, request);
	const char *recipe = NULL;
	if (layout.programs->count != 1 || !recipe_names_server(layout.programs->first->text))
		return NULL;
	const bool is_program = recipe_write(a, request, &recipe, &(struct err){ 0 }) == 0 &&
				!strstr(recipe, "FROM caddy:");
	const bool is_launcher =
		is_program && layout.sites->first && !strstr(recipe, "FROM p") &&
		recipe_read_json(&r, "package.json", &r.package, &(struct err){ 0 }) == 0 &&
		recipe_node_is_launcher(&r);
	return !is_program || is_launcher ? layout.programs->first->text : NULL;
}

const char *recipe_write_step(struct arena *a, const struct recipe_request *request,
			      const char *own, const char *command)
{
	struct recipe r = { .request = request, .arena = a, .home = "/app", .text = BUF_INIT };
	struct dom *facts = dom_new(a, DOM_MAP);
	if (own)
		buf_puts(&r.text, own);
	else if (cstr_starts(command, "np") &&
		 recipe_read_json(&r, "package.json", &r.package, &(struct err){ 0 }) == 0 &&
		 r.package)
		facts = recipe_node_add_tools(&r);
	else
		return NULL;
	dom_put_text(facts, "step", command);
	recipe_add(&r, "step", facts);
	return recipe_finish(&r);
}

struct recipe_swap recipe_swap_server(struct arena *a, const struct recipe_request *request,
				      const struct recipe_image *image, const char *command)
{
	struct recipe r = { .request = request,
			    .arena = a,
			    .home = image->home,
			    .user = image->user,
			    .text = BUF_INIT };
	struct recipe_swap swap = recipe_python_swap(&r, image, command);
	if (!swap.old && recipe_read_json(&r, "package.json", &r.package, &(struct err){ 0 }) == 0)
		swap = recipe_node_swap(&r, image, command);
	swap.lines = recipe_finish(&r);
	return swap;
}

int recipe_describe_service(struct arena *a, const struct recipe_request *request, struct dom **out,
			    struct err *e)
{
	const struct recipe r = { .request = request, .arena = a };
	const char *recipe = NULL;
	if (!recipe_has(&r, "Dockerfile") && recipe_write(a, request, &recipe, e) != 0)
		return e->code;
	const unsigned exposed =
		exposed_read(str_of(recipe ? recipe : recipe_read(&r, "Dockerfile")), NULL).port;
	const char *port = arena_printf(a, "${PORT:-%u}", exposed != 0 ? exposed : 80);
	struct dom *service = dom_new(a, DOM_MAP), *build = dom_open(service, "build", DOM_MAP);
	struct dom *env_file = dom_open(dom_open(service, "env_file", DOM_LIST), NULL, DOM_MAP);
	dom_put_text(build, "context", ".");
	if (recipe) {
		recipe_put_build(build, recipe);
		dom_put_bool(service, "init", true);
	}
	dom_put_text(env_file, "path", ".env");
	dom_put_bool(env_file, "required", false);
	dom_put_text(dom_open(service, "environment", DOM_MAP), "PORT", port);
	dom_put_text(dom_open(service, "expose", DOM_LIST), NULL, port);
	dom_put_text(service, "restart", "unless-stopped");
	*out = service;
	return 0;
}

bool recipe_publishes_files(const char *recipe)
{
	return cstr_starts(recipe, "FROM caddy:");
}

bool recipe_leaves_site(const char *recipe)
{
	return strstr(recipe, "\n# The server does not serve the site");
}

bool recipe_is_one(const char *dockerfile)
{
	return strstr(dockerfile, "--exclude=**/.git --exclude=**/.env*");
}
