/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The Mustache dialect of package templates: {{name}}, {{{name}}}, {{&name}}, {{#section}},
 * {{^inverted}}, {{!comment}} and dotted names. The output is JSON: strings are JSON-escaped and
 * unquoted, numbers have no ".0", and nothing is HTML-escaped. Absent values, null, false, "" and
 * [] are false; 0 and {} are true. {{#asJson}}name{{/asJson}} inserts a value verbatim. {{.}}
 * quotes the strings of a list, except inside a JSON string. {{=<% %>=}} changes the delimiters
 * until the enclosing section ends. No I/O.
 */
#pragma once

#include "net/json.h"

/*
 * Appends the rendered template. E_MALFORMED names the bad tag. E_TOOBIG: `out` is full, sections
 * are nested too deeply, or lists repeat too much text.
 */
int mustache_render(struct str template, yyjson_val *context, struct buf *out, struct err *e);
