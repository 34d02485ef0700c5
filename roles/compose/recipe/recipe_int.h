/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In parts.txt, a line [NAME] begins a part. {{FACT}} stands for a fact's text, and its line is left
 * out if there is no such fact. {{?FACT}} and {{!FACT}} only require that it exists, or does not.
 */
#pragma once

#include "net/json.h"
#include "roles/compose/recipe/recipe.h"

#define FIXED_PORT                                                                                 \
	"(?:0\\.0\\.0\\.0:| :|--port[ =]|\\.port[ =]| -p |PORT=)(\\d{2,5})" /* in a command */

/* In such a line of code, localhost is no database. */
#define RECIPE_OTHER_ADDRESS "http|listen|run[(]|[rR]edis|REDIS|[sS]mtp|SMTP|[mM]ail|MAIL"

#define OTHER_FRONT_PAGES "home.html homepage.html main.html Index.html"
#define GUNICORN          "gunicorn --bind 0.0.0.0:$PORT --threads 4"

struct recipe {
	const struct recipe_request *request;
	struct arena *arena;
	yyjson_val *package;            /* package.json, or NULL */
	const char *web;                /* the Procfile's command for production, or NULL */
	const char *home;               /* the application's directory in the image */
	const char *user;               /* at the end of the repository's own Dockerfile, or NULL */
	const struct recipe *workspace; /* of which this is a member, or NULL */
	struct buf text;
};

/* recipe.c */
/* Appends a part. `facts` is a map of texts. */
void recipe_add(struct recipe *r, const char *part, const struct dom *facts);
/* A directory below r->home. `first` is " && COMMAND" that fills it, or "". */
void recipe_add_volume(struct recipe *r, const char *name, const char *first);
void recipe_add_site(struct recipe *r, struct dom *facts);
/* The directories, up to two deep, that may have an application; as a list. */
struct dom *recipe_find_parts(const struct recipe *r);
/* Frees r->text, and returns a copy of it in the arena. */
const char *recipe_finish(struct recipe *r);

/* reading.c; paths are from the top */
bool recipe_has(const struct recipe *r, const char *path);
/* The first of these space-separated files that the repository has, or NULL. */
const char *recipe_first_of(const struct recipe *r, const char *paths);
/* With a line break before the first line and after the last, and without CR. "" if it is missing. */
const char *recipe_read(const struct recipe *r, const char *path);
/* *out is NULL if the file is missing. */
int recipe_read_json(const struct recipe *r, const char *path, yyjson_val **out, struct err *e);
/* The first group of the match in the first line that has one, or NULL. `text` may be NULL. */
const char *recipe_find(const struct recipe *r, const char *text, const char *regex);
/*
 * The first of the space-separated `known` versions that all `constraints` allow. Without one, the
 * version that the first constraint names. Constraints are those of npm, pip, Poetry or Composer.
 */
const char *recipe_choose_version(const struct recipe *r, const char *known,
				  const struct dom *constraints);
/* What follows CMD, so that the command gets the signals. */
const char *recipe_command(const struct recipe *r, const char *command);
bool recipe_has_release(const struct recipe *r); /* a command of the Procfile, which migrates */
int recipe_refuse_start(const char *kind, const char *example, struct err *e);

/* code.c */
/* An entry of the index as a path from the top, or NULL if it lies elsewhere. */
const char *recipe_own_path(const struct recipe_request *request, const struct dom *file);
/* The outermost file whose path ends so, or NULL. */
const char *recipe_file_ending(const struct recipe_request *request, const char *ending);
/* A map of the variables with one of the space-separated prefixes that are stored, listed or read. */
struct dom *recipe_find_names(const struct recipe *r, const char *prefixes);
const char *recipe_find_function(const struct recipe *r); /* of Vercel or Netlify; or NULL */
/* The first hit of recipe_search, or NULL. */
const struct dom *recipe_first_hit(const struct recipe *r, const char *words, const char *regex);

/* data.c */
/* Adds volumes for SQLite, and for the files of JSON or CSV that the code writes. */
void recipe_keep_data(struct recipe *r);

/* node.c */
bool recipe_node_starts(const struct recipe *r); /* whether package.json describes a server */
/* Adds the stage `build`, if there is something to build. It may get Composer's packages. */
bool recipe_node_add_assets(struct recipe *r, bool needs_vendor);
int recipe_node(struct recipe *r, struct err *e); /* E_NOTFOUND: it neither serves nor builds */
/* Whether a bundler builds a site, and the server beside it does not serve that. */
bool recipe_node_has_unserved_site(const struct recipe *r);
bool recipe_node_is_workspace(const struct recipe *r);
bool recipe_node_is_frontend(const struct recipe *r);
bool recipe_node_is_launcher(const struct recipe *r); /* it has no framework of its own */
struct dom *recipe_node_add_tools(struct recipe *r);  /* returns the facts for a step */
struct recipe_swap recipe_node_swap(struct recipe *r, const struct recipe_image *image,
				    const char *command);

/* python.c */
bool recipe_python_requires(const struct recipe *r, const char *package);
bool recipe_python_serves(const struct recipe *r);
/* gunicorn in place of a command that runs only Flask's own server; else the command, which may be NULL. */
const char *recipe_python_for_production(const struct recipe *r, const char *command);
int recipe_python(struct recipe *r, struct err *e);
struct recipe_swap recipe_python_swap(struct recipe *r, const struct recipe_image *image,
				      const char *command);
/* Installs those of the space-separated packages that the repository lacks. `image` may be NULL. */
void recipe_python_add_packages(struct recipe *r, const char *packages,
				const struct recipe_image *image);

/* django.c */
const char *recipe_django_start(const struct recipe *r); /* or NULL */
/* Adds the settings and volumes, and returns the commands that come before the server. */
const char *recipe_django_add(struct recipe *r);

/* php.c */
int recipe_php(struct recipe *r, struct err *e);
