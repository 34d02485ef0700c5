/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Users, groups, permissions and logins: DC/OS' /acs/api/v1 on every master's Admin Router. The
 * data is replicated (table.h), and nodes receive the access policy through the view.
 *
 * One record of a password serves SCRAM-SHA-256, where the password stays with the client, and the
 * plain login of DC/OS' clients. A new password invalidates the user's tokens. On a master's
 * machine, root finds a token in /run/dcos/login (keys.c). When an agent is marked gone, its node's
 * key is revoked (nodes.c).
 */
#pragma once

#include "net/rpc.h"
#include "roles/master/master.h"
#include "roles/node/access/access.h"

struct iam;

struct iam *iam_new(struct master *m);               /* before store_start */
void iam_start(struct iam *iam);                     /* once the store is readable */
void iam_lead(struct iam *iam, bool leads);
void iam_free(struct iam *iam);                      /* NULL ok */
struct access *iam_access(const struct iam *iam);
/*
 * Whether all clients must authenticate, even in protocols that do not use tokens. False if iam is
 * NULL.
 */
bool iam_is_strict(const struct iam *iam);
/* The listeners. Each protects its route tables with access_guard. */
enum iam_port { IAM_ADMINROUTER, IAM_MESOS, IAM_MARATHON, IAM_METRONOME, IAM_EXHIBITOR, IAM_PORTS };
/* Set Admin Router's TLS port. Browsers are redirected to it once logins are required. */
void iam_has_tls(struct iam *iam, uint16_t port);
/* Set the one function that is called after each change of the policy or the mode. fn NULL: none. */
void iam_on_policy(struct iam *iam, void (*fn)(void *arg), void *arg);
/* Accept Mesos' own credentials too where Mesos permissions are checked. */
void iam_know_principals(struct iam *iam, const char *(*principal)(void *arg, struct http_req *r), void *arg);
/* Set the filtered routes for users of single apps on Mesos' port; see struct access_door. */
void iam_show_apps(struct iam *iam, const struct route *(*apps_only)(const struct route *row, const struct http_req *r));
/* Returns NULL if iam is NULL, as in tests. */
const struct access_door *iam_door(const struct iam *iam, enum iam_port port);

/*
 * Track node connections, to refuse removed nodes and close their open connections. `drop` closes
 * one as if the peer had. Call iam_node_closed whichever side closed it.
 */
void iam_drop_nodes(struct iam *iam, void (*drop)(struct rpc_peer *p, const struct err *why));
void iam_node_opened(struct iam *iam, struct rpc_peer *p);
void iam_node_closed(struct iam *iam, const struct rpc_peer *p);

extern const struct route iam_routes[], iam_group_routes[], iam_ca_routes[];      /* arg: struct iam; behind Admin Router */
extern const struct rpc_method iam_rpc_methods[];
extern const size_t iam_rpc_method_count;
