/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the cluster's state from the repository of a recovery file, with restic. Only reads. */
#pragma once

#include "roles/data/recovery_file.h"

/* A backup, or the state that was saved after a release. */
struct fetch_state {
	const char *id, *snapshot;
};

/* Newest first, and a final row without an id. E_NOTFOUND if the cluster has none there. */
int fetch_list(struct arena *a, const struct recovery_file *f, struct fetch_state **out,
	       struct err *e);
/*
 * Writes the state to *out_path, below `dir`, with its images beside it. restic goes on after damage, so after an error the
 * file may still have most of its parts.
 */
int fetch_file(struct arena *a, const struct recovery_file *f, const struct fetch_state *state,
	       const char *dir, const char **out_path, struct err *e);
