/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Changes the password of PostgreSQL, MySQL or MariaDB, in the database and for its clients.
 *
 *     find --> the database gets today's password --> the new one is noted --> the database gets it
 *          --> the clients get it --fails--> the database gets whichever the clients have
 *          --the clients have kept the new one--> both get the old one by the same steps
 *
 * The note is the secret APP/known-passwords, and each login tries all its lines. So the cluster knows
 * a password that works after any interruption, and after the restore of an older backup. The second
 * step mends both, so the job needs no other state. After a restore, the leader runs that step alone.
 *
 * Passwords travel in the bodies of requests and on standard input, and are in no line or argument.
 */
#pragma once

#include "roles/cli/compose/job/work.h"
#include "roles/compose/release/password_change.h"

struct rotation {
	struct project_work *work;
	struct project *project;
	struct arena *arena;
	const project_Password *wanted;
	struct dom *databases; /* as of a password_plan */

	/* Set by `find`: */
	const char *app;                         /* of the wanted database */
	const char *old;                         /* the password that its clients have */
	const struct password_account *accounts; /* `database` is a service, or a package's id */
	struct password_plan change;             /* of a service, or of a package's clients */
	const char *secret;                      /* of a package */

	struct dom *answering; /* the services whose sites worked before the database was changed */

	const char *fresh;
	struct dom *known; /* passwords, newest first */
};

/* Where the clients get their password from. */
struct rotation_source {
	int (*find)(struct rotation *r, struct err *e);
	int (*check)(struct rotation *r, struct err *e); /* changes nothing */
	int (*spread)(struct rotation *r, struct err *e);
};
extern const struct rotation_source rotation_of_variables; /* password_variables.c */
extern const struct rotation_source rotation_of_package;   /* password_package.c */

/* Begins r->change with the project's current release. */
int rotation_read_release(struct rotation *r, struct err *e);
/* Refuses if r->change has places that would keep the old password. They should read `better`. */
int rotation_check_leftovers(struct rotation *r, const char *better, struct err *e);

/* Returns the secret with the password of a package's database; NULL for any other app. */
const char *rotation_read_package(const struct dom *app, struct password_account *out);

/*
 * password_accounts.c: gives all accounts that password. It tries to log in with `likely`, and then
 * with all known passwords. It waits for a database that does not answer.
 */
int rotation_alter(struct rotation *r, const char *password, const char *likely,
		   int64_t patience_us, struct err *e);
