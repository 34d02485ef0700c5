/* SPDX-License-Identifier: Apache-2.0 */
/* Why a second copy takes over, or waits for a person. The codes are stored, and never change. */
#pragma once

/* clang-format off */
#define TAKEOVER_REASONS(X) \
	/* name           code              words about the database */ \
	X(NONE,           "",               "") \
	X(NODE_LOST,      "node-lost",      "its server does not answer") \
	X(NODE_HUNG,      "node-hung",      "it completes no write, and its server's agent is silent") \
	X(DISK_FAILED,    "disk-failed",    "the disk of its server takes no writes") \
	X(DATABASE_HUNG,  "database-hung",  "it hangs") \
	X(FILES_MISSING,  "files-missing",  "its files are missing") \
	X(FILES_UNUSABLE, "files-unusable", "its files are damaged, or belong to another database") \
	X(CRASHES,        "crashes",        "it keeps crashing on its server") \
	X(WENT_BACK,      "disk-went-back", "its files are older than the standby's, so its disk has gone back in time") \
	X(WAS_AWAY,       "was-away",       "its server was away") \
	X(INTERRUPTED,    "interrupted",    "the standby was lost in the midst of its takeover") \
	X(DRAIN,          "drain",          "its server is drained") \
	X(UPDATE,         "update",         "its image is updated") \
	X(COMMAND,        "command",        "a user has asked for it") \
	X(NO_BYTES,       "disk-full",      "the disk of its server is full") \
	X(NO_INODES,      "no-inodes",      "the disk of its server has no inodes left") \
	X(NO_PROCESSES,   "no-processes",   "its server has run out of processes") \
	X(NO_MEMORY,      "no-memory",      "its server has run out of memory") \
	X(CUT_OFF,        "cut-off",        "the other servers' containers cannot reach its server") \
	/* What keeps the standby from taking over: */ \
	X(NOT_COMPARED,   "not-compared",   "its files cannot be compared with the standby's") \
	X(NOT_IN_SYNC,    "not-in-sync",    "the standby may lack its last commits") \
	X(STANDBY_DOWN,   "standby-down",   "the standby does not run") \
	X(REPEATED,       "repeated",       "it also hung on its previous server within the last hour") \
	X(RESTARTED,      "restarted",      "the standby has restarted since the two were last compared")

#define TAKEOVER_REASON_ENUM(name, ...) BECAUSE_##name,
enum takeover_reason { TAKEOVER_REASONS(TAKEOVER_REASON_ENUM) };
/* clang-format on */

const char *reason_code(enum takeover_reason reason);
const char *reason_words(enum takeover_reason reason);
