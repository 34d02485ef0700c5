/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads and changes the chain FORWARD of iptables, whose policy Docker sets to DROP. A table of our
 * own would not do: a packet that one table accepts still passes the others. `program` is iptables
 * or ip6tables. Both functions block, and return whether the program succeeded.
 */
#pragma once

#include "net/base/buf.h"

#define FORWARD_MATCH_WORDS 6

bool forward_chain_list(const char *program, struct buf *out);
/* Appends (`action` -A) or deletes (-D) a rule that accepts packets. Unused words of `match` are NULL. */
bool forward_chain_accept(const char *program, const char *action, const char *const match[FORWARD_MATCH_WORDS]);
