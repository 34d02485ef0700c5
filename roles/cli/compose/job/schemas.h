/* SPDX-License-Identifier: Apache-2.0 */
/* What a release asks of the project's databases. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Maps each service of p->to.apps whose database answers to a hash of its columns and indexes. */
struct dom *schemas_read(struct project *p);
/* Lists a warning for each database of PostgreSQL whose collation is stale. */
struct dom *schemas_warn_of_collations(struct project *p);
/* Ends the idle transactions for which a change of a schema waits in PostgreSQL. Lists the services. */
struct dom *schemas_unblock(struct project *p);
