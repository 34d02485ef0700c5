/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Derives a container's privileges and its view of the host from the task and the host's settings.
 *
 * This folder runs containers with the kernel's namespaces and cgroups, for the agent and, without
 * an agent, for `dcos-node container`. image/ unpacks each layer once, named by the digest of its
 * contents. network/ records a network before it creates it, so that a later process can undo it.
 * supervisor/ stays beside each container, writes its logs and runs its checks.
 */
#pragma once

#include "proto/container.pb.h"
#include "roles/mesos/docker_run.h"
#include "roles/runtime/container/seccomp.h"
#include "roles/runtime/image/image.h"

/* The machine's settings, and what was learnt about it. Strings are borrowed. */
struct runtime_host {
	char *self; /* path of this executable */
	const char *work_dir, *seccomp_dir, *seccomp_profile;
	bool container_users; /* one user namespace per container, if possible */
	bool cgroup_v2;
	int users_fd; /* user namespace for probing mounts; -1 until needed */
	struct seccomp_cache seccomp;
};
void runtime_host_fini(struct runtime_host *host);

/* What a task must be kept away from. All zero: nothing. */
struct runtime_tenancy {
	bool confined;               /* an app or a job, in a cluster that requires a login */
	bool separated;              /* and the cluster separates tenants */
	bool beside_master;          /* it must not see `hidden`, whatever its user */
	bool no_swap;                /* unless it asks for some */
	dcos_ContainerTmpfs *hidden; /* directories of the node, for tasks without an image */
	pb_size_t hidden_count;
};

/* How far a task's limits exceed its requests. "Unlimited" is more than any machine has. */
struct headroom {
	int64_t cpus_milli, mem_bytes;
};
#define HEADROOM_CPUS_MILLI_MAX 10000000

/* Returns how much of a scalar resource the task requests. */
double runtime_request(const mesos_v1_TaskInfo *t, const char *name);
struct headroom runtime_headroom(const mesos_v1_TaskInfo *t);
/*
 * Parses a task's Docker parameters. If they change the image, *image becomes a copy in the arena.
 */
int runtime_read(struct arena *arena, const mesos_v1_ContainerInfo *c, const struct image **image,
		 struct docker_run *out, struct err *e);
/* Returns the host name that the parameters ask for: the machine's with uts=host. NULL: none. */
char *runtime_hostname(struct arena *arena, const struct docker_run *run);
/*
 * Completes *s, which already holds the task's own settings. Allocates in the arena. image NULL:
 * the host's root. Error messages are meant for the framework.
 */
int runtime_build(struct runtime_host *host, struct arena *arena, const mesos_v1_TaskInfo *task,
		  const struct image *image, const struct docker_run *run,
		  const struct runtime_tenancy *tenancy, dcos_ContainerSpec *s, struct err *e);
