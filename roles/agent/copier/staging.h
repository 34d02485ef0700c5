/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies volumes within their node. They are copied while their tasks run. Then the tasks are frozen
 * or stopped for a pass that copies the changes, so they never wait for the network.
 */
#pragma once

#include "roles/trees/scan.h"
#include "roles/trees/writer.h"

struct staging {
	struct staged_volume {
		char *path;
		struct tree_scan scan, check; /* of the volume, and of its copy */
		struct tree_writer writer;
	} * volumes;
	size_t count;
	int64_t bytes;
	uint8_t key[AEAD_KEY_BYTES]; /* of the scans */
};

/* Each source goes to its pool_entry in the existing directory `into`. */
int staging_open(struct staging *s, const volume_Ask *work, const char *into, struct err *e);
int staging_pass(struct staging *s, bool last, struct err *e);
int staging_warm(struct staging *s, struct err *e); /* the passes before a last one */
/* Lets the last pass share large files instead of reading them, if it can. Nothing may follow it. */
int staging_use_reflinks(struct staging *s, struct err *e);
/* Calls `fn` with ask->cgroups frozen. They thaw however this process ends. */
int staging_while_frozen(const volume_Ask *ask, int (*fn)(void *arg, struct err *e), void *arg,
			 struct err *e);
/* A last pass, with ask->cgroups frozen. */
int staging_freeze(struct staging *s, const volume_Ask *ask, struct err *e);
/* Syncs the copies and reads them back. After a last pass, E_CORRUPT unless they are equal. */
int staging_check(struct staging *s, bool last, struct err *e);
void staging_close(struct staging *s);
#define AUTO_STAGING __attribute__((cleanup(staging_close)))
