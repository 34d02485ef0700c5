/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compose projects and their releases: /dcos/v1/compose/… (dist/docs/compose-api.md). The leader
 * plans each release, stores it, and drives its rollout (roles/compose/release/) with the login of
 * the user who made it. So a release needs no client, and can do nothing that its user may not.
 *
 * Marathon's apps remain the truth of what runs. A release records their definitions, and the next
 * plan shows what differs. A project's digests are applied at launch (marathon/data_image.h), so
 * adopting a project changes no definition.
 *
 * The leader reads a deployment's outcome without a token (marathon/outcomes.h), so neither an
 * election nor a revoked login hides it. Before a release removes services to replace data, dry
 * runs check the user's rights. From then on the leader vouches for that user
 * (roles/node/access/vouch.h).
 *
 * A record says whether its project is a clone, so every later translation keeps it apart from its
 * original (roles/compose/translate/clone.c).
 */
#pragma once

#include "net/http/http.h"
#include "net/json.h"
#include "proto/volume.pb.h"
#include "roles/master/master.h"

struct projects;

struct projects *projects_new(struct master *m);
void projects_free(struct projects *ps); /* NULL ok */
/* A new leader goes on with the releases that have not ended. */
void projects_lead(struct projects *ps, bool leads);

struct project_record;
/* On the leader: the record as it is now, valid for this turn. NULL if it is absent or unreadable. */
const struct project_record *projects_record(struct projects *ps, const char *id, struct arena *a);
/* On the leader: its number, or 0 if `id` is no project or a release is under way. */
int64_t projects_running_release(struct master *m, const char *id, struct arena *a,
				 char **out_created);
/* On the leader: adds the times of points_list_logged to v->points_us. For a point's copy, sets v->may_go. */
void projects_add_logged_points(struct master *m, const char *id, volume_Volume *v,
				struct arena *a);
/* Writes the releases that wait behind another, and so have no claim yet, as claims_write does. */
void projects_write_queued(struct master *m, struct http_req *r, struct jw *w);

extern const struct route project_routes[]; /* arg: struct projects */
