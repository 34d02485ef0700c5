/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reviews a pushed repository that was not written for the cluster. Each finding is a warning with
 * the command that settles it. Findings rest on conventions, so they never change the project.
 *
 *     review.c      which files to deploy; variables and the domain
 *     facts.c       what each new service will run
 *     services.c    mounts and names that work only on a developer's machine
 *     dockerfile.c  what the service of a lone Dockerfile needs
 *     reading.c     their shared helpers
 */
#pragma once

#include "roles/compose/translate/target.h"

struct review {
	struct compose *compose;  /* after compose_load, which may have failed */
	struct compose_disk disk; /* the checkout, whose top is compose->cwd */
	struct arena *arena;      /* for texts, and for what the disk reads */
	const char *command;      /* "dcos compose -p shop" */
	const char *group;
	const char *domains;          /* the lines of --domain, or NULL */
	const struct dom *stand_ins;  /* its keys are the paths of files that are not committed */
	const struct dom *candidates; /* the repository's Compose files and Dockerfiles, or NULL */
	bool has_chosen_files, is_dockerfile;
	bool is_first;  /* the project has never run; otherwise only mounted sources are reported */
	bool is_strict; /* a first push of a set-up for development is refused */
};

void review_repository(const struct review *r);
/*
 * Describes the services that do not run yet, and warns of what they certainly lack.
 * `read` has the files that the load has read as keys.
 */
void review_write_facts(const struct review *r, const struct compose_target *to,
			const struct dom *read, struct buf *out);
