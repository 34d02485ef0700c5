/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-copier`: a child of the agent that does one long job on files, in blocking code.
 * Each function serves one verb of volume.Ask. `work` is the first ask, which it answers as soon as
 * it is ready. The process ends when the function returns.
 */
#pragma once

#include "roles/agent/copier/channel.h"

#define COPIER_FREEZE_MAX_S 120 /* then SIGALRM ends the copier, and the agent thaws the tasks */

typedef int copier_fn(struct copier_channel *c, const volume_Ask *work, struct err *e);
copier_fn copier_send, copier_receive, copier_mirror, copier_unpack;      /* transfer.c */
copier_fn copier_pack;                                                    /* snapshot.c */
copier_fn copier_put, copier_get, copier_sum, copier_list, copier_delete; /* backups.c */
copier_fn copier_copy_begin, copier_copy_save, copier_copy_end;           /* stored.c */
copier_fn copier_copy_restore;
copier_fn copier_copy_patch;                    /* patch.c */
copier_fn copier_copy_part;                     /* browse.c */
void copier_remove_unfinished(const char *dir); /* the files and copies of a backup; backups.c */
copier_fn copier_upload, copier_find_restic, copier_list_off_site; /* restic.c */
copier_fn copier_open_off_site;
int copier_check_repository(const volume_Ask *work, struct err *e);
copier_fn copier_prove_off_site;                                      /* state_proof.c */
copier_fn copier_check_path;                                          /* check_path.c */
copier_fn copier_save_image, copier_load_image;                       /* images.c */
copier_fn copier_dump;                                                /* dump.c */
copier_fn copier_files, copier_console;                               /* files.c */
copier_fn copier_base, copier_unblock;                                /* postgres.c */
copier_fn copier_recover;                                             /* postgres_check.c */
copier_fn copier_examine, copier_open, copier_flush;                  /* examine.c */
copier_fn copier_upgrade;                                             /* postgres_upgrade.c */
copier_fn copier_look, copier_convert, copier_promote, copier_demote; /* copy_change.c */
copier_fn copier_snapshot, copier_recall, copier_borrow;              /* snapshots.c */
copier_fn copier_lead;                                                /* copy_lead.c */
copier_fn copier_follow;                                              /* copy_follow.c */

typedef int copier_sink(void *arg, struct str bytes, struct err *e);
/* Passes the file work->path of work->snapshot to the sink. restic checks what it delivers. */
int copier_read_off_site(const volume_Ask *work, copier_sink *sink, void *arg, struct err *e);

struct restic_child {
	const char *verb;
	pid_t pid;
	int out_fd, log_fd;
};
/* Starts a restic whose output is the file work->archive of work->snapshot. */
int copier_open_archive(const volume_Ask *work, struct restic_child *out, struct err *e);
/* Returns its reader's result `rc`, unless restic has failed by itself. */
int copier_end_restic(struct restic_child *r, int rc, struct err *e);
