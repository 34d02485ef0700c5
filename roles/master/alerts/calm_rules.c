/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/alerts/calm_rules.h"

#include "net/base/str.h"

/* clang-format off */
const struct problem_rule calm_rules[CALM_CODES] = {
	[CALM_SERVER_TROUBLE] = { "server-trouble", ABOUT_NODE, "server",  SEVERITY_WARNING,  0, "see `dcos status`" },
	[CALM_SERVER_OUTAGE]  = { "server-outage",  ABOUT_NODE, "server",  SEVERITY_CRITICAL, 0, "see `dcos status`" },
	[CALM_SITE_DOWN]      = { "site-down",      ABOUT_APP,  "traffic", SEVERITY_CRITICAL, 0, "" },
};
/* clang-format on */

const struct problem_rule *calm_rule_named(const char *code)
{
	for (size_t i = 0; i < ARRAY_LEN(calm_rules); i++)
		if (cstr_eq(calm_rules[i].code, code))
			return &calm_rules[i];
	return NULL;
}
