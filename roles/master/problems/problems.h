/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The list of problems. The leader builds a new one every few seconds: each subsystem adds what is
 * wrong at that moment, and problems_settle compares that with the previous list to see how long it
 * has lasted. Nothing is ever removed; a problem ends when nobody adds it. Pure.
 */
#pragma once

#include "net/base/map.h"
#include "net/json.h"
#include "roles/master/problems/remedy.h"

/* Strings are in the list's arena. Times are of the wall clock. */
struct problem {
	const struct problem_rule *rule;
	const char *key; /* kind, topic and object: the same while the problem lasts */
	const char *object, *cause;
	const char *cause_for_compose; /* NULL: the same */
	const char *remedy;      /* may have choices (mesos/words.h), so it quotes no program */
	const char *name;        /* "shop/db", only in the copies of compose_words.c */
	struct remedy *remedies; /* what `remedy` says, as data; NULL if no command ends it */
	const char *node;        /* the machine whose absence is the cause, or NULL */
	bool lacks_room;         /* any drained node may be the cause */
	bool breaks_promise;     /* of `protect`: listed at once; only alerts have patience */
	bool is_announced;       /* receivers hear of it as news (news.h), and not a second time */
	int64_t since_us;        /* now, unless the finder knows better */

	/* Set by problems_settle: */
	int64_t rule_since_us;
	int64_t listed_us;  /* 0: the rule's patience has not run out */
	int64_t planned_us; /* when its node was last seen in maintenance; 0: never */
};

struct problem_list {
	struct arena arena;
	int64_t unix_us;
	const char *leader;                  /* its address, for remedies; borrowed */
	const struct problem_list *previous; /* borrowed while finders run; may be NULL */
	struct map by_key;                   /* all that were added */
	struct map maintenance;              /* names and addresses of drained nodes */
	struct problem **listed;             /* the worst first */
	size_t count;
};

void problems_init(struct problem_list *l, int64_t unix_us);
void problems_fini(struct problem_list *l);

/* The format may have choices. The caller may then set remedy, node and since_us. */
struct problem *problems_add(struct problem_list *l, enum problem_code code, const char *object,
			     const char *cause, ...) PRINTF(4, 5);
/* Replaces the cause by a text with choices. */
void problems_restate(struct problem_list *l, struct problem *p, const char *cause);
/* A copy of the text that is fit for a cause. */
char *problems_line(struct problem_list *l, const char *text);
/* Adds a remedy to those that remedy.c has for the code; see remedies_insert for the order. */
void problems_offer(struct problem_list *l, struct problem *p, struct remedy r);
/* Replaces the remedies that lose nothing, when a finder knows the cause better. */
void problems_offer_instead(struct problem_list *l, struct problem *p, struct remedy r);
/* The problem of this code's topic that an earlier finder has added, or NULL. */
struct problem *problems_find(struct problem_list *l, enum problem_code code, const char *object);
/* Whether the previous list had that topic, so that a finder can wait for a clear improvement. */
bool problems_had(struct problem_list *l, enum problem_code code, const char *object);
/* Makes the problems that this node causes count as planned work. */
void problems_excuse_node(struct problem_list *l, const char *node);
/* Call once, after the last problems_add. */
void problems_settle(struct problem_list *l, const struct problem_list *previous);

char *problem_key(struct arena *a, const struct problem_rule *rule, const char *object);
/* Whether it is about an app in "/shop", or a job "shop.…". The leading slash is optional. */
bool problem_is_in_group(const struct problem *p, const char *group);
void problems_write_one(struct jw *w, const struct problem_list *l, const struct problem *p,
			enum words words);
