/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lists the registries to try for an image and loads their certificates and credentials before
 * privileges are dropped.
 */
#pragma once

#include "proto/jobs.pb.h"
#include "roles/runtime/image/registry.h"

struct registry_list {
	struct registry *rows;           /* in the order to try; their loop is not set */
	size_t count;
};
/*
 * Lists the mirrors (for Docker Hub images), then the image's registry: with the task's login
 * first, and then with the agent's. E_INVALID, E_UNSUPPORTED.
 */
int registry_open(struct arena *a, const dcos_ImageJob *job, struct registry_list *out, struct err *e);
/*
 * Finds this user's login for the image's registry, as Docker does. *out is a config.json that has
 * only this login, or NULL if there is none.
 */
int registry_export_login(struct arena *a, const char *image, const char **out, struct err *e);
/* Moves this process into the job's network namespace, unless the image is in the cluster's registry. */
int registry_enter_network(struct arena *a, const dcos_ImageJob *job, struct err *e);
/* Permanently drops root, so that responses from registries are parsed without privileges. */
#define REGISTRY_NOBODY 65534
int registry_be_nobody(struct err *e);
