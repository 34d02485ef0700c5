/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The program of a build's task. It runs inside the builder image, takes an order from its client
 * (roles/runtime/build/channel.h), and lets buildah carry it out. The Dockerfile's commands can take
 * this process over, so it has no token, and nothing outside the container relies on it.
 *
 *   builder.c  the steps of a build
 *   setup.c    buildah's configuration, and the state of the cache
 *   relay.c    the registry that buildah sees in place of the cluster's
 */
#pragma once

#include "net/http/http.h"
#include "net/json.h"
#include "roles/mesos/build_task.h"

#define BUILDER_CONTEXTS   BUILD_CACHE "/contexts"
#define BUILDER_TMP        BUILD_CACHE "/tmp"
#define BUILDER_PRIVATE    "/dev/shm" /* in memory: secrets and logins */
#define BUILDER_RELAY_PORT 61023
#define BUILDER_RELAY      "127.0.0.1:61023" /* fixed: buildah remembers where a layer went */

struct build_program {
	struct loop *loop;
	struct arena arena;
	yyjson_val *order;
	const char *outbox;
	struct child buildah;
	int wait_status;
	unsigned upload_count;
	struct str manifest; /* as buildah has pushed it */
};

/* Locks the cache for the life of this process, and clears it of what cannot be trusted. */
int builder_setup_cache(struct build_program *b, struct err *e);
int builder_setup_buildah(struct build_program *b, struct err *e);
int builder_write(const char *path, struct str text, struct err *e);

extern const struct route builder_relay_routes[]; /* arg: struct build_program */
