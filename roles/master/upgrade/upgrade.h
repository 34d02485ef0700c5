/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Switches all nodes to another version, one at a time, for `dcos-node upgrade --all`. The plan is
 * replicated and the leader carries it out, so it survives the restart of every master.
 *
 * A plan runs a program as root on every node. Only a master's certificate can start one, that is
 * root on a master, for whom api.c lets a superuser act. A plan names the executable by its SHA-256.
 * The master that has it switches first, and the other nodes download it from the masters.
 */
#pragma once

#include "net/http/http.h"
#include "net/rpc.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

struct upgrade *upgrade_new(struct master *m); /* before store_start */
void upgrade_free(struct upgrade *u);
void upgrade_lead(struct upgrade *u, bool leads);
void upgrade_find_problems(struct master *m, struct problem_list *l);

/* The peer's arg is the struct master. */
void upgrade_serve_call(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void upgrade_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload);

extern const struct route upgrade_routes[]; /* arg: struct upgrade * */
