/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remedies as data: the exact steps that end a problem, for people to paste and programs to run.
 * A problem's remedies are alternatives, and the first is the best. A command that only helps to
 * find the cause, or that lacks an argument, belongs in the rule's sentence (rules.h) instead. Pure.
 */
#pragma once

#include "net/json.h"
#include "roles/master/problems/rules.h"
#include "roles/mesos/words.h"

#define REMEDY_STEPS_MAX 2

/* What a person must mend, because no command can. */
enum repair { REPAIR_NONE, REPAIR_MACHINE, REPAIR_NETWORK, REPAIR_DISK };

/* Has either a command or a repair. */
struct remedy_step {
	const char *run; /* a line for sh, as root; it asks no question */
	const char *on;  /* the node's address or host name; NULL: wherever `dcos` is set up */
	enum repair repair;
	bool piped; /* the command reads the output of the step before */
};

/* Strings are static, or in the arena of the problem's list. The two sentences may have choices. */
struct remedy {
	const char *summary; /* an imperative, with the condition under which it applies */
	struct remedy_step steps[REMEDY_STEPS_MAX];
	const char *loses; /* what is given up, or NULL */
	struct remedy *next;
};

/* The remedies that every problem with this code has, or NULL. leader: its address. */
struct remedy *remedies_of(struct arena *a, enum problem_code code, const char *object,
			   const char *leader);
/* Adds a copy of `r` after the remedies that lose nothing, and before the others. */
void remedies_insert(struct arena *a, struct remedy **list, struct remedy r);
/* `text` as one word of sh, quoted only if necessary. Pass every name in a command through it. */
const char *remedy_word(struct arena *a, const char *text);
void remedies_write(struct jw *w, const char *key, const struct remedy *list, enum words words);
