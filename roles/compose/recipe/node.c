/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/recipe/recipe_int.h"
#include "roles/mesos/dev_servers.h"

#define VERSIONS        "26 24 22 20 18 16"
#define SITE_PACKAGES   "react vue svelte @angular/core next nuxt astro solid-js preact vite"
#define SERVER_PACKAGES "express fastify koa hono @hapi/hapi @nestjs/core restify socket.io"
/* Frameworks copy variables with these prefixes into the code for browsers. */
#define PUBLIC_PREFIXES "VITE_ NEXT_PUBLIC_ NUXT_PUBLIC_ REACT_APP_ VUE_APP_ GATSBY_ PUBLIC_"

/* clang-format off */
static const struct node_manager {
	const char *lock, *name, *install;
} managers[] = {
	{ "package-lock.json",   "npm",  "npm ci --include=dev" },
	{ "npm-shrinkwrap.json", "npm",  "npm ci --include=dev" },
	{ "pnpm-lock.yaml",      "pnpm", "pnpm install --frozen-lockfile" },
	{ "yarn.lock",           "yarn", "yarn install --frozen-lockfile" },
	{ "bun.lock",            "bun",  "bun install --frozen-lockfile" },
	{ "bun.lockb",           "bun",  "bun install --frozen-lockfile" },
	{ NULL,                  "npm",  "npm install --include=dev" },
};
/* Frameworks whose build is a server, though their templates have no start script. */
static const struct { const char *package, *start; bool is_plugin; /* of a bundler */ } frameworks[] = {
	{ "next",                   "next start",                    false },
	{ "nuxt",                   "node .output/server/index.mjs", false },
	{ "@sveltejs/adapter-node", "node build",                    true },
	{ "@astrojs/node",          "node dist/server/entry.mjs",    false },
};
#define RELEASES(packages, majors) "\"(" packages ")\": *\"[~^]?(" majors ")[.\"]"
/* Packages that do not run on a later Node. The first row that matches counts. */
static const struct { const char *line, *node; } old_packages[] = {
	/* webpack 4 needs a hash that OpenSSL 3 lacks */
	{ RELEASES("react-scripts|webpack|@vue/cli-service", "[1-4]"), "16" },
	{ RELEASES("@angular/core|next", "[2-9]|10|11"),               "16" },
	{ RELEASES("nuxt|gatsby", "[12]"),                             "16" },
	{ RELEASES("laravel-mix", "[1-6]"),                            "16" },
	/* they are compiled against V8, or are no longer maintained */
	{ RELEASES("node-sass", "[4-9]"),                              "16" },
	{ RELEASES("better-sqlite3", "[7-9]"),                         "20" },
	{ RELEASES("better-sqlite3|canvas", "2|10|11|12"),             "22" },
	{ RELEASES("react-scripts|gatsby|@prisma/adapter-better-sqlite3", "[3-7]"), "22" },
};
/* clang-format on */

static bool depends_on(const struct recipe *r, const char *packages)
{
	for (struct str rest = str_of(packages); rest.p;) {
		const struct str name = str_cut(&rest, ' ');
		if (yyjson_obj_getn(json_at(r->package, "dependencies"), name.p, name.len) ||
		    yyjson_obj_getn(json_at(r->package, "devDependencies"), name.p, name.len))
			return true;
	}
	return false;
}

static const char *script_of(const struct recipe *r, const char *name)
{
	return yyjson_get_str(yyjson_obj_get(json_at(r->package, "scripts"), name));
}

/* ---- workspaces ---- */

bool recipe_node_is_workspace(const struct recipe *r)
{
	return strstr(recipe_read(r, "package.json"), "\"workspaces\"") ||
	       strstr(recipe_read(r, "pnpm-workspace.yaml"), "\npackages:");
}

/* Its `package` is NULL if the directory has none, or a name that a recipe would have to quote. */
static struct recipe member_of(const struct recipe *r, const char *directory)
{
	struct recipe_request *request = arena_new(r->arena, struct recipe_request);
	*request = *r->request;
	request->top = arena_printf(r->arena, "%s/%s", r->request->top, directory);
	request->member = directory;
	struct recipe member = { .request = request,
				 .arena = r->arena,
				 .workspace = r,
				 .text = BUF_INIT,
				 .home = arena_printf(r->arena, "/app/%s", directory) };
	if (recipe_find(r, directory, "^(\\w[\\w./-]*)$"))
		(void)recipe_read_json(&member, "package.json", &member.package,
				       &(struct err){ 0 }); /* the install reports it */
	return member;
}

/* Adds the directories of the siblings that the member needs built, each after its own. */
static void note_siblings(const struct recipe *member, struct dom *seen, struct dom *order)
{
	dom_each(recipe_find_parts(member->workspace), part) {
		const struct recipe sibling = member_of(member->workspace, part->text);
		if (dom_lists(seen, part->text) ||
		    !depends_on(member, json_str(sibling.package, "name", "")))
			continue;
		dom_put_text(seen, NULL, part->text);
		note_siblings(&sibling, seen, order);
		if (script_of(&sibling, "build"))
			dom_put_text(order, NULL, part->text);
	}
}

/* ---- installing ---- */

static const struct node_manager *manager_of(const struct recipe *r)
{
	r = r->workspace ? r->workspace : r;
	const char *declared = json_str(r->package, "packageManager", NULL);
	const struct node_manager *m = managers;
	while (m->lock &&
	       !(recipe_has(r, m->lock) && (!declared || cstr_starts(declared, m->name))))
		m++;
	return m;
}

/* The newest Node on which the repository's packages run. */
static const char *newest_for(const struct recipe *r)
{
	const char *manifests = arena_printf(r->arena, "%s%s%s", recipe_read(r, "package.json"),
					     recipe_read(r, "client/package.json"),
					     recipe_read(r, "frontend/package.json"));
	for (size_t i = 0; i < ARRAY_LEN(old_packages); i++)
		if (recipe_find(r, manifests, old_packages[i].line))
			return old_packages[i].node;
	/* These releases of what jsonwebtoken needs use SlowBuffer, which Node 25 has removed. */
	const char *lock = manager_of(r)->lock ? recipe_read(r, manager_of(r)->lock) : "";
	for (struct str rest = STR("jwa-1.4.1 jwa@1.4.1 jwa-2.0.0 jwa@2.0.0"); rest.p;)
		if (strstr(lock, arena_str(r->arena, str_cut(&rest, ' '))))
			return "24";
	return "26";
}

static const char *version_of(const struct recipe *r)
{
	static const char *const files[] = { ".nvmrc", ".node-version" };
	struct dom *constraints = dom_new(r->arena, DOM_LIST);
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		dom_put_text(constraints, NULL,
			     recipe_find(r, recipe_read(r, files[i]), "^ *v?(\\d+)"));
	if (!constraints->first)
		dom_put_text(constraints, NULL, json_str(r->package, "engines.node", NULL));
	if (!constraints->first)
		dom_put_text(constraints, NULL,
			     recipe_find(r, recipe_read(r, "Dockerfile"), "^FROM node:(\\d+)"));
	return recipe_choose_version(r, arena_printf(r->arena, "%s " VERSIONS, newest_for(r)),
				     constraints);
}

static void note_manager(const struct recipe *r, const struct node_manager *m, struct dom *facts)
{
	const char *declared =
		recipe_find(r, json_str(r->package, "packageManager", NULL), "^\\w+@([0-9.]+)");
	dom_put_text(facts, "install", m->install);
	/* Images have Corepack up to Node 24, and Yarn 1 up to Node 25. */
	const unsigned long node = strtoul(dom_text(facts, "node", ""), NULL, 10);
	if (cstr_eq(m->name, "yarn") && declared && !cstr_starts(declared, "1.")) {
		dom_put_text(facts, "manager", node > 24 ? "--force corepack" : NULL);
		dom_put_text(facts, "corepack", "");
		dom_put_text(facts, "install", "yarn install --immutable");
	} else if (cstr_eq(m->name, "yarn")) {
		dom_put_text(facts, "manager", node > 25 ? "yarn@1" : NULL);
	} else if (cstr_eq(m->name, "pnpm")) {
		const char *format =
			recipe_find(r, recipe_read(r, m->lock), "^lockfileVersion: '?(\\d+)");
		dom_put_text(facts, "manager",
			     arena_printf(r->arena, "pnpm@%s",
					  declared               ? declared
					  : cstr_eq(format, "5") ? "7"
					  : cstr_eq(format, "6") ? "8"
								 : "10"));
	} else if (cstr_eq(m->name, "bun")) {
		dom_put_text(facts, "manager",
			     arena_printf(r->arena, "bun@%s", declared ? declared : "1"));
	}
}

/* Otherwise the manifests alone are enough, and a change of code installs nothing again. */
static bool install_needs_code(const struct recipe *r)
{
	return recipe_find(r, recipe_read(r, "package.json"),
			   "(\"(workspaces|(pre|post)?install|prepare|patchedDependencies|prisma)\""
			   "\\s*:|\"(file|link):)") ||
	       recipe_has(r, "pnpm-workspace.yaml") || recipe_has(r, ".yarnrc.yml");
}

static const char *public_arguments(const struct recipe *r)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	struct dom *names = recipe_find_names(r, PUBLIC_PREFIXES);
	dom_sort(names);
	dom_each(names, name)
		buf_printf(&lines, "ARG %s%s", name->key, name->next ? "\n" : "");
	return lines.len > 0 ? arena_strdup(r->arena, buf_cstr(&lines)) : NULL;
}

/* The name of the script that builds, or NULL. */
static const char *build_script(const struct recipe *r)
{
	static const char *const names[] = { "heroku-postbuild", "build", "build:prod",
					     "build:production" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (script_of(r, names[i]))
			return names[i];
	/* Laravel's template has Mix whether it is used or not, and lets git have its output. */
	return depends_on(r, "laravel-mix") && script_of(r, "production") &&
			       recipe_find(r, recipe_read(r, ".gitignore"),
					   "^[^#]*(public/(js|css|dist|assets)|mix-manifest)")
		       ? "production"
		       : NULL;
}

/* A build reaches no database, so it leaves out a migration. That runs before each release. */
static const char *build_of(const struct recipe *r)
{
	const char *name = build_script(r), *script = name ? script_of(r, name) : NULL;
	const char *migration =
		recipe_find(r, script, "((?:npx )?prisma (?:migrate deploy|db push)[^&]*&& *)");
	if (migration && !strpbrk(script, "\r\n")) {
		const char *at = strstr(script, migration);
		return arena_printf(r->arena, "export PATH=/app/node_modules/.bin:$PATH && %.*s%s",
				    (int)(at - script), script, at + strlen(migration));
	}
	return name ? arena_printf(r->arena, "%s run %s", manager_of(r)->name, name) : NULL;
}

/* Prisma and Next load the application's settings while they build, and those insist on an address. */
static const char *placeholders_of(const struct recipe *r)
{
	if (recipe_has(r, "prisma.config.ts"))
		return strstr(recipe_read(r, "prisma/schema.prisma"), "\"sqlite\"")
			       ? "export DATABASE_URL=file:/tmp/build.db && "
			       : "export DATABASE_URL=postgresql://localhost/build && ";
	return depends_on(r, "next") && depends_on(r, "mongoose mongodb")
		       ? "export MONGODB_URI=mongodb://localhost/build && "
		       : "";
}

static void add_siblings(struct recipe *r)
{
	struct dom *order = dom_new(r->arena, DOM_LIST);
	note_siblings(r, dom_new(r->arena, DOM_LIST), order);
	dom_each(order, sibling)
		buf_printf(&r->text, "RUN cd %s && %s run build\n", sibling->text,
			   manager_of(r)->name);
	buf_printf(&r->text, "WORKDIR %s\n", r->home);
}

/* Adds the part that installs, and returns the facts for the part that builds. */
static struct dom *add_install(struct recipe *r, bool is_stage)
{
	const struct node_manager *m = manager_of(r);
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	const struct recipe *top = r->workspace ? r->workspace : r;
	dom_put_text(facts, "node", version_of(top));
	dom_put_text(facts, "stage", is_stage ? " AS build" : "");
	dom_put_text(facts, "placeholders", placeholders_of(r));
	dom_put_text(facts, "bin",
		     r->workspace ? arena_printf(r->arena, "%s/node_modules/.bin:", r->home) : "");
	note_manager(top, m, facts);
	if (!install_needs_code(top))
		dom_put_text(facts, "manifests",
			     arena_printf(r->arena, "package.json %s%s",
					  m->lock ? m->lock : "package-lock.json*",
					  recipe_has(r, ".npmrc") ? " .npmrc" : ""));
	const char *own = r->workspace ? arena_printf(r->arena, "%s/", r->request->member) : "";
	dom_put_text(facts, "env_files",
		     recipe_has(r, ".env") || recipe_has(r, ".env.local") ? own : NULL);
	dom_put_text(facts, "env_mount",
		     recipe_has(r, ".env.production")
			     ? arena_printf(r->arena,
					    "--mount=type=bind,source=%s.env.production,target=/"
					    "app/%s.env.production ",
					    own, own)
			     : "");
	if (build_of(r)) {
		dom_put_text(facts, "build", build_of(r));
		dom_put_text(facts, "arguments", public_arguments(r));
	}
	recipe_add(r, "node", facts);
	if (r->workspace)
		add_siblings(r);
	return facts;
}

bool recipe_node_add_assets(struct recipe *r, bool needs_vendor)
{
	if (!build_script(r))
		return false;
	if (needs_vendor)
		recipe_add(r, "php-packages", NULL);
	struct dom *facts = add_install(r, true);
	dom_put_text(facts, "vendor", needs_vendor ? "" : NULL);
	recipe_add(r, "node-assets", facts);
	return true;
}

/* ---- starting ---- */

static bool exports_site(const struct recipe *r)
{
	static const char *const files[] = { "next.config.js", "next.config.mjs",
					     "next.config.ts" };
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (recipe_find(r, recipe_read(r, files[i]), "^\\s*output: *['\"](export)"))
			return true;
	return recipe_find(r, script_of(r, "build"), "(next export|nux[ti] generate)");
}

/* A script may only call another one. */
static bool is_for_development(const struct recipe *r, const char *script)
{
	const char *called = recipe_find(r, script, "^(?:npm run|yarn|pnpm)(?: run)? ([\\w:-]+)$");
	return dev_server_in(script) || (called && dev_server_in(script_of(r, called))) ||
	       recipe_find(
		       r, script,
		       "^(?:npx "
		       ")?(parcel|live-server|lite-server|browser-sync|expo|electron|gulp)( |$)") ||
	       (script_of(r, "build") &&
		recipe_find(r, script, "^(?:npx )?(serve|http-server) ")) ||
	       recipe_find(r, script, "^(?:npx )?(concurrently|npm-run-all|run-p) .*(dev|client)");
}

/* The only file that starts a server, or else the outermost; or NULL. */
static const char *find_listener(const struct recipe *r)
{
	dom_each(recipe_search(r->arena, r->request, ".listen(",
			       "([aA]pp|[sS]erver|http|fastify|\\)|^\\s*)\\.listen\\("),
		 hit)
		if (recipe_find(r, dom_text(hit, "file", ""), "^([\\w./-]+(js|ts)|bin/www)$"))
			return dom_text(hit, "file", "");
	return NULL;
}

/* What runs the file without watching it, as `script` would; or NULL. */
static const char *run_file(const struct recipe *r, const char *script, const char *file)
{
	const char *runner = recipe_find(r, script, "(babel-node)");
	if (file && str_ends(str_of(file), STR(".ts")))
		runner = depends_on(r, "tsx") ? "tsx"
			 : depends_on(r, "ts-node ts-node-dev") ||
					 recipe_find(r, script, "( ts-node )")
				 ? "ts-node --transpile-only"
				 : NULL;
	else
		runner = runner ? runner : "node";
	return file && runner ? arena_printf(r->arena, "%s %s", runner, file) : NULL;
}

static bool is_bundled(const struct recipe *r)
{
	return recipe_find(r, script_of(r, "build"), "(vite|react-scripts|ng) build");
}

bool recipe_node_has_unserved_site(const struct recipe *r)
{
	return is_bundled(r) && depends_on(r, SERVER_PACKAGES) && find_listener(r) &&
	       !recipe_first_hit(
		       r, "static|Static|sendFile|middlewareMode",
		       "(\\.static\\(|[/-]static['\"]|Static\\(|sendFile\\(|middlewareMode)");
}

static const char *start_of(const struct recipe *r)
{
	static const char *const scripts[] = { "start:prod", "start" };
	if (exports_site(r))
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
		if (script_of(r, scripts[i]) && !is_for_development(r, script_of(r, scripts[i])))
			return arena_printf(r->arena, "%s run %s", manager_of(r)->name, scripts[i]);
	const char *script = script_of(r, script_of(r, "start") ? "start" : "dev");
	const char *watched = recipe_find(
		r, script,
		"^(?:\\w+=\\w+ |npx |cross-env )*(?:nodemon|node --watch|ts-node-dev|tsx watch)"
		"[^&]* (\\.?[\\w/][\\w./-]*(?:js|ts|www))[^&/.]*$");
	if (run_file(r, script, watched))
		return run_file(r, script, watched);
	for (size_t i = 0; script_of(r, "build") && i < ARRAY_LEN(frameworks); i++)
		if (depends_on(r, frameworks[i].package) &&
		    (frameworks[i].is_plugin || !is_bundled(r)))
			return frameworks[i].start;
	if (!depends_on(r, SERVER_PACKAGES) && build_script(r))
		return NULL;
	if (is_bundled(r) && !find_listener(r))
		return NULL;
	if (depends_on(r, SERVER_PACKAGES) && find_listener(r))
		return run_file(r, script, find_listener(r));
	const char *main = recipe_find(r, json_str(r->package, "main", NULL), "^([\\w./-]+js)$");
	if (main && recipe_has(r, main) && depends_on(r, SERVER_PACKAGES))
		return arena_printf(r->arena, "node %s", main);
	return recipe_has(r, "server.js") ? "node server.js" : NULL; /* as `npm start` does */
}

bool recipe_node_starts(const struct recipe *r)
{
	return r->package && start_of(r);
}

static const char *vite_config(const struct recipe *r)
{
	return arena_printf(r->arena, "%s%s", recipe_read(r, "vite.config.js"),
			    recipe_read(r, "vite.config.ts"));
}

/* A site that was published below a path, as on GitHub Pages, has a domain of its own here. */
static void drop_base_path(const struct recipe *r, struct dom *facts)
{
	const char *build = dom_text(facts, "build", ""), *script = script_of(r, "build");
	if (str_ends(str_of(script), STR("vite build")) &&
	    recipe_find(r, vite_config(r), "^\\s*base: *['\"](/\\w|http)"))
		build = arena_printf(r->arena, "%s %s--base=/", build,
				     cstr_starts(build, "npm") ? "-- " : "");
	else if (json_at(r->package, "homepage") && depends_on(r, "react-scripts"))
		build = arena_printf(r->arena, "PUBLIC_URL=/ %s", build);
	dom_put_text(facts, "build", build);
}

/* A server for development may pass requests on to a sibling, which the site must then do too. */
static void note_proxy(const struct recipe *r, struct dom *facts)
{
	const char *rules = strstr(vite_config(r), "proxy");
	const char *backend = recipe_find(r, rules, "['\"]http://([a-zA-Z][\\w-]*:\\d+)/?['\"]");
	if (!backend || cstr_starts(backend, "localhost"))
		backend = r->request->backend;
	dom_put_text(facts, "backend", backend);
	if (backend)
		dom_put_text(facts, "stripped",
			     recipe_find(r, rules, "replace\\(/\\^.(/\\w+)/, *['\"]['\"]"));
}

static void add_built_site(struct recipe *r)
{
	struct dom *facts = add_install(r, true);
	/* A router in the browser needs the front page at every path. */
	const bool has_router =
		depends_on(r, "react-router react-router-dom vue-router @angular/router "
			      "@tanstack/react-router wouter svelte-routing");
	dom_put_text(facts, "without_page",
		     recipe_has(r, "index.html") ? "-." : "?the build has written no index.html");
	drop_base_path(r, facts);
	note_proxy(r, facts);
	dom_put_text(facts, "fallback", has_router ? " /index.html" : "");
	recipe_add(r, "node-site", facts);
	recipe_add_site(r, facts);
}

/* A program that ignores PORT names its own in the file that starts it. */
static const char *port_of(const struct recipe *r, const char *start)
{
	const char *script = recipe_find(r, start, "^\\w+ run (\\S+)$");
	const char *file =
		recipe_find(r, script ? script_of(r, script) : start, "node (?:.* )?([\\w./-]+)$");
	const char *code = file ? recipe_read(r, file) : "";
	if (file && !code[0])
		code = recipe_read(r, arena_printf(r->arena, "%s.js", file));
	if (!strstr(code, ".listen(") && find_listener(r))
		code = recipe_read(r, find_listener(r));
	const char *port = recipe_find(r, script ? script_of(r, script) : start, FIXED_PORT);
	if (!port)
		port = recipe_find(r, code, "^[^/]*\\.listen\\( *(\\d{2,5})");
	if (!port && !strstr(code, "env.PORT"))
		port = recipe_find(r, code,
				   "^(?:const|let|var) \\w*(?:PORT|[pP]ort) "
				   "*=(?:.*(?:\\|\\||\\?\\?))? *['\"]?(\\d{2,5})");
	return port ? port : "3000";
}

/* A directory with a site of its own, whose build the server serves; or NULL. */
static const char *client_of(const struct recipe *r)
{
	const char *own = script_of(r, build_script(r));
	const char *name = dom_text(
		recipe_first_hit(r, "lient|ront",
				 "['\"/]([cC]lient|[fF]ront-?[eE]nd)(/|['\"], *['\"])(build|dist)"),
		"text", NULL);
	return name && !(own && strstr(own, "install")) &&
			       strstr(recipe_read(r,
						  arena_printf(r->arena, "%s/package.json", name)),
				      "\"build\"")
		       ? name
		       : NULL;
}

/* A directory with packages of its own, in which the server starts; or NULL. */
static const char *server_directory(const struct recipe *r, const char *start)
{
	const char *script = recipe_find(r, start, "^\\w+ run (\\S+)$");
	const char *name = recipe_find(r, script ? script_of(r, script) : start,
				       "(?:^| |\\./)([sS]erver|[bB]ack-?[eE]nd|[aA]pi)(?:/| |$)");
	return name && !json_at(r->package, "workspaces") &&
			       recipe_has(r, arena_printf(r->arena, "%s/package.json", name))
		       ? name
		       : NULL;
}

static void note_prisma(const struct recipe *r, struct dom *facts)
{
	if (recipe_has(r, "prisma/schema.prisma") &&
	    !recipe_find(r, script_of(r, "postinstall"), "(prisma generate)"))
		dom_put_text(facts, "prisma", "");
}

struct dom *recipe_node_add_tools(struct recipe *r)
{
	struct dom *facts = add_install(r, false);
	note_prisma(r, facts);
	return facts;
}

bool recipe_node_is_frontend(const struct recipe *r)
{
	return depends_on(r, SITE_PACKAGES) && !depends_on(r, "expo react-native electron") &&
	       (!start_of(r) || !depends_on(r, SERVER_PACKAGES) ||
		recipe_find(r, r->request->top, "/([fF]ront.?[eE]nd|[cC]lient)$"));
}

bool recipe_node_is_launcher(const struct recipe *r)
{
	return r->package && !depends_on(r, SERVER_PACKAGES " " SITE_PACKAGES);
}

static void add_server(struct recipe *r, const char *start)
{
	struct dom *facts = add_install(r, false);
	const char *manifest = recipe_read(r, "package.json");
	const char *schema = recipe_read(r, "prisma/schema.prisma");
	const bool has_file = strstr(schema, "\"sqlite\"");
	const char *migration = !has_file || strstr(start, "prisma") ? ""
				: recipe_has(r, "prisma/migrations/migration_lock.toml")
					? "prisma migrate deploy && "
					: "prisma db push && ";
	dom_put_text(facts, "start",
		     arena_printf(r->arena, "%s%s", migration, recipe_command(r, start)));
	dom_put_text(facts, "port", port_of(r, start));
	dom_put_text(facts, "client", client_of(r));
	dom_put_text(facts, "unserved", recipe_node_has_unserved_site(r) ? "" : NULL);
	dom_put_text(facts, "server", server_directory(r, start));
	note_prisma(r, facts);
	dom_put_text(facts, "prisma_file", has_file ? "" : NULL);
	dom_put_text(facts, "needs_env_file", strstr(manifest, "--env-file") ? "" : NULL);
	recipe_add(r, "node-build", facts);
	recipe_keep_data(r);
	recipe_add(r, "server", facts);
}

struct recipe_swap recipe_node_swap(struct recipe *r, const struct recipe_image *image,
				    const char *command)
{
	const char *old =
		recipe_find(r, command,
			    "^[^#]*?((?:npm|yarn|pnpm)(?: run)? (?:dev|start)[\\w:]*[^;&|\"']*|"
			    "(?:npx )?nodemon[^;&|\"']*)");
	const char *start = old && r->package ? start_of(r) : NULL;
	if (!start)
		return (struct recipe_swap){ 0 };
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	dom_put_text(facts, "build", build_of(r));
	recipe_add(r, "node-amended", facts);
	const bool is_on_path = recipe_find(r, start, "^(node|npm|yarn|pnpm|bun) ");
	return (struct recipe_swap){
		old,
		arena_printf(r->arena, "%s%s%s ",
			     image->port ? arena_printf(r->arena, "env PORT=%s ", image->port) : "",
			     is_on_path ? "" : "npx ", start),
		""
	};
}

/* The members that are servers, or else those that have pages; as a list. */
static const struct dom *find_members(const struct recipe *r)
{
	struct dom *servers = dom_new(r->arena, DOM_LIST), *sites = dom_new(r->arena, DOM_LIST);
	dom_each(recipe_node_is_workspace(r) && !depends_on(r, SITE_PACKAGES) ? recipe_find_parts(r)
									      : NULL,
		 part) {
		const struct recipe member = member_of(r, part->text);
		if (recipe_node_is_frontend(&member) &&
		    (start_of(&member) || recipe_has(&member, "index.html")))
			dom_put_text(sites, NULL, part->text);
		else if (depends_on(&member, SERVER_PACKAGES) &&
			 (start_of(&member) || recipe_names_server(part->text)))
			dom_put_text(servers, NULL, part->text);
	}
	return servers->first ? servers : sites;
}

/* `start` is NULL if the package declares none. */
static int add_package(struct recipe *r, const char *start, struct err *e)
{
	if (r->request->backend && recipe_node_has_unserved_site(r)) {
		add_built_site(r);
		return 0;
	}
	if (start) {
		add_server(r, start);
		return 0;
	}
	if (depends_on(r, "@astrojs/netlify @astrojs/vercel @astrojs/cloudflare") &&
	    recipe_find(r, recipe_read(r, "astro.config.mjs"), "^\\s*output: *['\"](server)"))
		return err_set(
			e, E_INVALID,
			"astro.config.mjs builds a server that runs only at another host; run "
			"`npx astro add node`, and commit the changes");
	const bool is_only_site = is_bundled(r) && r->request->index && !find_listener(r);
	if (depends_on(r, SERVER_PACKAGES) && !is_only_site)
		return recipe_refuse_start("Node", "node index.js", e);
	if (!build_script(r))
		return E_NOTFOUND;
	add_built_site(r);
	return 0;
}

int recipe_node(struct recipe *r, struct err *e)
{
	const bool calls_start = recipe_find(r, r->web, "^(npm|yarn|pnpm)( run)? start$");
	const char *start = r->web && !calls_start ? r->web : start_of(r);
	const char *directory = r->request->member;
	const struct dom *members = start || directory ? NULL : find_members(r);
	if (members && members->count > 1)
		return err_set(e, E_INVALID,
			       "the workspace has several applications, such as %.100s and %.100s; "
			       "describe them as services in a compose.yaml, or start one in the "
			       "script `start`",
			       members->first->text, members->last->text);
	directory = dom_text(dom_first(members), "", directory);
	if (!directory)
		return add_package(r, start, e);
	struct recipe member = member_of(r, directory);
	const int rc = add_package(&member, start_of(&member), e);
	buf_puts(&r->text, recipe_finish(&member));
	return rc;
}
