/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the list of a project's data (roles/compose/release/data_list.h) in the API. */
#pragma once

#include "net/http/http.h"
#include "roles/compose/release/data_list.h"
#include "roles/master/master.h"
#include "roles/master/storage/job/select.h"

/* All are for the leader. */

/* `volumes` has at least those that the project has or uses. */
struct data_entry *data_places_list(struct master *m, struct arena *a, const char *project,
				    const struct volume_list *volumes);
/* The lists of all projects; a storage_places_fn. */
volume_Places data_places_of_backups(struct master *m, const struct volume_list *volumes,
				     struct arena *a);
/* The caller has checked that the user may read the project. */
void data_places_reply(struct master *m, struct http_req *r, const char *project);
