/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A project's files as JSON, so that a master can load them. dist/docs/compose-api.md has the format.
 *
 * A browser or a repository sends a folder: `files` by their relative names. `dcos compose` sends
 * what its own load has asked its disk, failures included: `files` for what was read, and `trees`
 * for what was listed, both by absolute paths.
 */
#pragma once

#include "net/json.h"
#include "roles/compose/compose.h"

struct compose_source {
	yyjson_val *json;          /* borrowed */
	struct dom *read, *listed; /* the names in a folder that were looked for */
};

/* Calls compose_init with these files as the disk. `s` must last as long as `c`. */
void compose_source_open(struct compose *c, struct compose_source *s, yyjson_val *json);
/* Sets c->model, or fails with E_INVALID and notes. name NULL: as the files say. */
int compose_source_load(struct compose *c, const struct compose_source *s, const char *name);
/* The paths of the Compose files that a load would begin with. */
struct dom *compose_source_find(struct compose *c, const struct compose_source *s);
/* Copies the bytes of one of its files into the arena. E_INVALID: it has none. */
int compose_source_content(yyjson_val *file, struct arena *a, struct str *out, struct err *e);
/* Whether only single files were sent, so that a missing one may well exist where the user is. */
bool compose_source_is_pasted(const struct compose_source *s);
/* Joins a list of texts by newlines, and leaves a text as it is. NULL if there is neither. */
const char *compose_source_lines(struct compose *c, yyjson_val *list);
