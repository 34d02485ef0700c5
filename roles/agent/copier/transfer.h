/* SPDX-License-Identifier: Apache-2.0 */
/* One pass of a directory tree over a copier's channel. */
#pragma once

#include "roles/agent/copier/channel.h"
#include "roles/trees/scan.h"
#include "roles/trees/writer.h"

record_fn transfer_send_record; /* arg: the channel */
int transfer_send_pass(struct copier_channel *c, struct tree_scan *scan, struct err *e);
/* Returns once the pass is on the disk; the caller confirms that. */
int transfer_receive_pass(struct copier_channel *c, struct tree_writer *w, struct tree_scan *check,
			  struct err *e);
