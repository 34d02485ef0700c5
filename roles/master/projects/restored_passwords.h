/* SPDX-License-Identifier: Apache-2.0 */
/* Restored data has the passwords of its time, while the clients have today's. */
#pragma once

#include "roles/master/master.h"

/* Begins an operation that mends that, if the cluster has ever changed a password in the project. */
void restored_passwords_mend(struct master *m, const char *project);
