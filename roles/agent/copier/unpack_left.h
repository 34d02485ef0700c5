/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos-node copies unpack`: the first service of a project that has left (roles/compose/release/for_docker.h). */
#pragma once

#include "net/base/err.h"

/*
 * Extracts each NAME.tar of the directory to NAME, and then moves that archive into "unpacked". It may
 * be killed and repeated. E_CONFLICT: NAME has files, which it never replaces.
 */
int unpack_left(const char *directory, struct err *e);
