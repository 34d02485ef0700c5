/* SPDX-License-Identifier: Apache-2.0 */
/* The file in LOCAL_TOKENS with which root on a master's machine needs no login. */
#pragma once

#include "net/base/str.h"

#define ROOT_TOKEN_OF_ANY STR("*")

/*
 * Returns NULL unless exactly one master here has a token for the cluster, and the caller is root.
 * The caller frees the token.
 */
char *root_token_read(struct str cluster_id);
/* The same, but blocks while a master here has announced its token. */
char *root_token_await(struct str cluster_id);

/* A new cluster serves requests for some seconds before it has made the key that signs the token. */
void root_token_announce(bool is_coming);
