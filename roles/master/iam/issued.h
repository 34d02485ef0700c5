/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The certificates that the CA's API has issued. Each is a key dcos/certificates/SERIAL of the
 * key-value store, whose value is its description in cfssl's format.
 */
#pragma once

#include "net/json.h"
#include "proto/keyval.pb.h"
#include "store/state.h"

/* Build the change that records a certificate (PEM), in the arena. */
int issued_change(struct arena *a, const char *cert, keyval_Change **out, struct err *e);
/* Write the descriptions that match {"serial", "authority_key_id", "expired_ok"}. E_INVALID. */
int issued_write(struct kv_txn *txn, yyjson_val *query, int64_t unix_us, struct jw *w, struct err *e);
