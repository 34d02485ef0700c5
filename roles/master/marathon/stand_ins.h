/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Edges learn of an app from its tasks. An app that serves a path of a virtual host also has a
 * stand-in among them, so that the path does not fall to another app while it has no task.
 */
#pragma once

struct app;
struct spec;

/* Updates the app's stand-in for the definition `next`, which is NULL if the app is removed. */
void stand_in_publish(const struct app *app, const struct spec *next);
