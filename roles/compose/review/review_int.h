/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "roles/compose/review/review.h"

/* reading.c */
/* The text of a file, by its path from the top; or NULL. */
const char *review_read(const struct review *r, const char *path);
/* Whether the value, or one below it, has one of the space-separated words as a whole word. */
bool review_mentions(const struct dom *t, const char *words);
/* The name of a file such as .env.example in the project's directory, or NULL. */
const char *review_env_template(const struct review *r);
/* Appends " FLAG WORD" for a shell, unless the command would no longer fit into a note. */
void review_add_flag(const struct review *r, struct buf *flags, const char *flag, const char *word);

/* services.c */
bool review_is_store(const struct dom *service);
/* Returns the list of services that it advises to leave out. */
struct dom *review_services(const struct review *r);

/* dockerfile.c */
void review_dockerfile(const struct review *r, const struct dom *web);
