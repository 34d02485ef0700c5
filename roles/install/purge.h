/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes the directories of an installation, except for backups that somebody has put there. */
#pragma once

#include "net/base/err.h"

/* Prints what it keeps. A directory that is the mount point of a disk stays behind empty. */
int purge_dir(const char *dir, struct err *e);
/* Writes the deletions to the disks, so that a power cut brings back no part of the installation. */
void purge_sync(void);
