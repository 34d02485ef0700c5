/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a task's checks in its supervisor, keeps their results and reports changes. */
#pragma once

#include "net/base/arena.h"
#include "net/loop/loop.h"
#include "proto/container.pb.h"
#include "roles/runtime/container/container.h"

struct checker_events {
	/*
	 * Requests a status update, see checker_fill. reason NULL: only the cause of a failure
	 * within the grace period has changed.
	 */
	void (*tell)(void *arg, const mesos_v1_TaskStatus_Reason *reason, const char *message);
	/* a check failed too often; called after tell() */
	void (*kill)(void *arg, const char *message);
};

struct checker;
/*
 * Copies the spec's checks; returns NULL if it has none. The checker lives as long as the
 * supervisor. place: borrowed, must be complete at checker_start.
 */
struct checker *checker_new(struct loop *l, const dcos_ContainerSpec *spec, const struct container_place *place,
			    const struct checker_events *ev, void *arg);
void checker_start(struct checker *c);           /* NULL ok; call when the task runs */
void checker_stop(struct checker *c);            /* NULL ok; stops probes and events, keeps results */
/* Sets healthy, check_status and the check results in *s, using the arena. NULL ok. */
void checker_fill(const struct checker *c, struct arena *a, mesos_v1_TaskStatus *s);
