/* SPDX-License-Identifier: Apache-2.0 */
/* Access control for RPC: a certificate identifies the caller, and the policy decides on the method's permission. */
#pragma once

#include "net/rpc.h"

/*
 * For rpc_authorize_by, and for handlers that need a further permission. Writes an audit line.
 * E_UNAUTHORIZED: p has no certificate. E_DENIED.
 */
int callers_authorize(const struct rpc_peer *p, const struct rpc_method *m, struct err *e);
/* Whether the permitted calls of nodes are logged at the level INFO. All others are for debugging. */
void callers_audit_permitted(bool on);
