/* SPDX-License-Identifier: Apache-2.0 */
/* Shows and changes the files of a source (source.h) by relative paths, whichever form it has. */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* Borrowed for one call. `path` is relative to the project's directory, and has no ".." inside. */
struct source_file {
	const char *path;
	unsigned mode, uid, gid;
	struct str content; /* ends with a NUL; of a link, its target */
};
typedef void source_file_fn(void *arg, const struct source_file *file);
/* Passes each file, directory and link once. */
void source_files_each(yyjson_val *source, source_file_fn *fn, void *arg);

/*
 * Writes {composeFiles, files}. A binary or large file is {bytes, sha256} in place of its text.
 * `shell` has the variables of the release's shell, which may name the Compose files.
 */
void source_files_write(yyjson_val *source, yyjson_val *shell, struct jw *w, const char *key);
/* `texts` maps paths to their new texts, which `source` then borrows. */
void source_files_edit(struct dom *source, const struct dom *texts);
