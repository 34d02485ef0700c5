/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The writable layers of Compose services, which outlast their containers as under Docker.
 *
 *   a container starts ──> in use ──it ends──> spare ──RETIRE, from the leader──> trash
 *                            ^──────────────────'
 *
 * A container of the same generation and image takes a spare layer, or after a rollback one from the
 * trash.
 *
 * A layer is the directory of sandbox_writable, with a volume.Layer in its file "about". The next
 * container gets it by one rename, so a crash leaves it whole under either name. The agent only
 * reports its layers: the leader places tasks, and knows when no task will come for one.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/agent/containers.h"

struct kept_layer {
	struct arena arena;
	volume_Layer about;    /* without `task` and the findings */
	struct buf findings;   /* an encoded volume.Layer, of layer_watch.h */
	int64_t ready_unix_us; /* when its present container was first ready; 0: not yet */
	int64_t rested_us;     /* the loop time of the next look */
	bool has_had_clients;  /* its present container */
	bool is_retiring;
	bool is_replaced; /* by a new definition or by none, so a rollback may come for it */
};

struct kept_layers {
	struct map by_id; /* container id -> struct kept_layer, owned */
};

void kept_layers_start(struct agent *a);
void kept_layers_stop(struct agent *a);
struct kept_layer *kept_layers_find(const struct agent *a, const char *id);
/* At recovery, for each directory of a layer. False: it is none to keep. */
bool kept_layers_recover(struct agent *a, const char *id);

/* Gives a service's container a spare layer or a new one. Call last, with the complete spec. */
int kept_layers_equip(struct container *c, struct err *e);
void kept_layers_note_status(const struct container *c, const mesos_v1_TaskStatus *s);
/* No container is to inherit the layer, so the leader sends it to the trash. */
void kept_layers_give_up(struct agent *a, const char *id);
/* Its directory is the caller's to delete. */
void kept_layers_forget(struct agent *a, const char *id);

/* The layer as the leader gets it, in the arena. */
volume_Layer kept_layers_describe(const struct agent *a, struct arena *arena,
				  const struct kept_layer *l);
void kept_layers_list(const struct agent *a, struct arena *arena, volume_Report *out);
