/* SPDX-License-Identifier: Apache-2.0 */
/* On an installed machine, `dcos-node image` reaches registries as that machine's agent does. */
#pragma once

#include "net/base/arena.h"
#include "proto/jobs.pb.h"

/* Fills in the mirror, credentials, authorities and proxy that the user has not given. */
void installed_agent_settings(struct arena *a, dcos_ImageJob *job);
/* On a master, leads the cluster's registry to this machine, with the token that root finds there. */
void installed_own_registry(struct arena *a, dcos_ImageJob *job);
