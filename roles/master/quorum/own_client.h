/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a client as a child of a master, against that master's Admin Router. */
#pragma once

#include "net/loop/loop.h"

struct master;

/* The login of root on this master; NULL in an open cluster. The caller frees it. */
char *own_client_root_token(struct master *m);

/* `spec` has the arguments and descriptors. `token` is NULL in an open cluster. */
int own_client_start(struct master *m, const char *token, struct child_spec spec, struct child *c,
		     void (*exited)(struct child *c, int wait_status), struct err *e);
