/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The stored form of a secret: the key "dcos/secrets/default/PATH" holds a rec.Secret, encrypted
 * with a key known only to masters and bound to that name. No I/O.
 */
#pragma once

#include "net/base/arena.h"
#include "net/tls/seal.h"
#include "proto/keyval.pb.h"
#include "proto/records.pb.h"

#define SECRET_KEYS "dcos/secrets/default/"
#define SECRET_SEAL "dcos/secrets/sealed"        /* exists while the store is sealed */

/* Returns the store key of a path. A leading '/' is ignored, as in DC/OS. */
char *secret_key(struct arena *a, struct str path);
int secret_seal(const uint8_t by[SEAL_KEY_BYTES], const char *key, const rec_Secret *s, struct arena *a, pb_bytes_array_t **out, struct err *e);
int secret_open(const uint8_t by[SEAL_KEY_BYTES], const keyval_Item *item, struct arena *a, rec_Secret *out, struct err *e);

/*
 * The API's JSON form: {"value": "…", "author", "created", "description", "labels"}. Reading leaves
 * absent members unchanged.
 */
int secret_read_json(struct arena *a, struct str text, rec_Secret *s, struct err *e);
void secret_write_json(const rec_Secret *s, struct buf *out);

/*
 * Checks DC/OS spaces: a secret in a directory is limited to services in or below it; a top-level
 * secret is open to all. service: "/group/name". E_DENIED.
 */
int secret_check_space(const char *key, const char *service, struct err *e);
/* Decodes *value from base64 if the secret's name starts with "__dcos_base64__". */
int secret_for_task(const char *key, struct arena *a, pb_bytes_array_t **value, struct err *e);
