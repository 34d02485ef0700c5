/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/exposed.h"
#include "roles/compose/review/review_int.h"

/* clang-format off */
static const struct {
	const char *file, *text, *package;
} drivers[] = {
	{ "config/database.yml",  "adapter: postgresql", "postgresql" },
	{ "go.mod",               "/jackc/pgx",          "postgresql" },
	{ "mix.exs",              ":postgrex",           "postgresql" },
	{ "package.json",         "\"pg\"",              "postgresql" },
	{ "prisma/schema.prisma", "\"postgresql\"",      "postgresql" },
	{ "prisma/schema.prisma", "\"mysql\"",           "mysql" },
	{ "pyproject.toml",       "psycopg",             "postgresql" },
	{ "requirements.txt",     "psycopg",             "postgresql" },
	{ "Cargo.toml",           "\"postgres\"",        "postgresql" },
};
/* clang-format on */

/* The value in the last line such as `key = "value"`, `key: value` or `KEY value`; or NULL. */
static const char *value_in(const struct review *r, const char *file, const char *key)
{
	struct str found = { 0 };
	for (struct str rest = str_of(review_read(r, file)); rest.len > 0;) {
		const struct str line = str_trim(str_cut(&rest, '\n'));
		if (!str_starts(line, str_of(key)))
			continue;
		const size_t gap = strspn(line.p + strlen(key), " \t=:");
		if (gap > 0 && strlen(key) + gap < line.len)
			found = str_from(line, strlen(key) + gap);
	}
	if (found.len > 1 && strchr("\"'", found.p[0]) && found.p[found.len - 1] == found.p[0])
		found = str_n(found.p + 1, found.len - 2);
	return found.len > 0 ? arena_str(r->arena, found) : NULL;
}

static void advise(const struct review *r, const char *finding, const char *flag, const char *value)
{
	AUTO_BUF struct buf flags = BUF_INIT;
	if (value)
		review_add_flag(r, &flags, flag, value);
	if (flags.len > 0)
		compose_warn(r->compose, NULL, "%s; run `%s remote%s`", finding, r->command,
			     buf_cstr(&flags));
}

static void check_database(const struct review *r)
{
	for (size_t i = 0; i < ARRAY_LEN(drivers); i++) {
		const char *text = review_read(r, drivers[i].file);
		if (!text || !strstr(text, drivers[i].text))
			continue;
		compose_warn(r->compose, NULL,
			     "%s names a database, and web has no DATABASE_URL that leads to one; "
			     "add %s as a service, as `dcos-node help git-production` shows",
			     drivers[i].file, drivers[i].package);
		return;
	}
}

static const char *data_directory(const struct review *r, const char *dockerfile)
{
	const char *of_fly = value_in(r, "fly.toml", "destination");
	const char *home = value_in(r, dockerfile, "WORKDIR");
	if (of_fly || !home || home[0] != '/' || !review_read(r, "config/storage.yml"))
		return of_fly;
	return compose_path(r->compose, home, "storage"); /* of Rails */
}

void review_dockerfile(const struct review *r, const struct dom *web)
{
	struct compose *c = r->compose;
	const char *file = compose_path(c, dom_text(web, "build.context", ""),
					dom_text(web, "build.dockerfile", ""));
	const char *step = value_in(r, "fly.toml", "release_command");
	const char *port = value_in(r, "fly.toml", "internal_port");
	const struct dom *url = dom_at(web, "environment.DATABASE_URL");
	if (!dom_at(web, "x-dcos.packages") &&
	    (!url || review_mentions(url, "localhost 127.0.0.1")))
		check_database(r);
	if (!dom_find(web, "volumes"))
		advise(r,
		       "the repository names a directory for data, which each push would discard",
		       "--volume", data_directory(r, file));
	if (!dom_find(web, "depends_on"))
		advise(r, "the repository names a command to run before each release",
		       "--pre-start", step ? step : value_in(r, "Procfile", "release"));
	if (value_in(r, "Procfile", "worker"))
		compose_warn(
			c, NULL,
			"the worker of the Procfile does not run; the production file can add it");
	if (dom_find(c->variables, "PORT") ||
	    !cstr_eq(dom_text(dom_first(dom_find(web, "expose")), "", ""), "80") ||
	    exposed_read(str_of(review_read(r, file)), dom_text(web, "build.target", NULL)).port !=
		    0)
		return;
	if (port && str_u64(str_of(port), &(uint64_t){ 0 }))
		compose_warn(c, NULL, "fly.toml names the program's port; run `%s env set PORT=%s`",
			     r->command, port);
	else
		compose_warn(c, NULL,
			     "the Dockerfile has no EXPOSE with a number. If the program has a "
			     "fixed port other "
			     "than 80, export that as PORT, and run `%s env set PORT`",
			     r->command);
}
