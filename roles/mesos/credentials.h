/* SPDX-License-Identifier: Apache-2.0 */
/* Principals and their secrets, from --credentials or --http-credentials. Pure except credentials_read. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "net/base/map.h"

struct credentials {
	struct map secrets;            /* principal -> char *, owned */
};

/*
 * Parses {"credentials": [{"principal": "…", "secret": "…"}]}, or lines of "principal secret" as in
 * Mesos before 1.0. Errors: E_MALFORMED.
 */
int credentials_parse(struct str text, struct credentials *out, struct err *e);
int credentials_read(const char *path, struct credentials *out, struct err *e);
/* Returns the principal's secret, or NULL if the principal is unknown. */
const char *credentials_secret(const struct credentials *c, struct str principal);
/* Returns the principal of a valid "Basic …" header, in the arena, or NULL. */
const char *credentials_check(const struct credentials *c, struct arena *a, struct str header);
void credentials_fini(struct credentials *c);
