/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the rows of `ps` and `stats` as Docker's --format says. A row is a map of its fields. */
#pragma once

#include "net/dom.h"
#include "roles/cli/cli.h"

/*
 * Checks --format, and sets c->flags.json for "json". `fields` is as for template_write; NULL
 * refuses templates.
 */
int rows_check_format(struct cli *c, const char *fields, struct err *e);
/* Prints JSON lines or a template. Returns false if the command's own table is wanted. */
bool rows_print_formatted(const struct cli *c, const char *fields, const struct dom *rows);
/* `columns` is as for table_new, and `keys` has a field for each column, separated by '|'. */
void rows_print_table(const struct dom *rows, const char *columns, const char *keys);
/* Prints the different values of one field in order. */
void rows_print_column(const struct dom *rows, const char *key);
