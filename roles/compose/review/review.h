/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reviews a pushed repository that was not written for the cluster. Findings rest on conventions, so
 * they never change the project. A finding may have remedies, which are flags of `dcos compose remote`.
 * Each is tried on a copy, and advised only if it ends the finding and loses nothing.
 *
 *     advice.c      tries the remedies, and makes one command of those that pass
 *     review.c      which files to deploy; unbuilt code
 *     variables.c   env files that the commit lacks, keys, and modes for development
 *     database.c    the database that a service's packages need
 *     tables.c      the script that creates its tables
 *     services.c    mounts, commands and names that work only on a developer's machine
 *     rebuild.c     a recipe in place of a Dockerfile for development; a stage for what git ignores
 *     amend.c       lines at the end of a Dockerfile: a server, settings and data for production
 *     frontend.c    a service for the pages that lie beside an API
 *     sites.c       the domain, addresses on localhost, and the variables of pages
 *     dockerfile.c  what the service of a lone Dockerfile or recipe needs
 *     facts.c       what each new service will run
 *     program.c     what a service's image has of the commit, and what it starts
 *     reading.c     their shared helpers
 */
#pragma once

#include "roles/compose/load/load.h"
#include "roles/compose/translate/target.h"

struct review {
	struct compose *compose;        /* after compose_load, which may have failed */
	struct compose_request request; /* of that load */
	struct compose_disk disk;       /* the checkout at compose->cwd; texts end with a NUL */
	struct arena *arena;            /* for texts, and for what the disk reads */
	const char *command;            /* "dcos compose -p shop" */
	const char *group;
	const char *domains;          /* the lines of --domain, or NULL */
	const struct dom *stand_ins;  /* its keys are the paths of files that are not committed */
	const struct dom *candidates; /* the repository's Compose files and Dockerfiles, or NULL */
	const struct dom
		*read_names;       /* a file of code -> a map of the variables it reads; or NULL */
	const struct dom *index;   /* of recipe_index, before the first release; or NULL */
	const struct dom *changed; /* paths that differ from the deployed commit, or NULL */
	const struct dom *generated; /* the names of --generate so far, or NULL */
	/* {message, effect, edits: [{flag, value, assumed}]}: the load has assumed these edits; or NULL */
	const struct dom *premise;
	bool has_chosen_files, is_dockerfile;
	bool takes_published; /* the user has said that commits need not be built */
	bool is_first;        /* the project has never run; otherwise little is reported */
	bool is_strict;       /* a first push of a set-up for development is refused */
	struct dom *findings; /* set by advice.c */
};

/* Notes the findings. Returns {effects, command, settings, id} of the remedies that have passed, or NULL. */
struct dom *review_repository(const struct review *r);
/* For `git grep -E -o`: a place where code reads a variable. */
extern const char review_reading_regex[];
/* Adds the variables of such a match to the map `names`. */
void review_note_names(struct dom *names, struct str match);
/* Whether a Compose file or Dockerfile has only comments, or a version. */
bool review_is_blank(struct str text);
bool review_is_for_development(const char *path); /* by its name */
/* The directory in which a Dockerfile finds what it copies: its own, or one up to `top`. Uses only
 * the review's disk, arena and index. */
const char *review_find_context(const struct review *r, const char *top, const char *dockerfile);
/* Whether its image is a well-known database, cache or queue. */
bool review_is_store(const struct dom *service);
/* A Dockerfile that no service builds, though some of the `changed` paths are its code; or NULL. */
const char *review_unbuilt_dockerfile(const struct review *r, const struct dom *changed);
/*
 * Describes the services that do not run yet, and warns of what they certainly lack.
 * `read` has the files that the load has read as keys.
 */
void review_write_facts(const struct review *r, const struct compose_target *to,
			const struct dom *read, struct buf *out);
/* Whether a variable of that name has a key or password. JWT_ACCESS_TOKEN_EXPIRY has none. */
bool review_is_secret(const char *name);
