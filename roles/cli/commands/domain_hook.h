/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos domain hook`: keeps DNS records or a floating address at the ready servers. */
#pragma once

#include "roles/cli/cli.h"

extern const struct flag domain_hook_add_flags[];
int domain_hook_add(struct cli *c, struct err *e);
int domain_hook_list(struct cli *c, struct err *e);
int domain_hook_remove(struct cli *c, struct err *e);
int domain_hook_resume(struct cli *c, struct err *e);
/* `resume`, for a recovery. */
int domain_hook_confirm(struct cli *c, const char *name, struct err *e);
