/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The secret store: serves DC/OS' /secrets/v1 on every master's Admin Router and supplies secrets
 * to tasks. Values are stored encrypted (secret.h), so state, backups and other APIs do not reveal
 * them.
 *
 * The leader puts the values into a launch as it is sent.
 */
#pragma once

#include "net/http/http.h"
#include "net/rpc.h"
#include "proto/mesos.pb.h"
#include "roles/master/master.h"

struct secret_store;

struct secret_store *secret_store_new(struct master *m);
void secret_store_free(struct secret_store *v);                    /* NULL ok */

/*
 * Sends a dcos.TaskLaunch with the current values of its secrets. An unavailable secret is replaced
 * by the reason, with which the agent fails the task. Leader only.
 */
void secret_store_launch(struct secret_store *v, struct rpc_peer *agent, struct str launch);

/*
 * Sets the single listener; NULL removes it. fn is called within seconds of any change to the
 * replicated state, since secrets or the apps using them may have changed.
 */
void secret_store_follow(struct secret_store *v, void (*fn)(void *arg), void *arg);
/* Resolves a task's secrets into the arena. False if one is unavailable: see its dcos_missing. */
bool secret_store_fill(struct secret_store *v, struct kv_txn *txn, struct arena *a, const mesos_v1_FrameworkInfo *framework, mesos_v1_TaskInfo *task);
/* Gets a stored or sealed secret, if a task of the app would. */
int secret_store_value(struct secret_store *v, struct arena *a, const char *app_id, const char *source, struct str *out, struct err *e);
/* Gets the log index of the last change to the secret `source`. E_NOTFOUND. */
int secret_store_changed(struct kv_txn *state, const char *source, uint64_t *out_index, struct err *e);

/* Answers SECRETS_ASK with the changed files of that agent's tasks. agent_id NULL: the caller has not registered. */
void secret_store_serve(struct master *m, const char *agent_id, struct rpc_req *req, struct str payload);

extern const struct route secret_store_routes[];            /* arg: struct secret_store */
