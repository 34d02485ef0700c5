/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises the logins of databases in variables, by the usual names and URLs. */
#pragma once

#include "roles/compose/compose.h"

enum login_part { LOGIN_USER, LOGIN_HOST, LOGIN_PORT, LOGIN_DATABASE, LOGIN_PASSWORD, LOGIN_PARTS };

struct database_login {
	const char *name;               /* SERVICE.VARIABLE of its password; or only VARIABLE */
	const char *parts[LOGIN_PARTS]; /* "" if no variable gives that part */
	const char *account;            /* all parts but the password, as one text */
	struct database_login *next;
};

/* The password within `value`; .p is NULL if there is none, or if `value` is NULL. */
struct str passwords_find(const char *name, const char *value);
/* The logins of a loaded project, copied into the arena. */
struct database_login *passwords_list_logins(struct arena *a, const struct compose *c);
const struct database_login *passwords_find_login(const struct database_login *list,
						  const char *name);
/* Either may be NULL, which equals no login. */
bool passwords_same_login(const struct database_login *a, const struct database_login *b);
