/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tables in the style of the DC/OS 1.8 CLI: no borders, an upper-case header, two spaces between
 * columns.
 */
#pragma once

#include "roles/terminal/term.h"

struct table;
/*
 * `columns` are names separated by '|'. The prefix '<' aligns a column left; '~' also allows
 * truncating it on a narrow terminal. Other columns are centred.
 */
struct table *table_new(const char *columns);
void table_add(struct table *t, const char *const *cells);     /* copied by text_escape; NULL prints as N/A, "" as --- */
void table_sort(struct table *t, size_t column);
/* Let fn choose the colour of each cell in the column, if colours are enabled. */
void table_colour(struct table *t, size_t column, enum colour (*fn)(const char *cell));
/* Render the table for a terminal of `columns` (0: unlimited). Pure. */
void table_text(const struct table *t, size_t columns, bool coloured, struct buf *out);
void table_print(const struct table *t);
void table_free(struct table *t);
