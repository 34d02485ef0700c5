/* SPDX-License-Identifier: Apache-2.0 */
/* Reads Prometheus' text format, in which tasks serve their own metrics. Pure. */
#pragma once

#include "net/json.h"

/*
 * Appends {"name", "value", "tags"} to an open array for each sample with a finite value. Names are
 * Telegraf's: "jobs.counter", "depth.gauge", "took.count", or "other.value" without a type.
 */
void exposition_write(struct str text, struct jw *w);
