/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backup file: plain metadata, a dump of the state, and the encrypted cluster keys. See file.c
 * for the layout.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "proto/backup.pb.h"
#include "store/dump.h"

/* ---- writing: to a temporary file, which backup_writer_end syncs and renames ---- */
struct digest;
typedef int backup_sink(void *arg, struct str bytes, struct err *e);
struct backup_writer {
	int fd;                  /* -1: not open */
	char *path, *tmp;        /* owned */
	struct digest *digest;   /* owned */
	struct buf head;         /* encoded head; the seal is bound to it */
	struct buf sealed;       /* the keys, or empty */
	uint64_t dump_bytes;     /* bytes still expected, including those of blobs */
	backup_sink *sink;       /* gets the bytes in place of a file; may be NULL */
	void *sink_arg;
};
void backup_writer_open_sink(struct backup_writer *w, backup_sink *sink, void *arg);
int backup_writer_open(struct backup_writer *w, const char *path, struct err *e);
int backup_writer_head(struct backup_writer *w, const backup_Head *head, struct err *e);
int backup_writer_add(struct backup_writer *w, struct str piece, struct err *e);      /* E_MALFORMED beyond dump_bytes */
/* If the head says that there are keys. Takes a second of CPU time and does no I/O. */
int backup_writer_seal(struct backup_writer *w, const backup_Keys *keys, struct str passphrase, struct err *e);
int backup_writer_end(struct backup_writer *w, struct err *e);
void backup_writer_close(struct backup_writer *w);       /* removes an unfinished file */

/* ---- reading ---- */
struct backup_file {
	int fd;                  /* -1: not open */
	char *path;              /* owned */
	struct arena arena;      /* holds head */
	backup_Head head;
	struct buf head_bytes, sealed;
	off_t dump_at, at;       /* start of the dump; next read offset */
	bool is_salvaged;        /* its checksum is wrong, so some blobs may be damaged */
};
/*
 * Open and verify the whole file, and count the dump's rows (rows may be NULL). E_CORRUPT, E_NEWER.
 */
int backup_file_open(struct backup_file *f, const char *path, uint64_t *rows, struct err *e);
/* The same, but if the file has blobs, only the dump must be intact. The keys check themselves. */
int backup_file_salvage(struct backup_file *f, const char *path, uint64_t *rows, struct err *e);
void backup_file_close(struct backup_file *f);
int backup_file_keys(const struct backup_file *f, struct str passphrase, struct arena *a, backup_Keys *out, struct err *e);
struct dump_source backup_file_dump(struct backup_file *f);      /* positioned at its start */
