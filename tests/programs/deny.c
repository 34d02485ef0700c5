/* SPDX-License-Identifier: Apache-2.0 */
/* deny PROFILE COMMAND…: run COMMAND under a seccomp profile in Docker's format, to see what it does on a kernel that lacks something. */
#include <stdio.h>

#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/rights.h"
#include "roles/runtime/container/seccomp.h"

int main(int argc, char **argv)
{
	struct arena a = ARENA_INIT;
	struct seccomp_cache cache = { .programs = { 0 } };
	struct str program;
	struct err e = { 0 };
	if (argc > 2 && seccomp_program(&cache, argv[1], 0, &program, &e) == 0) {
		dcos_ContainerRights rights = { .seccomp = pb_bytes_put(&a, program) };
		if (rights_filter(&rights, &e) == 0)
			(void)execvp(argv[2], argv + 2);
	}
	(void)fprintf(stderr, "deny: %s\n", e.code ? e.text : "usage: deny PROFILE COMMAND…");
	return 1;
}
