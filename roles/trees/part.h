/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Takes one file or directory out of a saved tree, in one of the forms of volume.Part.
 *
 *   stored copy (block_read.h), tree or tar archive --records--> part_writer --bytes--> sink
 *
 * In those records the part itself is ".", and comes first. If the tree lacks the part, there are
 * none. No symlink is followed. A listing has no data, and nothing below the directory's own entries.
 */
#pragma once

#include "roles/trees/tar.h"

/* The path that an entry of the tree has in the part's records; NULL if it is left out. */
char *part_path_of(struct arena *a, const volume_Part *part, const char *path);

int part_read_tree(const char *root, const volume_Part *part, record_fn *emit, void *arg,
		   struct err *e);
/* E_UNSUPPORTED for a hard link to a file outside of the part, whose data has passed by then. */
int part_read_archive(tar_read_fn *read, void *read_arg, const volume_Part *part, record_fn *emit,
		      void *arg, struct err *e);

/* The caller sets the first three members. */
struct part_writer {
	const volume_Part *part;
	tar_write_fn *write;
	void *arg;
	bool has_top;
	struct tar_stream *tar; /* NULL unless it writes an archive */
	int64_t at, size;       /* of the file whose bare contents it writes */
};

record_fn part_writer_apply;
/* Ends the output, unless the outcome so far, `rc`, is an error. Call it in any case. */
int part_writer_end(struct part_writer *w, int rc, struct err *e);
