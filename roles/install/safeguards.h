/* SPDX-License-Identifier: Apache-2.0 */
/* The installer's part of the safeguards. The leader switches them on (roles/master/safeguards/). */
#pragma once

#include "roles/data/safeguards_base.h"
#include "roles/install/settings.h"

/* Before a master's first start: gives it --safeguards, and a passphrase that root can find. */
int safeguards_plan(const struct settings *s, enum machine_kind k, struct err *e);
/* The lines of the summary. Waits briefly for a new server's schedule of backups. */
void safeguards_print(const struct settings *s);
