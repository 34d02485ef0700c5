/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A new leader's tasks, before their agents return. Decoding is the costly half. It depends only on
 * the task's own rows, so a follower can do it ahead of an election.
 */
#pragma once

#include "roles/master/mesos/model/model.h"

struct stored_task {
	struct task *task;  /* owned, in no model; NULL if the intent is unusable */
	char *framework_id; /* owned */
	bool live;          /* the view shows it, and not as completed */
	bool whole;         /* `task` would be written as the view has it */
	bool by_master;     /* a master generated one of its statuses */
	bool removed;       /* the newest status reports its agent's removal */
	struct {
		bool exists, suspect, lost, opening, serving, has_ports;
	} name; /* from its name row */
};

/* last, name: the task's view rows; either may be NULL. */
void stored_task_init(struct stored_task *s, const rec_Intent *row, const dcos_ViewTask *last,
		      const dcos_ViewName *name);
void stored_task_fini(struct stored_task *s);
/* Moves the task into the model, or deletes the intent `key` if its framework or agent is gone. */
void stored_task_load(struct stored_task *s, struct model *m, struct str key);
