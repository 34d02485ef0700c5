/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's board of claims (board.h), as the rest of the master sees it.
 *
 * A release's claim is stored with that release, and the next leader takes the claim again. A job on
 * volumes ends with its leader. If the job changes data, it stores a note under dcos/claims/, which
 * the next leader shows as interrupted work.
 */
#pragma once

#include "roles/master/claims/board.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

#define CLAIMS_BACKUPS "backups" /* in place of a project: the stores of backups */
/* A release's requests carry the `work` of its claim in this header. That text is secret. */
#define CLAIMS_HEADER  "DCOS-Claim"

/* Call before the subsystems that take claims, both when the leadership begins and when it ends. */
void claims_lead(struct master *m, bool leads);
/* Stores or deletes the note of a held claim. A project has one note. */
void claims_note(struct master *m, const struct claim *c, bool is_running);
/* Call every few seconds: waits run out, and interrupted work is forgotten. */
void claims_tick(struct master *m);

/* What a node's reboot or upgrade has to wait for, as a sentence; or NULL. */
const char *claims_delay_reboot(struct master *m, struct arena *a);

/* The held claim of which r is a step, or NULL. */
const struct claim *claims_of_request(struct master *m, const struct http_req *r);

void claims_find_problems(struct master *m, struct problem_list *l);
/* These write items of the list "work", as far as r's user may see them. waits_for: a title, or NULL. */
void claims_write(struct master *m, struct http_req *r, struct jw *w);
void claims_write_one(struct master *m, struct http_req *r, struct jw *w, const struct claim *c,
		      const char *waits_for);
