/* SPDX-License-Identifier: Apache-2.0 */
/* The hashes of password files for HTTP: bcrypt, SHA-512 crypt, $apr1$ and {SHA}. Thread-safe. */
#pragma once

#include "net/base/str.h"

/* False also for a hash whose check would take many seconds. */
bool htpasswd_is_hash(struct str hash);
/* This can take a second: call it from a worker. */
bool htpasswd_fits(struct str password, struct str hash);
