/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Works out what a new password of a database changes in a project: which variables hold it, and
 * which accounts depend on those. It loads the files with each suspect variable changed, so names do
 * not matter, and a user or a database that is called like the password stays. Pure.
 */
#pragma once

#include "roles/compose/release/migrations.h"

#define PASSWORD_BYTES_MAX 99 /* psql before version 14 cuts a longer one */

struct password_account {
	const char *database; /* its service */
	enum database_kind kind;
	const char *user;
	bool is_guessed; /* only a client's variables suggest that it has the password */
	struct password_account *next;
};

struct password_plan {
	struct arena *arena;
	const char *name;               /* of the project */
	yyjson_val *source, *variables; /* of its current release */
	const struct dom *databases;    /* the services that run one -> its enum database_kind */
	const char *database, *user;    /* the wanted account; user NULL: the image's own */

	/* Set by password_change_plan: */
	const char *old;
	struct password_account *accounts; /* the wanted one first */
	struct dom *holders;               /* variable -> today's value: the password, or a URL */
	struct dom *logins;                /* the order's `databaseLogins` (lost_keys.h) */
	const char *pasted; /* a value that puts the password into a URL as it is; or NULL */
	struct dom *left;   /* lists the other variables and files with that text */
};

/* E_NOTFOUND: the files have no such password. E_UNSUPPORTED: no variable holds it. */
int password_change_plan(struct password_plan *change, struct err *e);
/* For a package's database: lists in `left` the services' variables that have the password `old`. */
void password_change_find_copies(struct password_plan *change);
/* The `variables` of the release that gives the services that password. */
struct dom *password_change_variables(const struct password_plan *change, const char *password);
/* E_INVALID unless it may be a password. `pasted` is as above. */
int password_change_check(const char *password, const char *pasted, struct err *e);
