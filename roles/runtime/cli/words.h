/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses flags as Docker's client does: `-it`, `-e A=b`, `--env=A=b`. The first operand ends them.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

#define WORD_LIST_MAX 1000

/* The field's type: const char *, bool, struct word_list. */
enum word_kind { WORD_TEXT, WORD_ON, WORD_LIST };
struct word_list {
	const char *rows[WORD_LIST_MAX];
	size_t count;
};

struct word {
	const char *name;
	char letter;                     /* '\0': none */
	enum word_kind kind;
	size_t offset;                   /* of the field in the options struct */
	const char *help;                /* NULL: an alias or ignored flag, hidden from help */
};
#define WORD_END { .name = NULL }

/* Parses flags from argv[1] on. *out_at: index of the first operand. E_USAGE, E_TOOBIG. */
int words_read(const struct word *table, void *out, int argc, char **argv, int *out_at, struct err *e);
void words_help(const struct word *table, struct buf *out);
/* Parses a signal: "TERM", "SIGTERM" or "15". Returns -1 if invalid. */
int word_signal(const char *text);
