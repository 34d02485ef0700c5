/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Edges learn of an app from its tasks. Some apps also have a stand-in among them, which stays
 * while they have no task: those that serve a path, so that it does not fall to another app, and
 * those with the label DEFAULTS, whose requests wait for a successor.
 */
#pragma once

struct app;
struct spec;

/* Updates the stand-ins of an app or pod for the definition `next`; NULL: it is removed. */
void stand_in_publish(const struct app *app, const struct spec *next);
