/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stored files that stand in for those that git ignores. They are in a push's checkout while the
 * project is read, and are gone before a build packs its context. The client writes them, because
 * it has no rights outside of the checkout. DCOS_STAND_INS names a JSON file with:
 *
 *     files       path -> text
 *     variables   lines to append to .env
 *     command     the command that takes --stand-in
 *     obstacles   sentences about what the leader has found against the commit
 *     review      how commands name the project; absent for a preview
 *     isDockerfile   the production file is the only Compose file
 *     candidates  the paths of Compose files and Dockerfiles
 *     changedCode paths that differ from the deployed commit
 *     publishedImages  the user has said that commits need not be built
 *     adviceFile  gets the result of review_repository
 *
 * Without that variable, these functions do nothing.
 */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Call before the files are loaded. Sets p->stand_ins, and deletes the JSON file. */
int stand_ins_place(struct project *p, struct err *e);
/* Call after the load. Adds the obstacles, and the findings of compose/review. */
void stand_ins_review(struct project *p);
/* The Dockerfile whose code this commit changes though no service builds it, or NULL. */
const char *stand_ins_unbuilt_dockerfile(struct project *p);
/* Call after the images were found. Also describes the new services of a dry run on a terminal. */
void stand_ins_print_facts(struct project *p);
/* Warns of mounted files that the commit lacks, and returns the checkout to the commit. */
int stand_ins_remove(struct project *p, struct err *e);
