/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replicated rows for users, groups and grants, and the command that changes them. Pure:
 * transaction and command in, rows out. Error texts start with the code of DC/OS' IAM:
 * "ERR_UNKNOWN_USER_ID: …".
 */
#pragma once

#include "proto/iam.pb.h"
#include "store/state.h"

#define UID_BYTES_MAX 96                 /* as in DC/OS */
#define RID_BYTES_MAX 400                /* LMDB keys are limited to 511 bytes */
#define IAM_ENTRIES_MAX 300000           /* see iam_check_room; every role has them in memory */
#define USER_LOGOUTS_MAX 1000            /* unexpired; one more ends all sessions of the user */
#define LOGOUTS_MAX 20000                /* the same for all users together */

extern const struct kv_table iam_users, iam_groups, iam_resources, iam_keys, iam_providers, iam_authority, iam_revoked, iam_settings;

extern const struct kv_table *const iam_tables[];      /* all of them */

void iam_table_register(struct store *s);            /* before store_start */

/* A uid has 1 to 96 letters, digits and "-_@."; "anonymous" is reserved. E_INVALID. */
int iam_check_uid(const char *uid, struct err *e);
int iam_check_rid(const char *rid, struct err *e);

/* Read one row into the arena. E_NOTFOUND. */
int iam_get(struct kv_txn *txn, const struct kv_table *t, const char *key, const pb_msgdesc_t *desc, struct arena *a, void *out, struct err *e);
/* Read the settings, which are all zero before the first change. */
int iam_get_settings(struct kv_txn *txn, struct arena *a, iam_Settings *out, struct err *e);
#define IAM_AUTHORITY "services"         /* key of the one row of iam_authority */
/* Read all rows of a table as an array of messages in the arena. */
int iam_list(struct kv_txn *txn, const struct kv_table *t, const pb_msgdesc_t *desc, size_t size, struct arena *a, void **out, size_t *out_count,
	     struct err *e);
#define IAM_LIST(txn, table, M, a, out, count, e) iam_list(txn, table, M##_fields, sizeof(M), a, (void **)(out), count, e)

/*
 * Refuse a change that adds to IAM_ENTRIES_MAX users, groups, memberships, resources and grants.
 * `facts` is their number in the policy. E_CONFLICT.
 */
int iam_check_room(struct kv_txn *txn, size_t facts, iam_Kind kind, struct err *e);
