/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The names that a Compose file has for Marathon's ids and fields. Sentences get their words where they
 * are made: see mesos/causes.h and mesos/words.h. Pure; results are in the arena.
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* Adds the project's apps to `names`, a map from app ids to services. It copies the texts. */
void wording_learn(struct dom *names, const char *group, const char *project, yyjson_val *apps);
/*
 * Replaces the ids of those apps and their tasks, except in commands. The text must quote no program,
 * whose paths look like ids.
 */
const char *wording_names(struct arena *a, const struct dom *names, const char *text);
/* The `names` of these apps, except for ids that one of their volumes has too. */
struct dom *wording_unambiguous(struct arena *a, const struct dom *names, yyjson_val *apps);
/* A service's name outside of its project: "/shop/my-db" and "my_db" give "shop/my_db". */
const char *wording_full_name(struct arena *a, const char *id, const char *service);

/* These are for terminals, as the page reads the ids in commands. They may return `text`. */
const char *wording_explain(struct arena *a, const char *id, const char *name, const char *text);
const char *wording_job(struct arena *a, const char *id, const char *name, const char *text);
/* Leaves out the cluster's own registry. */
const char *wording_image(const char *image);
/* Makes a refusal ask for a right to the project in `group`, in the short form of `users grant`. */
const char *wording_grant(struct arena *a, const char *group, const char *text);

/* "container.docker.image" gives "image". A field without a key of its own stays as it is. */
const char *wording_key(struct arena *a, const char *field);
