/* SPDX-License-Identifier: Apache-2.0 */
/*
 * New settings are on trial: they stay only if every role that worked before runs with them.
 * Otherwise the former settings are put back and applied, so that the next boot succeeds too.
 */
#pragma once

#include "roles/install/install.h"

struct trial_file;

struct trial {
	struct arena arena;
	struct trial_file *files; /* as they were before the change */
	size_t count;             /* 0: the former settings are of no use, so nothing is put back */
	unsigned working;         /* the roles that worked before, a bit each */
	bool all_worked;
	struct edge_processes edge;
	const char *edge_conf;
};

/* Call before the settings are written. Without this call, trial_end puts nothing back. */
void trial_begin(struct trial *t);
/*
 * Call with the result of waiting for the roles. Waits for the edge too, and returns 0 if the
 * settings run. Otherwise *e names the cause and tells which settings the machine has now.
 */
int trial_end(struct trial *t, int rc, struct err *e);
void trial_fini(struct trial *t);
#define AUTO_TRIAL __attribute__((cleanup(trial_fini)))
