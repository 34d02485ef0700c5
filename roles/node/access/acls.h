/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mesos' --acls: a list of rules on principals and objects for each action. The first rule that
 * matches both decides; if none does, "permissive" decides. Pure and immutable once read, so worker
 * threads may use it. Source: Mesos' local authorizer and docs/authorization.md.
 */
#pragma once

#include "roles/node/access/mesos_actions.h"

struct acls;
/*
 * Parse `given`, which is JSON or the path of a JSON file. If it is NULL, so is *out. Errors name
 * the faulty rule.
 */
int acls_read(const char *given, struct acls **out, struct err *e);
void acls_free(struct acls *acls);                   /* NULL ok */
/* acls NULL: everything is allowed. principal NULL: anonymous. object NULL: any object. */
bool acls_allow(const struct acls *acls, const char *principal, enum mesos_action action,
		const char *object);
