/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a stored release: `dcos compose files`, and the first step of `leave`. */
#pragma once

#include "roles/cli/compose/project_int.h"
#include "roles/compose/load/source.h"

struct release_files {
	int64_t number;
	struct answer answer;   /* {release, source, variables} */
	struct compose compose; /* loaded with the release's variables; it may have failed */
	struct compose_source source;
};

/* number 0: the current release. E_NOTFOUND: the cluster has no files of it. */
int release_files_open(struct release_files *f, struct project *p, int64_t number, struct err *e);
void release_files_close(struct release_files *f);
#define AUTO_RELEASE_FILES __attribute__((cleanup(release_files_close)))

/* Only its owner can enter it. E_CONFLICT: it exists. */
int release_files_make_directory(const char *path, struct err *e);
/*
 * Env files get the values that count in the release. With `for_docker`, .env also gets the stored
 * variables that it lacks, and the files go to the places of for_docker.h.
 */
int release_files_write(struct release_files *f, const char *directory, bool for_docker,
			struct err *e);

int compose_cmd_files(struct cli *c, struct err *e);
