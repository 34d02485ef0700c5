/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a replacement are installed one after the other. So that a project never runs on
 * some old and some new volumes, those still to come are marked in the replicated state, where the
 * marks outlast the job and its leader (../unrestored.c).
 */
#pragma once

#include "roles/master/storage/job/job.h"

/* Before all[next] is installed: marks the rest of each of its groups that has later parts. */
int unfinished_mark(struct volume_job *j, const struct replacement *all, size_t count, size_t next,
		    struct volume_list *out_marked);
/* Before that volume is changed in place. After an interruption it has no files, and keeps the mark. */
int unfinished_mark_change(struct volume_job *j, struct replacement *r, size_t index);
/* Removes the marks of these volumes, if they have any. Keeps j->err unless it fails. */
int unfinished_clear(struct volume_job *j, const struct volume_list *volumes);
