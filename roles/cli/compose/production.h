/* SPDX-License-Identifier: Apache-2.0 */
/* Shows and edits the text of a project's production file. git.c has the commands. */
#pragma once

#include "net/dom_json.h"

/* `project` is an answer of dist/docs/git-api.md with the member `production`. */
void production_print(yyjson_val *project);
/* Prints how two such answers differ, to standard error. Returns whether they do. */
bool production_print_changes(yyjson_val *before, yyjson_val *after);
/* Writes the text to a new temporary file, and waits for the user's editor. The caller removes the file. */
int production_run_editor(struct arena *a, const char *text, const char **out_path, struct err *e);
