/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A project's production file: the whole Compose file for a lone Dockerfile, and otherwise an override
 * of the repository's files. Until a user edits it, the file follows from the settings (settings.h).
 * From then on it is the setting `production`, and those other settings are edits of it. Pure.
 */
#pragma once

#include "net/dom_json.h"
#include "roles/compose/compose.h"

#define PRODUCTION_EXPOSE "${DCOS_EXPOSE}" /* each push puts the Dockerfile's port in its place */

/* What the user reads, in the arena. `is_whole` counts only for a file that was not edited. */
const char *production_text(struct arena *a, const struct dom *settings, bool is_whole);
/* What a push loads. Without an edit that lacks the changes of `set`, and is NULL unless it is whole. */
const char *production_to_load(struct arena *a, const struct dom *settings, bool is_whole,
			       bool is_preview);
/* The first build of the file's services, as {dockerfile, target, inline} from the top of the repository; or NULL. */
struct dom *production_build(struct arena *a, const char *text);
/* `settings` are `before` with the patch. Checks a new file, or edits the stored one. E_INVALID, E_CONFLICT. */
int production_follow(struct dom *settings, const struct dom *before, yyjson_val *patch,
		      struct err *e);
/* The name of a setting that has an effect only on a whole file, or NULL. */
const char *production_setting_of_dockerfile(const struct dom *settings);
/* Names the text, so that an edit can say what it is based on. */
const char *production_version(struct arena *a, const char *text);
