/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds back the answer to an IAM change until every connected node enforces the change, so that a
 * script can rely on a grant or a revocation in its next line. The wait is one round of the view
 * (store/view.h) and lasts a second at most. Agents read the policy from the view. Followers read
 * the policy from their own state, and confirm a round only when that state is as new as the view.
 */
#pragma once

#include "store/state.h"
#include "store/view.h"

struct iam;

/* One change on the leader. The caller provides the storage, all zero at first. */
struct iam_commit {
	struct iam *iam;
	struct propose propose;
	struct view_wait wait;
	void (*done)(struct iam_commit *c, const struct err *e);
};

/* Proposes an encoded iam.Change. */
void iam_commit_start(struct iam *iam, struct iam_commit *c, struct str change, int64_t timeout_us,
		      void (*done)(struct iam_commit *c, const struct err *e));
/* `done` will not run, but the change may still be applied. Harmless before a start. */
void iam_commit_cancel(struct iam_commit *c);

/* A master's part in the view's rounds. */
struct policy_applier {
	struct view_applier applier;
	struct store_fresh fresh;
	uint64_t round; /* the last that was asked for */
};

void policy_applier_start(struct iam *iam);
void policy_applier_stop(struct iam *iam); /* harmless before a start */
