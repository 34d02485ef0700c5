/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies records to a directory that nothing else writes to. The records may come from anybody:
 * no path leaves the directory, and no symlink is followed.
 */
#pragma once

#include "roles/trees/walk.h"

struct tree_writer {
	int root;
	int file; /* the regular file that gets data; -1: none */
	volume_Record *file_entry;
	struct arena file_arena;
	volume_Record **dirs; /* whose metadata is still to be set */
	size_t dir_count, dir_cap;
	struct arena dir_arena;
	int64_t unchecked_bytes;    /* written since the last look at the free space */
	int64_t bytes, limit_bytes; /* all that was written, and the most; 0: no limit */
};

/* Creates `root`, if its disk has room for `bytes`. Close the writer also after an error. */
int tree_writer_open(struct tree_writer *w, const char *root, int64_t bytes, struct err *e);
/* The same for a directory that exists. */
int tree_writer_reopen(struct tree_writer *w, const char *root, struct err *e);
int tree_writer_apply(void *writer, const volume_Record *r, struct err *e);
/* Ends a pass. */
int tree_writer_finish(struct tree_writer *w, struct err *e);
int tree_writer_sync(struct tree_writer *w, struct err *e);
void tree_writer_close(struct tree_writer *w);
