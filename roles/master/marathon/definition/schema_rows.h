/* SPDX-License-Identifier: Apache-2.0 */
/* Macros for the tables of schema.h. Include only from .c files that define such tables. */
#pragma once

#include <math.h>

#include "roles/master/marathon/definition/schema.h"

#define NUM(name_, def_, lo_, hi_) { .name = (name_), .kind = SCHEMA_NUM, .def = (def_), .flags = SCHEMA_RANGE, .lo = (lo_), .hi = (hi_) }
#define INT(name_, def_, lo_, hi_) { .name = (name_), .kind = SCHEMA_INT, .def = (def_), .flags = SCHEMA_RANGE, .lo = (lo_), .hi = (hi_) }
#define BOOL(name_, def_) { .name = (name_), .kind = SCHEMA_BOOL, .def = (def_) }
#define TEXT(name_, def_) { .name = (name_), .kind = SCHEMA_STRING, .def = (def_) }
#define TEXT_FILLED(name_, max_) { .name = (name_), .kind = SCHEMA_STRING, .flags = SCHEMA_NONEMPTY, .hi = (max_) }
#define NAME(name_, flags_, max_) { .name = (name_), .kind = SCHEMA_STRING, .flags = (flags_), .hi = (max_) }
#define TEXT_NEEDED(name_) { .name = (name_), .kind = SCHEMA_STRING, .flags = SCHEMA_REQUIRED | SCHEMA_NONEMPTY }
#define WORD(name_, def_, words_) { .name = (name_), .kind = SCHEMA_STRING, .def = (def_), .words = (words_) }
#define OBJECT(name_, of_, def_, flags_) { .name = (name_), .kind = SCHEMA_OBJECT, .of = (of_), .def = (def_), .flags = (flags_) }
#define LIST(name_, of_, def_, flags_) { .name = (name_), .kind = SCHEMA_LIST, .of = (of_), .def = (def_), .flags = (flags_) }
#define MAP(name_, of_, def_, flags_) { .name = (name_), .kind = SCHEMA_MAP, .of = (of_), .def = (def_), .flags = (flags_) }
/* Our extensions to the upgradeStrategy of apps and pods. */
#define APP_UPGRADE_EXTENSIONS \
	WORD("kind", NULL, "rolling|canary|blueGreen"), INT("canaryInstances", NULL, 1, INFINITY), INT("observeSeconds", NULL, 0, INFINITY), \
	BOOL("rollback", NULL), INT("deadlineSeconds", NULL, 1, INFINITY)
/* A read-only field of Marathon's replies; ignored in requests. */
#define ANSWERED(name_) { .name = (name_), .flags = SCHEMA_IGNORED }
