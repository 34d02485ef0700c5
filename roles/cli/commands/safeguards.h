/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos safeguards`: lists the cluster's protections, and switches them on together. */
#pragma once

#include "roles/cli/cli.h"

/* Their rows are beside that of `dcos status`. */
int safeguards_cmd_list(struct cli *c, struct err *e);
int safeguards_cmd_on(struct cli *c, struct err *e);
int safeguards_cmd_off(struct cli *c, struct err *e);
extern const struct flag safeguards_on_flags[], safeguards_off_flags[];

/* For `dcos status`: tells an administrator at a terminal if nobody has chosen the safeguards yet. */
void safeguards_print_pointer(struct cli *c);
