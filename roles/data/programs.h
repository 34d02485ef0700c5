/* SPDX-License-Identifier: Apache-2.0 */
/* The programs of a server that safeguards need. Each agent reports those that it lacks. */
#pragma once

enum program_use { PROGRAM_FOR_OFF_SITE, PROGRAM_FOR_SNAPSHOTS };

/* clang-format off */
static const struct needed_program {
	const char *name, *package;
	enum program_use use;
} needed_programs[] = {
	{ "restic",     "restic",      PROGRAM_FOR_OFF_SITE },
	{ "btrfs",      "btrfs-progs", PROGRAM_FOR_SNAPSHOTS },
	{ "mkfs.btrfs", "btrfs-progs", PROGRAM_FOR_SNAPSHOTS },
};
/* clang-format on */
