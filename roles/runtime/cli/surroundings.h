/* SPDX-License-Identifier: Apache-2.0 */
/* Handles the `run` flags --env, --env-file, --label, --label-file, --volume and --mount. */
#pragma once

#include "net/base/arena.h"
#include "proto/container.pb.h"
#include "proto/mesos.pb.h"
#include "roles/runtime/cli/container_cli.h"

/*
 * Builds the environment. Later variables win; a name without a value inherits ours. hostname: the
 * value of HOSTNAME.
 */
int surroundings_env(struct arena *a, const char *hostname, const struct word_list *files, const struct word_list *given, mesos_v1_Environment *out,
		     struct err *e);
int surroundings_labels(struct arena *a, const struct word_list *files, const struct word_list *given, dcos_StandaloneContainer *row, struct err *e);
/* Sets the volumes of *s, which must have none yet. Creates host directories named by --volume. */
int surroundings_volumes(struct arena *a, const char *named_dir, const struct word_list *volumes, const struct word_list *mounts,
			 const struct word_list *tmpfs, dcos_ContainerSpec *s, struct err *e);
