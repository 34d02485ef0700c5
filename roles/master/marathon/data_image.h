/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps data with the image that wrote it. A tag may mean a newer image on the node to which a
 * volume is moved or restored, and a database would convert its files without any deployment.
 *
 * So once an `irreversible` app has run, its NAME:TAG@DIGEST is stored for each of its volumes, and
 * later tasks with that NAME:TAG get that digest. The record outlasts the app, and is in backups.
 * Another tag, a digest in the definition, or forcePullImage replaces it. A removed volume may
 * return from the trash or a backup, so about 1,000 such records stay; new ones displace the oldest.
 *
 * Without such a record, the service of a Compose project gets the digest that its project has for
 * that name (roles/master/projects/), so that all nodes run the same image.
 */
#pragma once

#include "roles/master/marathon/model.h"

#define DATA_IMAGE_KEYS    VOLUME_KEYS "images/"  /* a hash follows; the value is "IMAGE OWNER" */
#define PROJECT_IMAGE_KEYS "dcos/projects/images" /* and the group; lines of NAME@DIGEST */

/* The image for a task of this spec; s->image unless its data or its project knows better. */
const char *data_image_of(const struct marathon *ma, struct arena *a, const struct spec *s);
void data_image_apply(const struct marathon *ma, struct arena *a, const struct spec *s,
		      mesos_v1_TaskInfo *task);
/* Whether the digest that a running task of this spec has may still need recording. */
bool data_image_is_due(const struct marathon *ma, const struct spec *s);
void data_image_record(struct marathon *ma, const struct spec *s, struct str digest);
