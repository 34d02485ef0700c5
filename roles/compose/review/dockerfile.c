/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review_int.h"

/* clang-format off */
/* The first row whose file has the text tells how a recipe's application migrates. */
static const struct { const char *file, *text, *command; } migrations[] = {
	{ "prisma/migrations/migration_lock.toml", "", "npx prisma migrate deploy" },
	{ "src/prisma/migrations/migration_lock.toml", "", "npx prisma migrate deploy" },
	{ "prisma/schema.prisma",   "",                "npx prisma db push" },
	{ "package.json",           "\"db:migrate\"",  "npm run db:migrate" },
	{ "package.json",           "\"migrate\"",     "npm run migrate" },
	{ "package.json",           "\"migration:run\"", "npm run migration:run" },
	{ "package.json",           "\"migrate:up\"",  "npm run migrate:up" },
	{ "package.json",           "\"db:push\"",     "npm run db:push" },
	{ "package.json",           "\"sequelize-cli\"", "npx sequelize-cli db:migrate" },
	{ "drizzle/meta/_journal.json", "",            "npx drizzle-kit migrate" },
	{ "drizzle.config.ts",      "",                "npx drizzle-kit push" },
	{ "knexfile.js",            "migrations",      "npx knex migrate:latest" },
	{ "migrations/alembic.ini", "",                "flask db upgrade" },
	{ "alembic.ini",            "",                "alembic upgrade head" },
	{ "config/bundles.php",     "DoctrineMigrationsBundle", "php bin/console doctrine:migrations:migrate -n --allow-no-migration --env=prod" },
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

static void check_data(const struct review *r, const struct review_image *image)
{
	struct dom *directories = dom_new(r->arena, DOM_LIST);
	const bool has_home = !cstr_eq(image->workdir, "/") && !strchr(image->workdir, '$');
	dom_put_text(directories, NULL, value_in(r, "fly.toml", "destination"));
	if (has_home && !directories->first && review_read(r, "config/storage.yml")) /* of Rails */
		dom_put_text(directories, NULL, "storage");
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

const char *review_usual_migration(const struct review *r, const char *context)
{
	for (size_t i = 0; i < ARRAY_LEN(migrations); i++) {
		const char *text = review_read_in(r, context, migrations[i].file);
		const char *at = text[0] ? strstr(text, migrations[i].text) : NULL;
		if (at)
			return review_text_mentions(
				       arena_str(r->arena, str_n(at, strcspn(at, "\n"))),
				       "force reset drop undo rollback loss dev seed")
				       ? NULL
				       : migrations[i].command;
	}
	return NULL;
}

static void check_step(const struct review *r, const struct dom *web,
		       const struct review_image *image)
{
	const char *step = value_in(r, "fly.toml", "release_command");
	step = step ? step : value_in(r, "Procfile", "release");
	/* Another image may lack the tool, and a step would not share the file of SQLite. */
	if (!step && review_has_recipe(web) && review_has_sql_server(web) &&
	    !review_text_mentions(review_program_text(r, web), "migrate upgrade push"))
		step = review_usual_migration(r, image->code);
	if (!step)
		return;
	struct dom *finding =
		review_find(r, NULL, "the repository has a command to run before each release");
	review_edit(review_remedy(finding, "run this before each new version: %s", step),
		    "--pre-start", "%s", step);
}

/* The port that fly.toml, the command, Spring's settings or the code name; or NULL. */
static const char *declared_port(const struct review *r, const struct dom *service,
				 const struct review_image *image)
{
	const char *command = review_command_of(r, service);
	/* In any other command, -p may be the port of a database to wait for. */
	const bool only_binds = strstr(command, "0.0.0.0") && !strpbrk(command, ";&");
	const char *const marks[] = { "--port", "0.0.0.0:", only_binds ? "\"-p\"" : NULL, " -p " };
	const char *port = value_in(r, "fly.toml", "internal_port");
	for (size_t i = 0; !port && i < ARRAY_LEN(marks) && marks[i]; i++)
		if (strstr(command, marks[i])) {
			const char *at = strstr(command, marks[i]) + strlen(marks[i]);
			at += strspn(at, "=\", ");
			const struct str digits = str_n(at, strspn(at, "0123456789"));
			port = digits.len > 0 ? arena_str(r->arena, digits) : NULL;
		}
	if (!port && dom_find(review_names_of(r, image->builder), "SPRING_DATASOURCE_URL")) {
		port = value_in(r, "src/main/resources/application.properties", "server.port");
		port = port ? port : "8080";
	}
	const struct recipe_request code = review_code_of(r, image->builder);
	if (!port && !review_serves_files(r, image->builder))
		port = dom_text(recipe_search(r->arena, &code, "isten|.run(|.Run(|.Start(",
					      "(?:[lL]isten\\w*\\(|\\.[rR]un\\(|\\.Start\\()(?:.*"
					      "port=|.*(?:\\|\\||\\?\\?) |\":)?(\\d{4,5})")
					->first,
				"text", NULL);
	return port && str_u64(str_of(port), &(uint64_t){ 0 }) ? port : NULL;
}

/* Of a service that the cluster has described, and so given PORT. */
void review_port(const struct review *r, const struct dom *service)
{
	const struct review_image image = review_image_of(r, service);
	if (!image.builder || !cstr_eq(dom_text(service, "environment.PORT", ""), "80") ||
	    !dom_find(service, "expose") || dom_find(r->compose->variables, "PORT") ||
	    exposed_read(image.dockerfile, dom_text(service, "build.target", NULL)).port != 0)
		return;
	const char *port = declared_port(r, service, &image), *name = service->key;
	if (cstr_eq(port, "80"))
		return;
	struct dom *finding = review_find(r, NULL, "the Dockerfile has no EXPOSE with a number");
	dom_put_text(finding, "otherwise",
		     arena_printf(r->arena,
				  "if the program has a fixed port other than 80, export that as "
				  "PORT, and run `%s env set PORT`",
				  r->command));
	if (!port)
		return;
	struct dom *remedy = review_remedy(finding, "expect %s on port %s", name, port);
	review_set_variable(remedy, name, "PORT", port);
	review_edit(remedy, "--set", "%s.expose=!override [%s]", name, port);
	if (dom_find(review_names_of(r, service), "SPRING_DATASOURCE_URL"))
		review_set_variable(remedy, name, "SERVER_PORT", port);
}

void review_dockerfile(const struct review *r, const struct dom *web)
{
	const struct review_image image = review_image_of(r, web);
	if (!image.builder)
		return;
	if (!dom_find(web, "volumes"))
		check_data(r, &image);
	unsigned programs = 0;
	dom_each(review_services_of(r), service)
		programs += !review_is_store(service) && !cstr_eq(service->key, "pre-start") &&
			    !cstr_eq(service->key, REVIEW_FRONTEND);
	if (programs == 1 && !dom_find(review_services_of(r), "pre-start"))
		check_step(r, web, &image);
	if (programs == 1 && value_in(r, "Procfile", "worker"))
		review_find(
			r, NULL,
			"the worker of the Procfile does not run; the production file can add it");
	struct recipe_request code = review_code_of(r, web);
	code.top = r->compose->cwd;
	const char *program = review_has_recipe(web) && review_serves_files(r, web)
				      ? recipe_find_program(r->arena, &code)
				      : NULL;
	if (program)
		review_find(
			r, NULL,
			"%s belongs to a program, and only the site is deployed; the production "
			"file can add a service for that program",
			program);
}
