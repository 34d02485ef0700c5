/* SPDX-License-Identifier: Apache-2.0 */
/* What `up` takes from the machine on which it is typed, before the cluster gets the release. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* prepare.c */
/* All of `up` that follows project_survey. */
int prepare_and_up(struct project *p, struct err *e);
/* Translates the project without printing notes. Returns its apps; NULL if it is refused. */
struct dom *prepare_try(struct project *p, const struct compose_target *to, bool prints_refusal);
/* The id of this machine's agent, or NULL if the machine is no node of the cluster. */
const char *prepare_own_agent(struct project *p);
/* Sends an image of the local Docker to the cluster's registry as `name`, "shop/web:1". */
int prepare_push_image(struct project *p, const char *image, const char *name,
		       const char **out_pinned, struct err *e);
/* Has `up` run the local Docker's image of a service that has no build. */
int prepare_local_image(struct project *p, const struct dom *service, struct err *e);
/* Builds now what `up` would build, so that a failing build stops no service. */
int prepare_builds(struct project *p, struct err *e);
/* Binds a project with absolute paths to this server, unless it has a node. `apps`: prepare_try. */
int prepare_host_paths(struct project *p, const struct dom *apps, struct err *e);

/* from_docker.c */
/* Warns if Docker has containers or volumes of a project that starts without data here. */
void from_docker_notice(struct project *p);
int from_docker_up(struct project *p, struct err *e);
