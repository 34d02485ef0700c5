/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of Go's templates that scripts give to Docker's --format: text, \t, \n, {{.Field}},
 * {{json .Field}} and {{json .}}. Pure.
 */
#pragma once

#include "net/base/err.h"
#include "net/dom.h"

/*
 * Appends the template's text for one row; with `row` NULL, the fields' names in capitals.
 * `fields` lists the names that rows may have, separated by spaces. E_USAGE: any other action.
 */
int template_write(struct str template, const char *fields, const struct dom *row, struct buf *out,
		   struct err *e);
