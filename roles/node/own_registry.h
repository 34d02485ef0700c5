/* SPDX-License-Identifier: Apache-2.0 */
/* Names and paths of the cluster's own registry, which every node serves. Pure. */
#pragma once

#include "net/base/str.h"

/* Whether "HOST[:PORT]" is one of its names. */
bool registry_is_own(const char *host);
/* Whether the path asks for a blob by its digest, rather than for tags, manifests or the catalogue. */
bool registry_path_is_blob(struct str path_query);
