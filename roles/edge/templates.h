/* SPDX-License-Identifier: Apache-2.0 */
/* Marathon-LB's templates for the whole edge: variables HAPROXY_*, and such files in ./templates. */
#pragma once

#include "net/base/err.h"

/*
 * Fail if a template restricts access. With `say`, log the names of the others. Sets *sets_source
 * if one has `set-src`.
 */
int edge_templates_check(bool say, bool *sets_source, struct err *e);
