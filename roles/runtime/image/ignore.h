/* SPDX-License-Identifier: Apache-2.0 */
/* .dockerignore: the files of a directory that stay out of an image. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

struct ignore_rule;
/* All zero ignores nothing. */
struct ignore_list {
	const struct ignore_rule *last;
	bool has_exceptions; /* "!PATTERN": an ignored directory may hold files that are not */
};

int ignore_read(struct arena *a, struct str text, struct ignore_list *out, struct err *e);
/* path: "src/main.c", relative to the directory. */
bool ignore_matches(const struct ignore_list *list, const char *path);
