/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/mesos/dev_servers.h"

#include "net/pattern.h"

#define LINES_MAX 500
#define BEFORE    "(^|[\\s/\"'\\[;&|(])"
#define AFTER     "($|[\\s\"'\\];&|)])"
#define GAP       "[ \t\"',]+" /* also between the words of a JSON list */

/* clang-format off */
static const struct { const char *name, *words; } servers[] = {
	{ "Django's runserver",   "(manage\\.py|django-admin)" GAP "runserver(_plus)?" },
	{ "flask run",            "flask(" GAP "--?[a-zA-Z]+(" GAP "[\\w.:/]+)?)*" GAP "run" },
	{ "fastapi dev",          "fastapi" GAP "dev" },
	{ "a server with --reload", "(uvicorn|gunicorn|hypercorn)[^;&|]*--reload" },
	{ "artisan serve",        "artisan" GAP "serve" },
	{ "PHP's built-in server", "php[0-9.]*" GAP "-S" },
	{ "nodemon",              "nodemon(\\.js)?" },
	{ "ts-node-dev",          "(ts-node-dev|tsnd)" },
	{ "a watching Node",      "(tsx" GAP "watch|(node|bun|nest" GAP "start)" GAP "--watch)" },
	{ "next dev",             "next" GAP "dev" },
	{ "nuxt dev",             "(nuxt|nuxi)(\\.mjs)?" GAP "dev" },
	{ "astro dev",            "astro(\\.js)?" GAP "dev" },
	{ "Vite's server",        "vite(\\.js)?(" GAP "(dev|serve|preview|--[a-z]+)|\\s*$)" },
	{ "react-scripts start",  "(react-scripts|craco|react-app-rewired)" GAP "start" },
	{ "ng serve",             "ng" GAP "serve" },
	{ "vue-cli-service serve", "vue-cli-service(\\.js)?" GAP "serve" },
	{ "webpack's server",     "(webpack-dev-server|webpack" GAP "serve)" },
	{ "a generator's preview", "(gatsby" GAP "develop|docusaurus" GAP "start|eleventy[^;&|]*--serve|(hugo|hexo)" GAP "server|(jekyll|mkdocs)" GAP "serve)" },
};
/* clang-format on */

static const char *find_in_line(struct str line)
{
	for (size_t i = 0; i < ARRAY_LEN(servers); i++) {
		AUTO_BUF struct buf rest = BUF_INIT;
		AUTO_FREE char *regex = xasprintf(BEFORE "%s" AFTER, servers[i].words);
		if (pattern_replace(regex, STR(""), line, &rest, &(struct err){ 0 }) > 0)
			return servers[i].name;
	}
	return NULL;
}

const char *dev_server_in(const char *command)
{
	const char *found = NULL;
	struct str rest = str_of(command);
	for (int i = 0; i < LINES_MAX && rest.len > 0 && !found; i++) {
		const struct str line = str_trim(str_cut(&rest, '\n'));
		if (line.len > 0 && line.p[0] != '#')
			found = find_in_line(line);
	}
	return found;
}
