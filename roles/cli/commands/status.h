/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos status`: the cluster's list of problems. */
#pragma once

#include "roles/cli/cli.h"

#define PROBLEMS_PATH "/dcos/v1/problems"
