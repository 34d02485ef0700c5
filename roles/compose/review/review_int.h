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
#include "roles/compose/review/review.h"

#define REVIEW_DATA_NAMES                                                                          \
	"data db database uploads upload media mediafiles attachments storage backups"
#define REVIEW_SQL_STORES "postgres postgis pgvector mysql mariadb"
#define REVIEW_STORES     REVIEW_SQL_STORES " mongo redis valkey memcached rabbitmq minio"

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
bool review_is_within(const char *path, const char *directory);
/* Likewise below a directory; "" if it is missing. */
const char *review_read_in(const struct review *r, const char *directory, const char *path);
/* The path of the example for an env file, such as .env.example; or NULL. */
const char *review_env_template(const struct review *r, const char *path);
/* The NAME=VALUE lines of a file, as a map. Values stay as they are written. `path` may be NULL. */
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
/* What yields a value of the model again in a Compose file; NULL if that would show a secret. */
const char *review_expression(const struct review *r, const struct dom *value);

/* program.c */
struct review_image {
	const struct dom *builder; /* the service that builds it; NULL: the rest is empty */
	const char *context, *workdir;
	struct str dockerfile;
	struct exposed_program program;
	const struct dom *instructions;
};
struct review_image review_image_of(const struct review *r, const struct dom *service);
const char *review_dockerfile_path(const struct review *r, const struct dom *service);
bool review_has_command(const struct dom *service);
bool review_is_source(const struct review *r, const struct dom *service, const struct dom *mount);
/* Whether the service would still have its program without a mount of the source at `target`. */
bool review_has_program(const struct review *r, const struct dom *service, const char *target);
/* Its command line, followed by the committed scripts that this calls. */
const char *review_program_text(const struct review *r, const struct dom *service);
/* A map of the variables that the code of a built service reads, as far as its text shows. */
struct dom *review_names_of(const struct review *r, const struct dom *service);
/* The directories for visitors' files that the .gitignore of `context` names, as a list. */
struct dom *review_upload_directories(const struct review *r, const char *context);

/* services.c */
bool review_declares_port(const struct dom *service, unsigned port); /* or declares none */
bool review_needs_docker(const struct dom *service);
bool review_runs_store(const struct review *r, const struct dom *service); /* also a built one */
/* Adds the edits that remove a mounted source, and keep the uploads below it. */
void review_add_unmount(const struct review *r, struct dom *remedy, const struct dom *service,
			const char *target);
void review_services(const struct review *r);

/* rebuild.c */
void review_artifacts(const struct review *r, const struct dom *service);
void review_offer_recipe(const struct review *r, struct dom *finding, const struct dom *service);

/* variables.c */
void review_missing_variables(const struct review *r); /* also after a load that has failed */
void review_variables(const struct review *r);

/* database.c */
/* A value for a variable such as DB_USER or DB_PORT that nothing sets, or NULL. */
const char *review_database_default(const char *name);
/* Whether an example's value for a database is of no use, and must not hide the one that a remedy sets. */
bool review_is_dead_setting(const struct review *r, const char *name, const char *example);
bool review_has_sql_server(const struct dom *service); /* in its variables */
void review_databases(const struct review *r);

/* dockerfile.c */
void review_dockerfile(const struct review *r, const struct dom *web);

/* review.c */
void review_collect(const struct review *r); /* fills r->findings */
