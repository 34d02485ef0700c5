/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the packet rules of groups' networks in step with the view. They outlive lb. */
#pragma once

#include "proto/cluster.pb.h"
#include "roles/discovery/private_range.h"
#include "roles/discovery/vips.h"
#include "roles/lb/entrances.h"
#include "roles/node/node.h"

struct group_guard;

struct group_guard *group_guard_new(struct node *n);
void group_guard_free(struct group_guard *f);
/* A row of VIEW_NAME; NULL: removed. */
void group_guard_task(struct group_guard *f, struct str key, const dcos_ViewName *row);
/* A row of any other table. */
void group_guard_node(struct group_guard *f, int table, struct str value);
void group_guard_range(struct group_guard *f, struct private_range range);
void group_guard_entrances(struct group_guard *f, struct entrances all); /* takes them over */
/* Repeat the last group_guard_settle, for a change that came without rows. */
void group_guard_refresh(struct group_guard *f);
/* `proxied`: the settled virtual IPs if the proxy serves them, else NULL. */
void group_guard_settle(struct group_guard *f,
			const struct vips *proxied); /* call after a batch of rows */
