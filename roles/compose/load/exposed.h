/* SPDX-License-Identifier: Apache-2.0 */
/* What a Dockerfile tells about its image: the port on which that serves HTTP, and its program. */
#pragma once

#include "net/dom.h"

#define EXPOSED_KEY   "x-exposed" /* of a service in the model: the only EXPOSE of its pulled image */
#define EXPOSED_LABEL "DCOS_COMPOSE_EXPOSE" /* of an app: its site's port was taken from EXPOSE */

struct exposed_port {
	uint16_t
		port; /* the first TCP port of EXPOSE other than 443, or 80 if it is listed; or 0 */
	bool is_unclear; /* EXPOSE has further ports, or a variable */
	bool may_be_80;  /* the base image is a web server, or an instruction has that number */
};

/* Of the stage `target`, or for NULL of the last, and of the stages on which that builds. */
struct exposed_port exposed_read(struct str dockerfile, const char *target);
/* Parts of the Dockerfile's text. Each is empty if the stages do not have it. */
struct exposed_program {
	struct str stage, base, entrypoint, command, ports;
	bool copies; /* COPY or ADD, or a mount of RUN, can bring files in */
};
struct exposed_program exposed_read_program(struct str dockerfile, const char *target);
/* The instructions of those stages, in order. Each is a list of its verb in capitals and its words. */
struct dom *exposed_read_instructions(struct arena *a, struct str dockerfile, const char *target);
/* Whether the text has the number 80, as in "--bind :80". */
bool exposed_names_80(struct str text);
