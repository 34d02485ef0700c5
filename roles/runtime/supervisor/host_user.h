/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Looks up host users, for programs that run on the host's root. A static executable cannot load
 * NSS modules, so users from LDAP, SSSD or systemd are resolved with getent(1) and id(1).
 */
#pragma once

#include "net/base/arena.h"
#include "proto/container.pb.h"
#include "roles/runtime/container/who.h"

/*
 * Like who_find, on the host's files and then with getent. *asked: getent was needed, which may
 * block on a directory server. E_INVALID: unknown user or group.
 */
int host_user_find(const char *text, struct who *out, bool *asked, struct err *e);
/*
 * If the container has no image and only getent knows its user, replaces the name by the ids,
 * groups and home, and makes that user own the sandbox. Otherwise leaves s unchanged; an unknown
 * user is reported when the container starts.
 */
void host_user_resolve(struct arena *a, dcos_ContainerSpec *s);
