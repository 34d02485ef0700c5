/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out which of two logins works, by trying them in the project's databases. */
#pragma once

#include "roles/cli/compose/project_int.h"

/*
 * The leader's job: {restores} -> {logins}. That map has the logins (release/passwords.h) that differ
 * between that release and today. The value is today's account if only today's login works, and ""
 * if only the earlier one works. Otherwise it is "?" for another account, and absent for the same one.
 * With {passwords}, a plan's new_passwords (release/lost_keys.h), the map has the answers to those.
 */
int database_logins_job(struct project *p, struct dom *input, struct dom *result, struct err *e);
