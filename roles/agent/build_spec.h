/* SPDX-License-Identifier: Apache-2.0 */
/* What the container of a build (roles/mesos/build_task.h) has beyond its definition. */
#pragma once

#include "roles/agent/containers.h"

/* Adds our executable, the cache, and how this node reaches registries. Call before runtime_build. */
int build_spec_equip(struct container *c, dcos_ContainerSpec *s, struct err *e);
/* Makes the build give way to every other task. Call after runtime_build. */
void build_spec_limit(struct container *c, dcos_ContainerSpec *s);
/* Only its priority for CPU and memory, which the proof of a backup has too. */
void build_spec_give_way(dcos_ContainerSpec *s);
