/* SPDX-License-Identifier: Apache-2.0 */
/* The keys and certificates that a node keeps in its state directory. */
#pragma once

#include "roles/node/node.h"

#define IDENTITY_DAYS 3650               /* lifetime of a node's certificate */

/* Files of <state dir>/identity. */
int identity_make_dir(struct node *n, struct err *e);
bool identity_have(struct node *n, const char *name);
int identity_read(struct node *n, const char *name, char **out, struct err *e);
int identity_write(struct node *n, const char *name, const char *text, int mode, struct err *e);
int identity_file_read(const char *path, char **out, struct err *e);
/* Load the files into n->identity. prefix is "master/" or "node/". */
int identity_load(struct node *n, const char *prefix, struct err *e);
/* On a master: compare a token with the cluster's token for nodes. E_DENIED. */
int identity_check_token(struct node *n, const char *given, struct err *e);

/*
 * The names in the certificate of "master/NAME" or "node/NAME": its address (NULL: none) and those
 * of the registry there. The caller frees them.
 */
char *identity_alt_names(const char *name, const char *ip);
