/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns a running project into one Compose file for Docker, which needs nothing of the cluster. The
 * model gives the keys, and the apps say where the data is and which images run. Pure.
 *
 * Each volume becomes a directory below data/. Only root can give files their owners, so the data
 * travels as archives, and the service FOR_DOCKER_UNPACK extracts those before the others start.
 */
#pragma once

#include "roles/compose/translate/target.h"

#define FOR_DOCKER_UNPACK  "dcos-unpack"
/* Directories beside the Compose file: */
#define FOR_DOCKER_DATA    "data"
#define FOR_DOCKER_IMAGES  "images" /* SERVICE/ is the context of its build */
#define FOR_DOCKER_PROJECT "project"
#define FOR_DOCKER_SECRETS "secrets"

struct for_docker {
	struct compose *compose; /* its model is changed, and it gets the warnings */
	const struct compose_target *to;
	const char *name;
	const char
		*tag; /* of the images to build; Docker would take an earlier one with that tag */
	yyjson_val *released; /* the `services` of the current release */
	yyjson_val *loaded;   /* image names that users have put on the servers */
	/* volume -> lists the directories at its top; only volumes that have an archive */
	const struct dom *archives;
	/* Returns a secret of the cluster. After a failure, it calls compose_fail. */
	struct str (*read_secret)(void *arg, const char *name);
	void *arg;

	/* Results: */
	struct dom *builds;            /* service -> {from, links}; links: path -> its target */
	struct compose_entry *secrets; /* files to write */
};

/* The apps that come along: those of services and of databases from packages. Maps names to apps. */
struct dom *for_docker_apps(struct compose *c, const struct compose_target *to, const char *name);
/* The cluster's volume that a row of an app's volumes mounts, or NULL. */
const char *for_docker_volume_of(struct compose *c, const struct dom *app, const struct dom *row);
/* "data/rows"; with ".tar", that is its archive. */
const char *for_docker_data_path(struct compose *c, const char *group, const char *volume);
/* Where a file of the release goes. `relative` is as in a source_file. */
const char *for_docker_file_path(struct arena *a, const char *relative);
bool for_docker_is_own_image(const char *image);

void for_docker_convert(struct for_docker *d);
