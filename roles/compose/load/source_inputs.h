/* SPDX-License-Identifier: Apache-2.0 */
/* What a source (source.h) was made from, so that a push can ask for the same. */
#pragma once

#include "net/json.h"

/*
 * Writes an object whose paths are relative to the directory of `up`:
 *
 *     directory, subdirectory   that directory: absolute, and from the top of its checkout
 *     composeFiles, envFiles    those that were used; no env file means .env
 *     named, searched           whether -f has named the Compose files; whether nothing has
 *     profiles, activeProfiles  from the flag or the shell; and from the env files too
 *     envSums                   path -> SHA-256, of the env files that were found
 *     dockerfile                whether a push has deployed a lone Dockerfile
 *     services                  all, if a profile is active and the files load
 *     projectDirectory
 *     others                    path -> "file" or "directory": what else was read or mounted
 *
 * `shell` has the variables of the release's shell.
 */
void source_inputs_write(yyjson_val *source, yyjson_val *shell, struct jw *w, const char *key);
