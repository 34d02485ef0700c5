/* SPDX-License-Identifier: Apache-2.0 */
/* What a Dockerfile tells about the port on which its image serves HTTP. */
#pragma once

#include "net/base/str.h"

struct exposed_port {
	uint16_t
		port; /* the first TCP port of EXPOSE other than 443, or 80 if it is listed; or 0 */
	bool is_unclear; /* EXPOSE has further ports, or a variable */
	bool may_be_80;  /* the base image is a web server, or an instruction has that number */
};

/* Of the stage `target`, or for NULL of the last, and of the stages on which that builds. */
struct exposed_port exposed_read(struct str dockerfile, const char *target);
/* Whether the text has the number 80, as in "--bind :80". */
bool exposed_names_80(struct str text);
