/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a process of root into one of an ordinary user who may still listen on low ports. */
#pragma once

#include <sys/types.h>

/*
 * id is the user and its group; `group` is one more, or 0. It takes the capabilities SETUID, SETGID,
 * SETPCAP and NET_BIND_SERVICE. Returns false and sets errno.
 */
bool leave_root(uid_t id, gid_t group);
