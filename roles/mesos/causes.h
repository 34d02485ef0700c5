/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Causes as codes with arguments. Marathon sends them beside its sentences, and each reader words
 * them for its own users. Arguments are quoted as they are. Pure.
 *
 * `names` maps app ids to services, and selects the words of Compose. NULL selects those of DC/OS.
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"
#include "roles/mesos/cause_table.h"

#define CAUSE_ENUM(name, ...) DUE_##name,
enum cause_code { CAUSE_TABLE(CAUSE_ENUM) DUE_COUNT };

enum cause_part {
	CAUSES_FAILURE = 1, /* why the last instance has failed */
	CAUSES_WAIT = 2,    /* what the app waits for */
	CAUSES_DETAIL = 4,  /* of that; a brief sentence lacks it */
	CAUSES_ALL = 7,
};

/* Only the arguments that the code's template names count. */
struct cause {
	enum cause_code code;
	const char *app, *task, *host, *resource;
	const char *name;   /* of a volume or a role */
	const char *detail; /* words that suit every reader */
	const char *output; /* of a program, a check or a registry */
	double count, total, needed, free, number, seconds, delay;
};

struct causes {
	struct arena *arena; /* borrowed; has the rows and their texts */
	struct cause *rows;
	size_t count, cap;
};

void causes_append(struct causes *list, struct cause cause); /* copies the texts */
#define causes_add(list, ...) causes_append(list, (struct cause){ .code = __VA_ARGS__ })

void causes_fill(struct buf *out, const char *template, const struct cause *c,
		 const struct dom *names);
/* The sentence of the rows in `parts`, in the list's arena. */
const char *causes_say(const struct causes *list, unsigned parts, const struct dom *names);
void causes_write(struct jw *w, const char *key, const struct causes *list);

/*
 * These read an app, or an action of a deployment, as Marathon shows it. They return NULL if it has
 * no such cause, and Marathon's own sentence if this version lacks one of the codes, or gets none.
 */
const char *causes_waiting(struct arena *a, yyjson_val *app, const struct dom *names);
const char *causes_failing_or_waiting(struct arena *a, yyjson_val *app, const struct dom *names);
/* For an app whose failure is from before it was tried again. Never NULL. */
const char *causes_since_retry(struct arena *a, yyjson_val *app, const struct dom *names);

/*
 * What an action of a deployment does, for users of Compose: "Starting", "Stopping" or "Updating".
 * *out_why is the cause of its wait, or NULL if that word says it all.
 */
const char *causes_action(struct arena *a, yyjson_val *action, const struct dom *names,
			  const char **out_why);

/* The app's service, or else its id. */
const char *causes_name(const struct dom *names, const char *app_id);
