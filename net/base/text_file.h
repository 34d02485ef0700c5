/* SPDX-License-Identifier: Apache-2.0 */
/* Text files as people save them. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/str.h"

/* Windows editors begin UTF-8 with it. */
#define TEXT_FILE_BOM "\xef\xbb\xbf"

struct str text_file_without_bom(struct str text);
/* A value without quotes ends before " #", and has no blanks around it. */
struct str text_file_bare_value(struct str rest_of_line);

/* Lines NAME=VALUE, as a shell would read them if it expanded nothing. */
struct assignments {
	char **rows; /* "NAME=VALUE", in the file's order */
	size_t count;
};

/*
 * A line may begin with `export`, and end with a comment. A value in quotes is taken literally,
 * except that '\'' is an apostrophe. E_INVALID names the line.
 */
int text_file_assignments(struct arena *a, struct str text, struct assignments *out, struct err *e);
