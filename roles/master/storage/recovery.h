/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The recovery file, and whether a restored cluster still waits for `dcos backup recover`.
 *
 * The state off site can be newer than the volumes, since it is also saved after each release
 * (own_saves.h). So the recovery stops a project that has no saved WAL and runs another release
 * than at its backup, and rolls it back once its volumes are there. The head of a WAL has the
 * revision of its project's record, so a restore knows whether the rows have gone beyond the saved
 * state.
 */
#pragma once

#include "net/http/http.h"

struct storage;

/* Handlers of storage_routes. */
void recovery_get_file(struct http_req *r);
void recovery_get_progress(struct http_req *r);
/* Whether anybody has ever fetched the recovery file, and with it the passphrase of that time. */
bool recovery_file_was_given(struct storage *s);
/* Whether an administrator has said that the servers from before the last restore are gone. */
bool recovery_is_confirmed(struct storage *s);
