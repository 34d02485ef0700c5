/* SPDX-License-Identifier: Apache-2.0 */
/*
 * AppArmor attaches the host's profiles to unconfined programs by their paths, also inside images.
 * So containers run under a profile that allows everything, and that every program inherits.
 * Without AppArmor, or if the operator has confined this process, these functions do nothing.
 */
#pragma once

#include "net/base/base.h"

#define APPARMOR_PROFILE "dcos-container"
#define APPARMOR_PARSER  "/sbin/apparmor_parser"

bool apparmor_lacks_profile(void);
/* Blocks while the host's parser runs, which is once after each boot. A failure is logged. */
void apparmor_load(void);
/* Both need the host's /proc, and pass to children. */
void apparmor_enter_at_exec(void);
void apparmor_enter_now(void);
