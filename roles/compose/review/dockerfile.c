/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"

/* clang-format off */
static const struct {
	const char *file, *text, *package;
} drivers[] = {
	{ "config/database.yml",  "adapter: postgresql", "postgresql" },
	{ "go.mod",               "/jackc/pgx",          "postgresql" },
	{ "go.mod",               "/lib/pq",             "postgresql" },
	{ "go.mod",               "/driver/postgres",    "postgresql" },
	{ "go.mod",               "/go-sql-driver/mysql", "mysql" },
	{ "package.json",         "\"mysql2\"",          "mysql" },
	{ "package.json",         "\"mysql\"",           "mysql" },
	{ "package.json",         "\"mongoose\"",        "mongodb" },
	{ "requirements.txt",     "asyncpg",             "postgresql" },
	{ "requirements.txt",     "mysqlclient",         "mysql" },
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

static bool names_database(const struct dom *web)
{
	dom_each(dom_find(web, "environment"), variable)
		if (review_text_mentions(variable->key,
					 "database db mongo mongodb mysql postgres") &&
		    review_text_mentions(variable->key, "url uri host") &&
		    !review_mentions(variable, "localhost 127.0.0.1"))
			return true;
	return false;
}

static void check_database(const struct review *r)
{
	for (size_t i = 0; i < ARRAY_LEN(drivers); i++) {
		const char *text = review_read(r, drivers[i].file);
		if (!text || !strstr(text, drivers[i].text))
			continue;
		review_find(r, NULL,
			    "%s names a database, and web has no DATABASE_URL that leads to one; "
			    "add %s as a service, as `dcos-node help git-production` shows",
			    drivers[i].file, drivers[i].package);
		return;
	}
}

static void check_data(const struct review *r, const struct review_image *image)
{
	struct dom *directories = dom_new(r->arena, DOM_LIST);
	const bool has_home = !cstr_eq(image->workdir, "/") && !strchr(image->workdir, '$');
	dom_put_text(directories, NULL, value_in(r, "fly.toml", "destination"));
	if (has_home && !directories->first && review_read(r, "config/storage.yml")) /* of Rails */
		dom_put_text(directories, NULL, "storage");
	dom_each(has_home ? review_upload_directories(r, image->context) : NULL, name)
		dom_put_text(directories, NULL, name->text);
	if (!directories->first)
		return;
	struct dom *remedy = review_remedy(
		review_find(
			r, NULL,
			"the repository names a directory for data, which each push would discard"),
		"keep the directories for data in volumes");
	dom_each(directories, directory)
		review_edit(remedy, "--volume", "%s",
			    compose_path(r->compose, image->workdir, directory->text));
}

static void check_step(const struct review *r)
{
	const char *step = value_in(r, "fly.toml", "release_command");
	step = step ? step : value_in(r, "Procfile", "release");
	if (!step)
		return;
	struct dom *finding =
		review_find(r, NULL, "the repository names a command to run before each release");
	review_edit(review_remedy(finding, "run that command before each new version"),
		    "--pre-start", "%s", step);
}

static void check_port(const struct review *r, const struct dom *web,
		       const struct review_image *image)
{
	const char *port = value_in(r, "fly.toml", "internal_port");
	if (dom_find(r->compose->variables, "PORT") ||
	    !cstr_eq(dom_text(dom_first(dom_find(web, "expose")), "", ""), "80") ||
	    exposed_read(image->dockerfile, dom_text(web, "build.target", NULL)).port != 0)
		return;
	if (port && str_u64(str_of(port), &(uint64_t){ 0 }))
		review_find(r, NULL, "fly.toml names the program's port; run `%s env set PORT=%s`",
			    r->command, port);
	else
		review_find(
			r, NULL,
			"the Dockerfile has no EXPOSE with a number. If the program has a fixed "
			"port other than 80, export that as PORT, and run `%s env set PORT`",
			r->command);
}

void review_dockerfile(const struct review *r, const struct dom *web)
{
	const struct review_image image = review_image_of(r, web);
	if (!image.builder)
		return;
	if (!dom_at(web, "x-dcos.packages") && !names_database(web))
		check_database(r);
	if (!dom_find(web, "volumes"))
		check_data(r, &image);
	if (!dom_find(web, "depends_on"))
		check_step(r);
	if (value_in(r, "Procfile", "worker"))
		review_find(
			r, NULL,
			"the worker of the Procfile does not run; the production file can add it");
	if (review_read(r, "artisan") && !dom_text(web, "environment.APP_KEY", "")[0])
		review_find(r, NULL,
			    "Laravel needs a key; run `%s env set APP_KEY=base64:$(openssl rand "
			    "-base64 32)`",
			    r->command);
	check_port(r, web, &image);
}
