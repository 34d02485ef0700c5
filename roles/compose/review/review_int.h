/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A finding is a map in r->arena:
 *
 *     message    the complaint, which also identifies the finding
 *     otherwise  what to do if no remedy passes
 *     blocks     a strict first push is refused
 *     fails      the push is refused in any case
 *     silent     another part of the plan has the complaint
 *     remedies   [{effect, edits: [{flag, value}], drops, keepsProgram}], of which the first that
 *                passes counts. `drops` names a service that cannot run on a cluster, and so is no
 *                loss. `keepsProgram`: the new Dockerfile has all of the old one
 */
#pragma once

#include "roles/compose/load/exposed.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/review/review.h"

#define REVIEW_DATA_NAMES                                                                          \
	"data db database uploads upload media mediafiles attachments storage backups"
#define REVIEW_SQL_STORES "postgres postgis pgvector mysql mariadb"
#define REVIEW_STORES     REVIEW_SQL_STORES " mongo redis valkey memcached rabbitmq minio"

#define REVIEW_SERVERS                                                                             \
	"gunicorn uvicorn daphne hypercorn uwsgi waitress fastapi apache2 fpm supervisord "        \
	"frankenphp puma"
#define REVIEW_PROXIES "nginx caddy traefik haproxy httpd"
#define REVIEW_FRONTS  REVIEW_PROXIES " proxy gateway frontend front client ui angular react vue"

/* A file for production leaves these out on purpose. */
#define REVIEW_TOOLS     "adminer phpmyadmin pgadmin4 mongo-express mailhog mailpit maildev mailcatcher"
#define REVIEW_MANIFESTS "package.json requirements.txt pyproject.toml go.mod pom.xml Gemfile"
#define REVIEW_BACKENDS  "api backend back server"

#define REVIEW_CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define REVIEW_FRONTEND "frontend" /* the service that frontend.c adds */

#define REVIEW_INSTALLED_CODE "node_modules vendor venv next nuxt"
#define REVIEW_GENERATED      "generated-" /* begins a draft's value of a variable of --generate */
#define REVIEW_LOCAL          "localhost 127.0.0.1 host.docker.internal"

/* reading.c */
struct dom *review_services_of(const struct review *r);
/* The text of a file, by its path from the top; or NULL. */
const char *review_read(const struct review *r, const char *path);
/* Whether the value, or one below it, has one of the space-separated words as a whole word. */
bool review_mentions(const struct dom *t, const char *words);
bool review_text_mentions(const char *text, const char *words);
bool review_is_one_of(const char *name, const char *names);
bool review_is_within(const char *path, const char *directory);
/* The file's first line of code with this part; or "". */
const char *review_line_with(const struct review *r, const char *path, const char *part);
/* The text of a file below a directory; "" if it is missing. */
const char *review_read_in(const struct review *r, const char *directory, const char *path);
/* The path of the example for an env file, such as .env.example; or NULL. */
const char *review_env_template(const struct review *r, const char *path);
const char *review_committed_env(const struct review *r, const char *directory); /* or "" */
/* The NAME=VALUE lines of a file, as a map. Values keep the quotes that they need. `path` may be NULL. */
struct dom *review_read_lines(const struct review *r, const char *path);
/* Appends " NAME" for a shell, unless the command would no longer fit into a note. */
void review_add_name(const struct review *r, struct buf *names, const char *name);
/* `at` gives file and line, and may be NULL. */
struct dom *review_find(const struct review *r, const struct dom *at, const char *fmt, ...)
	PRINTF(3, 4);
struct dom *review_remedy(struct dom *finding, const char *fmt, ...) PRINTF(2, 3);
void review_edit(struct dom *remedy, const char *flag, const char *fmt, ...) PRINTF(3, 4);
/* Adds the edit that gives the service this variable. `value` may have ${NAME}. */
void review_set_variable(struct dom *remedy, const char *service, const char *name,
			 const char *value);
/* Adds the edit that gives the service's key, such as "command", a script for the shell. */
void review_set_script(struct dom *remedy, const char *service, const char *key,
		       const char *script);
/* Adds the edits that build the service from this text. */
void review_set_dockerfile(struct dom *remedy, const struct dom *service, const char *text);
/* Adds the edits that build the service in this directory, also if its image was pulled. */
void review_set_context(const struct review *r, struct dom *remedy, const struct dom *service,
			const char *directory);
/* What yields a value of the model again in a Compose file; NULL if that would show a secret. */
const char *review_expression(const struct review *r, const struct dom *value);

/* program.c */
struct review_image {
	const struct dom *builder; /* the service that builds it; NULL: the rest is empty */
	const char *context, *workdir;
	const char *code; /* the application's directory: the context, or one below it */
	bool is_mounted;  /* only a mount has that directory */
	struct str dockerfile;
	struct exposed_program program;
	const struct dom *instructions, *variables;
};
struct review_image review_image_of(const struct review *r, const struct dom *service);
/* The image that it pulls, or on which it is built. */
const char *review_base_of(const struct review *r, const struct dom *service);
const char *review_dockerfile_path(const struct review *r, const struct dom *service);
bool review_has_command(const struct dom *service);
/* Its own command as JSON, or else its image's CMD; without an entry point or scripts. */
const char *review_command_of(const struct review *r, const struct dom *service);
bool review_is_source(const struct review *r, const struct dom *service, const struct dom *mount);
/* Whether the service would still have its program without a mount of the source at `target`. */
bool review_has_program(const struct review *r, const struct dom *service, const char *target);
/* The mount of an application, for an interpreter's image that neither has it nor is built there; or NULL. */
const struct dom *review_mounted_program(const struct review *r, const struct dom *service);
/* Its command line, followed by the committed scripts that this calls. */
const char *review_program_text(const struct review *r, const struct dom *service);
/* A map of the variables that the code of a built service reads, as far as its text shows. */
struct dom *review_names_of(const struct review *r, const struct dom *service);
/* Whether a file of `read_names` is code that the image runs in production. */
bool review_is_served(const struct review *r, const struct review_image *image, const char *file);
/* Whether such code reads the variable without a default or a test, and the image does not set it. */
bool review_requires(const struct review *r, const struct review_image *image, const char *name);
/* A map of the variables that Spring's settings use without a default, and the image does not set. */
struct dom *review_placeholders_of(const struct review *r, const struct dom *service);
/* For searches in the code of a service that is built. */
struct recipe_request review_code_of(const struct review *r, const struct dom *service);
struct dom *review_upload_directories(const struct review *r, const struct dom *service);
/* Where the image has a directory of its context, by its path on the disk; or NULL. */
const char *review_path_in_image(const struct review *r, const struct review_image *image,
				 const char *directory);
/* The word of its command that names a committed script with this text in it, or NULL. */
const char *review_script_with(const struct review *r, const struct dom *service, const char *text);
bool review_has_recipe(const struct dom *service);
const char *review_port_variable(const struct review *r, const struct dom *service); /* or NULL */
const char *review_port_of(const struct review *r, const struct dom *service);       /* or NULL */

/* services.c */
bool review_declares_port(const struct dom *service, unsigned port); /* or declares none */
bool review_is_step(const struct dom *service);                      /* by its name */
bool review_has_mount(const struct dom *service, const char *key, const char *path);
bool review_needs_docker(const struct dom *service);
bool review_serves_files(const struct review *r, const struct dom *service); /* and runs no code */
bool review_runs_store(const struct review *r, const struct dom *service);   /* also a built one */
/* Adds the edits that remove a mounted source, and keep the uploads below it. */
void review_add_unmount(const struct review *r, struct dom *remedy, const struct dom *service,
			const char *target);
void review_services(const struct review *r);

/* rebuild.c */
void review_artifacts(const struct review *r, const struct dom *service);
void review_offer_recipe(const struct review *r, struct dom *finding, const struct dom *service);

/* amend.c */
void review_offer_server(const struct review *r, struct dom *finding, const struct dom *service);
void review_offer_copy(const struct review *r, struct dom *finding, const struct dom *service,
		       const char *target);
/* Puts a mounted directory of the commit into the image. */
void review_offer_contents(const struct review *r, struct dom *finding, const struct dom *service,
			   const struct dom *mount);
void review_offer_django(const struct review *r, struct dom *finding, const struct dom *service);
void review_data(const struct review *r, const struct dom *service);
void review_migrations(const struct review *r, const struct dom *service);

/* frontend.c */
/* "SERVICE:PORT" of the project's only program with a port, other than `site`; or NULL.
 * Unless `is_meant`, that port must be open to all already. */
const char *review_backend_of(const struct review *r, const struct dom *site, bool is_meant);
bool review_is_public(const char *name); /* a build copies that variable into the pages */
bool review_names_api(const char *name);
/* The variables that the pages' build reads. Those for the API's address begin with `origin`. */
struct dom *review_arguments_of(const struct review *r, const char *directory,
				const struct dom *api, const char *origin);
void review_frontend(const struct review *r);

/* sites.c */
void review_sites(const struct review *r);

/* variables.c */
void review_missing_variables(const struct review *r); /* also after a load that has failed */
void review_variables(const struct review *r);
const char *review_first_host(const struct review *r); /* of --domain, or NULL */

/* database.c */
/* A value for a variable such as DB_USER or DB_PORT that nothing sets, or NULL. */
const char *review_database_default(const char *name);
/* Whether an example's value for a database is of no use, and must not hide the one that a remedy sets. */
bool review_is_dead_setting(const struct review *r, const char *name, const char *example);
bool review_has_sql_server(const struct dom *service); /* in its variables */
/* Laravel's name for the kind of the project's SQL server, or "sqlite". */
const char *review_laravel_connection(const struct review *r);
void review_databases(const struct review *r);

/* tables.c */
struct review_schema {
	struct dom *paths; /* a list, from the project's directory; or NULL */
	const char *unfit; /* then a script that has tables, or NULL */
	const char *name;  /* of the database that it uses, or "" */
	const char *owner; /* the user that must exist, or "" */
	unsigned tables;
	bool creates; /* that database, which must not exist then */
};
/* The scripts that a new server would run without an error. `name` is the database's, or NULL for any. */
struct review_schema review_find_schema(const struct review *r, const struct dom *service,
					bool is_mysql, const char *name, bool may_create);
const char *review_describe_schema(const struct review *r, const struct review_schema *schema);
void review_mount_schema(struct dom *remedy, const char *server,
			 const struct review_schema *schema);
/* For the project's own server, whose database has this name. `name` may be NULL. */
void review_tables(const struct review *r, const struct dom *service, const struct dom *server,
		   bool is_mysql, const char *name);

/* dockerfile.c */
/* The command by which the application in `context` usually migrates, or NULL. */
const char *review_usual_migration(const struct review *r, const char *context);
void review_port(const struct review *r, const struct dom *service);
void review_dockerfile(const struct review *r, const struct dom *web);

/* review.c */
bool review_runs_one_of(const struct dom *service, const char *images);
bool review_is_companion(const struct dom *service);
bool review_builds_any(const struct review *r);
void review_collect(const struct review *r); /* fills r->findings */
