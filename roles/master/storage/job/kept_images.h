/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A service keeps the first digest of its tag, and a registry may delete that digest once the tag has
 * moved. Each backup then takes the image from a node that runs it. A recovery puts it on one node,
 * from which the others borrow it.
 */
#pragma once

#include "roles/master/storage/job/saved.h"

/* Lets the node ask for the app's image. E_IO: the registry answers that it has none. */
int kept_images_ask_registry(struct volume_job *j, char *app, struct job_node node);
/* Fills b->images. `earlier` has the ids in the store. After an error, the other images are saved. */
int kept_images_save(const struct shelf *store, char *const *earlier, volume_Backup *b);
/* Those of the newest whole backup. Returns how many have failed, and says why. */
size_t kept_images_load(struct volume_job *j, const struct saved_backups *all);
