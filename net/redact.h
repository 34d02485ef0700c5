/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Removes secrets from data that goes into a bug report. No pattern can recognize a password in a
 * command, so documents keep only the texts of known members. Log lines and those texts lose what
 * they may repeat of a definition, and what looks like a secret. Pure.
 */
#pragma once

#include "net/json.h"

/* Append the text with its secrets replaced. */
void redact_text(struct str text, struct buf *out);
/* Redact a JSON document (apps, tasks, flags and so on) in place. */
void redact_json(yyjson_mut_doc *doc);
