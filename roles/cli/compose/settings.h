/* SPDX-License-Identifier: Apache-2.0 */
/* `strict`, `save-data` and `maintenance`: the switches of a project that no release changes. */
#pragma once

#include "roles/cli/compose/project_int.h"

compose_command_fn compose_cmd_maintenance, compose_cmd_save_data;
