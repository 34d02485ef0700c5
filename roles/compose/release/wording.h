/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon speaks of apps, tasks and agents, and its own clients rely on those words. This puts its
 * sentences and fields into the words of a Compose file. Pure; results are in the arena.
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* Adds the project's apps to `names`, a map from app ids to services. It copies the texts. */
void wording_learn(struct dom *names, const char *group, const char *project, yyjson_val *apps);
/* Names those apps and their tasks by their services. Commands in backquotes keep their ids. */
const char *wording_sentence(struct arena *a, const struct dom *names, const char *text);

enum wording_trait {
	WORDING_ACROSS_PROJECTS = 1, /* its reader is in no project, so all commands stay */
	WORDING_OF_VOLUMES = 2,      /* most of its paths are volumes */
	WORDING_QUOTES_NOBODY = 4,   /* otherwise, a program's words may follow the first colon */
};
const char *wording_sentence_as(struct arena *a, const struct dom *names, unsigned traits,
				const char *text);
/* Lists the ids that the sentence would look up in `names`. */
struct dom *wording_ids(struct arena *a, const char *text);
/* A service's name outside of its project: "/shop/my-db" and "my_db" give "shop/my_db". */
const char *wording_full_name(struct arena *a, const char *id, const char *service);

/* These are for terminals, as the page reads the ids in commands. They may return `text`. */
const char *wording_explain(struct arena *a, const char *id, const char *name, const char *text);
const char *wording_job(struct arena *a, const char *id, const char *name, const char *text);
/* Leaves out the cluster's own registry. */
const char *wording_image(const char *image);
/* Likewise in "web runs 1 instance of IMAGE", where the digest goes too. */
const char *wording_runs(struct arena *a, const char *text);
/* Makes a refusal ask for a right to the project in `group`, in the short form of `users grant`. */
const char *wording_grant(struct arena *a, const char *group, const char *text);

/* "container.docker.image" gives "image". A field without a key of its own stays as it is. */
const char *wording_key(struct arena *a, const char *field);
