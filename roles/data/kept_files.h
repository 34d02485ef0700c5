/* SPDX-License-Identifier: Apache-2.0 */
/* What masters, agents and releases agree on about the files that a service's container writes. */
#pragma once

/* Of TaskInfo.discovery: rec.App.generation, if the container is to keep its files. */
#define KEPT_GENERATION_LABEL "generation"
/* After an app's id: the name under which the trash has the files of its replaced containers. */
#define KEPT_TRASH_ENDING     ".discarded"
/* Of the directories that a container has written, its agent reports so many: the largest. */
#define KEPT_DIRECTORIES_MAX  8
/*
 * A volume that is mounted at FILE with this ending holds that SQLite file, and FILE is a link into
 * it. SQLite follows the link, so its journals are in the volume too, and no code is hidden.
 */
#define KEPT_SQLITE_ENDING    ".dcos-volume"
