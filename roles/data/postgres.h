/* SPDX-License-Identifier: Apache-2.0 */
/* What the cluster adds to a protected PostgreSQL, by the names that masters and agents use. Pure. */
#pragma once

#include "net/base/buf.h"

/* The standby's role and slot. With "_EPOCH" it is the name that the primary waits for. */
#define POSTGRES_STANDBY     "dcos_standby"
#define POSTGRES_LOG_SLOT    "dcos_log" /* keeps the log until the store has it */
#define POSTGRES_STANDBY_HBA "dcos-standby.hba"
#define POSTGRES_OWN_CONF    "postgresql.auto.conf"

#define POSTGRES_HEAD_FILE      "head"      /* a protect.Head, in the directory of a history */
#define POSTGRES_HEAD_SENT_FILE "head.sent" /* the same for its copy off site */
#define POSTGRES_TAIL_FILE      "head.tail" /* where that copy goes on; see restic_log.h of the copier */

/* Why a log is not saved. The leader knows this report of the keeper by its words. */
#define POSTGRES_SHARED_VOLUME  "several services or instances use the volume"
/* The kind of warning with which a base backup ends if it gives way to other work. */
#define POSTGRES_BASE_POSTPONED "base-postponed"

/*
 * Appends the text of POSTGRES_OWN_CONF without the lines that tie a database to its standby or its
 * primary. With them, a copy that runs by itself would wait for ever at its first commit.
 */
void postgres_conf_detached(struct str conf, struct buf *out);
/* The epoch of the standby for which that text makes commits wait; 0: none. */
uint64_t postgres_conf_epoch(struct str conf);
