/* SPDX-License-Identifier: Apache-2.0 */
/* Explains why an app is not in its desired state. */
#pragma once

#include "roles/master/marathon/model.h"
#include "roles/mesos/words.h"

/* Whether it waits for an offer, so that a survey of the agents is useful. */
bool waits_for_offer(const struct app *app);
/*
 * Writes waitingFor (a sentence), waitingForReason (a word) and `waiting` (the facts of the
 * sentence as fields) unless the app is in its desired
 * state, and `failing` (the cause alone) if its instances fail. agents: a survey if the app
 * waits_for_offer; if NULL, shortages are not named.
 */
void out_waiting_by(struct jw *w, const struct app *app, const struct survey *agents, enum words words);
/* The same; these survey if that is needed and affordable. */
void out_waiting_in(struct jw *w, const struct app *app, enum words words);
void out_waiting(struct jw *w, const struct app *app);      /* in the words of DC/OS */
/* Repeats the members in `forCompose`, since the page has views for both readers. */
void out_waiting_for_page(struct jw *w, const struct app *app);
