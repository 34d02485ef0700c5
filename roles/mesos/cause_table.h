/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why an app is not in its desired state, one row for each clause of the explanation.
 *
 * code      what programs see; it never changes
 * part      see enum cause_part
 * joint     what precedes the clause unless it is the first
 * template  has choices (words.h) and arguments (struct cause); causes.c defines the shared pieces.
 *           {s} is the plural of the last number, and {is} and {has} agree with {count}.
 *           {some} says how many containers are meant, if the service has several.
 *           Clients of DC/OS rely on the first choices.
 */
#pragma once

/* clang-format off */
#define CAUSE_TABLE(X) \
	/* name              code                part     joint template */ \
	X(FAILED,            "failed",           FAILURE, "; last failure: ", "{output}") \
	X(DISK_FULL,         "diskFull",         FAILURE, "; last failure: ", "the disk of its [agent|server] is full") \
	\
	X(ENDS_WELL,         "endsWell",         WAIT,    "; ", "its command ends without an error (what should run once [is a job, not an app|needs 'restart: no'])") \
	X(UNLAUNCHED,        "unlaunched",       WAIT,    "; ", "{count} instance{s} {is} waiting") \
	X(DELAY,             "delay",            DETAIL,  " ",  "for {delay} s") \
	X(BACKOFF,           "backoff",          WAIT,    ", ", "since the last one ended right away") \
	X(OFFER,             "offer",            WAIT,    " ",  "for [an offer|a server]: {count} of {total} [agents|servers] have room") \
	X(QUOTA,             "quota",            WAIT,    ", ", "{needed} {resource} needed, {free} left of the quota of [role |]{name}") \
	X(NO_AGENTS,         "noAgents",         WAIT,    "; ", "there are no [agents|servers]") \
	X(SHORT,             "short",            WAIT,    ", ", "{needed} {resource} needed, at most {free} free" ON_SOME) \
	X(ROOM_KEPT,         "roomKept",         WAIT,    ", ", "besides the room that a copy must leave for the updates of production") \
	X(NO_SUCH_DISK,      "noSuchDisk",       WAIT,    ", ", "no disk of the type, size and path that a volume requires" ON_SOME) \
	X(OTHER_ROLE,        "otherRole",        WAIT,    ", ", "resources of another role" ON_SOME) \
	X(CONSTRAINTS,       "constraints",      WAIT,    ", ", "constraints not fulfilled" ON_SOME) \
	X(FEW_PORTS,         "fewPorts",         WAIT,    ", ", "too few free ports" ON_SOME) \
	X(PORT_WITHHELD,     "portWithheld",     WAIT,    ", ", "port {number} is not [offered to tasks|free for containers]" ON_SOME) \
	X(PORT_IN_USE,       "portInUse",        WAIT,    ", ", "port {number} is in use" ON_SOME) \
	X(PORT_OF_APP,       "portOfApp",        WAIT,    ", ", "port {number} is in use by {app}" ON_SOME) \
	X(NO_VOLUMES,        "noVolumes",        WAIT,    ", ", "none of its volumes" ON_SOME) \
	X(MAINTENANCE,       "maintenance",      WAIT,    ", ", "in maintenance, drained or deactivated" ON_SOME) \
	X(GPUS_KEPT,         "gpusKept",         WAIT,    ", ", "GPUs that are kept for [apps|services] with gpus" ON_SOME) \
	X(NO_PUBLIC_AGENT,   "noPublicAgent",    WAIT,    "; ", "the cluster has no public [agent|server] with room, so add one with `--public`") \
	X(FITS_AFTER_STOP,   "fitsAfterStop",    DETAIL,  "; ", "with [\"upgradeStrategy\": {\"minimumHealthCapacity\": {number}, \"maximumOverCapacity\": 0}|'deploy.update_config.order: stop-first'] an old instance ends first, and it fits on {host}") \
	X(FITS,              "fits",             DETAIL,  "; ", "it fits on {host}") \
	X(FITS_CHANGED,      "fitsChanged",      DETAIL,  "; ", "{detail} it fits on {host}") \
	X(NO_ATTRIBUTE,      "noAttribute",      DETAIL,  "; ", "{detail}, whose attribute no [agent|server] has, it fits on {host}") \
	X(CROWDED,           "crowded",          DETAIL,  " ",  "when other [apps|services] there are smaller or gone") \
	\
	X(OWN_VOLUME,        "ownVolume",        WAIT,    "; ", "1 instance is waiting for its volume on {host}, which {detail}") \
	X(OWN_VOLUMES,       "ownVolumes",       WAIT,    "; ", "{count} instances are waiting for a volume on {host}, which {detail}") \
	X(VOLUME_AWAY,       "volumeAway",       WAIT,    "; ", "its volume {name} is on {host}, which {detail}") \
	X(VOLUME_FULL,       "volumeFull",       WAIT,    "; ", "its volume {name} is full; see `dcos status`") \
	X(VOLUME_UNADMITTED, "volumeUnadmitted", WAIT,    "; ", "its volume {name} must be compared with its standby, or waits for a takeover or a lease; see `dcos status`") \
	X(VOLUME_HELD,       "volumeHeld",       WAIT,    "; ", "its volume {name} is being moved or restored") \
	X(UNKNOWN_COPY,      "unknownCopy",      WAIT,    "; ", "a [node|server] has an unknown copy of its volume {name}; run `dcos volume restore` or `remove` for it") \
	X(MASTERS_RESTORED,  "mastersRestored",  WAIT,    "; ", "the masters were restored, and its volume may be on a [node|server] that is not back; if it is new, run `dcos volume create {name}`") \
	X(VOLUMES_APART,     "volumesApart",     WAIT,    "; ", "its volume {name} is not on the [node|server] of its other volumes; use `dcos volume move`") \
	X(FAILS_OVER,        "failsOver",        WAIT,    "; ", "the copy of the volume {name} takes over by itself") \
	X(MAY_TAKE_OVER,     "mayTakeOver",      WAIT,    "; ", "if that [node|server] is gone, run `dcos volume takeover {name}`") \
	X(NO_BACKUP,         "noBackup",         WAIT,    "; ", "no backup is within reach, so bring that [node|server] back, or give the data up with `dcos volume remove {name}`") \
	X(MAY_RESTORE,       "mayRestore",       WAIT,    "; ", "if that [node|server] is gone, run `dcos backup restore`") \
	X(MUST_RESTORE,      "mustRestore",      WAIT,    "; ", "`dcos backup restore` brings it back, `dcos volume remove` gives it up") \
	\
	X(EARLIER_STEP,      "earlierStep",      WAIT,    "; ", "an earlier step of the deployment is not done") \
	X(EXTERNAL_VOLUME,   "externalVolume",   WAIT,    "; ", MUST("wait until another app's task releases its external volume", "waiting until another service releases its external volume")) \
	X(DEPENDENCY,        "dependency",       WAIT,    "; ", MUST("wait until a dependency is back from a restore or move", "waiting until a dependency is back from a restore or move")) \
	X(IMAGE,             "image",            WAIT,    "; ", MUST("keep serving until the new image is pulled", "the old version serves until the new image is pulled")) \
	X(LAUNCH,            "launch",           WAIT,    "; ", MUST("be launched", "waiting for a container to start")) \
	X(RUNNING,           "running",          WAIT,    "; ", MUST("become running", "the container is starting")) \
	X(HEALTH,            "health",           WAIT,    "; ", MUST("become healthy", "waiting for the health check")) \
	X(READINESS,         "readiness",        WAIT,    "; ", MUST("become ready", "waiting for the readiness check")) \
	X(VISIBILITY,        "visibility",       WAIT,    "; ", MUST("be reachable by name and virtual IP on every node", "waiting until every server knows the new container")) \
	X(OBSERVATION,       "observation",      WAIT,    "; ", MUST("stay ready for a while before old ones are stopped", "watching whether the new version stays up")) \
	X(REPLACEMENT,       "replacement",      WAIT,    "; ", MUST("be replaced by the new version", "the old version still runs")) \
	X(COMPLETION,        "completion",       WAIT,    "; ", MUST("finish", "waiting for its command to finish")) \
	X(TERMINATION,       "termination",      WAIT,    "; ", MUST("end", "waiting for a container to stop")) \
	X(PULL_FAILED,       "pullFailed",       WAIT,    "; ", "the old version keeps serving: {output}") \
	X(STANDBY_FIRST,     "standbyFirst",     WAIT,    "; ", "the old version keeps serving until its standby runs the new image") \
	X(STANDBY_BEHIND,    "standbyBehind",    WAIT,    "; ", "the old version keeps serving until its standby has caught up and takes over") \
	X(TASK_MESSAGE,      "taskMessage",      WAIT,    ": ", "[{task}: |]{output}") \
	X(ONLY_CHECK,        "onlyCheck",        DETAIL,  ": ", "[{task}: |]{output}") \
	X(SECOND_CHECK,      "secondCheck",      DETAIL,  ": ", "[{task}: check 2|the port of its domain]: {output}") \
	X(OTHER_CHECK,       "otherCheck",       DETAIL,  ": ", "[{task}: check {number}: |]{output}") \
	X(READINESS_SILENT,  "readinessSilent",  WAIT,    ": ", "the readiness check[ of {task}|] has no result yet") \
	X(READINESS_ANSWER,  "readinessAnswer",  WAIT,    ": ", "the readiness check[ of {task}|] answered {number}") \
	\
	X(KEPT_FOR_VOLUME,   "keptForVolume",    WAIT,    "; ", IS_SILENT ": its instance waits for it, since its volume is there") \
	X(KEPT_BY_STRATEGY,  "keptByStrategy",   WAIT,    "; ", IS_SILENT ": its instance waits for it, since its unreachableStrategy is disabled") \
	X(REPLACED_SOON,     "replacedSoon",     WAIT,    "; ", IS_SILENT ": its instance is replaced elsewhere in {seconds} s, unless it returns") \
	X(REPLACED_NOW,      "replacedNow",      WAIT,    "; ", IS_SILENT ": its instance is being replaced elsewhere") \
	X(KILL_LOST,         "killLost",         WAIT,    "; ", IS_SILENT ": if it is gone for good, run `dcos node decommission {host}`") \
	X(OUTAGE,            "outage",           WAIT,    "; ", IS_SILENT ", like more than a third of the [agents|servers]: their instances count as running and are not replaced; check the network") \
	X(AGENT_SILENT,      "agentSilent",      WAIT,    "; ", "[node|server] {host} does not answer: see `dcos explain {host}`")
/* clang-format on */
