/* SPDX-License-Identifier: Apache-2.0 */
/* The stored versions of apps. records.c writes them; reading needs no model, so launches can too. */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "proto/records.pb.h"
#include "store/kv.h"

extern const struct kv_table version_table;

struct str version_key(struct arena *a, const char *id, const char *version);
/* E_NOTFOUND. */
int version_read(struct kv_txn *txn, struct arena *a, const char *id, const char *version,
		 rec_App *out, struct err *e);
/* Appends the files of an opened version as a dcos.FileTrees. */
int version_write_files(const rec_App *row, struct buf *out, struct err *e);
