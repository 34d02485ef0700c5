/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A project may have a schedule of its own, beside the cluster's. Its backups are a series by
 * themselves: they replace only each other, give way first when room is short, and never count as a
 * whole backup. They rest while the cluster's schedule is paused. job/own_schedule.c is the job's part.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/master/problems/problems.h"

#define PROJECT_BACKUPS_KEEP_MAX 1000

struct storage;

volume_ProjectBackups project_backups_of(struct storage *s, struct arena *a, char *project);
/* Sets overview->projects. */
void project_backups_list(struct storage *s, struct arena *a, volume_Overview *overview);
/* Call after the cluster's own backup has had its chance to start. See storage_awaits_agents. */
void project_backups_tick(struct storage *s, int64_t patience_us);
void project_backups_find_problems(struct storage *s, struct problem_list *l);
