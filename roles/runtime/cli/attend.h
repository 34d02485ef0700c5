/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits for one program in a container: collects its output, forwards signals and input, and
 * records its exit status.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "roles/runtime/container/container.h"

#define EXIT_NOT_MADE 125                /* as in Docker: container creation failed */
#define EXIT_NOT_RUNNABLE 126

struct attended {
	struct container_seed *seed;     /* has received its spec */
	bool here;                       /* foreground: forward its output and our signals */
	bool leaves;                     /* do not wait for leftover children that hold its output open */
	bool below_init;                 /* the seed becomes our init, which forwards no signals */
	bool takes_input, is_terminal;   /* as in its spec */
	void (*wrote)(void *arg, bool err, struct str text);     /* may be NULL */
	void (*runs)(void *arg);         /* called once it has started; may be NULL */
	void *arg;

	struct buf report;               /* result: the start error; the caller frees it */
	int status;                      /* result of waitpid */
};
/*
 * Blocks until the program has exited and its output is drained. Puts our terminal in raw mode
 * meanwhile if the program has a terminal.
 */
void attend(struct attended *a);
/*
 * Returns the program's exit code, 128 + signal, or for a failed start one of the codes above (127:
 * not found).
 */
int attend_exit_code(const struct attended *a);
/* Returns our terminal's size for the spec, or NULL if stdin is not a terminal. */
dcos_ContainerTty *attend_terminal(struct arena *a);
