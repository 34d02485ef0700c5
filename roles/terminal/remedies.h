/* SPDX-License-Identifier: Apache-2.0 */
/* A problem's remedies (roles/master/problems/remedy.h) as text, for `dcos status` and alerts. */
#pragma once

#include "net/json.h"

/*
 * Appends "-> SENTENCE", and below it the remedies with commands. Leaves out a remedy if the
 * sentence quotes all of its commands. `remedies` is the JSON array, or NULL.
 */
void remedies_print(struct buf *out, int indent, const char *sentence, yyjson_val *remedies);
