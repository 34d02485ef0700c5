/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial runs a project on a sealed copy of its data, judges the copy, and removes it. The copy is
 * in another group, and keeps the project's name, which files and built images may use.
 * Every request has the user's own login.
 *
 * A trial begins by removing an earlier copy, whose command may have been killed. If that command
 * still runs, it finds releases that lack its mark, and judges nothing.
 * A child process renews the copy's lease, as the trial itself may wait for hours. When both have
 * died, the leader removes the copy.
 */
#pragma once

#include "roles/cli/compose/project_int.h"

enum trial_verdict { TRIAL_PASSED, TRIAL_FAILED, TRIAL_NOT_JUDGED };

struct project_trial {
	struct project *original; /* borrowed; its `facts` are the arena */
	struct project copy;
	struct arena *arena;
	struct cli_flags flags; /* the user's; until trial_close, the command's own mean the copy */
	const char *mark;    /* the author of this trial's releases; NULL if it could not begin */
	yyjson_val *release; /* the last of those */
	const struct dom *usual,
		*verdicts; /* of the original's services, and the last of the copy's; or NULL */
	bool has_test;     /* a service of the user judges the copy too */
	pid_t holder;      /* of the lease; or 0 */
	enum trial_verdict verdict;
	const char *reason; /* unless it has passed */
};

/* Each step returns whether the trial goes on. If not, the step has set the verdict. */
bool trial_stop(struct project_trial *t, enum trial_verdict verdict, const char *fmt, ...)
	PRINTF(3, 4);
/* Stops without a judgement, because a request has failed. */
bool trial_give_up(struct project_trial *t, const struct err *e);
/* Prints a line of the report. */
void trial_say(const char *fmt, ...) PRINTF(1, 2);

/* trial_close must follow, whatever the result. */
bool trial_open(struct project_trial *t, struct project *original, const char *group);
/* The request for the copy's first release. */
struct dom *trial_first_order(struct project_trial *t);
/* Makes a release of the copy, and waits for its end. */
bool trial_release(struct project_trial *t, struct dom *order);
/* Removes the copy, and bypasses the trash. */
void trial_close(struct project_trial *t);
/* The same for an opened project, which must be the copy of a trial. */
int trial_discard(struct project *copy, struct err *e);
/* Renews the lease of this copy for as long as the parent process lives. */
int trial_cmd_hold(struct cli *c, struct err *e);
