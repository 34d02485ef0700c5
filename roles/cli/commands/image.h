/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos image`: from a Dockerfile to the cluster's registry, with the address and login of `dcos`. */
#pragma once

#include "roles/cli/cli.h"

extern const struct command image_commands[];
