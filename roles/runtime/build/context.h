/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the builder's copy of a build's directories equal to the client's. The client lists its
 * files, and the builder compares the list with what it has, by contents: a fresh checkout has new
 * times. Neither side follows a link. All functions block.
 *
 * Each directory of the client has a top directory in the list. In JSON an entry is
 * [PATH, MODE, CONTENT], and a directory precedes its entries.
 */
#pragma once

#include <sys/types.h>

#include "net/json.h"
#include "roles/runtime/image/ignore.h"

struct context_entry {
	const char *path;    /* "TOP/src/main.c" */
	const char *source;  /* on the client */
	const char *content; /* a file's SHA-256, a link's target, or "" */
	mode_t mode;
	bool present; /* in the copy */
};

struct context_list {
	struct arena *arena;
	struct context_entry *rows;
	size_t count, cap;
	int64_t bytes;
};

/* Adds a directory. E_TOOBIG comes before any file is read. */
int context_add(struct context_list *l, const char *top, const char *directory,
		const struct ignore_list *ignored, struct err *e);
void context_write(const struct context_list *l, struct jw *w, const char *key);
/* E_MALFORMED: an entry could lead out of the copy. */
int context_read(struct context_list *l, yyjson_val *json, struct err *e);
/*
 * Removes what differs from the list's top directories below `root`, and creates directories and
 * links. Afterwards only files are not `present`.
 */
int context_apply(struct context_list *l, const char *root, struct err *e);
/* Checks a file that has arrived at `path`, and sets its mode. */
int context_accept(const struct context_entry *entry, const char *path, struct err *e);
