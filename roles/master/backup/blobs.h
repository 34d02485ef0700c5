/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a backup file that holds the registry's blobs: the layers of images and the files of
 * loaded packages. Their names and manifests are in the state.
 *
 *   for each blob: its digest as 64 hex digits | its size, u64 | its bytes
 *
 * In a backup store, the blobs are instead the files of a stored copy beside that file.
 */
#pragma once

#include "net/base/map.h"
#include "roles/node/masters/master_client.h"
#include "roles/master/backup/file.h"

struct backup_blob {
	const char *repo, *url;
	int64_t bytes; /* -1: left out */
};

struct backup_blobs {
	struct master_client *client; /* borrowed */
	uint16_t port;                /* of the registry on that master */
	struct arena arena;
	struct map by_digest; /* struct backup_blob */
	uint64_t bytes;       /* of this part of the file */
	struct err lacking;   /* names an image whose blobs cannot be read; code 0: none */
};

/* Finds all blobs that manifests refer to. Those that no node delivers are left out. */
int backup_blobs_find(struct backup_blobs *b, struct err *e);
/* Passes on one of them. E_CORRUPT, at its end, if it does not fit its digest. */
int backup_blobs_read(struct backup_blobs *b, const char *digest, backup_sink *sink, void *arg,
		      struct err *e);
int backup_blobs_write(struct backup_blobs *b, struct backup_writer *w, struct err *e);
void backup_blobs_fini(struct backup_blobs *b);
/*
 * Writes each blob into `dir`, under its digest. With `salvages`, it leaves out the damaged ones, and
 * sets f->is_salvaged if there are any.
 */
int backup_blobs_extract(struct backup_file *f, const char *dir, bool salvages, struct err *e);
int backup_blobs_check(const struct backup_file *f, struct err *e); /* those beside the file */
