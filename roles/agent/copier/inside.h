/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs a program in a task's container, as `dcos task exec` would, or in a sealed container of its
 * own. The program ends with the copier.
 */
#pragma once

#include "roles/agent/copier/channel.h"
#include "roles/runtime/container/container.h"

struct inside_program {
	struct container_seed seed;
	int input;         /* if the spec takes input; else -1 */
	struct buf errors; /* the end of what it has printed there */
	char *chunk;
};

/* *out is the process that the agent has described in `work`, in the arena. */
int inside_spec(struct arena *a, const volume_Ask *work, dcos_ContainerSpec *out, struct err *e);
/* Close the program also after an error. */
int inside_start(struct inside_program *p, const volume_Ask *work, const dcos_ContainerSpec *spec,
		 struct err *e);
/* Takes the network from this copier, and creates the spec's cgroup. Call once, before the next. */
int inside_seal(const dcos_ContainerSpec *spec, struct cgroup_host *out, struct err *e);
int inside_start_sealed(struct inside_program *p, const struct cgroup_host *host,
			const dcos_ContainerSpec *spec, struct err *e);
/* *out is valid until the next call, and empty at the end of the output. E_TIMEOUT. */
int inside_read(struct inside_program *p, int64_t patience_us, struct str *out, struct err *e);
/* Appends all of the output, and then does as inside_wait. E_TOOBIG. */
int inside_finish(struct inside_program *p, int64_t patience_us, struct buf *out, struct err *e);
/* After the end of the output: E_IO with its last words, unless its status is 0. */
int inside_wait(struct inside_program *p, struct err *e);
void inside_close(struct inside_program *p);
#define AUTO_INSIDE __attribute__((cleanup(inside_close)))
