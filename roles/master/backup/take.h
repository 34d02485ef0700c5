/* SPDX-License-Identifier: Apache-2.0 */
/* Takes a backup of the state, the keys and the images from the master that a client is connected to. */
#pragma once

#include "roles/node/masters/master_client.h"
#include "roles/master/backup/file.h"

struct backup_take {
	struct master_client *client; /* borrowed, as are the next two */
	struct arena *arena;
	const char *passphrase; /* NULL: leave the keys out */
	uint16_t registry_port; /* 0: leave the images out */

	backup_Piece begun;
	struct err lacking; /* after backup_take_write: what is missing from it; code 0: nothing */
};

/* Makes the master dump its state. After a failure, another master may be tried. */
int backup_take_begin(struct backup_take *t, struct err *e);
/* Writes the whole file, including its end. */
int backup_take_write(struct backup_take *t, struct backup_writer *w, struct err *e);
