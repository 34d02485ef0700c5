/* SPDX-License-Identifier: Apache-2.0 */
/* See help_sections.h. */
#include "roles/cli/help_sections.h"

#include <stddef.h>

/* clang-format off */
const struct help_section help_command_sections[] = {
	/* of        title                     names */
	{ "",        "Every day",              "compose status log explain", false },
	{ "",        "Keep data and sites safe", "safeguards backup volume operation alert", false },
	{ "",        "Servers and users",      "node domain image metrics security diagnostics", false },
	{ "",        "Your own computer",      "cluster auth config completion wrapper", false },
	{ "",        "DC/OS",                  "marathon job package task service apply network quota plugin signal", false },

	{ "compose", "Every day",              "up ps logs exec run env releases rollback explain down", false },
	{ "compose", "Keep data",              "save-data protect password clone files leave", false },
	{ "compose", "Update and automate",    "remote follow previews production token outdated auto-update", false },
	{ "compose", "Guard a project",        "strict probe maintenance cancel", false },
	{ "compose", "As in Docker",           "build config cp images kill ls port pull restart rm scale start stats stop top version", true },
	{ "compose", "More",                   "builds defaults unfollow unprotect", true },
	{ .of = NULL },
};

const struct help_section help_flag_sections[] = {
	/* of           title                  names */
	{ "compose up", "Every day",           "detach build pull domain scale remove-orphans dry-run", false },
	{ "compose up", "Keep data safe",      "try try-only save-data no-save-data upgrade-postgres", false },
	{ "compose up", "Choose the project",  "file project-name project-directory env-file profile group", false },
	{ "compose up", "Move or copy a project", "from-docker clone-of clone-domain unsealed", false },
	{ "compose up", "Choose what is replaced", "force-recreate no-recreate no-deps renew-anon-volumes no-build builder timeout force", false },
	{ "compose up", "Scripts",             "yes json wait wait-timeout steady", false },
	{ "compose up", "Output",              "no-log-prefix no-color quiet-pull progress ansi", false },
	{ .of = NULL },
};
/* clang-format on */
