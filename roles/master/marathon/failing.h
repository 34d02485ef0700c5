/* SPDX-License-Identifier: Apache-2.0 */
/* Detects apps whose instances keep failing, and summarizes the cause. */
#pragma once

#include "roles/master/marathon/model.h"

/* longest gap between consecutive failures; health checks may take minutes to kill an instance */
#define FAILURES_APART_US (15 * MINUTE)
/* Whether an instance failed recently and no later one has been ready for long enough. */
bool app_fails(const struct app *app);
/* Whether it ran out of memory lately, or keeps failing after it has run for a while. */
bool app_relapses(const struct app *app);
/* wall clock: when it stops counting as failing, barring new failures */
int64_t app_fails_until_us(const struct app *app);
/* wall clock: when an instance started after the failure has stayed ready long enough; 0: none is ready */
int64_t app_mended_us(const struct app *app);
void app_note_vain(struct app *app, const struct instance *i);       /* it ended soon, or was never healthy */
/* Whether its new instances have failed for so long that clients should stop waiting. */
bool app_is_stuck(const struct app *app);
/* A program may take this long to start, or its readySeconds if those are more. */
#define STARTING_US (5 * MINUTE)
/* Programs migrate their data while they start. A step that runs counts as starting, and a program that is about to crash does not. */
enum start_state { START_OVER, START_UNDER_WAY, START_UNKNOWN };
enum start_state instance_start_state(const struct instance *i);
/* Whether an instance of an update has come up, and has been kept from serving for a while. */
bool app_update_hangs(const struct app *app);
/* Whether the app has no deployment, and a check has failed for all of an instance's readySeconds. */
bool app_was_left_unready(const struct app *app);
bool failure_is_memory(const struct failure *f);             /* the task exceeded its limit */
bool failure_is_full_disk(const struct failure *f);
void failure_say(struct buf *out, const struct app *app);    /* e.g. "health check: GET /up answered 404 Not Found" */
/* Writes why a health check failed, without the host: "GET /up answered 404". */
void check_cause_say(struct buf *out, const char *cause, const struct spec *spec);
