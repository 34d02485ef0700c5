/* SPDX-License-Identifier: Apache-2.0 */
/*
 * YAML as Docker Compose reads it: `yes` is text, 022 is 18, `<<` merges, and a repeated key is an
 * error. Aliases are expanded, within the LIMIT_YAML_* bounds and the arena's.
 */
#pragma once

#include "net/base/err.h"
#include "net/dom.h"
#include "net/json.h"

/* Returns the list of the file's documents. On failure NULL, and *out_line says where. */
struct dom *yaml_dom_read(struct arena *a, const char *file, struct str text, unsigned *out_line,
			  struct err *e);
void yaml_dom_write(const struct dom *t, struct buf *out);
/* The same with local tags, such as !reset. */
void yaml_dom_write_tagged(const struct dom *t, struct buf *out);

/*
 * Reads the first document as the DC/OS installer does, with the types of Python's yaml.safe_load:
 * `yes` is true, and the last of repeated keys wins. But 022 stays text. Errors name the line.
 */
int yaml_read(struct str text, yyjson_doc **out, struct err *e);
