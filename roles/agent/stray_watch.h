/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the leader which Compose services keep a database in their containers' own files. */
#pragma once

struct agent;

struct stray_watch *stray_watch_start(struct agent *a);
void stray_watch_stop(struct stray_watch *w); /* NULL ok */
