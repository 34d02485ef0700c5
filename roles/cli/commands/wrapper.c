/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/wrapper.h"

#include <stdio.h>

#include "net/base/shell.h"

/* clang-format off */
static const char script[] =
	"quote() { # appends one word to the command\n"
	"  rest=$1 line=\"$line '\"\n"
	"  while [ \"${rest#*\\'}\" != \"$rest\" ]; do\n"
	"    line=$line${rest%%\\'*}\"'\\\\''\" rest=${rest#*\\'}\n"
	"  done\n"
	"  line=\"$line$rest'\"\n"
	"}\n"
	"line='exec env'\n"
	"[ -z \"${COMPOSE_PROJECT_NAME:-}\" ] || quote \"COMPOSE_PROJECT_NAME=$COMPOSE_PROJECT_NAME\"\n"
	"[ -z \"${DCOS_COMPOSE_GROUP:-}\" ] || quote \"DCOS_COMPOSE_GROUP=$DCOS_COMPOSE_GROUP\"\n"
	"[ -z \"${CI:-}\" ] || quote \"CI=$CI\"\n"
	"[ ! -t 1 ] || quote DCOS_COMPOSE_NAMES=services\n"
	"for word in dcos \"$@\"; do quote \"$word\"; done\n"
	"\n"
	"# A terminal would change the bytes of a pipe, and Git Bash would change paths.\n"
	"if [ -t 0 ] && [ -t 1 ]; then terminal=-t; else terminal=-T; fi\n"
	"export MSYS_NO_PATHCONV=1\n"
	"exec ssh $terminal -e none -o LogLevel=ERROR -- \"${DCOS_SERVER:-$server}\" \"$line\"\n";
/* clang-format on */

int wrapper_cmd(struct cli *c, struct err *e UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	printf("#!/bin/sh\n# Runs dcos on a server, over ssh. DCOS_SERVER names another server.\n"
	       "server=%s\n\n%s",
	       shell_quote(&a, c->args[0]), script);
	return 0;
}
