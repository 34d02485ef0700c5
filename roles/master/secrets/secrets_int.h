/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of the secret store. launch.c supplies values to tasks; api.c serves HTTP. */
#pragma once

#include "proto/mesos.pb.h"
#include "roles/master/secrets/secret.h"
#include "roles/master/secrets/secrets.h"

struct secret_store {
	struct master *master;           /* borrowed */
	uint8_t key[SEAL_KEY_BYTES];     /* the same on every master */
	struct err trouble;              /* why the key is unavailable; code 0: no error */
	bool follows_state;              /* store_on_applied is registered */
	bool seals_definitions;          /* a release has asked; the state may not have the feature yet */
	struct loop_timer tell;          /* batches calls of the listener */
	void (*listener)(void *arg);     /* NULL: none */
	void *listener_arg;              /* borrowed */
};

/* ---- launch.c ---- */
#define SEALED_TEXT "the secret store is sealed; run `dcos security cluster secret-store unseal`"
bool secret_store_is_sealed(struct kv_txn *state);
