/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A Compose project on its way into the cluster:
 *
 *     files --load/--> the model, as `docker compose config` prints it --translate/--> a group
 *           --release/--> a plan, and the requests that carry it out
 *
 * All steps are pure: they see files only through `struct compose_disk`. They report by notes, so
 * that one run names every fault, each with its file and line.
 */
#pragma once

#include "net/base/err.h"
#include "net/dom.h"

#define COMPOSE_LOGINS_VARIABLE "DOCKER_AUTH_CONFIG" /* a config.json, for builds and pulls */

/* The marks of values in the model. */
#define COMPOSE_HIDDEN 1u  /* it came from a variable or an env file */
#define COMPOSE_LOCAL  2u  /* a path that was written as a relative one */
#define COMPOSE_HOME   4u  /* one that began with ~ */
#define COMPOSE_LOGINS 32u /* the stored COMPOSE_LOGINS_VARIABLE, brought in by `env_file` */
/* The marks of variables. */
#define COMPOSE_ASKED  8u  /* the files use it */
#define COMPOSE_STORED 16u /* it is one of `stored` */

/* Owns the checkout of a push. It follows the users of roles/node/identity/own_user.h. */
#define COMPOSE_CHECKOUT_UID 61084

/* A file, directory or symbolic link. */
struct compose_entry {
	const char *path; /* below what was listed; "" is that itself */
	unsigned mode;    /* as st_mode */
	unsigned uid, gid;
	bool mine;          /* its owner is the user who reads it */
	struct str content; /* or the link's target */
	struct compose_entry *next;
};

/* Paths are absolute, and results live in the arena. E_NOTFOUND, E_TOOBIG. */
struct compose_disk {
	int (*read)(void *arg, struct arena *a, const char *path, struct str *out, struct err *e);
	/* Gets `path` and all that is below it, parents first. */
	int (*list)(void *arg, struct arena *a, const char *path, struct compose_entry **out,
		    struct err *e);
	void *arg;
};

struct compose {
	struct arena arena;
	struct compose_disk disk;
	const char *cwd;       /* the user's; notes name files relative to it */
	const char *directory; /* the project's */
	struct dom *variables; /* the caller adds the shell's, and loading those of .env */
	struct dom *stored; /* variables that count as lines of .env, and win over all env files */
	struct dom *env_files;   /* the paths of those that were read */
	const struct dom *files; /* the same for the Compose files, without included ones */
	struct dom *model;
	struct dom *inactive;               /* the services of other profiles */
	const struct dom *declared_volumes; /* as in the files, also those that no service uses */
	struct dom *notes;                  /* [{level: error|warning|info, file, line, message}] */
	struct dom *unset;  /* a variable that the files miss -> whether they require it */
	struct dom *missed; /* a variable that they use in vain -> whether a use has no default */
	struct dom *missed_files; /* the paths of env files that may be missing, and are */
	bool failed;
	bool collects, is_obstructed; /* see compose_obstruct */
};

void compose_init(struct compose *c, const struct compose_disk *disk, const char *cwd);
void compose_fini(struct compose *c);
#define AUTO_COMPOSE __attribute__((cleanup(compose_fini)))

/* `at` gives file and line, and may be NULL. */
void compose_fail(struct compose *c, const struct dom *at, const char *fmt, ...) PRINTF(3, 4);
/*
 * A fault that leaves the model usable. It is compose_fail, unless c->collects: then it sets only
 * is_obstructed, so that later stages add their faults. The code that set `collects` must refuse.
 */
void compose_obstruct(struct compose *c, const struct dom *at, const char *fmt, ...) PRINTF(3, 4);
void compose_warn(struct compose *c, const struct dom *at, const char *fmt, ...) PRINTF(3, 4);
void compose_inform(struct compose *c, const struct dom *at, const char *fmt, ...) PRINTF(3, 4);
/* Information that is shown with every release, and not only when a service's mounts or ports change. */
void compose_announce(struct compose *c, const char *fmt, ...) PRINTF(2, 3);
/* Marks the variable as COMPOSE_ASKED if it is set, and else notes it in `missed`. */
void compose_ask(struct compose *c, const char *variable, bool has_default);
/* Whether the project is within LIMIT_COMPOSE_BYTES; it fails if not. Ask before multiplying. */
bool compose_fits(struct compose *c);

/* `path` as seen from the absolute `base`, without "." and "..". */
const char *compose_path(struct compose *c, const char *base, const char *path);
/* The reverse: "data" or "../files/x". */
const char *compose_relative(struct compose *c, const char *base, const char *path);
