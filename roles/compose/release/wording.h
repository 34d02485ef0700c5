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
/* "container.docker.image" gives "image". A field without a key of its own stays as it is. */
const char *wording_key(struct arena *a, const char *field);
