/* SPDX-License-Identifier: Apache-2.0 */
/* Access control for RPC: a certificate identifies the caller, and the policy decides on the method's permission. */
#pragma once

#include "net/rpc.h"

/*
 * For rpc_authorize_by, and for handlers that need a further permission. Writes an audit line; that
 * of a permitted call is for debugging. E_UNAUTHORIZED: p has no certificate. E_DENIED.
 */
int callers_authorize(const struct rpc_peer *p, const struct rpc_method *m, struct err *e);
