/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The app that serves the standby of a protected volume (storage/protection.c). It takes image,
 * resources, role and network from the primary's app, so it may do nothing that that app may not.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/master/marathon/marathon.h"

#define STANDBY_LABEL "DCOS_STANDBY_OF" /* the id of the primary's app */

/* The volume's one app, with at most one instance, besides those that run once or only read; or NULL. */
const char *standby_only_service(struct marathon *ma, const volume_Volume *v);
/* These two accept a NULL app_id. */
const char *standby_running_task(struct marathon *ma, const char *app_id, const char *agent_id);
bool standby_service_fails(struct marathon *ma, const char *app_id);
struct app;
struct spec;
/* These two return NULL if no standby is defined. */
const struct app *standby_of(const struct app *app);
const struct app *standby_find(struct marathon *ma, const char *app_id);
/* Whether an app with this definition has a standby, or is to get one. */
bool standby_is_wanted(struct marathon *ma, const char *app_id, const struct spec *s);

/*
 * A new image runs on the standby first, and the old instance stops only for the switchover. If the
 * standby is away or takes too long, the app is updated in place.
 */
bool standby_goes_first(const struct app *app);
/* Whether the standby keeps failing with a new image `postgres`, while the old instance serves. */
bool standby_rejects_image(const struct app *app);
/* Call after each decision. `is_due`: nothing else keeps the old instance from stopping. */
void standby_note_turn(const struct app *app, bool is_due);
protect_Watch_Update standby_update(struct marathon *ma, const char *app_id); /* NULL ok */

/* Where other nodes reach the primary's port. *out_ip is borrowed for this turn. */
int standby_find_primary(struct marathon *ma, const protect_StandbyApp *wanted, char **out_ip,
			 uint32_t *out_port, struct err *e);
/* Both begin the change if one is needed and possible now, so call them again until it shows. */
int standby_put(struct marathon *ma, const protect_StandbyApp *wanted, const char *agent_id,
		struct err *e);
int standby_remove(struct marathon *ma, const char *id, struct err *e);
