/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The jobs of scheduled Compose services. Such a service is an app without instances that has the
 * label DCOS_COMPOSE_SCHEDULE. Its job has the app's id with dots, and exists as long as that label.
 * A run is an instance of the app's present version, so it has the image, files, variables and
 * permissions of the current release, also after a rollback. The job cannot be changed by itself.
 */
#pragma once

#include "roles/master/metronome/metronome.h"
#include "proto/mesos.pb.h"

struct job_definition;
struct spec;

/* Follows the apps from now on, whenever this master leads. */
void of_apps_start(struct metronome *me);
/* Proposes the changes of jobs now, which otherwise takes a moment. */
void of_apps_follow(struct metronome *me);
/* Whether the app can have a job with this schedule. `zone` may be NULL. E_INVALID, E_CONFLICT. */
int of_apps_check(const struct metronome *me, const char *app_id, const char *cron,
		  const char *zone, struct err *e);

/* For a job that has an `app`: its run as an app with one instance, or NULL. Free with spec_free. */
struct spec *of_apps_spec(const struct metronome *me, const struct job_definition *d,
			  const char *run_id, struct err *e);
/* Lets the run's task have the app's sealed values and files. */
void of_apps_entitle(struct arena *a, const struct job_definition *d, mesos_v1_TaskInfo *task);
