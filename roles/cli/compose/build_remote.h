/* SPDX-License-Identifier: Apache-2.0 */
/* Builds on the cluster, and the commands about such builds. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* build_remote.c. name: "shop/web:latest". *out_pinned is in the project's arena. */
int build_remote(struct project *p, const struct dom *service, const char *name,
		 const char **out_pinned, struct err *e);

/* builds.c */
compose_command_fn compose_cmd_builds, compose_cmd_builds_cancel, compose_cmd_builds_log,
	compose_cmd_builds_settings;
/* Tells the cluster of an image that was built here, so that it is cleaned up like the others. */
void build_remote_record(struct project *p, const struct dom *service, const char *name,
			 const char *pinned);
