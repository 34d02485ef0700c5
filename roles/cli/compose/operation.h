/* SPDX-License-Identifier: Apache-2.0 */
/* The command's part in an operation of the leader (roles/master/projects/project_ops.h): it sends, and prints. */
#pragma once

#include "net/protobuf/pb_json_project.h"
#include "roles/cli/cli.h"

/*
 * Prints the operation's lines until it ends; Ctrl-C and SIGTERM cancel it. Fails with the result's
 * error. *out is in the arena, and is set in any case.
 *
 * The command does the work itself if the leader will not: a user may have rights to only some of a
 * project's apps, and a leader of 0.6.0 has no operations.
 */
int operation_run(struct cli *c, const project_Operation *o, struct arena *a, project_Result *out,
		  struct err *e);
/* The same for an operation whose output goes to `fd`. Only the leader does that work. */
int operation_fetch(struct cli *c, const project_Operation *o, int fd, struct err *e);
/* job/main.c: that work, with a client of its own. */
project_Result operation_do_here(struct cli *c, const project_Operation *o, struct arena *a);
