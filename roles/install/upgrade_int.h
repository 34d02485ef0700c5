/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of `dcos-node upgrade` share. */
#pragma once

#include "roles/install/install.h"
#include "roles/node/masters/master_choice.h"

/* ---- upgrade.c: this machine ---- */
uint32_t version_feature_level(const char *id);
/* Refuses a feature level that is more than one release from that of the running services. */
int version_check_running(uint32_t level, bool *out_stopped, struct err *e);
/* Refuses a version that would misread this machine's state or settings. Changes nothing. */
int version_check(const char *id, struct err *e);
/* Like version_switch, but a later `upgrade --revert` stays at this version. */
int version_revert_to(const char *id, struct err *e);

/* ---- upgrade_masters.c: all machines, by the masters ---- */
/* A NULL file returns to this machine's previous version. */
int upgrade_by_masters(const char *file, struct err *e);
/* Starts the same with the executable on standard input, and prints only the plan's id. */
int upgrade_begin(struct err *e);
int upgrade_cancel(struct err *e);
/* Switches this machine for the leader and reports the outcome. words: SHA256 [SOURCE…] */
int upgrade_obey(const char *ticket, bool revert, int count, char **words, struct err *e);
