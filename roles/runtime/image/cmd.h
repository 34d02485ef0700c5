/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shared by the files of `dcos-node image`. cmd.c has the flags, the verb table and local verbs;
 * cmd_move.c imports and exports images.
 */
#pragma once

#include "roles/runtime/image/image.h"
#include "roles/node/node.h"

struct image_cmd_config {
	struct node_config common;       /* its flags are not accepted */
	char *store_dir, *image_dir, *docker_config, *insecure, *mirrors, *ca_bundle, *own_registry;
	char *own_ca, *own_token;
	/* flags of individual verbs */
	char *output, *input, *tag, *from;
	char *entrypoint, *cmd, *env, *labels, *expose, *workdir, *user;
	char *file, *builder, *build_args, *target, *builder_flags, *digest_file;
	char *excluded;
	bool keep_owners, all, force, json, push;
};

struct image_cmd {
	const struct image_cmd_config *config;
	struct arena arena;
	char **words;                    /* arguments after the verb */
	size_t word_count;
	char *ref;                       /* first argument, normalized; NULL if the verb takes no image */
};

/* Finds or pulls the image c->ref, showing progress on a terminal. */
int image_cmd_prepare(struct image_cmd *c, struct arena *a, bool may_pull, bool refresh, struct image *out, struct err *e);

/* The verbs. Each prints its result. */
int image_cmd_tags(struct image_cmd *c, struct err *e);
int image_cmd_ports(struct image_cmd *c, struct err *e);
int image_cmd_digest(struct image_cmd *c, struct err *e);
int image_cmd_pull(struct image_cmd *c, struct err *e);
int image_cmd_push(struct image_cmd *c, struct err *e);
int image_cmd_save(struct image_cmd *c, struct err *e);
int image_cmd_load(struct image_cmd *c, struct err *e);
int image_cmd_build(struct image_cmd *c, struct err *e);
