/* SPDX-License-Identifier: Apache-2.0 */
/* `defaults`: shows and resets a project's own defaults (roles/compose/release/kept_defaults.h). */
#pragma once

#include "roles/cli/compose/project_int.h"

compose_command_fn compose_cmd_defaults_list, compose_cmd_defaults_reset;
