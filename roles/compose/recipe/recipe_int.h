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

struct recipe {
	const struct recipe_request *request;
	struct arena *arena;
	yyjson_val *package; /* package.json, or NULL */
	const char *web;     /* the Procfile's command for production, or NULL */
	struct buf text;
};

/* recipe.c */
/* Appends a part. `facts` is a map of texts. */
void recipe_add(struct recipe *r, const char *part, const struct dom *facts);
/* A directory below /app. `first` is " && COMMAND" that fills it, or "". */
void recipe_add_volume(struct recipe *r, const char *name, const char *first);
/* Links the first SQLite file that these space-separated files name into a volume. */
void recipe_keep_sqlite(struct recipe *r, const char *sources);

/* reading.c; paths are from the top */
bool recipe_has(const struct recipe *r, const char *path);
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

/* node.c */
bool recipe_node_starts(const struct recipe *r); /* whether package.json describes a server */
/* Adds the stage `build`, if there is something to build. It may get Composer's packages. */
bool recipe_node_add_assets(struct recipe *r, bool needs_vendor);
int recipe_node(struct recipe *r, struct err *e); /* E_NOTFOUND: it neither serves nor builds */

/* python.c and php.c */
bool recipe_python_serves(const struct recipe *r);
int recipe_python(struct recipe *r, struct err *e);
int recipe_php(struct recipe *r, struct err *e);
