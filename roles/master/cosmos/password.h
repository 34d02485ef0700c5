/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Generated passwords. A package's schema may mark one option SECTION.NAME, whose value names a
 * secret, with this keyword:
 *
 *   "generatedSecret"  "always": an empty option means APP/password. "optional": it means no login.
 *
 * If the section also has the boolean option `login`, false turns the password off. An app that
 * was installed without a password gets none by an update, unless the user asks for it.
 *
 * Only the app APP may use the secret APP/password. Cosmos creates it with a random value if the
 * option names it and it does not exist. Cosmos never changes or deletes a secret. The chosen name
 * is stored with the user's options, so that updates keep it.
 *
 * With `data.workerKey` in its package.json, a package also gets the random secret APP-key, which
 * its group can read. Workers that run foreign code log in with that, and never see the password.
 */
#pragma once

#include "roles/master/cosmos/ask.h"

struct password {                        /* strings are in the request's arena */
	const char *secret;              /* NULL: the app has no password */
	bool generate;                   /* password_create has to create the secret */
	const char *key;                 /* the workers' secret if that has to be created too, or NULL */
	const char *missing;             /* a warning that the user has to create it, or NULL */
	const char *risk;                /* a warning that other apps can log in, or NULL */
};

/*
 * If the app needs a password and its option is empty, write a secret's name to wish->options.
 * installed: what an update replaces, NULL for a new app. An installed app keeps its secret.
 */
void password_default(struct http_req *r, struct render_wish *wish,
		      const struct render_wish *installed);

/* The secret that the options name, and its state. */
struct password password_of(struct http_req *r, const struct render_wish *wish);

/*
 * Creates the secret if necessary, with the permissions of r's client. `then` may run before this
 * returns. On failure, sends an error instead of calling `then`.
 */
void password_create(struct http_req *r, const struct password *p,
		     void (*then)(struct http_req *r, void *arg), void *arg);

/* A sentence that tells the user how to read the password. */
const char *password_hint(struct http_req *r, const struct password *p);
