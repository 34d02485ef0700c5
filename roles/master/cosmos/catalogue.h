/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The packages of one repository, or of several merged. A repository is a JSON document in Universe
 * format; the built-in one is compiled in from catalogue/. No I/O.
 */
#pragma once

#include "net/json.h"

#define CATALOGUE_NAME "Built-in"
#define CATALOGUE_PATH "/package/repository"     /* where Admin Router serves it */
#define CATALOGUE_URI "http://master.mesos" CATALOGUE_PATH

/* One version of a package. Borrowed from the catalogue. */
struct package {
	const char *name, *version;
	int64_t release;
	yyjson_val *definition;                  /* the whole definition */
	struct str template;                     /* decoded Mustache; p = NULL: the package has no app, only a command */
	const char *source;                      /* URI of its repository; NULL: the built-in one */
	unsigned place;                          /* index of its repository; the lowest wins */
};

struct catalogue {
	struct arena arena;
	const char *source;                      /* URI of the repository; borrowed, NULL: the built-in one */
	struct package *rows;                    /* sorted by name, repository, newest release */
	size_t count;
};

/* Appends the JSON document of the built-in repository. */
void catalogue_text(struct buf *out);

/* Parses a package definition; `out` borrows from it. E_INVALID. */
int package_read(struct arena *a, yyjson_val *definition, struct package *out, struct err *e);
/* Returns a copy that outlives the catalogue. */
const struct package *package_copy(struct arena *a, const struct package *p);
/* Reads a repository's document. E_MALFORMED; E_INVALID names the package. */
int catalogue_load(struct catalogue *c, struct str text, struct err *e);
/* Merges `parts`, which must outlive `out`. For duplicate versions the first part wins. */
void catalogue_merge(struct catalogue *out, const struct catalogue *const *parts, size_t count);
void catalogue_fini(struct catalogue *c);
/* Finds a package, or returns NULL. version NULL: the newest in the first repository with it. */
const struct package *catalogue_find(const struct catalogue *c, const char *name, const char *version);
/*
 * Finds a newer version of the package that was installed with this definition from `source`, or
 * returns NULL. Both may be NULL.
 */
const struct package *catalogue_newer(const struct catalogue *c, yyjson_val *definition,
				      const char *source);
/*
 * Whether p's name, description or tags match: each word of the query is a case-insensitive
 * substring. A query that contains '*' is a pattern for one whole text, as in Cosmos.
 */
bool package_matches(const struct package *p, const char *query);
/* Writes {"1.14.2":"44",…}: versions with their releases, which some responses give as numbers. */
void catalogue_versions(const struct catalogue *c, const char *name, struct jw *w, const char *key, bool numbers);
