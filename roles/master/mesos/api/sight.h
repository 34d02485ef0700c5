/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of the master's state that --acls lets one client see. Pure; also used on worker
 * threads.
 */
#pragma once

#include "proto/cluster.pb.h"
#include "proto/mesos_master.pb.h"
#include "roles/node/access/acls.h"

struct mesos;
struct model;

struct mesos_sight {
	const struct acls *acls;     /* borrowed; NULL: all frameworks, tasks and executors */
	const char *principal;       /* NULL: anonymous */
	bool hides_flags;
};

/* Returns the sight of r's client. Strings are copied into the arena. */
struct mesos_sight sight_of(const struct mesos *ms, struct http_req *r, struct arena *a);
bool sight_has_framework(const struct mesos_sight *s, const mesos_v1_FrameworkInfo *f);
bool sight_has_task(const struct mesos_sight *s, const mesos_v1_FrameworkInfo *f,
		    const mesos_v1_TaskInfo *task);
bool sight_has_executor(const struct mesos_sight *s, const mesos_v1_FrameworkInfo *f,
			const mesos_v1_ExecutorInfo *executor);
/* Whether the client may see the event. Call on the loop, while this master leads. */
bool sight_has_event(const struct mesos_sight *s, const struct model *m,
		     const mesos_v1_master_Event *ev);
