/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the user of a person whom a provider has vouched for, and logs that user in.
 *
 * Only issuer and subject identify a person (OpenID Connect Core, 5.7). The address finds the user
 * once, at the first login, which binds the two. Bindings are in the key-value service, where
 * releases that do not know them leave them alone:
 *
 *   dcos/logins/users/UID        the digest of issuer and subject
 *   dcos/logins/subjects/DIGEST  the uid; counts only while that user's key agrees
 */
#pragma once

#include "roles/master/iam/iam_int.h"

/* All of it must live as long as the request. */
struct person {
	const iam_Provider *provider;
	const char *subject;
	const char *name;   /* the address, or the provider's user_claim; NULL: it gave none */
	yyjson_val *groups; /* its groups_claim: an array of names, one name, or NULL */
	bool is_private;    /* the owner of the address's domain does not manage the account */
	const char *target; /* as for login_proved_to */
};

/* Replies to r. */
void person_log_in(struct http_req *r, const struct person *p);
/* Handler that removes the binding of the user in the path; the next login binds again. */
void person_unbind(struct http_req *r);
