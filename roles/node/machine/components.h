/* SPDX-License-Identifier: Apache-2.0 */
/* The names of DC/OS' systemd units, from 1.8 to 2.2, and the role that does the work of each. */
#pragma once

/* Where DC/OS has the unit, among the machines that run its role. Scripts tell machines apart so. */
enum component_place { ON_ALL, ON_MASTERS, ON_AGENTS, ON_ONE_KIND_OF_AGENT };

struct component {
	const char *unit; /* "dcos-marathon.service" */
	const char *role;
	enum component_place place;
};

extern const struct component components[]; /* ends with .unit = NULL */

/* NULL if `unit` is not the name of a component. */
const char *component_role(const char *unit);
