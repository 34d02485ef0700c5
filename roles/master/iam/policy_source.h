/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the replicated rows (table.h) into the facts of the access policy, change by change. */
#pragma once

#include "roles/master/iam/table.h"
#include "roles/node/access/facts.h"

/* All zero at first. */
struct policy_source {
	struct map lists;            /* table's number and row's key -> struct str: the row's facts */
	iam_Mode first_mode;         /* counts until a mode is stored; set by the owner */
	bool loaded;
	uint64_t index, replaced;    /* store_applied and store_replaced at the last call */
	uint64_t changes;            /* of the settings then */
};

void policy_source_fini(struct policy_source *s);
/*
 * Stage in `facts` what the store's changes since the last call mean. *out_changed: there were
 * some, or this is the first call. After an error, the facts must not be committed.
 */
int policy_source_read(struct policy_source *s, struct store *store, struct fact_set *facts,
		       bool *out_changed, struct err *e);
