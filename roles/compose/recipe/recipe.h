/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a Dockerfile for a repository that has none: a static site, or a Node, Python or PHP
 * application. It follows what the repository declares, and refuses where that is not enough. Pure.
 *
 *     parts.txt   the text of all recipes
 *     recipe.c    chooses the kind, and fills in the parts
 *     node.c, python.c, php.c   the facts of one language
 *     django.c    Django's settings for production
 *     code.c      searches the repository's code
 *     data.c      where that code keeps uploads and SQLite
 *     login.c     its login for a database on localhost, and edits of such addresses
 *     reading.c   reads files, versions and commands
 */
#pragma once

#include "roles/compose/compose.h"

struct recipe_request {
	struct compose_disk disk;
	const char *top;             /* the repository's directory on that disk */
	const struct dom *variables; /* those that the application gets; may be NULL */
	const struct dom *index;     /* of recipe_index; without it, no code is searched */
	const char *member;          /* the directory of a workspace's package to deploy, or NULL */
	const char
		*backend; /* "SERVICE:PORT", which answers what a site has no file for; or NULL */
};

/*
 * Makes {files, code, pages}, lists of paths on the disk, the outermost first. `paths` are below `top`,
 * and each ends with a NUL. Installed packages are left out, and so is the rest of a huge repository.
 */
struct dom *recipe_index(struct arena *a, const char *top, struct str paths);

/*
 * *out is in the arena. E_NOTFOUND: the repository is of no known kind. E_INVALID: it does not say
 * how it starts, or has a damaged manifest; the error names the line to add.
 */
int recipe_write(struct arena *a, const struct recipe_request *request, const char **out,
		 struct err *e);
/* *out is a service that builds the repository's Dockerfile, or else a recipe. Errors as above. */
int recipe_describe_service(struct arena *a, const struct recipe_request *request, struct dom **out,
			    struct err *e);
/* Adds the recipe and its ARGs to the `build` of a Compose file that is being written. */
void recipe_put_build(struct dom *build, const char *recipe);
/* Whether it serves the repository's files as they are. */
bool recipe_publishes_files(const char *recipe);
/* Whether its package also has pages, for which a request with a `backend` gets a recipe. */
bool recipe_leaves_site(const char *recipe);
/* Whether this Dockerfile is a recipe. */
bool recipe_is_one(const char *dockerfile);
/* Whether the directory has the part of an application that runs in browsers, and no API. */
bool recipe_is_frontend(struct arena *a, const struct recipe_request *request);
/* The directories, up to two deep, that have a recipe or a Dockerfile; as lists of paths from the top. */
struct recipe_layout {
	struct dom *programs, *sites;
	struct dom *members; /* sites that need the rest of the workspace at the top */
};
struct recipe_layout recipe_find_layout(struct arena *a, const struct recipe_request *request);
bool recipe_names_server(const char *directory);
/* The server's directory, if the top has at most a site or scripts that call the parts; else NULL. */
const char *recipe_find_inner_server(struct arena *a, const struct recipe_request *request);
/* A Dockerfile that runs the command after the recipe `own`, or else with all of Node's packages; or NULL. */
const char *recipe_write_step(struct arena *a, const struct recipe_request *request,
			      const char *own, const char *command);
/* For a plan; without the last line break. */
const char *recipe_indented(struct arena *a, const char *recipe);

/* ---- for an application that has a Dockerfile of its own; paths are from the request's top ---- */

/*
 * The first lines of code that have one of the '|'-separated `words` and match `regex`, as a list of
 * {file, line, text}. `text` is the first group.
 */
struct dom *recipe_search(struct arena *a, const struct recipe_request *request, const char *words,
			  const char *regex);
/* The same for code that may run in browsers. */
struct dom *recipe_search_pages(struct arena *a, const struct recipe_request *request,
				const char *words, const char *regex);
bool recipe_has_code_in(const struct recipe_request *request, const char *directory);
/* Whether the commit has files there that a volume would hide from later commits. */
bool recipe_has_files_in(struct arena *a, const struct recipe_request *request,
			 const char *directory);
/* A file of a server beside a site's pages, or NULL. */
const char *recipe_find_program(struct arena *a, const struct recipe_request *request);
/* The directories for visitors' files, as a list. */
struct dom *recipe_upload_directories(struct arena *a, const struct recipe_request *request);
/* The absolute directory in which a variable puts SQLite or other data, or NULL. */
const char *recipe_data_directory(struct arena *a, const struct dom *variable);
/* The SQLite file that the code names, or Flask's directory for that; or NULL. */
const char *recipe_find_sqlite(struct arena *a, const struct recipe_request *request);
/* The directory of Django's manage.py: "" or with a slash at its end; or NULL. */
const char *recipe_django_directory(const struct recipe_request *request);
const char *recipe_django_settings(struct arena *a,
				   const struct recipe_request *request); /* or NULL */

/* A database on localhost, as the code spells it out. `file` is NULL if there is none. */
struct recipe_login {
	const char *file, *ending;
	bool is_mongo; /* without a login; then the rest means nothing */
	const char *user, *password, *name;
};
struct recipe_login recipe_find_login(struct arena *a, const struct recipe_request *request);
/* The Dockerfile with a line after each copy of the code, which puts `host` in place of localhost. */
const char *recipe_replace_localhost(struct arena *a, struct str dockerfile,
				     const struct recipe_login *login, const char *host);
bool recipe_replaces_localhost(struct str dockerfile);
/* The Dockerfile with the part `edit` of parts.txt after each copy of the code. */
const char *recipe_edit_copies(struct arena *a, struct str dockerfile, struct dom *facts);
/* The directory from which all copies come, but for those of settings and scripts; a recipe's member
 * of a workspace; or NULL. */
const char *recipe_only_copied(struct arena *a, struct str dockerfile);

struct recipe_image {
	const char *home; /* the directory of manage.py in the image, or else of the code */
	const char *user; /* of the last USER, or NULL */
	const char *port; /* or NULL */
	const char *pip; /* the command that reaches the application's packages, such as "uv pip" */
};
/* A server for production in place of one for development. */
struct recipe_swap {
	const char *old, *new; /* a part of the command, and what replaces that */
	const char *lines;     /* for the end of the Dockerfile; may be "" */
};
/* Whether the command is `python FILE`, and that file starts Flask's own server. */
bool recipe_runs_flask(struct arena *a, const struct recipe_request *request, const char *command);
/* `old` is NULL if the command has no server that can be replaced. */
struct recipe_swap recipe_swap_server(struct arena *a, const struct recipe_request *request,
				      const struct recipe_image *image, const char *command);
/* These return lines for the end of the Dockerfile, or "". */
const char *recipe_amend_django(struct arena *a, const struct recipe_request *request,
				const struct recipe_image *image);
const char *recipe_amend_sqlite(struct arena *a, const struct recipe_request *request,
				const struct recipe_image *image);
