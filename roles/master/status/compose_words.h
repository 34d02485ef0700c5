/* SPDX-License-Identifier: Apache-2.0 */
/* Problems for readers who know services, containers and servers: GET /dcos/v1/problems?words=compose */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/* As problems_write_one. An app or a job that is of no project keeps Marathon's words. */
void compose_words_write(struct master *m, struct jw *w, const struct problem_list *l,
			 const struct problem *p);
