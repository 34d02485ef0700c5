/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The login of a cluster that a master founds without `install`, which has roles/install/close.c.
 * The cluster admits only root from its first moment. Its first leader creates the user `admin`, and
 * prints the password. If the master ends before that, its next start sets another password.
 */
#pragma once

#include "net/base/err.h"

struct iam;
struct master;

/* Checks --security. If `founds`, it closes the new cluster, so call it before the identity is made. */
int first_admin_plan(struct master *m, bool founds, struct err *e);
/* On a new leader. It does nothing unless first_admin_plan has asked for it. */
void first_admin_create(struct iam *iam);
