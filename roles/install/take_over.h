/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Of two servers only the first votes. When it is lost, `install --take-over` on the second recovers
 * the master (recover.c) and then does what an operator would do next with `dcos backup`.
 */
#pragma once

#include "net/base/err.h"

/* After a server has joined: if it is the second, say what two servers survive. */
void take_over_announce(const char *address);
/* Before the question of the recovery: say what else its answer allows. */
void take_over_explain(void);
/* After the recovery: restore the lost volumes, and resume the backups. */
int take_over_data(const char *address, struct err *e);
/* After a plain --recover: print the commands for the same. */
int take_over_advise(const char *address, struct err *e);
