/* SPDX-License-Identifier: Apache-2.0 */
/* The built-in manual pages, from dist/docs/TOPIC.md. */
#pragma once

#include "net/base/buf.h"

struct manual_page {
	struct str topic;      /* "networks" */
	struct str title;      /* "Networks, names and virtual IPs" */
	struct str text;       /* Markdown, with the title */
};

/* Unpack all pages into `pages`, which the caller frees, and return them for manual_next. Pages point into `pages`. */
struct str manual_read(struct buf *pages);
/* Take the next page off *rest. False when none is left. */
bool manual_next(struct str *rest, struct manual_page *out);
/* Unpack the manual into `pages` and find the page of a topic, ignoring case. */
bool manual_find(struct buf *pages, struct str topic, struct manual_page *out);
/* Name the pages that contain `word` on standard error, if there are any. */
void manual_print_mentions(struct str pages, const char *word);
/*
 * Print a page for `dcos-node help TOPIC`: as terminal text, or with `man` as a man page of section
 * 7.
 */
void manual_print(const struct manual_page *page, bool man);
