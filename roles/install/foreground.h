/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `master --all-roles` and `agent --all-roles`: an installation that starts no role at boot, and
 * leaves the firewall alone. The supervisor (supervisor.h) runs as a child of the command, and ends with it.
 * The files are those of `install`, so `dcos`, `services`, `upgrade` and `uninstall` work as usual.
 */
#pragma once

#include "roles/install/settings.h"

int foreground_check(const struct settings *s, struct err *e);
/* Record who runs the services. `install master` or `install agent` hands them to the init system. */
int foreground_choose(const struct settings *s, struct err *e);
int foreground_start(struct err *e);
bool foreground_has_started(void);
/* Let other commands change the machine, and wait until the supervisor has ended. */
int foreground_wait(struct err *e);
