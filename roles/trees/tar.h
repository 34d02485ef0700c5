/* SPDX-License-Identifier: Apache-2.0 */
/* Converts directory trees to and from tar archives (pax), with attributes and holes. */
#pragma once

#include "roles/trees/scan.h"
#include "roles/trees/writer.h"

typedef int tar_write_fn(void *arg, struct str bytes, struct err *e);
/* *out is valid until the next call, and empty at the end. */
typedef int tar_read_fn(void *arg, struct str *out, struct err *e);

/* Nothing may change the tree meanwhile. */
int tar_pack(const char *root, tar_write_fn *fn, void *arg, struct err *e);

/* A tar stream that takes the place of the contents of one directory. */
struct tar_graft {
	const char *path; /* of the directory: "." or "./a/b" */
	tar_read_fn *read;
	int (*end)(void *arg, struct err *e); /* says whether the stream is whole */
	void *arg;
	const char *edited; /* a small file in the stream, whose text passes through `edit` */
	void (*edit)(struct str text, struct buf *out);
};
/* The stream may come from anybody: its files get the directory's owner, and no privileges. */
int tar_pack_grafted(const char *root, const struct tar_graft *graft, tar_write_fn *fn, void *arg,
		     struct err *e);
/*
 * Also takes gzip and zstd. Unless the archive is `own`, devices are refused, and attributes that
 * only root can set are dropped.
 */
int tar_unpack(struct tree_writer *w, bool own, tar_read_fn *fn, void *arg, struct err *e);
/* The same, but the entries and their data go to `emit`. */
int tar_read_records(bool own, tar_read_fn *fn, void *arg, record_fn *emit, void *emit_arg,
		     struct err *e);

/* What tar_unwrap takes out of an archive. */
struct tar_wrapper {
	const char *dir;     /* a directory at the top, whose contents become the top */
	const char *dropped; /* how the names begin that are left out beside it */
	const char *others;  /* the directory that gets whatever else is beside it */
	/* A file that is added if it has a text, or if `dir` holds only a directory of its own name: */
	const char *mark;
	void (*note)(const char *name, struct str dropped_file, struct buf *mark_text);
	bool has_others; /* set by the function */
};
/* Copies an archive of tar_pack, without the directory around its files. A file in its place stays. */
int tar_unwrap(struct tar_wrapper *w, tar_read_fn *read, tar_write_fn *write, void *arg,
	       struct err *e);

/* Passes on each regular file as a whole, under the last part of its path. */
typedef int tar_member_fn(void *arg, const char *name, struct str bytes, struct err *e);
int tar_read_members(tar_read_fn *fn, void *arg, tar_member_fn *take, void *take_arg,
		     struct err *e);

/* ---- an archive from records ---- */

struct tar_stream;

struct tar_range {
	int64_t at, bytes;
};

struct tar_stream *tar_writer_new(tar_write_fn *fn, void *arg);
/* A regular file has data only in the ranges, which are in order and do not touch. */
int tar_writer_entry(struct tar_stream *t, const volume_Record *r, const struct tar_range *ranges,
		     size_t count, struct err *e);
record_fn tar_writer_data; /* arg: the stream */
/* Frees the stream. Unless the outcome so far, `rc`, is 0, the archive gets no proper end. */
int tar_writer_end(struct tar_stream *t, int rc, struct err *e);
