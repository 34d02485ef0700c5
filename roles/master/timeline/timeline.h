/* SPDX-License-Identifier: Apache-2.0 */
/* A chronological list of human-readable events about one object. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/json.h"
#include "roles/mesos/words.h"

struct moment {
	int64_t unix_us;
	const char *what;
};

struct timeline {
	struct arena *arena;       /* borrowed; holds all events */
	enum words words;          /* for the choices in formats */
	struct moment *v;
	size_t count, cap;
};

/* Adds an event. It is ignored if unix_us is 0, which means that it has not happened. */
void timeline_add(struct timeline *s, int64_t unix_us, const char *fmt, ...) PRINTF(3, 4);
/*
 * Writes the member `timeline`: [{"time": ISO, "event": "…"}], oldest first. Events with equal
 * times keep their insertion order.
 */
void timeline_write(struct timeline *s, struct jw *w);
