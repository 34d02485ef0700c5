/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes a Dockerfile for a repository that has none: a static site, or a Node, Python or PHP
 * application. It follows what the repository declares, and refuses where that is not enough. Pure.
 *
 *     parts.txt   the text of all recipes
 *     recipe.c    chooses the kind, and fills in the parts
 *     node.c, python.c, php.c   the facts of one language
 *     reading.c   reads files, versions and commands
 */
#pragma once

#include "roles/compose/compose.h"

struct recipe_request {
	struct compose_disk disk;
	const char *top;             /* the repository's directory on that disk */
	const struct dom *variables; /* the stored ones; only their names count. May be NULL */
};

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
/* For a plan; without the last line break. */
const char *recipe_indented(struct arena *a, const char *recipe);
