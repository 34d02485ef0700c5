/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the common lines of Marathon-LB's HAProxy templates into rules of our edge. Pure. */
#pragma once

#include "roles/discovery/edge_rules.h"

enum edge_line {
	EDGE_LINE_IGNORED, /* wholly or in part */
	EDGE_LINE_APPLIED,
	EDGE_LINE_PROTECTS, /* it cannot be applied, and the app may rely on it */
};
enum edge_line edge_translate(struct arena *a, struct edge_rules *r, struct str line);
