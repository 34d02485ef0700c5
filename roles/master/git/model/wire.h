/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What is read and written around git's own programs: the head of a push (gitprotocol-pack(5)),
 * the output of ls-remote and ls-tree, and a Dockerfile's port. Pure.
 *
 *     packet   four hex digits, the length including them; then the data. "0000" ends a list
 *     push     ["shallow COMMIT"...] "OLD NEW REF\0CAPABILITIES" ["OLD NEW REF"...] 0000
 *              [OPTION... 0000] [the pack]
 *     answer   packets whose first byte is a band; 0000
 */
#pragma once

#include "net/base/err.h"
#include "net/dom.h"
#include "net/limits.h"

#define GIT_FLUSH    "0000"
#define GIT_BRANCHES "refs/heads/"

enum git_band { GIT_BAND_REPORT = 1, GIT_BAND_TEXT };

struct git_update {
	const char *ref;
	const char *old, *new; /* NULL: the ref is created, or deleted */
};

struct git_push {
	struct git_update updates[LIMIT_GIT_PUSH_REFS];
	size_t count;
	bool has_bands;
	bool forces;  /* git push -o force */
	bool accepts; /* git push -o yes */
	bool is_dry;  /* git push -o dry-run */
};

/* `head` is the start of the request. Texts are in the arena. E_MALFORMED, E_TOOBIG. */
int git_wire_read_push(struct arena *a, struct str head, struct git_push *out, struct err *e);
/* The text band of an answer, without its last line end. */
const char *git_wire_read_remarks(struct arena *a, struct str answer);
void git_wire_write_packet(struct buf *out, struct str data);
/* Data of any length. Empty data makes one packet, which keeps a connection alive. */
void git_wire_write_band(struct buf *out, enum git_band band, struct str data);

/* Whether it can name a branch here: valid for git, UTF-8, and not too long. */
bool git_wire_is_branch(const char *name);
/* Iterates over `git ls-remote`, and skips all but such branches. False at the end. */
bool git_wire_next_branch(struct arena *a, struct str *rest, const char **out_name,
			  const char **out_commit);
/* The default branch in `git ls-remote --symref`, or NULL. */
const char *git_wire_default_branch(struct arena *a, struct str listing);

struct git_tree_size {
	int64_t bytes;
	size_t entries;
};
/* Sums up `git ls-tree -r -t -l -z`. E_TOOBIG beyond a limit. */
int git_wire_measure_tree(struct str listing, struct git_tree_size *out, struct err *e);
/* At most `most` bytes of UTF-8, with '?' for control characters other than line ends. */
const char *git_wire_text(struct arena *a, struct str bytes, size_t most);
