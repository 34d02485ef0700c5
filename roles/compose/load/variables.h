/* SPDX-License-Identifier: Apache-2.0 */
/* ${NAME} in Compose files, and the files of NAME=VALUE lines that define such variables. */
#pragma once

#include "roles/compose/compose.h"

/* A further mark of values (compose.h): a stored variable has gone into it. */
#define COMPOSE_OF_STORED      64u
/* The marks from this bit on tell which ones: a name has one bit, which it may share with others. */
#define COMPOSE_FIRST_NAME_BIT 8

/* A chain of maps. The first that has a value for a name wins. */
struct variables {
	const struct dom *map;
	const struct variables *then;
};

const char *variables_find(const struct variables *v, const char *name);
/* The marks of a value that takes the variable. */
unsigned variables_marks(const struct variables *v, const char *name);
/* The same for a stored variable, without COMPOSE_HIDDEN. */
unsigned variables_stored_marks(const char *name);
/* Interpolates the texts in and below `t`, and marks those that got a variable's value as hidden. */
void variables_expand(struct compose *c, const struct variables *v, struct dom *t);
