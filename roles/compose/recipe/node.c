/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/recipe/recipe_int.h"
#include "roles/mesos/dev_servers.h"

#define VERSIONS        "22 24 20 18 16"
#define ARGUMENTS_MAX   64
#define SERVER_PACKAGES "express fastify koa hono @hapi/hapi @nestjs/core restify socket.io"
/* Frameworks copy variables with these prefixes into the code for browsers. */
#define PUBLIC_NAME     "((VITE|NEXT_PUBLIC|NUXT_PUBLIC|REACT_APP|VUE_APP|GATSBY|PUBLIC)_\\w+)"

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
static const struct { const char *package, *start; } frameworks[] = {
	{ "next",                   "next start" },
	{ "nuxt",                   "node .output/server/index.mjs" },
	{ "@sveltejs/adapter-node", "node build" },
	{ "@astrojs/node",          "node dist/server/entry.mjs" },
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

/* ---- installing ---- */

static const struct node_manager *manager_of(const struct recipe *r)
{
	const char *declared = json_str(r->package, "packageManager", NULL);
	const struct node_manager *m = managers;
	while (m->lock &&
	       !(recipe_has(r, m->lock) && (!declared || cstr_starts(declared, m->name))))
		m++;
	return m;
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
	/* webpack 4 needs a hash that later versions lack. */
	const bool is_old =
		recipe_find(r, json_str(r->package, "dependencies.react-scripts", NULL),
			    "^[~^]?([1-4])\\.") ||
		recipe_find(r, json_str(r->package, "devDependencies.@vue/cli-service", NULL),
			    "^[~^]?([34])\\.");
	return recipe_choose_version(r, is_old ? "16 " VERSIONS : VERSIONS, constraints);
}

static void note_manager(const struct recipe *r, const struct node_manager *m, struct dom *facts)
{
	const char *declared =
		recipe_find(r, json_str(r->package, "packageManager", NULL), "^\\w+@([0-9.]+)");
	dom_put_text(facts, "install", m->install);
	if (cstr_eq(m->name, "yarn") && declared && !cstr_starts(declared, "1.")) {
		dom_put_text(facts, "corepack", "");
		dom_put_text(facts, "install", "yarn install --immutable");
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
	struct dom *names = dom_new(r->arena, DOM_MAP);
	dom_each(r->request->variables, variable)
		if (recipe_find(r, variable->key, "^" PUBLIC_NAME "$"))
			dom_put_bool(names, variable->key, true);
	for (struct str rest = str_of(recipe_read(r, ".env"));
	     rest.len > 0 && names->count < ARGUMENTS_MAX;) {
		const char *line = arena_str(r->arena, str_cut(&rest, '\n'));
		const char *name = strchr(line, '=') ? recipe_find(r, line, "^" PUBLIC_NAME) : NULL;
		if (name)
			dom_put_bool(names, name, true);
	}
	dom_sort(names);
	dom_each(names, name)
		buf_printf(&lines, "ARG %s%s", name->key, name->next ? "\n" : "");
	return lines.len > 0 ? arena_strdup(r->arena, buf_cstr(&lines)) : NULL;
}

/* Adds the part that installs, and returns the facts for the part that builds. */
static struct dom *add_install(struct recipe *r, bool is_stage)
{
	const struct node_manager *m = manager_of(r);
	struct dom *facts = dom_new(r->arena, DOM_MAP);
	dom_put_text(facts, "node", version_of(r));
	dom_put_text(facts, "stage", is_stage ? " AS build" : "");
	note_manager(r, m, facts);
	if (!install_needs_code(r))
		dom_put_text(facts, "manifests",
			     arena_printf(r->arena, "package.json %s%s",
					  m->lock ? m->lock : "package-lock.json*",
					  recipe_has(r, ".npmrc") ? " .npmrc" : ""));
	dom_put_text(
		facts, "env_mount",
		recipe_has(r, ".env.production")
			? "--mount=type=bind,source=.env.production,target=/app/.env.production "
			: "");
	if (script_of(r, "build")) {
		dom_put_text(facts, "build", arena_printf(r->arena, "%s run build", m->name));
		dom_put_text(facts, "arguments", public_arguments(r));
	}
	recipe_add(r, "node", facts);
	return facts;
}

bool recipe_node_add_assets(struct recipe *r, bool needs_vendor)
{
	if (!script_of(r, "build"))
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
		       ")?(parcel|live-server|lite-server|browser-sync|expo|electron|gulp)( |$)");
}

static const char *start_of(const struct recipe *r)
{
	static const char *const scripts[] = { "start:prod", "start" };
	if (exports_site(r))
		return NULL;
	for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
		if (script_of(r, scripts[i]) && !is_for_development(r, script_of(r, scripts[i])))
			return arena_printf(r->arena, "%s run %s", manager_of(r)->name, scripts[i]);
	const char *watched =
		recipe_find(r, script_of(r, script_of(r, "start") ? "start" : "dev"),
			    "^(?:npx )?(?:nodemon|node --watch)(?: .*)? (\\.?[\\w/][\\w./-]*)$");
	if (watched && !str_ends(str_of(watched), STR(".ts")) &&
	    !recipe_find(r, script_of(r, "start"), "(babel|ts-node|tsx|&)"))
		return arena_printf(r->arena, "node %s", watched);
	const char *typed =
		recipe_find(r, script_of(r, script_of(r, "start") ? "start" : "dev"),
			    "^(?:nodemon|ts-node-dev|tsx watch)[^&]* ([\\w./-]+\\.ts)\"?$");
	if (typed && depends_on(r, "tsx ts-node ts-node-dev"))
		return arena_printf(r->arena, "%s %s",
				    depends_on(r, "tsx") ? "tsx" : "ts-node --transpile-only",
				    typed);
	for (size_t i = 0; script_of(r, "build") && i < ARRAY_LEN(frameworks); i++)
		if (depends_on(r, frameworks[i].package))
			return frameworks[i].start;
	if (!depends_on(r, SERVER_PACKAGES) && script_of(r, "build"))
		return NULL;
	const char *main = recipe_find(r, json_str(r->package, "main", NULL), "^([\\w./-]+js)$");
	if (main && recipe_has(r, main) && depends_on(r, SERVER_PACKAGES))
		return arena_printf(r->arena, "node %s", main);
	return recipe_has(r, "server.js") ? "node server.js" : NULL; /* as `npm start` does */
}

bool recipe_node_starts(const struct recipe *r)
{
	return r->package && start_of(r);
}

/* A site that was published below a path, as on GitHub Pages, has a domain of its own here. */
static void drop_base_path(const struct recipe *r, struct dom *facts)
{
	const char *build = dom_text(facts, "build", ""), *script = script_of(r, "build");
	const char *config = arena_printf(r->arena, "%s%s", recipe_read(r, "vite.config.js"),
					  recipe_read(r, "vite.config.ts"));
	if (str_ends(str_of(script), STR("vite build")) &&
	    recipe_find(r, config, "^\\s*base: *['\"](/\\w|http)"))
		build = arena_printf(r->arena, "%s %s--base=/", build,
				     cstr_starts(build, "npm") ? "-- " : "");
	else if (json_at(r->package, "homepage") && depends_on(r, "react-scripts"))
		build = arena_printf(r->arena, "PUBLIC_URL=/ %s", build);
	dom_put_text(facts, "build", build);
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
	dom_put_text(facts, "fallback", has_router ? " /index.html" : "");
	recipe_add(r, "node-site", facts);
	recipe_add(r, "site", facts);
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
	const char *port = recipe_find(r, script ? script_of(r, script) : start, FIXED_PORT);
	if (!port)
		port = recipe_find(r, code, "^[^/]*\\.listen\\( *(\\d{2,5})");
	if (!port && !strstr(code, "env.PORT"))
		port = recipe_find(r, code, "^(?:const|let|var) (?:PORT|port) *= *(\\d{2,5})");
	return port ? port : "3000";
}

int recipe_node(struct recipe *r, struct err *e)
{
	const bool calls_start = recipe_find(r, r->web, "^(npm|yarn|pnpm)( run)? start$");
	const char *start = r->web && !calls_start ? r->web : start_of(r);
	if (start) {
		struct dom *facts = add_install(r, false);
		dom_put_text(facts, "start", recipe_command(r, start));
		dom_put_text(facts, "port", port_of(r, start));
		recipe_add(r, "node-build", facts);
		if (depends_on(r, "sqlite3 better-sqlite3"))
			recipe_keep_sqlite(r, "db.js database.js server.js app.js index.js");
		recipe_add(r, "server", facts);
		return 0;
	}
	if (depends_on(r, SERVER_PACKAGES))
		return recipe_refuse_start("Node", "node index.js", e);
	if (!script_of(r, "build"))
		return E_NOTFOUND;
	add_built_site(r);
	return 0;
}
