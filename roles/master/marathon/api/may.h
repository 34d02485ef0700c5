/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Access checks for requests whose path names no app: a client may see and change the apps of the
 * groups granted to it.
 */
#pragma once

#include "roles/master/marathon/change.h"
#include "roles/master/marathon/model.h"

bool may_see(const struct http_req *r, const char *app_id);
/* Values are for those who may update the app: they could make its tasks print them anyway. */
bool may_see_values(const struct http_req *r, const char *app_id);
/* Adds EMBED_VALUES where the client may see them. */
unsigned may_embed(const struct http_req *r, unsigned embed, const char *app_id);
/* Like apps_within, but for a GET returns only the apps that the client may see. */
struct app **may_within(struct http_req *r, const char *group, size_t *out_count);
/* Remove what the client may not see from the JSON of /v2/deployments and /v2/queue. */
void may_filter(const struct http_req *r, struct buf *json);
/* Whether the client may update this app, or all apps of the deployment. If not, r is answered. */
bool may_update(struct http_req *r, const char *app_id);
bool may_end_deployment(struct http_req *r, const struct deployment *d);
/*
 * Whether a request may be merged or compared with this stored definition, which may be NULL. Even
 * an error or the reply that nothing differs reveals its contents. If not, r is answered.
 */
bool may_compare(struct http_req *r, const struct spec *stored);
/* Whether the client may learn that this id is taken. If not, r is answered. */
bool may_know(struct http_req *r, const char *id);
/* A subscriber gets either all events or only those about apps that it may see. */
bool may_hear_all(const struct http_req *r);
bool may_hear(const struct http_req *r, struct str event);
/*
 * Whether the client may create, update and remove the change's apps and groups, and the quotas
 * allow it. If not, the request is answered.
 */
bool may_change(const struct change *c);
