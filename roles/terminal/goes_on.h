/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ctrl-C ends a command, but not the work that it has started in the cluster. Every command that
 * waits for such work leaves a note here: what goes on, and how to cancel it. The note is printed
 * if the command is interrupted. There is one note for the process; a new one replaces it.
 */
#pragma once

#include "net/base/base.h"

/* Unless the program handles or ignores SIGINT, the signal now prints the note and ends it. */
void goes_on_note(const char *fmt, ...) PRINTF(1, 2);
/* The work has ended. */
void goes_on_clear(void);
/* Print the note, if there is one, and clear it. For programs that handle SIGINT themselves. */
void goes_on_tell(void);
