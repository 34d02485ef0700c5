/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "net/base/arena.h"
#include "proto/cluster.pb.h"
#include "store/view.h"

/* Reads the leading master's row. Returns false if the view is NULL or names no leader's address. */
bool known_leader(struct view *view, struct arena *a, dcos_ViewMaster *out);
