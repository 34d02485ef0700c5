/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Asks and steers the Docker engine of this machine through the program `docker`, so that its
 * contexts and DOCKER_HOST apply. All functions block. Commands are lists of words without "docker".
 */
#pragma once

#include <yyjson.h>

#include "net/base/err.h"
#include "net/dom.h"

#define DOCKER_PROJECT_LABEL "com.docker.compose.project"
#define DOCKER_WORDS(a, ...) docker_words(a, (const char *[]){ __VA_ARGS__, NULL })

/* Whether an engine may be there. It starts no program. */
bool docker_is_present(void);
struct dom *docker_words(struct arena *a, const char *const *words);
/* Runs a command that changes something. The error has Docker's own words. */
int docker_do(const struct dom *command, struct err *e);
/* Runs a command that takes --format, and returns `field` (".ID", "json .") of each object. */
int docker_ask(const struct dom *command, const char *field, struct dom **out, struct err *e);
/* `docker KIND inspect NAME`; NULL if there is none. */
yyjson_val *docker_inspect(struct arena *a, const char *kind, const char *name);

/* A volume or a path of the engine's machine, and its place in an archive. */
struct docker_source {
	const char *volume, *path; /* one of them */
	const char *place;         /* "." or a relative path */
	struct docker_source *next;
};
/*
 * Writes the sources as one tar archive; a piped_fn. The engine reads the files, so the user need
 * not be root. It leaves no image or container behind, and changes no source.
 */
int docker_pack(const void *sources, int fd, struct err *e);
