/* SPDX-License-Identifier: Apache-2.0 */
/* Asks a project's containers, before a rollback is planned, which of its logins work. */
#pragma once

#include "roles/master/projects/projects_int.h"

/*
 * Returns false if nothing needs to be asked. Otherwise `again` gets the request later, and its body
 * then has the member `databaseLogins`.
 */
bool login_check_defers(const struct release_request *request, const struct project_record *record,
			void (*again)(struct http_req *r));
