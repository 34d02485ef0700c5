/* SPDX-License-Identifier: Apache-2.0 */
/*
 * External volumes: storage that outlives agents and moves between them. A container refers to one
 * by driver and name (Mesos' DOCKER_VOLUME). The agent mounts it before its first user starts and
 * unmounts it after the last one has ended, also across agent restarts.
 *
 *            container waits           mounted
 *   ABSENT ------------------> MOUNTING -------> MOUNTED
 *     ^ '--no container waits--> freed   `--failed--> DOUBTFUL   | no container uses it
 *     '-------------------------- UNMOUNTING <-------------------'
 *
 * After a failed mount or unmount the volume is DOUBTFUL: an unmount follows, and a container that
 * comes first waits for another mount. So does a container that wants a volume for itself, if the
 * present mount was made for another one, and any container if the agent has restarted and found
 * no running user of the mount.
 *
 * The driver `nfs` is built in; its volumes are named SERVER:/PATH. Any other driver is a program
 * of that name in --volume-plugins-dir. It reads one JSON object from stdin, such as
 *   {"action":"mount","name":"data","options":{"size":"10"},"exclusive":true,"node":"10.0.0.5","target":"/var/lib/…/data.mnt"}
 * and prints one: {"mountpoint":"/mnt/data"}, or {} if it mounted at `target`. `action` is mount or
 * unmount; both must be idempotent. On failure it prints a message on stderr and exits with a
 * nonzero status. `exclusive` means that no other task uses the volume: an attachment to another
 * node belongs to a lost task, and the plugin detaches it.
 */
#pragma once

#include "roles/agent/containers.h"

#define EXTERNAL_EXCLUSIVE "exclusive"   /* Marathon's driver option: "true" if no other task uses the volume */

/* Unmounts unused volumes and mounts requested ones. Cheap if there are no external volumes. */
void external_step(struct agent *a);
/* Restores the volumes mounted before a restart. Call once the dead containers are known. */
void external_recover(struct agent *a);
/*
 * Returns true if the container's volumes are mounted. Otherwise ready(c, e) runs once they are or
 * a mount fails (e->code != 0).
 */
bool external_mount(struct container *c, void (*ready)(struct container *c, const struct err *e));
/*
 * Whether the ended container's exclusive volumes are unmounted, or the attempt has failed. Until
 * then no other agent may take them over. If not, wake(c) runs later; it must defer its work.
 */
bool external_released(const struct container *c, void (*wake)(struct container *c));
/* Returns the volume's mount point (borrowed), or NULL if `v` is not a mounted external volume. */
const char *external_path(const struct container *c, const mesos_v1_Volume *v);
