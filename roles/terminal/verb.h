/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up the verb of `dcos-node COMMAND VERB`, and answers a typo the same way for all commands. */
#pragma once

#include "net/base/err.h"

/* Any array of structs whose first member is `const char *name`. */
struct verb_table {
	const char *const *first;
	size_t count, row_size;
};
#define VERB_TABLE(rows)                                                                           \
	((struct verb_table){ &(rows)[0].name, ARRAY_LEN(rows), sizeof((rows)[0]) })

/* Returns the row, or NULL. `word` may be NULL. */
const void *verb_find(struct verb_table table, const char *word);
/* Explains why `word` was not found. Returns E_USAGE. */
int verb_unknown(struct verb_table table, const char *word, struct err *e);
/* Whether any argument is --help or -h. */
bool verb_asks_help(int argc, char **argv);
