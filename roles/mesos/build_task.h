/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader, the agent and the builder agree on about the task of a build. The task is known
 * by its seccomp profile, which no definition may name without the permission for privileges.
 */
#pragma once

#include "net/base/str.h"
#include "proto/mesos.pb.h"

#define BUILD_PROFILE "dcos-builder"

/* Labels, from the leader. Amounts are bytes. */
#define BUILD_LABEL_CACHE_ID "DCOS_BUILD_CACHE_ID" /* a UUID */
#define BUILD_LABEL_CACHE    "DCOS_BUILD_CACHE"
#define BUILD_LABEL_DISK     "DCOS_BUILD_DISK"
#define BUILD_LABEL_MEMORY   "DCOS_BUILD_MEMORY" /* 0: by what the node has free */

/* Variables, from the agent. */
#define BUILD_ENV_MIRRORS   "DCOS_REGISTRY_MIRROR"
#define BUILD_ENV_INSECURE  "DCOS_INSECURE_REGISTRY"
#define BUILD_ENV_MEMORY_MB "DCOS_BUILD_MEMORY_MB"

/* Paths in the container. */
#define BUILD_PROGRAM     "/.dcos/dcos-node"
#define BUILD_AUTHORITIES "/.dcos/authorities.pem"
#define BUILD_CACHE       "/var/lib/containers"
#define BUILD_UNSYNCED    "unsynced" /* in the cache: the boot in which it was last written */
#define BUILD_OUTBOX      "layers"   /* in the sandbox: new blobs, named by their digests */

#define BUILD_MORE_MEMORY "free some on its node, or use `dcos compose builds settings memory=SIZE`"

static inline bool build_task_is(const mesos_v1_TaskInfo *task)
{
	const mesos_v1_LinuxInfo *l = task->container ? task->container->linux_info : NULL;
	return l && l->seccomp && cstr_eq(l->seccomp->profile_name, BUILD_PROFILE);
}

/* In VIEW_ACCESS: the ids of the caches that projects may still use, each between commas. */
#define BUILD_CACHES_KEY "build-caches"
