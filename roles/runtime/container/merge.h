/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings the files of a definition into a volume, without undoing what containers did there.
 * A ledger in the volume has the digest of each file as it was last written:
 *
 *   in the volume         in the definition   result
 *   absent, never there   yes                 written
 *   as in the ledger      changed or gone     replaced or removed
 *   changed or deleted    anything            left alone
 *   not from a definition anything            left alone
 *
 * A directory in which a container has written keeps its owner and mode.
 * The files of databases belong together, so they are written once and never touched again.
 */
#pragma once

#include "net/base/err.h"
#include "proto/container.pb.h"

/* Lines at the start of the task's output. Clients of all versions read them, so they are fixed. */
#define MERGE_NOTICE "dcos: "
/* The rest of this line is a path in the container. */
#define MERGE_NOTICE_KEPT                                                                          \
	MERGE_NOTICE "changed in its volume, so the definition's version is not used: "

/* The mount's files go into its volume, the directory volume_fd. `root`: as in file_tree.h. */
int merge_files(int volume_fd, const dcos_ContainerMount *mount, uint32_t root, struct err *e);
/* As a directory of data is in a fresh clone: it holds at most a .gitkeep or the like. */
bool merge_is_bare(const dcos_FileTree *tree);
