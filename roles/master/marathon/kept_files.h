/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's part in keeping the files of services' containers; roles/agent/kept_layers.h has the
 * agent's. Agents report their layers. From those reports follow where an instance prefers to start,
 * whether its predecessor must stop first, and which layers go to the trash. Nothing here is stored,
 * and no instance waits more than two seconds for an agent that does not answer.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/master/marathon/model.h"

/* Whether the next instance inherits from one that still runs: in a restart, or for a new volume. */
bool kept_files_need_stop(const struct app *app);
/* Adds to the set the ids of the agents that have files for the next instance of `s`. */
void kept_files_find_agents(const struct app *app, const struct spec *s, struct map *out);
/* Whether the leader is so new that the agent with those files may not have reported yet. */
bool kept_files_may_be_unreported(const struct app *app, const struct spec *s);
/* The agent whose files a new volume of `s` is to take over, so that it starts nowhere else; or NULL. */
const char *kept_files_feeder(const struct app *app, const struct spec *s);
/* For a rollback: `s` continues the last generation with its definition, and so gets those files back. */
void kept_files_resume(struct marathon *ma, yyjson_mut_doc *doc, yyjson_mut_val *definition,
		       struct spec *s);
/* Whether no instance will come for the layer on this agent. */
bool kept_files_are_left(struct marathon *ma, const char *agent_id, const volume_Layer *layer);
/* Sends all such layers to the trash. */
void kept_files_retire(struct marathon *ma);
/* Visits the other layers within a group ("": all), as connected agents have last reported them. */
void kept_files_each(struct marathon *ma, const char *group,
		     void (*fn)(void *arg, const char *agent_id, const volume_Layer *layer),
		     void *arg);
