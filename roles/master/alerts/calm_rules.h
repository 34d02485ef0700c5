/* SPDX-License-Identifier: Apache-2.0 */
/* The codes that only calm receivers get (calm.h). `dcos status` lists their parts instead. */
#pragma once

#include "roles/master/problems/rules.h"

enum calm_code { CALM_SERVER_TROUBLE, CALM_SERVER_OUTAGE, CALM_SITE_DOWN, CALM_CODES };
extern const struct problem_rule calm_rules[CALM_CODES];

const struct problem_rule *calm_rule_named(const char *code); /* NULL if there is none */
