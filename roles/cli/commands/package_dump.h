/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos package dump` and `restore`: run the commands that an app's labels declare, in its task. */
#pragma once

#include "roles/cli/cli.h"

/* package.c: sets c->flags.app_id to the app of the package that the first argument names. */
int package_choose_app(struct cli *c, struct err *e);
/* The app is c->flags.app_id, and the file is the second argument. */
int package_dump_write(struct cli *c, struct err *e);
int package_dump_restore(struct cli *c, struct err *e);
