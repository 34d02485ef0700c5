/* SPDX-License-Identifier: Apache-2.0 */
/* `strict`, `probe`, `save-data` and `maintenance`: the switches of a project that no release changes. */
#pragma once

#include "roles/cli/compose/project_int.h"

compose_command_fn compose_cmd_maintenance, compose_cmd_probe, compose_cmd_save_data;
